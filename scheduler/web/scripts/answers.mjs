// Answers of the development server, in the shape of operator.proto.
import { HOUR, NOW, build, earn, micro, moneyPoints, priceAt } from './fleet.mjs';

const fleet = build();
const names = { 5: 'embed-sweep', 9: 'rerank-train', 11: 'llm-70b', 12: 'vision-base', 13: 'asr-large', 14: 'diffusion-v2', 15: 'llm-moe', 17: 'llama-ft', 24: 'rerank-eval', 25: 'asr-batch', 16: 'prep-data', 18: 'bad-flags', 26: 'speech-ft' };
const usd = (m, n = 4) => (m / 1e6).toFixed(n);
export const plan = { gap_ppm: 2100, stage: 'held', milliseconds: 7, id: 5121, at_ms: NOW - 8000, bound_micro_per_hour: 0, objective_micro_per_hour: 0, gap_micro_per_hour: 0, moves: 0 };

const three = (list) => {
  const m = { revenue: 0, energy: 0, net: 0 };
  for (const e of list) {
    m.revenue += e.gross;
    m.energy += e.energy;
  }
  m.net = m.revenue - m.energy;
  return m;
};
const counts = (list) => {
  const c = { total: list.length, mining: 0, training: 0, parked: 0, other: 0, trainable: 0 };
  for (const d of list) {
    c[c[d.now.use] === undefined || d.now.use === 'total' ? 'other' : d.now.use]++;
    if (d.kind === 'gpu') c.trainable++;
  }
  return c;
};

const targets = (share) => [{
  name: 'ai-share', use: 'training', actual_ppm: share, min_ppm: 350000, max_ppm: 600000, code: share >= 350000 ? 'TARGET_NOT_BINDING' : 'TARGET_MISSED',
  text: share >= 350000 ? 'holds without deciding anything' : 'is missed, though not proven out of reach: the queue holds no more fitting work', measure: 'devices', of: 'owned', scope: '',
}, {
  name: 'ai-power', use: 'training', actual_ppm: 184000, min_ppm: 200000, max_ppm: -1, code: 'TARGET_UNATTAINABLE', text: 'cannot be reached now: 18.4% of at least 20%; best possible now 18.9%, limited by jobs',
  measure: 'power', of: 'active', scope: '',
}];

const priced = (t, i) => ({ cost_micro_per_hour: i ? 1460000 : 0, cost_known: true, cost_below_resolution: false, best_ppm: 189000, limits: i ? ['fitting jobs'] : [], from: '', tier: 3, ...t });
export const targetList = (now) => ({
  targets: [...targets(200000).map(priced), priced({ name: 'by-march', use: 'training', actual_ppm: 0, min_ppm: -1, max_ppm: -1, code: 'TARGET_AHEAD', text: 'counts from 2027-03-01 on', measure: 'devices', of: 'owned', scope: '', from: '2027-03-01', limits: [] }, 0)],
  currency: 'USD', market_ms: now,
});
const dates = [{ target: 'ai-power', date: '2027-03-01', at_ms: Date.UTC(2027, 2, 1), min_ppm: 300000, max_ppm: -1, reached_ppm: 300000, moved_devices: 12, cost_micro_per_hour: 2100000, cost_micro_per_day: 50400000, cost_known: true, cost_below_resolution: false, code: 'TARGET_MET_COST', text: "at least 30.00 %: costs 2.1000 USD/h = 50.40 USD/day at that day's energy prices and today's coin prices", prices: '' }];
export const explainTarget = (name, now) => {
  const target = targetList(now).targets.find((t) => t.name === name);
  return target && { target, verdict: target.text + '.', stakes: [{ target: name, devices: 12, model: 'RTX 3080', use: 'training job 17', instead: 'mining KAS', cost_micro_per_hour: 1460000 }], dates, ways: [], currency: 'USD' };
};
export const targetHistory = (name, now) => ({
  name, currency: 'USD',
  days: Array.from({ length: 40 }, (_, i) => ({ date: new Date(now - (39 - i) * 24 * HOUR).toISOString().slice(0, 10), min_ppm: 100000 + i * 2500, max_ppm: -1, reached_ppm: 120000 + Math.round(i * 1900 + 9000 * Math.sin(i)), cost: 35e6, millis: 24 * HOUR, cost_millis: 24 * HOUR, code: i > 35 ? 'TARGET_UNATTAINABLE' : '', text: i > 35 ? 'cannot be reached now, limited by fitting jobs' : '' })),
});

export function status(now) {
  const list = fleet.devices;
  const money = three(list.map((d) => d.rate));
  const c = counts(list);
  const share = Math.round((c.training / c.trainable) * 1e6);
  const watts = list.reduce((s, d) => s + d.rate.watts, 0);
  const mining = three(list.map((d) => Object.keys(fleet.profiles[d.model].ways).map((o) => earn(d, 'mining', o, '', NOW - 1)).sort((a, b) => b.net - a.net)[0]));
  const gap = Math.round((money.revenue + money.energy) * 0.0021);
  return {
    servers: ['s1', 's2', 's3'].map((id, i) => ({ id, address: `10.0.0.${i + 1}:7400`, state: i ? 'follower' : 'leader', voter: true })),
    leader: 's1', term: 4, log_index: 88211 + Math.floor((now - NOW) / 1000), config_revision: 118, nodes: nodes().nodes.length, devices: c, ai_share_ppm: share,
    power_w: { now: watts, cap: 220000 }, money_per_hour: money,
    plan: { ...plan, at_ms: now - 8000, gap_micro_per_hour: gap, objective_micro_per_hour: money.net, bound_micro_per_hour: money.net + gap },
    currency: 'USD', market_ms: now, market_speed: Number(process.env.SPEED ?? 1), cluster: 'demo', version: '0.1.0-dev', jobs: { queued: 3, active: 6, done: 4 },
    quotes: [
      { feed: 'btc-usd', value: 64210e6, unit: 'micro', at_ms: now - 40000, age_ms: 40000, stale: false, scale: 0 },
      { feed: 'kas-usd', value: 132000, unit: 'micro', at_ms: now - 22000, age_ms: 22000, stale: false, scale: 0 },
      { feed: 'bratsk-hourly', value: priceAt('bratsk-1', now), unit: 'micro_per_kwh', at_ms: now - 12000, age_ms: 12000, stale: false, scale: 0 },
    ],
    gain_micro_per_hour: Math.round(money.net * 0.024), all_mining: mining, all_parked: three(list.map((d) => earn(d, 'parked', '', '', NOW - 1))), targets: targets(share),
    config_state: 'ok', config_age_ms: 900, sim: true,
    sites: Object.entries(fleet.sites).map(([name, s]) => ({
      name, zone: s.zone, cap_w: s.cap_w, now_w: list.filter((d) => d.site === name).reduce((a, d) => a + d.rate.watts, 0),
      energy_micro_per_kwh: priceAt(name, NOW - 1), energy_known: true,
      highest: name === 'bratsk-1' ? { watts: 138e3, from_ms: now - 19 * 24 * HOUR, until_ms: now + 12 * 24 * HOUR, micro_per_kw: 6.4e6, cost: 883.2e6, above_micro_per_kwh: 22000 } : undefined,
    })),
    budgets: [
      { tenant: 'research', amount: 40000e6, spent: 21350e6, committed: 6400e6, until_ms: now + 12 * 24 * HOUR },
      { tenant: 'vision', amount: 5000e6, spent: 4600e6, committed: 400e6, until_ms: now + 12 * 24 * HOUR },
    ],
  };
}

export function nodes() {
  return {
    nodes: fleet.racks.flatMap((r) => r.nodes.map((n) => {
      const list = fleet.devices.filter((d) => d.short === n);
      return {
        id: `${r.site}/${n}`, site: r.site, hall: r.hall, rack: r.rack, state: n === 'n10' ? 'unknown' : 'ready', sim: true, version: '0.1.0-dev',
        address: '127.0.0.1:0', last_seen_ms: Date.now() - (n === 'n10' ? 25 * 60e3 : 2000), devices: counts(list), watts: list.reduce((a, d) => a + d.rate.watts, 0),
        drivers: n === 'n05' ? [{ driver: 'nvml', state: 'mismatch', devices: 0, text: 'the kernel driver is 570.86 and the library 575.51', next: 'reboot when the node is empty' }] : [{ driver: 'sim', state: 'ok', devices: list.length, text: '', next: '' }],
      };
    })),
  };
}

const gpu = (d) => ({
  id: d.id, node: d.node, model: d.model, use: d.now.use, job: d.now.job, coin: d.now.option, reason: d.now.reason.code, watts: d.rate.watts, sim: true, kind: d.kind,
  site: d.site, hall: d.hall, rack: d.rack, uuid: `sim-${d.short}-${d.index}`, health: ['quarantined', 'offline'].includes(d.now.use) ? 'failing' : d.now.use === 'probation' ? 'degraded' : 'healthy',
  note: '', reason_text: d.now.reason.text, reason_figures: [], since_ms: Math.round(d.since), epoch: 7,
  assigned: d.now.use === 'draining' ? 'parked' : d.now.use === 'unknown' ? 'mining KAS' : d.now.use,
  money_per_hour: { revenue: d.rate.gross, energy: d.rate.energy, net: d.rate.gross - d.rate.energy },
  hashrate: d.now.option ? Math.round(fleet.profiles[d.model].ways[d.now.option].hash * d.skill) : -1, temperature_milli_c: d.now.use === 'unknown' ? -1 : 52000 + Math.round(d.skill * 9000),
  memory: d.model === 'H100' ? 80 * 2 ** 30 : d.kind === 'gpu' ? 10 * 2 ** 30 : 0, shares_accepted: d.now.option ? 1841 + d.index * 7 : -1, shares_rejected: d.now.option ? 7 : -1,
  process_hashrate: d.now.option ? 12_400_000 : -1, pid: d.now.option || d.now.job ? 20000 + d.index : 0, option: d.now.option,
  failures: d.short === 'n06' && d.index < 2 ? 7 : 0, not_before_ms: 0, sample_age_ms: d.short === 'n03' && d.index === 2 ? 14000 : 0, benchmarks: d.now.option ? measured(d) : [],
  ...apart(d),
  seen: d.now.defies ? 'still hashes 120 TH/s' : '', defies: d.now.defies ? { cause: 'sleep-refused', text: 'it refuses to sleep', next: 'switch it off at its supply' } : null, failure: null,
});
/** apart is what is told of miners that stand on the network, and what the profile promises. */
const apart = (d) => {
  const way = d.now.option ? fleet.profiles[d.model].ways[d.now.option] : undefined;
  const asic = d.kind === 'asic';
  const n = Number(d.short.replace(/\D/g, ''));
  return {
    address: asic ? `10.0.${n}.${d.index + 11}` : '', mac: asic ? `02:00:0a:00:${String(n).padStart(2, '0')}:${(d.index + 17).toString(16).padStart(2, '0')}` : '',
    place: asic ? `shelf ${1 + Math.floor(d.index / 4)}` : '', pool: way ? `${d.now.option.toLowerCase()}.pool.example:3333` : '',
    board_watts: way ? Math.round(way.watts * ((d.index * 5 + n) % 23 === 7 ? 1.14 : 1)) : -1, profile_hashrate: way?.hash ?? 0, profile_watts: way?.watts ?? 0,
  };
};
export const tend = (b) => ({ devices: b.devices.map((id, i) => ({ id, error: i === 3 ? '10.0.2.14 does not answer' : '' })) });
const measured = (d) => {
  const rate = Math.round(fleet.profiles[d.model].ways[d.now.option].hash * d.skill);
  return [{
    device: d.id, uuid: `sim-${d.short}-${d.index}`, driver: 'sim', miner: 'practice', version: '1', algorithm: 'kheavyhash', power_cap: 0, setup: '37e75265', hashrate: rate, low: Math.round(rate * 0.974),
    high: Math.round(rate * 1.027), per_joule: Math.round(rate / Math.max(1, d.rate.watts)), watts: d.rate.watts, shares: 5480, seconds: 36_200, since_ms: NOW - 10 * HOUR, at_ms: NOW - 20e3, drift_ppm: d.index === 6 ? 112_000 : 0,
  }];
};
export const gpus = () => ({ gpus: fleet.devices.map(gpu), currency: 'USD' });

export function timeline(hours) {
  const from = NOW - Math.min(24, hours || 24) * HOUR;
  const energy = [];
  for (const site of Object.keys(fleet.sites)) {
    let last = -1;
    for (let t = Math.floor(from / HOUR) * HOUR; t < NOW; t += HOUR) {
      const p = priceAt(site, t);
      if (p !== last) energy.push({ at_ms: t, micro_per_kwh: p, site, known: true });
      last = p;
    }
  }
  return { from_ms: from, to_ms: NOW, devices: fleet.devices.map((d) => ({ id: d.id, intervals: d.intervals.filter((i) => i.to_ms > from) })), energy, currency: 'USD' };
}
/** power adds up the same intervals by place, in steps of ten minutes. */
export function power(hours) {
  const from = NOW - Math.min(24, hours || 24) * HOUR;
  const at = [];
  for (let t = from; t < NOW; t += HOUR / 6) at.push(t);
  const caps = { 'bratsk-1': 180000, 'bratsk-1/air': 46000, 'bratsk-1/tank': 130000, 'odda-2': 40000 };
  const evening = (t) => t >= NOW - 9 * HOUR && t < NOW - 7 * HOUR;
  const places = [...new Set(fleet.devices.flatMap((d) => [d.site, `${d.site}/${d.hall}`]))].sort();
  const zones = places.map((place) => {
    const [site, hall = ''] = place.split('/');
    const here = fleet.devices.filter((d) => d.site === site && (!hall || d.hall === hall));
    const now = here.reduce((a, d) => a + d.rate.watts, 0);
    const cap = caps[place] ?? -1;
    return {
      site, hall, rack: '', now_w: now, cap_w: cap, cap_by: '', devices: here.length, over_since_ms: cap >= 0 && now > cap ? NOW - 4 * 60e3 : 0,
      shed_w: here.filter((d) => d.now.use === 'mining').reduce((a, d) => a + d.rate.watts - fleet.profiles[d.model].idle, 0), silent_w: here.filter((d) => d.now.use === 'unknown').reduce((a, d) => a + d.rate.watts, 0),
      watts: at.map((t) => here.reduce((a, d) => a + (d.intervals.find((i) => t >= i.from_ms && t < i.to_ms)?.watts ?? 0), 0)), caps: at.map((t) => (place === 'bratsk-1' && evening(t) ? 90000 : cap)),
    };
  });
  const order = { kind: 'Override', name: 'riser-swap', scope: 'bratsk-1 / n02', what: 'park', cap_w: -1, reason: 'riser swap', actor: 'shift-lead', set_ms: NOW - 2 * HOUR, from_ms: 0, until_ms: NOW + 2 * HOUR };
  return {
    from_ms: from, to_ms: NOW, at_ms: at, zones, orders: [order, { ...order, kind: 'Calendar', name: 'evening-peak', scope: 'bratsk-1', what: 'cap', cap_w: 90000, reason: 'contract with the grid', actor: '', from_ms: NOW + 3 * HOUR, until_ms: NOW + 5 * HOUR }],
    energy: timeline(hours).energy, currency: 'USD', stop_ms: 10000,
    lines: [{ site: 'bratsk-1', hall: 'tank', model: 'S21 Pro', devices: 24, parks_above_micro_per_kwh: 114000, starts_below_micro_per_kwh: 109000 }, { site: 'bratsk-1', hall: 'air', model: 'S19k Pro', devices: 16, parks_above_micro_per_kwh: 65000, starts_below_micro_per_kwh: 61000 }],
  };
}
export const money = (hours) => moneyPoints(fleet, Math.min(24, hours || 24));

const none = { code: '', text: '', figures: [] };
const spec = (id, gpus, model, bid) => `kind: Job\nname: ${names[id]}\ntenant: research\ngang: {gpus: ${gpus}, models: [${model}]}\nrun:\n  command: [python3, train.py, --steps, "40000"]\ncheckpoint: {signal: SIGUSR1, grace: 120s, every: 30m}\nvalue: {bid: ${bid} USD/GPU-h}\n`;
const used = { user_ms: 41 * HOUR, system_ms: 2 * HOUR, memory: 29 * 2 ** 30, peak_memory: 31.2 * 2 ** 30, peak_memory_sum: 58 * 2 ** 30, nodes: 2, gpu_busy_ms: 93 * HOUR, gpu_watched_ms: 100 * HOUR, gpu_peak_memory: 8.9 * 2 ** 30 };
const saved = (at) => ({ attempt: 1, step: 14000, bytes: 1.2 * 2 ** 30, path: 'step-14000', proof: 'digest', at_ms: Math.round(at), node: 'n07', save_ms: 1900 });
function job(id, phase, gpus, model, bid, started, reason, ended = 0, exit = 0) {
  const devices = fleet.devices.filter((d) => d.now.job === String(id)).map((d) => d.id);
  const begun = started ? NOW - started * HOUR : 0;
  const over = ended ? NOW - ended * HOUR : 0;
  return {
    id: String(id), name: names[id], tenant: 'research', phase, reason, gpus, width: phase === 'active' ? devices.length : 0, bid_micro_per_hour: micro(bid),
    submitted_ms: Math.round(NOW - ((started || 2.4) + 0.2) * HOUR), started_ms: Math.round(begun), ended_ms: Math.round(over), actor: 'token:admin', exit_code: exit, models: [model],
    spec_yaml: spec(id, gpus, model, bid), progress: phase === 'active' ? { step: 14200 + Number(id) * 310, steps: 40000, loss: 1.92 } : null, pulls: [],
    attempts: begun ? [{ number: 1, phase: over ? 'exited' : 'running', devices, created_ms: Math.round(begun), started_ms: Math.round(begun + 94e3), ended_ms: Math.round(over), exit_code: exit, reason: none, usage: used, lost: null, checkpoint: saved(over ? over - 4e5 : NOW - 4e5) }] : [],
    withheld: false, checkpoint: begun ? saved(over ? over - 4e5 : NOW - 4e5) : null, lost: { device_ms: 0, micro: 0, attempts: 0 }, expected_start_ms: phase === 'queued' ? NOW + HOUR : 0, expected_end_ms: phase === 'active' ? NOW + 9 * HOUR : 0,
    expected_by: phase === 'queued' ? 'if those before it run to their limits' : '', spent: begun ? { device_ms: gpus * ((over || NOW) - begun), wh: 61200, energy_micro: 4_890_000, bid_micro: Math.round((gpus * ((over || NOW) - begun) * micro(bid)) / HOUR), unpriced_wh: 0, currency: 'USD' } : null,
  };
}
const list = () => [
  job(17, 'queued', 8, 'RTX 3080', 0.22, 0, { code: 'NO_FIT', text: 'no complete placement exists: needs 8 on one node, n07 can free 5, n12 4', figures: [{ name: 'needs', value: 8, text: '', unit: 'count' }] }),
  job(24, 'queued', 32, 'RTX 3080', 0.042, 0, { code: 'PRICE', text: 'bids 0.0420 USD/GPU-h; mining pays 0.0724 USD/h on the same devices', figures: [] }),
  job(25, 'waiting', 16, 'RTX 3080', 0.042, 0, { code: 'DEPENDENCY', text: 'waits on another job: 17, on success', figures: [] }),
  job(9, 'active', 11, 'RTX 3080', 0.22, 12.8, { code: 'JOB', text: 'a job pays best here', figures: [] }),
  job(11, 'active', 16, 'H100', 2.1, 26, { code: 'JOB', text: 'a job pays best here', figures: [] }),
  job(12, 'active', 8, 'RTX 3080', 0.2, 31, { code: 'JOB', text: 'a job pays best here', figures: [] }),
  job(14, 'active', 4, 'RTX 3080', 0.21, 15, { code: 'JOB', text: 'a job pays best here', figures: [] }),
  job(15, 'active', 8, 'H100', 1.9, 19, { code: 'JOB', text: 'a job pays best here', figures: [] }),
  {
    ...job(26, 'active', 8, 'RTX 3080', 0.2, 0.02, { code: 'IMAGE', text: 'waits for its image: nodes 2, slowest n12, which is pulling, 1.3 GiB of 6.9 GiB', figures: [] }), progress: null,
    pulls: [{ node: 'n12', done: 1.3 * 2 ** 30, total: 6.9 * 2 ** 30, text: 'pulling, 1.3 GiB of 6.9 GiB' }, { node: 'n07', done: 6.9 * 2 ** 30, total: 6.9 * 2 ** 30, text: 'unpacking' }],
  },
  job(5, 'succeeded', 13, 'RTX 3080', 0.19, 30, { code: 'EXIT', text: 'the process ended by itself: code 0', figures: [] }, 14),
  job(13, 'succeeded', 8, 'H100', 1.7, 40, { code: 'EXIT', text: 'the process ended by itself: code 0', figures: [] }, 9.3),
  job(16, 'cancelled', 2, 'RTX 3080', 0.1, 20, { code: 'CANCELLED', text: 'a person cancelled it', figures: [] }, 18, 143),
  job(18, 'failed', 1, 'RTX 3080', 0.3, 6, { code: 'ATTEMPTS_USED', text: 'no attempt is left: 5 of 5, last exit code 2', figures: [] }, 5.8, 2),
];
const tally = (jobs, key) => Object.fromEntries([...new Set(jobs.map((j) => j[key]))].map((v) => [v, jobs.filter((j) => j[key] === v).length]));
export function jobs(q) {
  const search = q.get('search') ?? '';
  const has = (name, value) => q.getAll(name).length === 0 || q.getAll(name).includes(value);
  const named = list().filter((j) => has('ids', j.id) && has('users', j.actor) && (j.name.includes(search) || j.id === search)).sort((a, b) => (q.get('newest') ? b.id - a.id : a.id - b.id));
  const live = (j) => q.get('all') || !['succeeded', 'failed', 'cancelled'].includes(j.phase);
  const fit = named.filter((j) => live(j) && has('phases', j.phase) && has('tenants', j.tenant));
  const rest = fit.filter((j) => !q.get('after') || Number(j.id) < Number(q.get('after')));
  const limit = Number(q.get('limit')) || rest.length;
  return {
    jobs: rest.slice(0, limit), currency: 'USD', market_ms: NOW, total: fit.length, next: rest.length > limit ? rest[limit - 1].id : '',
    phases: tally(named.filter((j) => has('tenants', j.tenant)), 'phase'), tenants: tally(named.filter((j) => live(j) && has('phases', j.phase)), 'tenant'),
  };
}
/** progress is what a job wrote of its steps: a loss that falls, with checkpoints. */
export const progress = () => Array.from({ length: 400 }, (_, i) => {
  const step = 1 + i * 45;
  const loss = 1.7 + 2.4 * Math.exp(-i / 70) + 0.12 * Math.sin(i * 7.3) * Math.cos(i * 1.7);
  return JSON.stringify({ step, steps: 40000, loss }) + (i % 60 === 59 ? `\n{"step":${step},"checkpoint":true}` : '');
}).join('\n') + '\n';
export const oneJob = (id) => list().find((j) => j.id === id);

export function explainJob(id) {
  const j = oneJob(id);
  if (!j) return undefined;
  const queued = j.phase === 'queued';
  return {
    job: j, plan, currency: 'USD',
    verdict: queued ? `Waits: ${j.reason.text}.` : j.phase === 'active' ? `Trains on ${j.width} devices since ${new Date(j.started_ms).toISOString().slice(11, 16)} UTC, attempt 1.` : `Is ${j.phase}: ${j.reason.text}.`,
    reasons: queued ? [j.reason, { code: 'STABLE', text: 'evicting job 9 would lose 0.9 GPU-h of work', figures: [{ name: 'lost', value: 198000, text: '', unit: 'micro' }, { name: 'horizon', value: HOUR, text: '', unit: 'ms' }] }] : [j.reason],
    break_even_bid: queued ? micro(0.33) : -1,
    ways: queued ? ['wait for job 9, which frees 3 on n07 at about 16:20: sluice job show 9', 'split over two nodes, n07 and n12: sluice job update 17 --set gang.perNode=4', 'bid 0.33 USD/GPU-h, which evicts job 9: sluice job update 17 --set value.bid=0.33'] : [],
  };
}

export function explainGpu(id) {
  const d = fleet.devices.find((x) => x.id === id);
  if (!d) return undefined;
  const at = NOW - 1;
  const cut = ({ gross, risk, energy, net, watts, board, energy_micro_per_kwh, pue_ppm }) => ({ gross, risk, energy, net, watts, board_watts: board, energy_micro_per_kwh, pue_ppm });
  const now = cut(d.rate);
  const ways = Object.keys(fleet.profiles[d.model].ways);
  const parked = cut(earn(d, 'parked', '', '', at));
  const alternatives = [];
  for (const o of ways) {
    if (o === d.now.option) continue;
    const m = cut(earn(d, 'mining', o, '', at));
    const more = m.net - now.net;
    alternatives.push({
      use: 'mining', option: o, job: '', money: m, vs_now: more,
      reason: more > 0 ? { code: 'STABLE', text: `switching costs 0.0080 USD; pays back in ${Math.round(8000 / more * 60)} m, horizon 1 h`, figures: [] } : { code: 'PRICE', text: `pays ${usd(-more)} USD/h less`, figures: [] },
      would_win_at: `${o} at ${usd(m.gross + Math.abs(more) + 8000)} USD/h gross`,
    });
  }
  if (d.kind === 'gpu' && d.now.use !== 'training') {
    const m = cut(earn(d, 'training', '', '17', at));
    m.gross = micro(0.22);
    m.net = m.gross - m.energy;
    alternatives.push({ use: 'training', option: '', job: '17', money: m, vs_now: m.net - now.net, reason: list()[0].reason, would_win_at: 'bid 0.33 USD/GPU-h, bids 0.22' });
    const n = { ...m, gross: 42000, net: 42000 - m.energy };
    alternatives.push({ use: 'training', option: '', job: '24', money: n, vs_now: n.net - now.net, reason: { code: 'PRICE', text: 'its bid covers the energy, not what mining pays', figures: [] }, would_win_at: 'bid 0.0724 USD/GPU-h, bids 0.0420' });
  }
  if (d.now.use !== 'parked') alternatives.push({ use: 'parked', option: '', job: '', money: parked, vs_now: parked.net - now.net, reason: { code: 'PRICE', text: `idle draw ${parked.watts} W at ${usd(parked.energy_micro_per_kwh, 3)} USD/kWh`, figures: [] }, would_win_at: `gross below ${usd(Math.max(0, now.energy - parked.energy + now.risk))} USD/h` });
  const best = alternatives.filter((a) => a.use !== 'parked').sort((a, b) => b.vs_now - a.vs_now)[0];
  const what = d.now.use === 'mining' ? `Mines ${d.now.option} for ${usd(now.net)} USD/h` : d.now.use === 'training' ? `Trains job ${d.now.job} for ${usd(now.net)} USD/h` : d.now.use === 'parked' ? `Is parked, costs ${usd(-now.net)} USD/h` : `Is ${d.now.use}: ${d.now.reason.text}`;
  const label = best && (best.job ? 'Job ' + best.job : best.option);
  const verdict = best ? `${what}. ${label} would bring ${usd(Math.abs(best.vs_now))} USD/h ${best.vs_now > 0 ? 'more, but ' + best.reason.text : 'less'}.` : what + '.';
  return {
    gpu: gpu(d), plan, currency: 'USD', verdict, now, alternatives,
    parks_below_gross_micro_per_hour: d.now.use === 'mining' ? Math.max(0, now.energy - parked.energy + now.risk) : -1,
    parks_above_energy_micro_per_kwh: d.now.use === 'mining' ? Math.round(((now.gross - now.risk) / (now.watts - parked.watts)) * 1000) : -1,
    quote_age_ms: 40000, horizon_ms: HOUR, history: d.intervals, market_ms: NOW,
  };
}

/** incidents are what fleet.mjs makes ill, with a cap and a target beside. */
const taken = new Map([['quarantined/n03', { owner: 'shift-lead', note: 'spare riser ordered', taken_ms: NOW - HOUR }]]);
export function incidents(now) {
  const groups = new Map();
  for (const d of fleet.devices.filter((x) => ['quarantined', 'probation', 'unknown', 'foreign'].includes(x.now.use))) {
    const kind = d.now.use === 'unknown' ? 'not-heard' : d.now.use;
    const key = `${kind}/${d.short}`;
    groups.set(key, [...(groups.get(key) ?? []), { ...d, kind }]);
  }
  const common = { severity: 'warning', site: '', hall: '', rack: '', node: '', devices: 0, device: '', document: '', owner: '', note: '', taken_ms: 0 };
  const list = [...groups].map(([key, of]) => {
    const [d] = of;
    const silent = d.kind === 'not-heard';
    return {
      ...common, key, kind: d.kind, code: silent ? 'SILENT' : 'UNHEALTHY', what: silent ? d.short : `${d.short}/${of.map((x) => x.index).join(', ')}`, site: d.site, hall: d.hall, rack: d.rack, node: d.short, devices: of.length, device: d.id,
      text: silent ? `Node ${d.short} is not heard; its ${of.length} devices may go on as ordered before` : `In quarantine after a fault: ${d.now.reason.text}`, since_ms: d.now.from_ms, cost_micro_per_hour: silent ? -1 : 41000 * of.length,
      next: silent ? 'check its agent and its network; if it is powered off, fence it' : 'repair it, then release it', command: silent ? `sluice node fence ${d.short}` : `sluice gpu release ${d.id}`, ...taken.get(key),
    };
  });
  list.unshift({
    ...common, key: 'over-cap/odda-2', kind: 'over-cap', severity: 'critical', code: 'OVER_CAP', what: 'odda-2', site: 'odda-2', text: 'Site odda-2 draws 41.2 kW, 1200 W above its cap of 40.0 kW', since_ms: now - 4 * 60e3, cost_micro_per_hour: -1,
    next: 'find the nodes that draw most, and switch off devices that disobey', command: 'sluice node list --sort -watts', ...taken.get('over-cap/odda-2'),
  });
  return { incidents: list, currency: 'USD', market_ms: now };
}
export function own(key, note, take, now) {
  if (take) taken.set(key, { owner: 'admin', note, taken_ms: now });
  else taken.delete(key);
  return incidents(now).incidents.find((i) => i.key === key);
}
export const caller = () => ({ name: 'admin', roles: ['admin'], may: ['ApplyPolicy', 'CancelJob', 'SubmitJob', 'IssueToken', 'JudgeProposal', 'ListAudit', 'ListProposals', 'TakeIncident', 'TendDevices'], login: true });
export const token = (t) => ({ token: 'sluice-join-1.example', join_command: `sluice agent --servers s1.example:7070 --node ${t.name}${t.site ? ' --site ' + t.site : ''} --join-token sluice-join-1.example` });

let revision = 118;
const docs = [
  ['Target', 'ai-share', 'kind: Target\nname: ai-share\nmeasure: devices\nof: owned\nuse: training\nmin: 35%\nmax: 60%\ntier: 3\n'],
  ['Site', 'bratsk-1', 'kind: Site\nname: bratsk-1\nzone: Asia/Irkutsk\npower:\n  cap: 180kW\n  halls:\n    - {name: air,  cap: 48kW, cooling: {pue: 1.28}}\n    - {name: tank, cap: 130kW, cooling: {pue: 1.04}}\ntariff: bratsk-hourly\n'],
  ['Site', 'odda-2', 'kind: Site\nname: odda-2\nzone: Europe/Oslo\npower: {cap: 40kW, cooling: {pue: 1.08}}\ntariff: odda-hourly\n'],
  ['Tariff', 'bratsk-hourly', 'kind: Tariff\nname: bratsk-hourly\ncurrency: USD\nbands:\n  - {price: 0.040 USD/kWh, days: mon-sun, hours: "00:00-06:00"}\n  - {price: 0.100 USD/kWh}\n'],
  ['Coin', 'KAS', 'kind: Coin\nname: KAS\nalgorithm: kheavyhash\nprice: {feed: kas-usd}\nrisk: {haircut: 4%}\n'],
  ['Tenant', 'research', 'kind: Tenant\nname: research\nguarantee: 16 GPU\ntransferPrice: 0.042 USD/GPU-h\n'],
].map(([kind, name, yaml]) => ({ kind, name, yaml, revision: 100 }));
export const policies = () => ({ policies: docs, revision, invalid: [] });
const bad = (text, file) => {
  const at = text.split('\n').findIndex((l) => /gpu_count|minimum/.test(l));
  if (at >= 0) return { status: 400, kind: 'invalid', message: `${file}:${at + 1}:1: unknown field ${text.split('\n')[at].trim().split(':')[0]}; did you mean ${/minimum/.test(text) ? 'min' : 'gpus'}?`, next: 'sluice help documents' };
  if (!/^kind: /m.test(text)) return { status: 400, kind: 'invalid', message: `${file}:1:1: no kind; a document starts with kind: and name:`, next: '' };
  return undefined;
};
export function planPolicy(text, file) {
  const err = bad(text, file);
  if (err) return { error: err };
  const kind = /^kind: +(\S+)/m.exec(text)?.[1] ?? '';
  const name = /^name: +(\S+)/m.exec(text)?.[1] ?? '';
  const old = docs.find((d) => d.kind === kind && d.name === name);
  const changed = old?.yaml !== text;
  const s = status(NOW);
  const after = { revenue: s.money_per_hour.revenue - 1.9e6, energy: s.money_per_hour.energy - 0.44e6, net: s.money_per_hour.net - 1.46e6 };
  return {
    check_index: revision, changes: changed ? [{ kind, name, what: old ? 'changed' : 'added', fields: old ? ['min 35% -> 45%'] : [] }] : [],
    moves: changed ? [{ devices: 16, from: 'mining KAS', to: 'training', model: 'RTX 3080' }, { devices: 2, from: 'mining RVN', to: 'parked', model: 'RTX 3080' }] : [],
    before: s.money_per_hour, after: changed ? after : s.money_per_hour, cost_micro_per_hour: changed ? 1460000 : 0, plan_cost_micro_per_hour: changed ? 1520000 : 0,
    below_resolution: false, displaced: [], targets: s.targets, currency: 'USD', moved_devices: changed ? 18 : 0, notes: [],
  };
}
export function applyPolicy(text, file, index) {
  const err = bad(text, file);
  if (err) return { error: err };
  if (index && index !== revision) return { error: { status: 409, kind: 'conflict', message: `the policy changed meanwhile: revision ${revision}, you saw ${index}`, next: 'look at the preview again, then apply with the new revision' } };
  const plan = planPolicy(text, file);
  text = text.replace(/: +/g, ': '); // the store spells documents in its own way
  for (const c of plan.changes) {
    const old = docs.find((d) => d.kind === c.kind && d.name === c.name);
    if (old) Object.assign(old, { yaml: text, revision: revision + 1 });
    else docs.push({ kind: c.kind, name: c.name, yaml: text, revision: revision + 1 });
  }
  revision++;
  return { revision, changes: plan.changes };
}
export function submit(text, file, dry) {
  const err = bad(text, file);
  if (err) return { error: err };
  const j = { ...list()[0], id: dry ? '' : '26', name: /^name: +(\S+)/m.exec(text)?.[1] ?? 'job' };
  return { id: j.id, log_index: 88300, job: j };
}

const change = (id, hours, actor, what, object, fields, why, document = '') => ({
  id, log_index: Math.floor(Number(id)), at_ms: Date.now() - hours * HOUR, actor, from: actor ? '192.0.2.7' : '', client: actor ? (hours % 2 ? 'cli' : 'page') : '', what, object,
  fields: fields.map(([name, before, after]) => ({ name, before, after })), why, document,
});
/** changes are the newest of a week. */
export function changes(from, actor, object, id) {
  const list = [
    change('88205.0', 0.4, 'shift-lead', 'cancelled', 'job/18', [['phase', 'running', 'cancelled']], ''),
    change('88110.0', 2, 'grid-desk', 'added', 'Override/grid-call', [['cap', '', '180kW'], ['scope.site', '', 'odda-2'], ['reason', '', 'Statnett calls']], 'Statnett calls'),
    change('87903.0', 5, 'alice@example.org', 'changed', 'Target/ai-share', [['min', '30%', '35%'], ['max', '', '60%']], 'as agreed with the board', 'kind: Target\nname: ai-share\nmeasure: devices\nof: owned\nuse: training\nmin: 30%\n'),
    change('87411.1', 9, '', 'changed', 'Site/bratsk-1', [['power.cap', '1.2MW', '1.4MW']], ''),
    change('86020.0', 19, 'admin', 'issued', 'token/prometheus', [['roles', '', 'metrics'], ['expires', '', 'never']], ''),
    change('81777.0', 60, 'bob', 'released', 'device/n03/2', [['health', 'quarantined XID_79', '']], 'new riser'),
  ].filter((c) => (!from || c.at_ms >= from) && (!actor || c.actor === actor) && (!object || c.object === object || c.object.startsWith(object + '/')) && (!id || c.id === id));
  return { changes: list, next: '', partial: false };
}
export const proposals = (id) => ({ proposals: [{ id: '88190', by: 'alice@example.org', at_ms: NOW - 2 * HOUR, expires_ms: NOW + 166 * HOUR, comment: 'new cold wallet', digest: '5f0c', changes: [{ kind: 'Wallet', name: 'treasury-btc', what: 'changed', fields: ['address bc1qold -> bc1qnew', 'signature a -> b'] }], may_approve: true, ...(id ? { plan: planPolicy('kind: Wallet\nname: treasury-btc\n', 'w') } : {}) }] });
const booked = (keys, scale) => {
  const r = { keys, device_ms: 42000 * HOUR * scale, wh: 96.4e6 * scale, mining_revenue: 10_089e6 * scale, training_revenue: 12_057e6 * scale, grid_revenue: 361e6 * scale, energy: 5_270e6 * scale, peak_charges: 216e6 * scale, lost_ms: 31 * HOUR * scale, lost: 25e6 * scale, unpriced_wh: 0, unpriced_mining_ms: 0 };
  r.revenue = r.mining_revenue + r.training_revenue + r.grid_revenue;
  return { ...r, net: r.revenue - r.energy - r.peak_charges };
};
const parts = { site: [['bratsk-1', 0.7], ['odda-2', 0.3]], coin: [['', 0.6], ['BTC', 0.3], ['KAS', 0.1]] };
export function books(q, now) {
  const by = q.getAll('by');
  return { from: q.get('from'), to: q.get('to'), by, rows: by.length ? (parts[by[0]] ?? [['=1+1', 0.5], ['b', 0.5]]).map(([v, scale]) => booked({ [by[0]]: v }, scale)) : [booked({}, 1)], total: booked({}, 1), currency: 'USD', until_ms: now - (now % HOUR), coarse: false };
}
export const months = () => ({ months: [{ month: '2026-08', total: booked({}, 4), closed: true, by: 'finance', at_ms: NOW - 20 * 24 * HOUR, note: 'signed', digest: 'ab12', agrees: true }, { month: '2026-09', total: booked({}, 4.2), closed: false }], currency: 'USD' });

// The fleet of the development server as the page's picture asks for it: counted by place.
// The real server also folds whole halls (scheduler/api/fleet_lanes.go); here racks do.

const steps = 288;
const first = 96;

const coinOf = (use, option) => (use === 'mining' ? option.split('#')[0] : '');
const nodeOf = (g) => g.node.split('/').pop();

function group(list, key) {
  const groups = new Map();
  for (const one of list) groups.set(key(one), [...(groups.get(key(one)) ?? []), one]);
  return [...groups.values()];
}

export function rows(gpus) {
  const defies = (g) => g.use === 'parked' && Boolean(g.defies?.cause);
  return group(gpus, (g) => [g.site, g.hall, g.rack, g.node, g.model, g.use, g.coin, defies(g)].join()).map((list) => {
    const g = list[0];
    const total = (f) => list.reduce((a, one) => a + f(one), 0);
    return {
      site: g.site, hall: g.hall, rack: g.rack, node: nodeOf(g), model: g.model, kind: g.kind, use: g.use, coin: g.use === 'mining' ? g.coin : '', defies: defies(g),
      devices: list.length, watts: total((x) => Math.max(0, x.watts)), revenue: total((x) => x.money_per_hour.revenue), energy: total((x) => x.money_per_hour.energy), example: g.id,
      trainable: g.kind === 'asic' ? 0 : list.length,
    };
  });
}

/** what a list of devices did, in steps at which something changed. */
function stretches(list, uses, from, to) {
  const out = [];
  for (let step = 0; step < steps; step++) {
    const at = from + ((step + 0.5) * (to - from)) / steps;
    const now = list.map((g) => g.past.find((i) => at >= i.from_ms && at < (i.to_ms || to))).filter(Boolean);
    const s = {
      step, devices: uses.map((u) => now.filter((i) => i.use === u.use && coinOf(i.use, i.option) === u.coin && Boolean(i.defies) === u.defies).length),
      watts: now.reduce((a, i) => a + i.watts, 0), net: Math.round(now.reduce((a, i) => a + ((i.revenue - i.energy) * 3600e3) / ((i.to_ms || to) - i.from_ms), 0)),
    };
    const last = out[out.length - 1];
    if (!last || last.watts !== s.watts || last.devices.join() !== s.devices.join()) out.push(s);
  }
  return out;
}

export function past(gpus, timeline, q) {
  const { from_ms: from, to_ms: to, energy, currency } = timeline;
  const scope = (q.get('scope') ?? '').split('/').filter(Boolean);
  const chosen = new Map((q.get('open') ?? '').split(',').map((k) => [k.replace('!', ''), !k.startsWith('!')]));
  const did = new Map(timeline.devices.map((d) => [d.id, d.intervals]));
  const here = gpus.filter((g) => scope.every((s, i) => [g.site, g.hall, g.rack, nodeOf(g)][i] === (s === '-' ? '' : s))).map((g) => ({ ...g, defies: Boolean(g.defies?.cause), past: did.get(g.id) ?? [] }));
  let free = first;
  const lanes = group(here, (g) => [g.site, g.hall, g.rack, g.model].join()).sort((a, b) => Number(b[0].kind === 'gpu') - Number(a[0].kind === 'gpu')).map((list) => {
    const g = list[0];
    const key = [g.site, g.hall, g.rack || '-', g.model].join('/');
    const open = q.get('singly') === 'true' || (chosen.get(key) ?? list.length <= free);
    if (open) free -= list.length;
    const uses = group(list.flatMap((d) => d.past), (i) => [i.use, coinOf(i.use, i.option), Boolean(i.defies)].join())
      .map(([i]) => ({ use: i.use, coin: coinOf(i.use, i.option), defies: Boolean(i.defies) }))
      .map((u) => ({ ...u, ordered: list.filter((d) => (d.assigned || d.use) === u.use && coinOf(u.use, d.option || d.coin) === u.coin).length }));
    return {
      key, site: g.site, hall: g.hall, rack: g.rack, model: g.model, kind: g.kind, devices: list.length, watts: list.reduce((a, d) => a + Math.max(0, d.watts), 0), racks: 0, open,
      uses, past: open ? [] : stretches(list, uses, from, to), rows: open ? list : [],
    };
  });
  const able = here.filter((g) => g.kind !== 'asic');
  const at = (list, value) => Array.from({ length: steps }, (_, k) => {
    const t = from + ((k + 0.5) * (to - from)) / steps;
    return list.reduce((a, g) => { const i = g.past.find((x) => t >= x.from_ms && t < (x.to_ms || to)); return a + (i ? value(i) : 0); }, 0);
  });
  return { from_ms: from, to_ms: to, currency, steps, energy, lanes, refused: [], watts: at(here, (i) => i.watts), training: at(able, (i) => Number(i.use === 'training')), trainable: able.length, scope: q.get('scope') ?? '',
    able: Array(steps).fill(able.length) };
}

import type { FleetLane, FleetPast, FleetRow } from '../api/types';
import { placeOf, sum } from './scope';

// What is known of a place before the server has told it apart.

const fewLanes = 60; // beyond them halls have one lane each, as the server folds them

/** depth is how many parts of its path a lane tells: that of a whole hall has no rack. */
const depth = (l: FleetLane) => (l.racks === 0 ? 3 : l.key.endsWith('/**') ? 1 : 2);

const isIn = (l: FleetLane, want: string[]) => want.length <= depth(l) && want.every((w, i) => ([l.site, l.hall, l.rack][i] || '-') === w);

/** lanesIn are the lanes of an answer that lie in a place; of an open rack also those of one node. */
function lanesIn(past: FleetPast, scope: string): FleetLane[] {
  const want = scope ? scope.split('/') : [];
  if (want.length < 4) return past.lanes.filter((l) => isIn(l, want));
  return past.lanes.filter((l) => l.open && isIn(l, want.slice(0, 3))).flatMap((l) => {
    const rows = l.rows.filter((d) => d.node === want[3]);
    return rows.length ? [{ ...l, rows, devices: rows.length, watts: rows.reduce((a, d) => a + Math.max(0, d.watts), 0) }] : [];
  });
}

/** lanesOf are lanes with what devices do now alone, made of the rows that count them. */
function lanesOf(rows: FleetRow[], steps: number): FleetLane[] {
  const group = (folded: boolean) => {
    const out = new Map<string, FleetRow[]>();
    for (const r of rows) {
      const [site, hall, rack] = placeOf(r);
      const key = folded ? `${site}/${hall}/*` : `${site}/${hall}/${rack}/${r.model}`;
      const list = out.get(key);
      if (list) list.push(r);
      else out.set(key, [r]);
    }
    return out;
  };
  let groups = group(false);
  const folded = groups.size > fewLanes;
  if (folded) groups = group(true);
  return [...groups].map(([key, list]) => {
    const [first] = list;
    const s = sum(list);
    return {
      key, site: first.site, hall: first.hall, rack: folded ? '' : first.rack, model: folded ? '' : first.model, kind: first.kind, devices: s.devices, watts: s.watts,
      racks: folded ? new Set(list.map((r) => r.rack)).size : 0, open: false, rows: [], uses: list.map((r) => ({ use: r.use, coin: r.coin, defies: r.defies, ordered: 0 })),
      past: [{ step: Math.max(0, steps - 1), devices: list.map((r) => r.devices), watts: s.watts, net: s.net }],
    };
  });
}

/** series adds up a figure of the lanes' stretches, step by step. */
function series(lanes: FleetLane[], steps: number, of: (l: FleetLane, i: number) => number): number[] {
  const out = new Array<number>(steps).fill(0);
  for (const l of lanes) {
    l.past.forEach((s, i) => {
      const v = of(l, i);
      for (let k = s.step; v && k < (l.past[i + 1]?.step ?? steps); k++) out[k] += v;
    });
  }
  return out;
}

/**
 * soon is what a page can show at once of a place with such rows: what answers about wider ones say of it
 * or, where those fold it into a lane with others, what its devices do now. The server's
 * own answer takes its place.
 */
export function soon(known: FleetPast[], scope: string, rows: FleetRow[]): FleetPast | undefined {
  const same = known.find((p) => p.scope === scope);
  if (same) return same;
  const [newest] = known;
  if (!newest || !rows.length) return undefined;
  const devices = rows.reduce((n, r) => n + r.devices, 0);
  for (const p of known) {
    const lanes = lanesIn(p, scope);
    // All of it, but for what came or went since.
    if (lanes.length && lanes.reduce((n, l) => n + l.devices, 0) >= devices * 0.9) return fill(p, lanes, scope, rows);
  }
  return fill(newest, lanesOf(rows, newest.steps), scope, rows);
}

function fill(p: FleetPast, lanes: FleetLane[], scope: string, rows: FleetRow[]): FleetPast {
  const told = lanes.every((l) => !l.open && l.past[0]?.step === 0); // the whole time of all
  const sites = new Set(lanes.map((l) => l.site));
  const { trainable } = sum(rows);
  return {
    ...p, scope, lanes, refused: [], trainable, energy: p.energy.filter((e) => sites.has(e.site)),
    watts: told ? series(lanes, p.steps, (l, i) => l.past[i].watts) : [],
    training: told ? series(lanes, p.steps, (l, i) => l.past[i].devices.reduce((n, d, k) => n + (l.uses[k].use === 'training' ? d : 0), 0)) : [],
    able: told ? new Array<number>(p.steps).fill(trainable) : [],
  };
}

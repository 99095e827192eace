import type { FleetDevice, FleetLane, FleetPast, Interval } from '../api/types';
import type { Colour } from '../theme/colouring';
import { type Column, pack } from './pack';

const HOUR = 3600e3;

/** doing is a stretch of a lane as one device's would be: what a colouring reads. */
const doing = (use: string, coin: string, defies: boolean, watts: number, net: number): Interval => ({
  from_ms: 0, to_ms: HOUR, use, option: coin, job: '', watts, reason: { code: '', text: '', figures: [] }, revenue: net, energy: 0, plan: 0, watts_estimated: false, defies,
});

/** means is what the devices of a lane did on average in each stretch: the scale of a colouring reads it. */
export const means = (l: FleetLane): Interval[] => l.past.map((s) => {
  const n = s.devices.reduce((a, b) => a + b, 0) || 1;
  return doing('mining', '', false, s.watts / n, s.net / n);
});

/** columnsOf counts the devices of a lane by fill, from stretch to stretch. A colouring by figures gives all of them the one of their mean. */
export function columnsOf(l: FleetLane, past: FleetPast, colour: Colour, strip: (key: string) => string = (k) => k): Column[] {
  const step = (past.to_ms - past.from_ms) / (past.steps || 1);
  const keys = l.uses.map((u) => strip(colour.key(doing(u.use, u.coin, u.defies, 0, 0))));
  const mean = colour.mean ? means(l) : [];
  return l.past.map((s, i) => {
    const counts = new Map<string, number>();
    s.devices.forEach((n, k) => {
      if (n) {
        const key = colour.mean && l.uses[k].use !== 'unknown' ? colour.key(mean[i]) : keys[k];
        counts.set(key, (counts.get(key) ?? 0) + n);
      }
    });
    return { from: past.from_ms + s.step * step, to: past.from_ms + (l.past[i + 1]?.step ?? past.steps) * step, counts, total: l.devices };
  });
}

/** orderedOf is what the lane's devices are ordered to do. */
export function orderedOf(l: FleetLane, colour: Colour, strip: (key: string) => string): Column {
  const counts = new Map<string, number>();
  for (const u of l.uses) {
    const key = strip(colour.key(doing(u.use, u.coin, u.defies, 0, 0)));
    if (u.ordered) counts.set(key, (counts.get(key) ?? 0) + u.ordered);
  }
  return { from: 0, to: 1, counts, total: l.devices };
}

/** drawnKeys are the fills that the lanes have between two instants; with `ordered` also those right of now. */
export function drawnKeys(past: FleetPast, colour: Colour, from: number, to: number, strip: (key: string) => string, ordered?: (d: FleetDevice) => string): Set<string> {
  const keys = new Set<string>();
  for (const l of past.lanes) {
    const columns = l.open ? [] : [...columnsOf(l, past, colour, strip).filter((c) => c.to > from && c.from < to), ...(ordered ? [orderedOf(l, colour, strip)] : [])];
    for (const c of columns) for (const k of c.counts.keys()) keys.add(k);
    for (const d of l.rows) {
      for (const piece of pack(d.past, from, to, colour.key)) keys.add(piece.key);
      if (ordered) keys.add(ordered(d));
    }
  }
  return keys;
}

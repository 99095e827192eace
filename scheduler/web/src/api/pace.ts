// How often a page asks for one thing is bounded by what that costs: a large fleet is asked
// about less often, and a tab stays within a megabyte a minute.

const perSecond = 2500; // bytes, of each thing that is asked for
const perSecondOf: Record<string, number> = { 'fleet/past': 1000 }; // a picture of 24 hours can wait
const times = 10; // as long as an answer took

interface Cost { ms: number; bytes: number }
const costs = new Map<string, Cost>();

/** spent notes what an answer took. A first answer is whole, and tells nothing of the next. */
export function spent(path: string, ms: number, bytes: number): void {
  costs.set(path, { ms, bytes });
}

/** pause is how long to wait between two answers, where `least` would do in a small fleet. */
export function pause(path: string, least: number): number {
  const c = costs.get(path);
  return c ? Math.max(least, times * c.ms, (1000 * c.bytes) / (perSecondOf[path] ?? perSecond)) : least;
}

import type { MoneyPoint } from '../api/types';
import { signed } from './number';

/** baseline says what the gain is compared with. docs/start/estimate-the-gain.md has the whole definition. */
export const baseline = 'Without Sluice, the ASICs mine while it pays, and the GPUs run the same jobs or stand idle.';

/** Gain adds up the server's gains of some hours. `percent` is empty where the net without Sluice is too small to compare with. */
export interface Gain { micro: number; comparedMs: number; bookedMs: number; percent: string }

/** gainOf is undefined where no hour was compared. As in a replay, a percentage needs a net without Sluice of a tenth of the revenue. */
export function gainOf(points: MoneyPoint[]): Gain | undefined {
  const compared = points.filter((p) => p.compared_ms > 0);
  if (!compared.length) return undefined;
  const sum = (of: (p: MoneyPoint) => number) => compared.reduce((total, p) => total + of(p), 0);
  const micro = sum((p) => p.gain_micro);
  const without = sum((p) => p.net) - micro;
  const comparable = without > 0 && without * 10 >= sum((p) => p.revenue);
  return {
    micro, comparedMs: sum((p) => p.compared_ms), bookedMs: points.reduce((total, p) => total + p.millis, 0),
    percent: comparable ? `${signed((1e8 * micro) / without, 0)}\u00a0%` : '',
  };
}

/** isPartial tells whether some of the booked time has no gain. */
export const isPartial = (g: Gain): boolean => g.comparedMs < 0.99 * g.bookedMs;

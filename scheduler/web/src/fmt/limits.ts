import type { Budget, HighestDraw } from '../api/types';

/** The parts of a month's budget that are paid and promised, each of 1; what does not fit is cut. */
export function parts(b: Budget): [paid: number, promised: number] {
  if (b.amount <= 0) return [b.spent > 0 ? 1 : 0, 0];
  const paid = Math.min(1, Math.max(0, b.spent / b.amount));
  return [paid, Math.min(1 - paid, Math.max(0, b.committed / b.amount))];
}

/** What the jobs of a tenant may still begin, in micro-units. */
export const left = (b: Budget): number => Math.max(0, b.amount - b.spent - b.committed);

/** How far a site draws below its highest draw, in watts: so much more costs nothing for the peak. */
export const room = (h: HighestDraw, nowW: number): number => Math.max(0, h.watts - nowW);

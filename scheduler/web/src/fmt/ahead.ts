import type { DayCost } from '../api/types';
import { money } from './number';

/** dayCost words the cost of a day whose hours were decided one by one. */
export function dayCost(d: DayCost, currency: string, when: string): string {
  if (!d.known) return `has an unknown cost ${when}, as energy has no price in some hour`;
  if (d.cost === 0) return `costs nothing ${when}, at ${d.prices}`;
  return `${d.cost > 0 ? 'costs' : 'brings'} ${money(Math.abs(d.cost), 2)} ${currency}/day ${when}, at ${d.prices}`;
}

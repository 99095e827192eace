import type { DayCost, DisplacedJob, TargetOutcome } from '../api/types';
import { cents, fixed, money, share } from './number';
import { range } from './time';

/** dayCost words the cost of a day whose hours were decided one by one. */
export function dayCost(d: DayCost, currency: string, when: string): string {
  if (!d.known) return `has an unknown cost ${when}, as energy has no price in some hour`;
  if (d.cost === 0) return `costs nothing ${when}, at ${d.prices}`;
  return `${d.cost > 0 ? 'costs' : 'brings'} ${money(Math.abs(d.cost), 2)} ${currency}/day ${when}, at ${d.prices}`;
}

const smallAmount = (micro: number, currency: string): string => `${cents(micro)} ${currency}`;

export const gpuHours = (ms: number): string => `${fixed(ms, 3600e3, 1)} GPU-h`;

/** totalCost words the whole cost of a change that ends, or of a glide path. */
export function totalCost(d: DayCost, currency: string): string {
  const when = `in total (${range(d.until_ms - d.from_ms)})${d.path ? ' to the end of the path' : ''}`;
  if (!d.known) return `has an unknown cost ${when}, as energy has no price in some hour`;
  const cost = d.cost === 0 ? 'costs nothing' : `${d.cost > 0 ? 'costs' : 'brings'} ${smallAmount(Math.abs(d.cost), currency)}`;
  const restart = d.restart_cost > 0 ? `, and ${smallAmount(d.restart_cost, currency)} for the miners’ warm-up afterwards` : '';
  return `${cost} ${when}${restart}, ${d.sampled_days ? `estimated from ${d.sampled_days} days ` : ''}at ${d.prices}`;
}

/** displaced names the jobs that lose most time, with the pay for it. */
export function displaced(jobs: DisplacedJob[], currency: string): string {
  const named = jobs.slice(0, 5).map((d) => `job ${d.job} (${gpuHours(d.gpu_ms)}, ${smallAmount(d.pay_micro, currency)})`).join(', ');
  return jobs.length > 5 ? `${named} and more` : named;
}

/** reached says which share a target reaches in a period, and for how long it is missed. */
export function reached(t: TargetOutcome): string {
  const bounds = [t.min_ppm >= 0 ? `at least ${share(t.min_ppm)}` : '', t.max_ppm >= 0 ? `at most ${share(t.max_ppm)}` : ''].filter(Boolean).join(' and ');
  const [good, bad] = t.per ? ['on track', 'behind'] : ['met', 'missed'];
  const verdict = t.missed_ms ? `${bad} for ${range(t.missed_ms)} of ${range(t.counted_ms)}` : `${good} throughout ${range(t.counted_ms)}`;
  const last = share(t.last_ppm) + (t.count ? ` (${t.count})` : '');
  const cause = t.cause ? `. ${t.cause.replace(/\.$/, '')}` : '';
  return `reaches ${last} of ${t.goal || bounds} in the end, and ${share(t.mean_ppm)} on average; ${verdict}${cause}`;
}

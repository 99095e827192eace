import type { Power, PowerOrder, PowerZone } from '../api/types';
import { shortenName } from './group';
import { power } from './number';

type Named = Pick<PowerZone, 'site' | 'hall' | 'rack'>;

/** zonePath is the place in the tree of the fleet: site/hall/rack. */
export const zonePath = (z: Named): string => [z.site, z.hall, z.rack].filter(Boolean).join('/');

/** zoneName leaves the site out where there is but one. */
export const zoneName = (z: Named, sites: number): string => {
  const parts = [z.site, z.hall, z.rack].filter(Boolean);
  return (sites > 1 || parts.length === 1 ? parts : parts.slice(1)).join(' / ');
};

export const sitesOf = (zones: Named[]): number => new Set(zones.map((z) => z.site)).size;

/** over is by how much a draw exceeds its cap; 0 where there is none. */
export const over = (watts: number, cap: number): number => (cap >= 0 ? Math.max(0, watts - cap) : 0);

/** estimated names the part of a place's draw that nobody measures. It is empty if there is none. */
export const estimated = (z: PowerZone): string => (z.estimated_w > 0 ? `${power(z.estimated_w)} of it is estimated` : '');

const load = (z: PowerZone): number => (z.cap_w < 0 ? -1 : z.cap_w === 0 ? (z.now_w > 0 ? Infinity : 0) : z.now_w / z.cap_w);

/** byLoad puts what is closest to its cap first, and what has none last. */
export const byLoad = (a: PowerZone, b: PowerZone): number => (load(a) === load(b) ? (zonePath(a) < zonePath(b) ? -1 : 1) : load(b) > load(a) ? 1 : -1);

/** within lists the places that a scope of the tree lies in, or that lie in it. */
export function within(zones: PowerZone[], scope: string): PowerZone[] {
  return zones.filter((z) => {
    const path = zonePath(z);
    return !scope || path === scope || path.startsWith(scope + '/') || scope.startsWith(path + '/');
  });
}

/**
 * capAt finds the caps of a place as they were recorded at given instants; null where
 * nothing is known, or no cap was. The last instant is now, and has the cap in force.
 */
export function capAt(p: Power, scope: string, xs: number[]): (number | null)[] {
  const sites = p.zones.filter((z) => !z.hall && !z.rack);
  const zones = scope ? p.zones.filter((z) => zonePath(z) === scope) : sites;
  let i = -1;
  return xs.map((x, n) => {
    while (i + 1 < p.at_ms.length && p.at_ms[i + 1] <= x) i++;
    let sum = zones.length ? 0 : null;
    for (const z of zones) {
      const cap = n === xs.length - 1 ? z.cap_w : i >= 0 && (z.watts[i] ?? -1) >= 0 ? z.caps[i] : -1;
      sum = sum === null || cap < 0 ? null : sum + cap; // one site without a cap leaves the whole without one
    }
    return sum;
  });
}

/** orderText says what an order demands, in the words of the command line. */
export function orderText(o: PowerOrder): string {
  switch (o.what) {
    case 'cap': return `at most ${power(o.cap_w)}`;
    case 'park': return 'parked';
    case 'mine': return 'no AI jobs';
    case 'train': return 'no mining';
    case 'freeze': return 'no change of use';
    default: return o.text || o.what;
  }
}

/** presetPlace is where a curtailment applies at first: the place in view or the next one around it, else the only site, else nowhere. */
export function presetPlace(zones: Named[], scope: string): string {
  const around = zones.map(zonePath).filter((path) => `${scope}/`.startsWith(`${path}/`)).sort((a, b) => b.length - a.length);
  return around.at(0) ?? (!scope && sitesOf(zones) === 1 ? zones[0].site : '');
}

/** parseKilowatts reads a typed number of kW as watts. It refuses "1,200", which may mean 1.2 or 1200. */
export function parseKilowatts(text: string): number | undefined {
  const m = /^(\d+(?:\.\d+|,\d{1,2})?) *(?:kW)?$/i.exec(text.trim());
  return m ? Math.round(Number(m[1].replace(',', '.')) * 1000) : undefined;
}

export interface Curtailment extends Named { name: string; watts: number; from: number; until: number; reason: string }

/** nameOf is the name that `sluice site curtail` gives the curtailment of a place. */
export const nameOf = (z: Named): string => shortenName(['curtail', z.site, z.hall, z.rack].filter(Boolean).join('-'));

/** curtailment writes the document that lowers the cap of a place. Text of people is quoted as JSON, which YAML reads as it is. */
export function curtailment(c: Curtailment): string {
  const scope = (['site', 'hall', 'rack'] as const).filter((key) => c[key]).map((key) => `${key}: ${JSON.stringify(c[key])}`);
  const times = (['from', 'until'] as const).filter((key) => c[key]).map((key) => `${key}: ${new Date(c[key]).toISOString().slice(0, 19)}Z`);
  return ['kind: Override', `name: ${JSON.stringify(c.name)}`, `scope: {${scope.join(', ')}}`, `power: {to: ${Math.round(c.watts)}W}`, ...times, `reason: ${JSON.stringify(c.reason)}`, ''].join('\n');
}

/** Sample is the worst draw from an instant until the next sample, with the cap of that time. */
export interface Sample { ms: number; watts: number; cap: number }

/** breaches counts the samples above their cap. A draw that follows a lowered cap within `allowance` ms is no breach. */
export function breaches(samples: Sample[], now: number, allowance: number): number {
  let lowered = -Infinity;
  return samples.filter((s, i) => {
    const before = i > 0 ? samples[i - 1].cap : s.cap;
    if (s.cap >= 0 && (before < 0 || s.cap < before)) lowered = s.ms;
    const end = i + 1 < samples.length ? samples[i + 1].ms : now;
    return over(s.watts, s.cap) > 0 && end - lowered > allowance;
  }).length;
}

import type { Power, PowerOrder, PowerZone } from '../api/types';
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
    case 'park': return 'all is parked';
    case 'mine': return 'no jobs run';
    case 'train': return 'nothing is mined';
    case 'ban': return 'nothing is mined';
    case 'freeze': return 'all stays as it is';
    default: return o.what;
  }
}

export interface Curtailment { site: string; hall: string; watts: number; until: number; reason: string }

/** nameOf gives each place one curtailment: another one replaces it. */
export const nameOf = (c: Pick<Curtailment, 'site' | 'hall'>): string => ['curtail', c.site, c.hall].filter(Boolean).join('-');

/**
 * curtailment writes the document that lowers the cap of a site or a hall. Text of
 * people is quoted as JSON, which YAML reads as it is.
 */
export function curtailment(c: Curtailment): string {
  const scope = c.hall ? `{site: ${JSON.stringify(c.site)}, hall: ${JSON.stringify(c.hall)}}` : `{site: ${JSON.stringify(c.site)}}`;
  return [
    'kind: Override', `name: ${JSON.stringify(nameOf(c))}`, `scope: ${scope}`, `power: {to: ${Math.round(c.watts)}W}`,
    ...(c.until ? [`until: ${new Date(c.until).toISOString().slice(0, 19)}Z`] : []), `reason: ${JSON.stringify(c.reason)}`, '',
  ].join('\n');
}

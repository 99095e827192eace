/** zoneOf is the zone of a site; where none is named, or one that is not known, it is that of the first. */
export function zoneOf(sites: { name: string; zone: string }[], site: string): string {
  return sites.find((s) => s.name === site)?.zone || sites[0]?.zone || 'UTC';
}

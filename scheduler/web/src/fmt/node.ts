import type { Incident, Node } from '../api/types';
import { count } from './number';

export const placeText = (n: Node | Incident): string => [n.site, n.hall, n.rack].filter(Boolean).join(' / ');

/** scopeOf is a node's path in the tree of the fleet. */
export const scopeOf = (n: Node): string => [n.site, n.hall, n.rack, n.id].map((name) => name || '-').join('/');

/** matches tells whether a node lies in a place and has the searched text. */
export function matches(n: Node, { scope, q = '' }: { scope?: string; q?: string }): boolean {
  const text = [n.id, n.state, stateText(n), n.maintenance.state, n.maintenance.reason].join(' ').toLowerCase();
  return (!scope || `${scopeOf(n)}/`.startsWith(`${scope}/`)) && text.includes(q.toLowerCase());
}

/** stateText is a node's state for people. */
export const stateText = (n: Node): string => (n.state === 'unknown' ? 'offline' : n.state);

export function usesText(n: Node): string {
  const d = n.devices;
  const uses = { 'in AI jobs': d.training, mining: d.mining, parked: d.parked, [n.state === 'ready' ? 'other' : 'offline']: d.other };
  return Object.entries(uses).filter(([, devices]) => devices > 0).map(([use, devices]) => `${count(devices)} ${use}`).join(', ') || 'none';
}

/** kindsByNode gathers the kinds of each node's incidents. */
export function kindsByNode(incidents: Incident[]): Map<string, Set<string>> {
  const kinds = new Map<string, Set<string>>();
  for (const i of incidents) kinds.set(i.node, (kinds.get(i.node) ?? new Set<string>()).add(i.kind));
  return kinds;
}

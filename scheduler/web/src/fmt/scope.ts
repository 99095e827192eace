import type { FleetRow } from '../api/types';
import { isAt } from './view';

/** placeOf is the path of devices in the tree: site, hall, rack, node. */
export const placeOf = (r: FleetRow): string[] => [r.site || '-', r.hall || '-', r.rack || '-', r.node || '-'];

/** pathsOf lists the sites, and the halls and racks that have a name. */
export function pathsOf(rows: FleetRow[]): string[] {
  const paths = new Set<string>();
  for (const r of rows) {
    const [site, hall, rack] = placeOf(r);
    paths.add(site);
    if (hall !== '-') paths.add(`${site}/${hall}`);
    if (rack !== '-') paths.add(`${site}/${hall}/${rack}`);
  }
  return [...paths];
}

export const inScope = (r: FleetRow, scope: string): boolean => isAt(placeOf(r), scope);

/** rackOf is the rack that a scope of four parts lies in; its nodes have to be told apart. */
export const rackOf = (scope: string): string | undefined => {
  const parts = scope.split('/');
  return parts.length > 3 ? parts.slice(0, 3).join('/') : undefined;
};

export const countOf = (rows: FleetRow[]): number => rows.reduce((n, r) => n + r.devices, 0);

/** more: it has nodes that the answer does not tell apart. */
export interface Branch { path: string; name: string; level: number; rows: FleetRow[]; children: Branch[]; more: boolean }

const byName = new Intl.Collator('en', { numeric: true }).compare;

/** tree groups devices by site, hall, rack and node. Order is by name. */
export function tree(rows: FleetRow[]): Branch {
  const grow = (path: string[], rows: FleetRow[]): Branch => {
    const level = path.length;
    const children: Branch[] = [];
    const more = level === 3 && rows.some((r) => !r.node);
    if (level < 4 && !more) {
      const parts = new Map<string, FleetRow[]>();
      for (const r of rows) {
        const name = placeOf(r)[level];
        const list = parts.get(name);
        if (list) list.push(r);
        else parts.set(name, [r]);
      }
      for (const name of [...parts.keys()].sort(byName)) children.push(grow([...path, name], parts.get(name)!));
    }
    // A place nobody named is not a step of the tree.
    const through = children.length === 1 && children[0].name === '-' && level > 0 && level < 3 && !children[0].more ? children[0].children : children;
    return { path: path.join('/'), name: path[level - 1] ?? 'All sites', level, rows, children: through, more };
  };
  return grow([], rows);
}

/** sum adds what devices earn now, per hour; mining and training apart. */
export function sum(rows: FleetRow[]) {
  const s = { devices: 0, net: 0, watts: 0, trainable: 0, trains: 0 };
  for (const r of rows) {
    s.devices += r.devices;
    s.net += r.revenue - r.energy;
    if (r.watts > 0) s.watts += r.watts;
    s.trainable += r.trainable;
    if (r.use === 'training') s.trains += r.trainable;
  }
  return s;
}

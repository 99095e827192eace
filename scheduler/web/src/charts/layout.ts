import type { FleetDevice, FleetLane } from '../api/types';

export interface NodeRows { node: string; label: string; y: number; h: number; devices: FleetDevice[] }
export interface Group { key: string; label: string; lane: FleetLane; open: boolean; y: number; h: number; nodes: NodeRows[] }
/** A hall, or a site whose halls have one lane each. close is what its lanes were opened from. */
export interface Hall { key: string; site: string; label: string; close: string; y: number; groups: Group[] }
export interface Layout { halls: Hall[]; height: number; rowHeight: number; rows: FleetDevice[] }

export const STRIP = 30;
const HEAD = 18;
export const RACK = 24; // an open rack's own line; also the size of its button

const byId = new Intl.Collator('en', { numeric: true }).compare;

const hallOf = (l: FleetLane) => [l.site, l.hall].filter(Boolean).join('/') || '(no site)';

/** headOf is what a lane stands under: its hall, or, for a whole hall, its site. */
const headOf = (l: FleetLane) => (l.racks === 0 ? hallOf(l) : l.key.endsWith('/**') ? '' : l.site || '(no site)');

const labelOf = (l: FleetLane) => (l.racks === 0 ? l.rack || l.model : l.key.endsWith('/**') ? l.site || '(no site)' : l.hall || l.site || '(no site)');

/**
 * layout stacks halls, racks and, in open racks, one row per device grouped by node; which
 * lanes there are the server says. Order is by id and never by value, so that a row stays
 * where it was.
 */
export function layout(lanes: FleetLane[], chosen: Map<string, boolean>): Layout {
  const halls = new Map<string, FleetLane[]>();
  for (const l of lanes) {
    const head = headOf(l);
    const list = halls.get(head);
    if (list) list.push(l);
    else halls.set(head, [l]);
  }
  const sites = new Set(lanes.map((l) => l.site));
  const drawn = lanes.reduce((n, l) => n + l.rows.length, 0);
  const rowHeight = drawn <= 24 ? 14 : drawn <= 48 ? 10 : 6;
  const out: Hall[] = [];
  const rows: FleetDevice[] = [];
  let y = 0;
  for (const head of [...halls.keys()].sort(byId)) {
    y += out.length ? 6 : 0;
    const folds = [head + '/*', head.split('/')[0] + '/**'].find((k) => chosen.get(k)) ?? '';
    const h: Hall = { key: head, site: sites.size > 1 && head.includes('/') ? head.split('/')[0] : '', label: head.split('/').slice(1).join('/') || head || 'All sites', close: folds, y, groups: [] };
    y += HEAD;
    for (const lane of halls.get(head)!.sort((a, b) => byId(a.key, b.key))) {
      const g: Group = { key: lane.key, label: labelOf(lane), lane, open: lane.open, y, h: 0, nodes: [] };
      if (!g.open) {
        y += 2;
        g.y = y;
        g.h = STRIP;
        y += STRIP + 2;
      } else {
        y += RACK;
        const nodes = new Map<string, FleetDevice[]>();
        for (const d of [...lane.rows].sort((a, b) => byId(a.id, b.id))) {
          const list = nodes.get(d.node);
          if (list) list.push(d);
          else nodes.set(d.node, [d]);
        }
        for (const [node, list] of nodes) {
          const nh = Math.max(list.length * rowHeight, 14);
          g.nodes.push({ node, label: node.split('/').pop()!, y, h: nh, devices: list });
          rows.push(...list);
          y += nh + 4;
        }
        g.h = y - g.y;
      }
      h.groups.push(g);
    }
    out.push(h);
  }
  return { halls: out, height: y, rowHeight, rows };
}

/** chosenOf reads the racks opened and closed by hand from the address: "a,b,!c". */
export function chosenOf(text: string): Map<string, boolean> {
  const out = new Map<string, boolean>();
  for (const one of text.split(',')) {
    if (one.startsWith('!')) out.set(one.slice(1), false);
    else if (one) out.set(one, true);
  }
  return out;
}

export const chosenText = (m: Map<string, boolean>) => [...m].map(([k, o]) => (o ? '' : '!') + k).join(',');

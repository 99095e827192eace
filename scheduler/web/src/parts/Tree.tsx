import { memo, useCallback, useMemo, useState, type KeyboardEvent } from 'react';
import type { FleetRow, Incident, PlaceMoney, SiteStatus } from '../api/types';
import { Cells, Strip } from '../charts/Strip';
import { pathsOf } from '../fmt/incident';
import { count, money, power } from '../fmt/number';
import { countOf, sum, tree, type Branch } from '../fmt/scope';
import { abnormal } from '../fmt/use';

interface Props {
  rows: FleetRow[]; scope: string; sites: SiteStatus[]; currency: string; onScope: (path: string) => void;
  places: PlaceMoney[]; incidents: Incident[] | undefined;
  /** A rack was opened whose nodes are not told apart yet. */
  onApart: (path: string) => void;
}

/** Tree filters everything right of it. Arrows open, close and move. */
export const Tree = memo(function Tree({ rows, scope, onScope, onApart, sites, currency, places, incidents }: Props) {
  const faulty = useMemo(() => new Set(incidents?.flatMap(pathsOf).flatMap((path) => path.map((_, n) => path.slice(0, n + 1).join('/')))), [incidents]);
  const root = useMemo(() => tree(rows), [rows]);
  const all = useMemo(() => countOf(rows), [rows]);
  const [toggled, setToggled] = useState(new Map<string, boolean>());
  const [focus, setFocus] = useState<string | null>(null);
  const isOpen = (b: Branch) => toggled.get(b.path) ?? (b.level < 2 || scope === b.path || scope.startsWith(b.path + '/') || (b.level === 2 && all <= 400) || (b.level === 3 && !b.more && (all <= 64 || (countOf(b.rows) <= 96 && b.rows.some((r) => abnormal.includes(r.use))))));
  const visible: Branch[] = [];
  const walk = (b: Branch) => {
    visible.push(b);
    if (isOpen(b)) b.children.forEach(walk);
  };
  walk(root);
  const current = focus ?? scope;
  const set = useCallback((b: Branch, open: boolean) => {
    setToggled((was) => new Map(was).set(b.path, open));
    if (open && b.more) onApart(b.path);
  }, [onApart]);
  const move = (b: Branch | undefined) => {
    if (!b) return;
    setFocus(b.path);
    document.getElementById('tree-' + b.path)?.focus();
  };
  const key = (e: KeyboardEvent) => {
    const i = visible.findIndex((b) => b.path === current);
    const b = visible[i] ?? root;
    if (e.key === 'ArrowDown') move(visible[i + 1]);
    else if (e.key === 'ArrowUp') move(visible[i - 1]);
    else if (e.key === 'ArrowRight' && (isOpen(b) || !opens(b))) move(visible[i + 1]);
    else if (e.key === 'ArrowRight') set(b, true);
    else if (e.key === 'ArrowLeft' && isOpen(b) && b.children.length) set(b, false);
    else if (e.key === 'ArrowLeft') move(visible.find((p) => p.path === b.path.split('/').slice(0, -1).join('/')));
    else if (e.key === 'Home') move(root);
    else if (e.key === 'End') move(visible[visible.length - 1]);
    else if (e.key === 'Enter' || e.key === ' ') onScope(b.path);
    else return;
    e.preventDefault();
  };
  return (
    <aside className="tree" aria-label="Sites">
      <div role="tree" aria-label="Sites, halls, racks, nodes" onKeyDown={key}>
        {visible.map((b) => (
          <Item key={b.path} b={b} open={isOpen(b)} on={scope === b.path} tab={b.path === current} onScope={onScope} onToggle={set} site={b.level === 1 ? sites.find((s) => s.name === b.name) : undefined} currency={currency}
            net={b.level === 1 ? places.find((p) => p.path === b.path)?.net_micro_per_hour ?? 0 : 0}
            faulty={faulty.has(b.path) && (b.level === 4 || !isOpen(b))} />
        ))}
      </div>
    </aside>
  );
});

const opens = (b: Branch) => b.more || b.children.length > 0;

/** Item is drawn anew where its devices have changed: a large fleet has thousands. */
const Item = memo(function Item({ b, open, on, tab, onScope, onToggle, site, currency, net, faulty }: {
  net: number; faulty: boolean;
  b: Branch; open: boolean; on: boolean; tab: boolean; onScope: (path: string) => void; onToggle: (b: Branch, open: boolean) => void; site: SiteStatus | undefined; currency: string;
}) {
  const n = countOf(b.rows);
  const common = {
    id: 'tree-' + b.path, role: 'treeitem', 'aria-level': b.level + 1, 'aria-selected': on, tabIndex: tab ? 0 : -1, onClick: () => onScope(b.path),
    'aria-expanded': opens(b) ? open : undefined, style: { marginLeft: Math.max(0, b.level - 1) * 12 + (b.level === 4 ? 2 : 0) },
  } as const;
  const mark = faulty ? <span className="fault" title="has an incident"> ▲</span> : null;
  if (b.level === 4) {
    return <div {...common} className={'leaf' + (on ? ' on' : '')} aria-label={`${b.name}, ${n} devices${faulty ? ', with an incident' : ''}`}><span>{b.name}{mark}</span>{n <= 16 ? <Cells rows={b.rows} /> : <Strip rows={b.rows} />}</div>;
  }
  const s = sum(b.rows);
  const odd = b.level > 0 ? countOf(b.rows.filter((r) => r.use === 'unknown')) : 0;
  return (
    <div {...common}>
      <div className={'row' + (on ? ' on' : '')}>
        {opens(b) ? <span className="ar" aria-hidden="true" onClick={(e) => { e.stopPropagation(); onToggle(b, !open); }}>{open ? '▾' : '▸'}</span> : null}
        <span className="nm">{b.name === '-' ? 'not placed' : b.name}{mark}</span>
        {odd && !open ? <span className="badge warn">{odd} offline</span> : null}
        <span className="vv">{b.level === 1 ? <>{money(net, Math.abs(net) < 10e6 ? 2 : 1)} <small>{currency}/h</small></> : null}</span>
        <span className="sb">
          {b.level === 3 ? models(b.rows) : `${count(n)}${b.level < 2 ? (n === 1 ? ' device' : ' devices') : ''}${b.level > 0 ? ' · ' + power(site ? site.now_w : s.watts) : ''}`}
        </span>
        <Strip rows={b.rows} />
      </div>
    </div>
  );
}, (a, b) => a.net === b.net && a.faulty === b.faulty && a.open === b.open && a.on === b.on && a.tab === b.tab && a.onScope === b.onScope && a.onToggle === b.onToggle && a.site === b.site && a.currency === b.currency && alike(a.b, b.b));

const alike = (a: Branch, b: Branch) => a.path === b.path && a.more === b.more && a.children.length === b.children.length && a.rows.length === b.rows.length && a.rows.every((r, i) => r === b.rows[i]);

function models(rows: FleetRow[]): string {
  const n = new Map<string, number>();
  for (const r of rows) n.set(r.model, (n.get(r.model) ?? 0) + r.devices);
  return [...n].map(([m, c]) => `${count(c)} ${m}`).join(', ');
}

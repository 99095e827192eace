import type { Gpu, Policy } from '../api/types';

/** Place is what an order is about: a whole hall, a model of it, a node, or one device. */
export interface Scope { site?: string; hall?: string; model?: string; node?: string; device?: string }

/** most is how many documents one change may have. */
export const most = 100;

const by = <T>(list: T[], key: (x: T) => string) => {
  const out = new Map<string, T[]>();
  for (const x of list) {
    const k = key(x);
    const group = out.get(k);
    if (group) group.push(x);
    else out.set(k, [x]);
  }
  return out;
};

/**
 * scopesOf names the chosen devices by as few scopes as there are, and none that was not
 * chosen: whole halls first, then models of a hall, then nodes, then single ones.
 */
export function scopesOf(all: Gpu[], chosen: Set<string>): Scope[] {
  const out: Scope[] = [];
  let left = all.filter((g) => chosen.has(g.id));
  const take = (key: (g: Gpu) => string, scope: (g: Gpu) => Scope, when: (g: Gpu) => boolean) => {
    const whole = by(all, key);
    for (const [k, part] of by(left.filter(when), key)) {
      if (part.length !== whole.get(k)!.length || part.length < 2) continue;
      out.push(scope(part[0]));
      const gone = new Set(part.map((g) => g.id));
      left = left.filter((g) => !gone.has(g.id));
    }
  };
  take((g) => JSON.stringify([g.site, g.hall]), (g) => ({ site: g.site, hall: g.hall }), (g) => g.site !== '' && g.hall !== '');
  take((g) => JSON.stringify([g.site, g.hall, g.model]), (g) => ({ site: g.site, hall: g.hall, model: g.model }), (g) => g.site !== '' && g.hall !== '');
  take((g) => g.node, (g) => ({ node: g.node }), () => true);
  return [...out, ...left.map((g) => ({ device: g.id }))];
}

const slug = (s: string) => s.toLowerCase().replaceAll('+', '-plus').replace(/[^a-z0-9]+/g, '-').replace(/^-|-$/g, '').slice(0, 63);

/** nameOf gives each place one order, as the command line does: the next replaces it. */
export function nameOf(s: Scope): string {
  if (s.device) return 'device-' + s.device.replaceAll('/', '-');
  if (s.node) return 'node-' + s.node;
  return ['group', ...[s.site, s.hall, s.model].map((p) => slug(p ?? '')).filter(Boolean)].join('-').slice(0, 63).replace(/-$/, '');
}

export type Rule = { use: 'park' | 'mine' | 'train' } | { watts: number } | { freeze: true };

/**
 * ordersOf writes the documents of an order. Text of people is quoted as JSON, which YAML
 * reads as it is. until is 0 where the order ends with its removal.
 */
export function ordersOf(scopes: Scope[], rule: Rule, reason: string, until: number): string {
  const what = 'use' in rule ? `use: ${rule.use}` : 'watts' in rule ? `power: {to: ${Math.round(rule.watts)}W}` : 'freeze: true';
  return scopes.map((s) => [
    'kind: Override', `name: ${JSON.stringify(nameOf(s))}`,
    `scope: {${Object.entries(s).filter(([, v]) => v).map(([k, v]) => `${k}: ${JSON.stringify(v)}`).join(', ')}}`, what,
    ...(until ? [`until: ${new Date(until).toISOString().slice(0, 19)}Z`] : []), `reason: ${JSON.stringify(reason)}`, '',
  ].join('\n')).join('---\n');
}

/** bounded reports whether watts can be set for a scope: a model is no place. */
export const bounded = (s: Scope): boolean => !s.model;

/**
 * standing finds the orders by hand that hold for chosen devices and for no other, and how
 * many more hold for others as well: those are taken back where they were given. Where
 * `all` is only a part of the fleet, every order about more than a device counts as wider.
 */
export function standing(policies: Policy[], all: Gpu[], chosen: Set<string>, part = false): { names: string[]; wider: string[] } {
  const names: string[] = [];
  const wider: string[] = [];
  for (const p of policies) {
    if (p.kind !== 'Override' || !/^(device|node|group)-/.test(p.name)) continue;
    const scope = scopeIn(p.yaml);
    if (!scope) continue;
    const about = all.filter((g) => holds(scope, g));
    const ours = about.filter((g) => chosen.has(g.id)).length;
    if (ours && ours === about.length && (!part || scope.device)) names.push(p.name);
    else if (ours) wider.push(p.name);
  }
  return { names, wider };
}

const holds = (s: Scope, g: Gpu) => (!s.site || s.site === g.site) && (!s.hall || s.hall === g.hall) && (!s.model || s.model === g.model) && (!s.node || s.node === g.node) && (!s.device || s.device === g.id);

/** scopeIn reads the scope of a document as the server writes it, on one line or below. */
function scopeIn(yaml: string): Scope | undefined {
  const block = /^scope:(?: *\{([^\n]*)\} *$|[^\n]*\n((?: +[^\n]*\n?)+))/m.exec(yaml);
  if (!block) return undefined;
  const out: Scope = {};
  for (const m of (block[1] ?? block[2]).matchAll(/(site|hall|model|node|device): *("(?:[^"\\]|\\.)*"|'(?:[^']|'')*'|[^,}\n]*)/g)) {
    const v = m[2].trim();
    out[m[1] as keyof Scope] = v.startsWith('"') ? String(JSON.parse(v)) : v.replace(/^'(.*)'$/, (_, inner: string) => inner.replaceAll("''", "'"));
  }
  return Object.keys(out).length ? out : undefined;
}

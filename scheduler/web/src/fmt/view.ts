import { isDay } from './books';
import { offset } from './time';

/**
 * View is the time and the place that all pages show. The time is the last `hours`, or lasts from
 * `from` to `to`: two days, both included, or two instants. `before` sets it against the period before.
 */
export interface View { scope?: string; tenant?: string; hours?: number; from?: string; to?: string; before?: true }
export const viewKeys = ['scope', 'tenant', 'hours', 'from', 'to', 'before'] as const;

export interface Span { from: number; to: number }

export const HOUR = 3600e3;
export const DAY = 24 * HOUR;
export const mostHours = 366 * 24;

export const text = (v: unknown) => (typeof v === 'string' && v !== '' ? v : typeof v === 'number' ? String(v) : undefined);
export const flag = (v: unknown) => v === 'true' || v === true || undefined;

const isInstant = (v: unknown): v is string => typeof v === 'string' && /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/.test(v) && Number.isFinite(Date.parse(v));

/** viewOf reads an address. A time that is none is left out, and the bar then shows the page's own. */
export function viewOf(q: Record<string, unknown>): View {
  const hours = Number(q.hours);
  const [from, to] = isDay(q.from) ? [q.from, isDay(q.to) && q.to >= q.from ? q.to : q.from] : isInstant(q.from) && isInstant(q.to) && q.to > q.from ? [q.from, q.to] : [];
  return { scope: text(q.scope), tenant: text(q.tenant), hours: !from && hours >= 1 && hours <= mostHours ? Math.floor(hours) : undefined, from, to, before: flag(q.before) };
}

/** zoomed is the time of a view that shows a span, in whole seconds. */
export const zoomed = (s: Span | undefined): View => {
  const write = (ms: number) => new Date(ms).toISOString().slice(0, 19) + 'Z';
  return { hours: undefined, from: s && write(s.from), to: s && write(Math.max(s.to, s.from + 1000)) };
};

/** midnight is the beginning of a day of a zone, given as that day's midnight in UTC. */
export const midnight = (utc: number, zone: string) => utc - offset(utc - offset(utc, zone), zone);

/** fixedSpan is the time of a view that does not move with the clock. */
export function fixedSpan({ from, to }: View, zone: string): Span | undefined {
  if (!from || !to) return undefined;
  return isDay(from) ? { from: midnight(Date.parse(from), zone), to: midnight(Date.parse(to) + DAY, zone) } : { from: Date.parse(from), to: Date.parse(to) };
}

export const spanOf = (v: View, now: number, zone: string): Span => fixedSpan(v, zone) ?? { from: now - (v.hours ?? 24) * HOUR, to: now };

export const dayOf = (ms: number, zone: string): string => new Date(ms + offset(ms, zone)).toISOString().slice(0, 10);

/** daysOf are the whole days that the time of a view touches; undefined where it has no time. */
export function daysOf(v: View, now: number, zone: string): { from: string; to: string } | undefined {
  if (!v.from && !v.hours) return undefined;
  const s = spanOf(v, now, zone);
  return { from: dayOf(s.from, zone), to: dayOf(s.to - 1, zone) };
}

/** hoursBack is how many hours a record must reach back to hold an instant, from 1 to `most`. */
export const hoursBack = (from: number, now: number, most: number): number => Math.max(1, Math.min(most, Math.ceil((now - from) / HOUR)));

/** overlap is undefined for spans that share no time. */
export function overlap(a: Span, b: Span | undefined): Span | undefined {
  const s = { from: Math.max(a.from, b?.from ?? a.from), to: Math.min(a.to, b?.to ?? a.to) };
  return s.to > s.from ? s : undefined;
}

/** isAt reports whether a path of site, hall, rack and node lies in a scope. "-" is a part without a name. */
export const isAt = (path: string[], scope: string | undefined): boolean => !scope || scope.split('/').every((part, i) => (path[i] || '-') === part);

/** whereOf is the place of a view as the books ask for it. They know no racks. */
export function whereOf({ scope, tenant }: View): string[] {
  const named = (scope?.split('/') ?? []).slice(0, 2).map((part, i) => `${['site', 'hall'][i]}=${part === '-' ? '' : part}`);
  return tenant ? [...named, `tenant=${tenant}`] : named;
}

/** quoted is a word for a shell. */
export const quoted = (word: string): string => (/^[\w./@:+=-]+$/.test(word) ? word : "'" + word.replaceAll("'", "'\\''") + "'");

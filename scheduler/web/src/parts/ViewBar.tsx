import { useMemo } from 'react';
import { Button, Checkbox, NativeSelect, TextInput } from '@mantine/core';
import { useSilence } from '../api/contact';
import { useFleet, useStatus, useTenants } from '../api/queries';
import { isDay, periods } from '../fmt/books';
import { placeOf } from '../fmt/scope';
import { instant, offset, when } from '../fmt/time';
import { dayOf, HOUR, type View, viewOf } from '../fmt/view';
import { recorded, useGo, useTime, useView } from './address';

const lasts = [[1, 'Last hour'], [6, 'Last 6 hours'], [24, 'Last 24 hours'], [168, 'Last 7 days'], [720, 'Last 30 days'], [8760, 'Last year']] as const;

/** Reach is the part of a view that a page can show: so many parts of a place, a tenant, a time, the period before. */
interface Reach { place: number; tenant?: true; time?: 'day' | 'days' | 'any'; before?: true }

const reaches: Record<string, Reach> = {
  '/': { place: 4, time: 'day', before: true }, '/devices': { place: 4, tenant: true }, '/incidents': { place: 4 }, '/power': { place: 3, time: 'day' }, '/week': { place: 1 },
  '/jobs': { place: 0, tenant: true }, '/services': { place: 0, tenant: true }, '/money': { place: 2, tenant: true, time: 'days', before: true }, '/changes': { place: 0, time: 'any' },
};

/** beyond names the choices that a page cannot follow, so that nobody takes its figures for theirs. */
function beyond(v: View, page: string, r: Reach, early: boolean): string {
  const parts = v.scope?.split('/').length ?? 0;
  const shows = [
    parts > r.place ? ['all places', 'the whole site', 'the whole hall', 'the whole rack'][r.place] : '', v.tenant && !r.tenant ? 'all tenants' : '',
    (v.hours || v.from) && !r.time ? (page === '/week' ? 'the next 7 days' : 'the present') : r.time === 'day' && early ? `devices and power for the last ${recorded} hours only` : r.time === 'days' && (v.hours || (v.from && !isDay(v.from))) ? 'whole days' : '',
    !v.before ? '' : !r.before ? 'no earlier period' : r.time === 'day' && parts > 2 ? 'the period before for the whole hall only' : '',
  ].filter(Boolean);
  return shows.length ? `This page shows ${shows.join(', ')}.` : '';
}

/** ViewBar chooses the time and the place of all pages. */
export function ViewBar({ page }: { page: string }) {
  const view = useView();
  const go = useGo<View>();
  const { now, zone, span } = useTime();
  const rows = useFleet([]).data?.rows;
  const tenants = useTenants(rows !== undefined).data ?? [];
  const speed = useStatus().data?.market_speed ?? 1;
  const silent = useSilence() > 0;
  const scope = view.scope ?? '';
  const places = useMemo(() => {
    const hall = scope.split('/').slice(0, 2).join('/');
    const paths = new Set(scope ? [scope] : []);
    for (const r of rows ?? []) {
      const [site, h, rack] = placeOf(r);
      paths.add(site);
      if (h !== '-') paths.add(`${site}/${h}`);
      if (rack !== '-' && `${site}/${h}` === hall) paths.add(`${hall}/${rack}`); // a large fleet has a thousand racks
    }
    return [...paths].sort(new Intl.Collator('en', { numeric: true }).compare).map((p) => ({ value: p, label: p.split('/').map((x) => (x === '-' ? 'not placed' : x)).join(' / ') }));
  }, [rows, scope]);
  const reach = reaches[page] ?? { place: 0 };
  const named = periods(now + offset(now, zone));
  const times: { label: string; to: View }[] = [
    { label: reach.time === 'days' ? 'This week (default)' : reach.time ? '24 hours (default)' : page === '/week' ? 'Next 7 days' : 'Now', to: {} },
    ...lasts.map(([hours, label]) => ({ label, to: { hours } })), ...named.map(({ name, from, to }) => ({ label: name, to: { from, to } })),
  ];
  const chosen = times.findIndex(({ to }) => to.hours === view.hours && to.from === view.from && to.to === view.to);
  const days = isDay(view.from);
  const own = view.hours ? `Last ${view.hours} hours` : days ? 'Chosen days' : `${when(span.from, now, zone)} to ${when(span.to, now, zone)}`;
  const pick = (i: string) => go({ hours: undefined, from: undefined, to: undefined, ...(i === 'days' ? { from: dayOf(now - 48 * HOUR, zone), to: dayOf(now, zone) } : times[Number(i)].to) });
  const day = (key: 'from' | 'to', label: string) => (
    <TextInput size="xs" type="date" aria-label={label} value={view[key]} onChange={(e) => { if (isDay(e.currentTarget.value)) go(viewOf({ ...view, [key]: e.currentTarget.value }), true); }} />
  );
  return (
    <section className="view" aria-label="Time and place">
      <NativeSelect size="xs" aria-label="Place" value={scope} onChange={(e) => go({ scope: e.currentTarget.value || undefined })} data={[{ value: '', label: 'All sites' }, ...places]} />
      <NativeSelect size="xs" aria-label="Tenant" value={view.tenant ?? ''} onChange={(e) => go({ tenant: e.currentTarget.value || undefined })}
        data={[{ value: '', label: 'All tenants' }, ...new Set([...tenants, ...(view.tenant ? [view.tenant] : [])])]} />
      <NativeSelect size="xs" aria-label="Time" value={String(chosen)} onChange={(e) => pick(e.currentTarget.value)}
        data={[...(chosen < 0 ? [{ value: '-1', label: own }] : []), ...times.map((t, i) => ({ value: String(i), label: t.label })), { value: 'days', label: 'Other days…' }]} />
      {days ? <>{day('from', 'First day')}{day('to', 'Last day')}</> : null}
      <Checkbox size="xs" label="against the period before" checked={view.before ?? false} onChange={(e) => go({ before: e.currentTarget.checked || undefined })} />
      {Object.values(view).some(Boolean) ? <Button variant="subtle" onClick={() => go(viewOf({}))}>Reset</Button> : null}
      <span className="sm sec" role="status">{beyond(view, page, reach, span.from < now - recorded * HOUR)}</span>
      <span className="grow" />
      <span className="sm sec clock">{silent ? 'last heard at ' : ''}{instant(now, zone)} {zone}{speed !== 1 ? <> <span className="badge line" title="The market clock runs faster than the real clock">market clock ×{speed}</span></> : null}</span>
    </section>
  );
}

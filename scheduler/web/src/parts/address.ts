import { useCallback, useEffect, useMemo, useRef, useState } from 'react';
import { useNavigate, useRouter, useSearch } from '@tanstack/react-router';
import { useStatus } from '../api/queries';
import { fixedSpan, hoursBack, type Span, spanOf, type View, viewOf, zoomed } from '../fmt/view';
import { zoneOf } from '../fmt/zone';

/** useGo changes the address of the present page. Each change is a step for Back, except while a person types. */
export function useGo<S>(): (patch: Partial<S>, typing?: boolean) => void {
  const navigate = useNavigate();
  return useCallback((patch, typing = false) => void navigate({ to: '.', search: (now) => ({ ...now, ...patch }), replace: typing, resetScroll: false }), [navigate]);
}

/** useTyped is a field whose text goes into the address when the typing pauses, and follows the address on Back. */
export function useTyped(value: string | undefined, set: (value: string | undefined) => void): [string, (text: string) => void] {
  const [text, setText] = useState(value ?? '');
  const sent = useRef(value);
  const timer = useRef(0);
  useEffect(() => {
    if (value !== sent.current) setText(value ?? '');
    sent.current = value;
  }, [value]);
  useEffect(() => () => clearTimeout(timer.current), []);
  return [text, (typed) => {
    setText(typed);
    clearTimeout(timer.current);
    timer.current = window.setTimeout(() => set(sent.current = typed.trim() || undefined), 200);
  }];
}

export function useView(): View {
  const { scope, tenant, hours, from, to, before } = useSearch({ strict: false });
  return useMemo(() => viewOf({ scope, tenant, hours, from, to, before }), [scope, tenant, hours, from, to, before]);
}

/** Zoom is the part of its time that a chart shows; without a span it shows all. */
export interface Zoom { span: Span | undefined; set: (span: Span | undefined) => void }

/** The server keeps the course of devices and of power for so many hours. */
export const recorded = 24;

/** useTime is the time of the view on the market clock, in the zone of its place. */
export function useTime() {
  const view = useView();
  const go = useGo<View>();
  const status = useStatus().data;
  const zone = zoneOf(status?.sites ?? [], view.scope?.split('/')[0] ?? '');
  const now = status?.market_ms ?? 0;
  const zoom = useMemo<Zoom>(() => ({ span: fixedSpan(view, zone), set: (span) => go(zoomed(span)) }), [view, zone, go]);
  const span = spanOf(view, now, zone);
  return { now, zone, span, zoom, hours: hoursBack(span.from, now, recorded) };
}

/** Layers lie over a page in this order: the sheet of a device, a dialog, the search. Each stands in the address. */
export const layers = ['open', 'ask', 'find'] as const;
export type LayerName = (typeof layers)[number];

declare module '@tanstack/react-router' {
  interface HistoryState { layer?: LayerName }
}

let leaving = false; // Back is under way: a second one would leave the page

/** useLayer gives the content of a layer, and opens and closes it. Closing is the browser's Back, so both do the same. */
export function useLayer(name: LayerName): [string | undefined, (value: string) => void, () => void] {
  const router = useRouter();
  const value = useSearch({ strict: false, select: (s) => s[name] });
  const open = useCallback((to: string) => void router.navigate({ to: '.', search: (now) => ({ ...now, [name]: to }), state: { layer: name }, resetScroll: false }), [router, name]);
  const close = useCallback(() => {
    const { history } = router;
    if (leaving) return;
    if (history.location.state.layer !== name) { // the address was opened as it is
      void router.navigate({ to: '.', search: (now) => ({ ...now, [name]: undefined }), replace: true, resetScroll: false });
      return;
    }
    leaving = true;
    const stop = history.subscribe(() => { leaving = false; stop(); });
    history.back();
  }, [router, name]);
  return [value, open, close];
}

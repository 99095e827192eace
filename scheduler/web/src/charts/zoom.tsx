import { type PointerEvent, type ReactNode, useRef, useState } from 'react';
import { overlap, type Span } from '../fmt/view';
import { useWidth } from '../parts/bits';

/** A shorter drag, in pixels, is a click. */
export const leastDrag = 6;

/** Scale is the part of its axis that a chart shows, and its place in pixels. */
export interface Scale extends Span { width: number; x: (at: number) => number }

/**
 * Zoomable gives a chart its horizontal scale. Dragging narrows the scale for this chart alone, down to `least`.
 * The axis runs between the margins `left` and `right`.
 */
export function Zoomable({ whole, least, left = 0, right = 0, children }: { whole: Span; least: number; left?: number; right?: number; children: (scale: Scale) => ReactNode }) {
  const host = useRef<HTMLDivElement>(null);
  const width = useWidth(host, 700);
  const [chosen, choose] = useState<Span>();
  const [drag, setDrag] = useState<Span>(); // in pixels
  const part = chosen && overlap(whole, chosen);
  const { from, to } = part ?? whole;
  const room = Math.max(1, width - left - right);
  const across = (e: PointerEvent) => Math.max(left, Math.min(left + room, e.clientX - e.currentTarget.getBoundingClientRect().left));
  const move = (e: PointerEvent) => {
    if (!drag || !e.buttons) return setDrag(undefined);
    if (Math.abs(across(e) - drag.from) < leastDrag) return;
    e.currentTarget.setPointerCapture(e.pointerId); // only now, so that a click still reaches a link
    setDrag({ from: drag.from, to: across(e) });
  };
  const release = (e: PointerEvent) => {
    setDrag(undefined);
    if (!drag || Math.abs(across(e) - drag.from) < leastDrag) return;
    const [a, b] = [drag.from, across(e)].map((px) => from + ((px - left) / room) * (to - from));
    const [middle, half] = [(a + b) / 2, Math.max(Math.abs(b - a), least) / 2];
    choose({ from: middle - half, to: middle + half });
  };
  return (
    <div ref={host} className="zoomable" onPointerMove={move} onPointerUp={release} onPointerCancel={() => setDrag(undefined)}
      onPointerDown={(e) => { if (e.pointerType !== 'touch' && e.button === 0) setDrag({ from: across(e), to: across(e) }); }}>
      {children({ from, to, width, x: (at) => left + ((at - from) / (to - from)) * room })}
      {drag && drag.from !== drag.to ? <i className="drag" style={{ left: Math.min(drag.from, drag.to), width: Math.abs(drag.to - drag.from) }} /> : null}
      {part ? <button type="button" className="unzoom" onClick={() => choose(undefined)}>Zoom out</button> : null}
    </div>
  );
}

/** Clipped cuts its lines off at the margins of a chart. */
export const Clipped = ({ scale: { x, from, to }, height, children }: { scale: Scale; height: number; children: ReactNode }) => {
  const wide = x(to) - x(from);
  return <svg x={x(from)} width={wide} height={height} viewBox={`${x(from)} 0 ${wide} ${height}`}>{children}</svg>;
};

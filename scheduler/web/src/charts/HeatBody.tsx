import { memo } from 'react';
import type { FleetDevice, FleetPast } from '../api/types';
import { assignedOf, colourKey } from '../fmt/use';
import type { Colour } from '../theme/colouring';
import { fill, isPattern } from '../theme/fills';
import { slot } from '../theme/slots';
import { columnsOf, orderedOf } from './lane';
import { type Group, STRIP, type Layout } from './layout';
import { pack, rects, stack } from './pack';

interface Props {
  layout: Layout; past: FleetPast; colour: Colour; from: number; to: number; x: (ms: number) => number; width: number; ordered: boolean;
}

export const orderedKey = (g: FleetDevice) => colourKey(assignedOf(g), slot);

// Patterns need 5 px; in a strip the abnormal states merge into one dark end.
export const strip = (key: string) => (isPattern(key) ? 'rest' : key);

function paths(map: Map<string, string>, dim = false) {
  return [...map].map(([k, d]) => <path key={k} d={d} style={{ fill: fill(k), opacity: dim ? 0.9 : 1 }} />);
}

/** HeatBody draws every lane below the price; it changes only with its data. */
export const HeatBody = memo(function HeatBody({ layout, ...p }: Props) {
  return (
    <svg width={p.width} height={layout.height} aria-hidden="true" shapeRendering="crispEdges">
      {layout.halls.flatMap((h) => h.groups).map((g) => (g.open ? <Rack key={g.key} g={g} {...p} /> : <Closed key={g.key} g={g} {...p} />))}
    </svg>
  );
});

type Part = Omit<Props, 'layout'> & { g: Group };

/** Closed is one strip for all devices of a lane. */
function Closed({ g, past, colour, from, x, width, to, ordered: showOrder }: Part) {
  const end = x(to);
  const order = [...colour.order.filter((k) => !isPattern(k)), 'rest'];
  const plan = (ms: number) => (ms <= 0 ? end : width);
  return (
    <g>
      {paths(stack(columnsOf(g.lane, past, colour, strip), order, g.y, STRIP, (ms) => x(Math.min(to, Math.max(ms, from)))))}
      {showOrder ? <>{paths(stack([orderedOf(g.lane, colour, strip)], order, g.y, STRIP, plan), true)}<rect x={end} y={g.y} width={width - end} height={STRIP} fill="url(#p-plan)" /></> : null}
    </g>
  );
}

/** Rack has a row for each device. */
function Rack({ g, colour, from, to, x, width, ordered: showOrder }: Part) {
  const end = x(to);
  return g.nodes.map((n) => {
    const rh = n.h / n.devices.length;
    const lines = n.devices.slice(1).map((_, i) => `M0 ${n.y + (i + 1) * rh - 0.5}H${width}`).join('');
    return (
      <g key={n.node}>
        {paths(rects(n.devices.map((d) => pack(d.past, from, to, colour.key)), (r) => n.y + r * rh, rh, x))}
        {showOrder ? (
          <>
            {paths(rects(n.devices.map((d) => [{ from, to, key: orderedKey(d), interval: undefined as never }]), (r) => n.y + r * rh, rh, (ms) => (ms <= from ? end : width)), true)}
            <rect x={end} y={n.y} width={width - end} height={n.h} fill="url(#p-plan)" />
          </>
        ) : null}
        <path d={lines} style={{ stroke: 'var(--surface)', opacity: 0.5 }} />
      </g>
    );
  });
}

import type { FleetRow } from '../api/types';
import { abnormal, fillOf, order } from '../fmt/use';
import { fill, Swatch } from '../theme/fills';
import { slot } from '../theme/slots';

/** countKeys counts devices by fill, in the fixed order. */
export function countKeys(rows: FleetRow[]): [string, number][] {
  const n = new Map<string, number>();
  for (const r of rows) {
    const key = fillOf(r, slot);
    n.set(key, (n.get(key) ?? 0) + r.devices);
  }
  return order.filter((k) => n.has(k)).map((k) => [k, n.get(k)!]);
}

/** Strip is a 100 % bar of what the devices do now; abnormal states are its dark end. */
export function Strip({ rows }: { rows: FleetRow[] }) {
  const parts: [string, number][] = [];
  let rest = 0;
  let all = 0;
  for (const [k, n] of countKeys(rows)) {
    all += n;
    if (abnormal.includes(k)) rest += n;
    else parts.push([k, n]);
  }
  if (rest) parts.push(['rest', rest]);
  let x = 0;
  return (
    <svg className="mb" viewBox="0 0 100 6" preserveAspectRatio="none" aria-hidden="true">
      {parts.map(([k, n]) => {
        const w = (100 * n) / all;
        x += w;
        return <rect key={k} x={x - w} width={w} height="6" style={{ fill: fill(k) }} />;
      })}
    </svg>
  );
}

/** Cells is one square per device, those that do the same side by side. */
export const Cells = ({ rows, size = 9 }: { rows: FleetRow[]; size?: number }) => (
  <span className="cells">{countKeys(rows).flatMap(([k, n]) => Array.from({ length: n }, (_, i) => <Swatch key={k + i} k={k} size={size} />))}</span>
);

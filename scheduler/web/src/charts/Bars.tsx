import { useRef, useState } from 'react';
import { cents, fixed } from '../fmt/number';
import { useWidth } from '../parts/bits';
import { decimalsFor, valueTicks } from './axis';

/** Group has one amount in micro-units for each series. */
interface Group { name: string; values: (number | null)[] }

const [height, top, foot, left, right] = [190, 8, 24, 56, 14];
const labelWidth = 90;
const maxBarWidth = 36;

/** Bars draws amounts side by side. The line above reads out the group under the pointer, or else the last. */
export function Bars({ groups, series }: { groups: Group[]; series: { label: string; colour: string }[] }) {
  const host = useRef<HTMLDivElement>(null);
  const width = useWidth(host, 760);
  const [pointed, point] = useState<string>();
  const read = groups.find((g) => g.name === pointed) ?? groups[groups.length - 1];
  const values = groups.flatMap((g) => g.values.map((micro) => (micro ?? 0) / 1e6));
  const [min, max] = [Math.min(0, ...values), Math.max(0, ...values) || 1];
  const y = (value: number) => top + ((max - value) / (max - min)) * (height - top - foot);
  const slot = (width - left - right) / groups.length;
  const bar = Math.min(maxBarWidth, (0.8 * slot) / series.length);
  const labelEvery = Math.ceil(labelWidth / slot);
  const ticks = valueTicks(min, max, 4);
  const amounts = series.map((s, n) => `${s.label} ${read.values[n] === null ? '–' : cents(read.values[n])}`);
  return (
    <div className="bars" ref={host}>
      <p className="sm sec">
        {read.name}:{series.map((s, n) => <span key={s.label}><i style={{ background: `var(${s.colour})` }} />{amounts[n]}</span>)}
      </p>
      <svg width="100%" height={height} role="img" aria-label={`${read.name}: ${amounts.join(', ')}`} onPointerLeave={() => point(undefined)}>
        {ticks.map((tick) => (
          <g key={tick}>
            <line x1={left} x2={width - right} y1={y(tick)} y2={y(tick)} stroke="var(--line)" />
            <text x={left - 8} y={y(tick) + 4} textAnchor="end">{fixed(tick, 1, decimalsFor(ticks))}</text>
          </g>
        ))}
        {groups.map((g, i) => (
          <g key={g.name} transform={`translate(${left + (i + 0.5) * slot})`} onPointerEnter={() => point(g.name)}>
            <rect x={-slot / 2} width={slot} height={height} fill="transparent" />
            {series.map((s, n) => {
              const end = y((g.values[n] ?? 0) / 1e6);
              const x = (n - series.length / 2) * bar;
              return <rect key={s.label} x={x} y={Math.min(end, y(0))} width={bar} height={Math.abs(end - y(0))} fill={`var(${s.colour})`} />;
            })}
            {i % labelEvery === 0 ? <text y={height - 7} textAnchor="middle">{g.name}</text> : null}
          </g>
        ))}
      </svg>
    </div>
  );
}

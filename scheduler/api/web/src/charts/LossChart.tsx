import { useMemo, useRef } from 'react';
import { bounds, type Curve, smooth } from '../fmt/curve';
import { count } from '../fmt/number';
import { useWidth } from '../parts/bits';
import { valueTicks } from './axis';

const top = 12;
const foot = 34;
const left = 62;

/** figure is a loss with four digits, as their sizes differ by far. */
export const figure = (v: number) => String(Number(v.toPrecision(4))).replace('-', '\u2212');

/** LossChart draws what a job told of its loss: pale as it came, and its running mean. Marks below are checkpoints. */
export function LossChart({ curve, label, height = 210 }: { curve: Curve; label: string; height?: number }) {
  const host = useRef<HTMLDivElement>(null);
  const width = useWidth(host, 700);
  const mean = useMemo(() => smooth(curve.points), [curve]);
  const [lo, hi] = useMemo(() => bounds(curve.points), [curve]);
  const right = 16 + 8 * figure(curve.points[curve.points.length - 1].loss).length; // for the label at the line's end
  const from = curve.points[0].step;
  const to = Math.max(from + 1, curve.last);
  const x = (step: number) => left + ((step - from) / (to - from)) * (width - left - right);
  const y = (loss: number) => top + (1 - (Math.min(hi, Math.max(lo, loss)) - lo) / (hi - lo)) * (height - top - foot);
  const line = (points: { step: number; loss: number }[]) => points.map((p, i) => `${i ? 'L' : 'M'}${x(p.step).toFixed(1)} ${y(p.loss).toFixed(1)}`).join('');
  const last = curve.points[curve.points.length - 1];
  return (
    <div ref={host} className="loss">
      <svg width={width} height={height} role="img" aria-label={label} style={{ display: 'block', fontSize: 11 }}>
        {valueTicks(lo, hi, 4).map((v) => (
          <g key={v}>
            <line x1={left} x2={width - right} y1={y(v)} y2={y(v)} stroke="var(--line)" />
            <text x={left - 6} y={y(v) + 4} textAnchor="end" fill="var(--ink-3)">{figure(v)}</text>
          </g>
        ))}
        {valueTicks(from, to, Math.max(2, Math.floor(width / 130))).filter((s) => s >= from && Number.isInteger(s)).map((s) => <text key={s} x={x(s)} y={height - 4} textAnchor="middle" fill="var(--ink-3)">{count(s)}</text>)}
        <path d={line(curve.points)} fill="none" stroke="var(--u-train)" strokeOpacity={0.32} />
        <path d={line(mean)} fill="none" stroke="var(--u-train)" strokeWidth={2} />
        <text x={x(last.step) + 6} y={y(last.loss) + 4} fill="var(--ink)" fontWeight={600}>{figure(last.loss)}</text>
        {curve.saves.filter((s) => s >= from).map((s) => <path key={s} d={`M${x(s).toFixed(1)} ${height - foot + 4}l3.5 6h-7z`} fill="var(--ink-3)"><title>{`checkpoint at step ${s}`}</title></path>)}
      </svg>
    </div>
  );
}

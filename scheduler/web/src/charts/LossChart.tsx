import { useMemo } from 'react';
import { around, bounds, type Curve, type Point, smooth } from '../fmt/curve';
import { count } from '../fmt/number';
import { valueTicks } from './axis';
import { Clipped, type Scale, Zoomable } from './zoom';

const top = 12;
const foot = 34;
const left = 62;

/** figure is a loss with four digits, as their sizes differ by far. */
export const figure = (v: number) => String(Number(v.toPrecision(4))).replace('-', '\u2212');

/** LossChart draws a job's loss: pale as it came, and its running mean. Marks below are checkpoints. */
export function LossChart({ curve, label, height = 210 }: { curve: Curve; label: string; height?: number }) {
  const mean = useMemo(() => smooth(curve.points), [curve]);
  const right = 16 + 8 * figure(curve.points[curve.points.length - 1].loss).length; // for the label at the line's end
  const first = curve.points[0].step;
  const draw = (scale: Scale) => {
    const { from, to, width, x } = scale;
    const points = around(curve.points, from, to);
    const [lo, hi] = bounds(points);
    const y = (loss: number) => top + (1 - (Math.min(hi, Math.max(lo, loss)) - lo) / (hi - lo)) * (height - top - foot);
    const line = (list: Point[]) => list.map((p, i) => `${i ? 'L' : 'M'}${x(p.step).toFixed(1)} ${y(p.loss).toFixed(1)}`).join('');
    const last = points[points.length - 1];
    return (
      <svg width={width} height={height} role="img" aria-label={label}>
        {valueTicks(lo, hi, 4).map((v) => (
          <g key={v}>
            <line x1={left} x2={width - right} y1={y(v)} y2={y(v)} stroke="var(--line)" />
            <text x={left - 6} y={y(v) + 4} textAnchor="end" fill="var(--ink-3)">{figure(v)}</text>
          </g>
        ))}
        {valueTicks(from, to, Math.max(3, Math.floor(width / 130))).filter(Number.isInteger).map((s) => <text key={s} x={x(s)} y={height - 4} textAnchor="middle" fill="var(--ink-3)">{count(s)}</text>)}
        <text x={left - 14} y={height - 4} textAnchor="end" fill="var(--ink-3)">step</text>
        <Clipped scale={scale} height={height}>
          <path d={line(points)} fill="none" stroke="var(--u-train)" strokeOpacity={0.32} />
          <path d={line(around(mean, from, to))} fill="none" stroke="var(--u-train)" strokeWidth={2} />
        </Clipped>
        {last.step <= to && last.step >= from ? <text x={x(last.step) + 6} y={y(last.loss) + 4} fill="var(--ink)" fontWeight={600}>{figure(last.loss)}</text> : null}
        {curve.saves.filter((s) => s >= from && s <= to).map((s) => <path key={s} d={`M${x(s).toFixed(1)} ${height - foot + 4}l3.5 6h-7z`} fill="var(--ink-3)"><title>{`checkpoint at step ${s}`}</title></path>)}
      </svg>
    );
  };
  return <div className="loss"><Zoomable whole={{ from: first, to: Math.max(first + 1, curve.last) }} least={4} left={left} right={right}>{draw}</Zoomable></div>;
}

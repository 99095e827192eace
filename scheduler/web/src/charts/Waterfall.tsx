import { useRef } from 'react';
import type { Step } from '../fmt/books';
import { decimalsFor, valueTicks } from './axis';
import { fixed } from '../fmt/number';
import { useWidth } from '../parts/bits';

const fill: Record<Step['kind'], string> = { mining: 'var(--u-btc)', training: 'var(--u-train)', in: 'var(--ink-2)', out: 'var(--line-2)', sum: 'var(--ink-2)', net: 'var(--net)' };
const top = 24;
const foot = 26;
const left = 56;

/** Waterfall leads from what came in to what is left. Right of the line stands what simpler rules would have left. */
export function Waterfall({ steps, others, label, show, height = 260 }: { steps: Step[]; others: { label: string; net: number }[]; label: string; show: (micro: number) => string; height?: number }) {
  const host = useRef<HTMLDivElement>(null);
  const width = useWidth(host, 760);
  const values = [0, ...steps.flatMap((s) => [s.from, s.to]), ...others.map((o) => o.net)].map((v) => v / 1e6);
  const [lo, hi] = [Math.min(...values), Math.max(...values) || 1];
  const y = (v: number) => top + ((hi - v) / (hi - lo)) * (height - top - foot);
  const wide = (width - left) / (steps.length + others.length + (others.length ? 0.3 : 0));
  const ticks = valueTicks(lo, hi, 4);
  const bar = (i: number, from: number, to: number, colour: string, name: string, gain: number) => {
    const x = left + i * wide + wide * 0.14;
    const [a, b] = [y(Math.max(from, to) / 1e6), y(Math.min(from, to) / 1e6)];
    return (
      <g key={name}>
        <rect x={x} y={a} width={wide * 0.72} height={Math.max(1, b - a)} rx={2} fill={colour} />
        <text x={x + wide * 0.36} y={a - 5} textAnchor="middle" fill="var(--ink)" fontWeight={600}>{show(gain)}</text>
        <text x={x + wide * 0.36} y={height - 8} textAnchor="middle" fill="var(--ink-2)">{name}</text>
      </g>
    );
  };
  const net = steps[steps.length - 1]?.to ?? 0;
  const lying = (name: string, from: number, to: number, colour: string) => (
    <li key={name}>
      <span className="sec">{name}</span>
      <span className="bar"><i style={{ left: `${(100 * (Math.min(from, to) / 1e6 - lo)) / (hi - lo)}%`, width: `${Math.abs(to - from) / 1e4 / (hi - lo)}%`, background: colour }} /></span>
      <b className="num">{show(to - from)}</b>
    </li>
  );
  // Where the bars have no room side by side, they lie below each other.
  if (width < 90 * (steps.length + others.length)) {
    return (
      <div ref={host} className="waterfall">
        <ul className="lying" aria-label={label}>{steps.map((s) => lying(s.label, s.from, s.to, fill[s.kind]))}{others.map((o) => lying(o.label, 0, o.net, 'var(--u-park)'))}</ul>
      </div>
    );
  }
  return (
    <div ref={host} className="waterfall">
      <svg width={width} height={height} role="img" aria-label={label} style={{ display: 'block', fontSize: 11 }}>
        {ticks.map((v) => (
          <g key={v}>
            <line x1={left} x2={width} y1={y(v)} y2={y(v)} stroke={v === 0 ? 'var(--ink-3)' : 'var(--line)'} />
            <text x={left - 6} y={y(v) + 4} textAnchor="end" fill="var(--ink-3)">{fixed(v, 1, decimalsFor(ticks))}</text>
          </g>
        ))}
        {steps.map((s, i) => bar(i, s.from, s.to, fill[s.kind], s.label, s.to - s.from))}
        {others.length ? <line x1={left + (steps.length + 0.15) * wide} x2={left + (steps.length + 0.15) * wide} y1={top} y2={height - foot} stroke="var(--line-2)" strokeDasharray="3 3" /> : null}
        {others.length ? <line x1={left + (steps.length - 0.14) * wide} x2={width} y1={y(net / 1e6)} y2={y(net / 1e6)} stroke="var(--net)" strokeDasharray="4 3" /> : null}
        {others.map((o, i) => bar(steps.length + 0.3 + i, 0, o.net, 'var(--u-park)', o.label, o.net))}
      </svg>
    </div>
  );
}

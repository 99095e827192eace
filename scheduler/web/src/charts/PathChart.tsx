import { share } from '../fmt/number';
import { parts } from '../fmt/time';
import { DAY } from '../fmt/view';
import { dayTicks, valueTicks } from './axis';
import { endOf, type Path } from './path';
import { Clipped, type Scale, Zoomable } from './zoom';

const top = 22;
const foot = 24;
const left = 40;
const right = 120; // for the labels at the ends of lines

/** PathChart draws a target's bounds and the reached share by day, past and future beside a line for now. */
export function PathChart({ paths, now, zone, label, height = 230 }: { paths: Path[]; now: number; zone: string; label: string; height?: number }) {
  const all = paths.flatMap((p) => p.marks);
  const whole = { from: Math.min(now - DAY, ...all.map((m) => m.at)), to: Math.max(now + DAY, ...all.map((m) => m.at)) };
  const most = Math.min(1e6, Math.max(1e4, ...all.map((m) => m.ppm)) * 1.15);
  const y = (ppm: number) => top + (1 - ppm / most) * (height - top - foot);
  const name = (at: number) => { const p = parts(at, zone); return `${p.day} ${p.month}${p.year === parts(now, zone).year ? '' : ' ' + p.year}`; };
  const draw = (scale: Scale) => {
    const { from, to, width, x } = scale;
    const line = (p: Path) => p.marks.map((m, i) => {
      const before = p.marks[i - 1];
      return (i === 0 ? 'M' : p.stepped && before ? `L${x(m.at).toFixed(1)} ${y(before.ppm).toFixed(1)}L` : 'L') + `${x(m.at).toFixed(1)} ${y(m.ppm).toFixed(1)}`;
    }).join('');
    // Labels at the ends of lines keep a line's height between them.
    const ends = paths.flatMap((p) => { const last = endOf(p, scale); return last ? [{ p, last }] : []; }).sort((a, b) => b.last.ppm - a.last.ppm);
    let free = top;
    return (
      <svg width={width} height={height} role="img" aria-label={label}>
        {valueTicks(0, most / 1e4, 4).map((v) => (
          <g key={v}>
            <line x1={left} x2={width - right} y1={y(v * 1e4)} y2={y(v * 1e4)} stroke="var(--line)" />
            <text x={left - 6} y={y(v * 1e4) + 4} textAnchor="end" fill="var(--ink-3)">{share(v * 1e4, 0)}</text>
          </g>
        ))}
        {dayTicks(from, to, zone, Math.max(2, Math.floor((width - left - right) / 90))).map((t) => <text key={t} x={x(t)} y={height - 6} textAnchor="middle" fill="var(--ink-3)">{name(t)}</text>)}
        {now >= from && now <= to ? (
          <>
            <line x1={x(now)} x2={x(now)} y1={top - 6} y2={height - foot} stroke="var(--ink)" strokeWidth={1.2} />
            <text x={x(now)} y={top - 10} textAnchor="middle" fill="var(--ink)" fontWeight={600}>now</text>
          </>
        ) : null}
        <Clipped scale={scale} height={height}>
          {paths.map((p) => <path key={p.label} d={line(p)} fill="none" stroke={p.colour} strokeWidth={1.8} strokeDasharray={p.dashed ? '5 4' : undefined} />)}
        </Clipped>
        {ends.map(({ p, last }) => {
          const at = Math.max(free, y(last.ppm) + 4);
          free = at + 14;
          return (
            <g key={p.label}>
              <circle cx={x(last.at)} cy={y(last.ppm)} r={3} fill={p.colour} />
              <text className="haloed" x={x(last.at) + 8} y={at} fill="var(--ink-2)">{p.label} <tspan fontWeight={600} fill="var(--ink)">{share(last.ppm)}</tspan></text>
            </g>
          );
        })}
      </svg>
    );
  };
  return <Zoomable whole={whole} least={2 * DAY} left={left} right={right}>{draw}</Zoomable>;
}

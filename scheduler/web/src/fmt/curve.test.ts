import { describe, expect, it } from 'vitest';
import { bounds, curveOf, endsAt, joinCurves, learning } from './curve';

const points = (f: (i: number) => number, n = 200) => Array.from({ length: n }, (_, i) => ({ step: i, loss: f(i) }));

describe('a curve of losses', () => {
  it('is read from what the job wrote', () => {
    const c = curveOf('{"step":1,"steps":9,"loss":2.5}\n{"step":1,"loss":2.5,"checkpoint":true}\nnonsense\n[]\nnull\n{"step":3,"loss":1.5}\n');
    expect(c).toEqual({ points: [{ step: 1, loss: 2.5 }, { step: 3, loss: 1.5 }], saves: [1], first: 1, last: 3, steps: 9 });
  });
  it('tells a loss that falls from one that no longer does', () => {
    expect(learning(points((i) => 4 - i / 100 + (i % 7) / 20))).toMatchObject({ trend: 'falls' });
    const flat = learning(points((i) => Math.max(1, 4 - i / 20) + (i > 60 ? (i - 60) / 1000 : 0)));
    expect(flat?.trend).toBe('flat');
    expect(flat?.lowest).toBeLessThan(80);
    expect(learning([])).toBeUndefined();
  });
  it('does not fall because of a dip near its end', () => {
    const dip = (i: number) => i >= 176 && i <= 186;
    expect(learning(points((i) => (dip(i) ? 0.9 : 1 + i / 100)))).toMatchObject({ trend: 'rises', first: { step: 0, loss: 1 }, now: 2.99 });
    expect(learning(points((i) => (dip(i) ? 0.1 : 4 - i / 200)))?.trend).toBe('flat');
  });
  it('is not flattened by one wild step', () => {
    const [lo, hi] = bounds(points((i) => (i === 3 ? 1e9 : 1 + i / 200)));
    expect(lo).toBeGreaterThan(0.9);
    expect(hi).toBeLessThan(2.2);
  });
  it('says when the last step comes', () => {
    expect(endsAt(600, 1000, 100, 1000, 6000)).toBe(10_000);
    expect(endsAt(1000, 1000, 0, 1000, 6000)).toBe(0);
    expect(endsAt(0, 1000, 0, 1000, 6000)).toBe(0);
  });
});

it('joins attempts, and drops the steps that a preemption lost', () => {
  const attempt = (first: number, ...losses: number[]) =>
    curveOf(losses.map((loss, i) => JSON.stringify({ step: first + i, loss })).join('\n'));
  const curve = joinCurves([attempt(1, 0.36, 0.1, 0.02), undefined, attempt(0), attempt(3, 0.01, 0.01)]);
  expect(curve?.points.map((p) => p.loss)).toEqual([0.36, 0.1, 0.01, 0.01]);
  expect(curve?.first).toBe(3);
});

import { describe, expect, it } from 'vitest';
import { apply, type Change } from './changes';
import { pause, spent } from './pace';
import cases from '../../../api/rest/testdata/changes.json';

describe('changes', () => {
  // The server's own, written by its test.
  it.each(cases.map((c) => [c.name, c] as const))('%s', (_, c) => {
    expect(apply(c.from, c.change as unknown as Change)).toEqual(c.to);
  });
  it('leave what did not change the same object', () => {
    const from = { rows: [{ id: 'a' }, { id: 'b', n: 1 }], other: {} };
    const to = apply(from, { o: { rows: { l: [[0, 1], [1, { o: { n: { v: 2 } } }]] } } }) as typeof from;
    expect(to).toEqual({ rows: [{ id: 'a' }, { id: 'b', n: 2 }], other: {} });
    expect(to.rows[0]).toBe(from.rows[0]);
    expect(to.other).toBe(from.other);
  });
});

describe('the pace', () => {
  it('asks less often for what costs more', () => {
    expect(pause('status', 1000)).toBe(1000);
    spent('status', 5, 300);
    expect(pause('status', 1000)).toBe(1000);
    spent('fleet', 40, 30_000);
    expect(pause('fleet', 1500)).toBe(12_000);
    spent('fleet', 900, 100);
    expect(pause('fleet', 1500)).toBe(9000);
  });
});

import { describe, expect, it } from 'vitest';
import { left, parts, room } from './limits';

const budget = (amount: number, spent: number, committed: number) => ({ tenant: 'lab', amount, spent, committed, until_ms: 0 });

describe('budgets', () => {
  it('parts what is paid from what is promised', () => expect(parts(budget(100, 25, 50))).toEqual([0.25, 0.5]));
  it('never draws more than there is', () => expect(parts(budget(100, 80, 50))[1]).toBeCloseTo(0.2));
  it('knows a budget of nothing', () => expect(parts(budget(0, 5, 5))).toEqual([1, 0]));
  it('leaves nothing where all is promised', () => expect([left(budget(100, 80, 50)), left(budget(100, 20, 50))]).toEqual([0, 30]));
});

describe('peaks', () => {
  const draw = { name: '', watts: 900, from_ms: 0, until_ms: 1, micro_per_kw: 1, cost: 1, above_micro_per_kwh: 1 };
  it('has room up to the highest', () => expect([room(draw, 700), room(draw, 1000)]).toEqual([200, 0]));
});

import { expect, it } from 'vitest';
import { DayCost } from '../api/types';
import { dayCost } from './ahead';

it('tells a cost, a gain, nothing and the unknown apart', () => {
  const words = (cost: number, known = true) => dayCost({ ...DayCost, cost, known, prices: 'known prices' }, 'USD', 'that day');
  expect(words(1_350_000)).toBe('costs 1.35 USD/day that day, at known prices');
  expect(words(-1_350_000)).toBe('brings 1.35 USD/day that day, at known prices');
  expect(words(0)).toBe('costs nothing that day, at known prices');
  expect(words(0, false)).toContain('unknown');
});

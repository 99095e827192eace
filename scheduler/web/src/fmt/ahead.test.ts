import { expect, it } from 'vitest';
import { DayCost, TargetOutcome } from '../api/types';
import { dayCost, reached, totalCost } from './ahead';

it('tells a cost, a gain, nothing and the unknown apart', () => {
  const words = (cost: number, known = true) => dayCost({ ...DayCost, cost, known, prices: 'known prices' }, 'USD', 'that day');
  expect(words(1_350_000)).toBe('costs 1.35 USD/day that day, at known prices');
  expect(words(-1_350_000)).toBe('brings 1.35 USD/day that day, at known prices');
  expect(words(0)).toBe('costs nothing that day, at known prices');
  expect(words(0, false)).toContain('unknown');
});

const plain = (text: string) => text.replace(/\s/g, ' ');

it('words a total as an amount, not as a rate', () => {
  const half = { ...DayCost, from_ms: 0, until_ms: 1800e3, cost: 4000, known: true, prices: 'known prices' };
  expect(plain(totalCost(half, 'USD'))).toMatch(/^costs 0\.0040 USD in total \(30 ?m\w*\), at known prices$/);
});

it('says that a target is missed', () => {
  const t = { ...TargetOutcome, mean_ppm: 437_500, last_ppm: 437_500, min_ppm: 800_000, max_ppm: -1, missed_ms: 86400e3, counted_ms: 86400e3 };
  expect(plain(reached(t))).toContain('of at least 80.0 % in the end');
  expect(plain(reached(t))).toContain('missed for 24 h of 24 h');
});

import { expect, test } from 'vitest';
import { TrendPoint } from '../api/types';
import { hashUnit, stepsOf } from './trend';

test('a silent step is a gap', () => {
  const points = [10, 40].map((at_ms) => ({ ...TrendPoint, at_ms, watts: at_ms }));
  expect(stepsOf({ points, step_ms: 10 }).map((s) => s.point?.watts)).toEqual([10, undefined, undefined, 40]);
});

test('a hashrate gets its usual unit', () => {
  expect([0, 46.4e6, 200e12].map((rate) => hashUnit(rate).unit)).toEqual(['H/s', 'MH/s', 'TH/s']);
});

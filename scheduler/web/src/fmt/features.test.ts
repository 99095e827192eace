import { expect, test } from 'vitest';
import { Status } from '../api/types';
import { type Feature, isShown } from './features';
import { rateFormat, smallRate } from './rate';

const shown = (small: boolean, used: Partial<Status['in_use']>) =>
  (Object.keys(Status.in_use) as Feature[]).filter((f) => isShown({ ...Status, small, in_use: { ...Status.in_use, ...used } }, f)).sort();

test('a feature appears once it is in use', () => {
  expect(shown(true, {})).toEqual([]);
  expect(shown(true, { demand_charges: true })).toEqual(['demand_charges']);
  expect(shown(false, {})).toEqual(['demand_response', 'jobs', 'targets']);
});

test('a rig reads money by the day', () => {
  expect(rateFormat('USD', true).text(18_500, 4)).toBe('0.44\u00a0USD/day');
  expect(rateFormat('USD', false).text(18_500, 4)).toBe('0.0185\u00a0USD/h');
  expect(smallRate(rateFormat('USD', true), 100)).toBe('0.0024');
});

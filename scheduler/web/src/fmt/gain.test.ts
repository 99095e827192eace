import { expect, test } from 'vitest';
import { MoneyPoint } from '../api/types';
import { gainOf, isPartial } from './gain';

const hour = (revenue: number, net: number, gain_micro: number, compared_ms = 3600e3): MoneyPoint => ({ ...MoneyPoint, millis: 3600e3, revenue, net, gain_micro, compared_ms });

test('the gain counts only the hours that were compared', () => {
  const gain = gainOf([hour(900, 500, 0, 0), hour(400, 300, 100), hour(400, 300, 100)])!;
  expect([gain.micro, gain.percent, isPartial(gain)]).toEqual([200, '+50\u00a0%', true]);
  expect(gainOf([hour(900, 500, 0, 0)])).toBeUndefined();
});

test('a hall that would earn next to nothing gives no percentage', () => {
  expect([gainOf([hour(1000, 300, 290)])?.percent, gainOf([hour(1000, 300, 400)])?.percent]).toEqual(['', '']);
});

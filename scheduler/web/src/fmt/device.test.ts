import { expect, test } from 'vitest';
import { complete } from '../api/normal';
import { Gpu } from '../api/types';
import { perJoule, within } from './device';

test('a measured rate carries its uncertainty, and nothing is certain of nothing', () => {
  const [b] = complete(Gpu, { benchmarks: [{ hashrate: 1e9, low: 95e7, high: 106e7, per_joule: 3e6 }] }).benchmarks;
  expect(within(b)).toBe(55_000);
  expect(within({ ...b, hashrate: 0 })).toBe(1e6);
  expect(perJoule(b.per_joule)).toBe('3.00\u00a0kH/J');
  expect(perJoule(-1)).toBe('not known');
});

test('an answer of a server that knows no benchmarks is an empty list', () => {
  expect(complete(Gpu, { id: 'n1/0' }).benchmarks).toEqual([]);
});

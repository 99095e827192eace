import { expect, it } from 'vitest';
import { microOf, wholeOf } from './input';

it('reads typed numbers exactly', () => {
  expect(['0.0301', ' 2 ', '.5', '1.000001'].map(microOf)).toEqual([30100, 2e6, 5e5, 1000001]);
  expect(wholeOf('0')).toBe(0);
});

it.each(['', '-1', '1,5', '1e3', '0.0000001'])('refuses "%s"', (text) => {
  expect([microOf(text), wholeOf(text)]).toEqual([undefined, undefined]);
});

import { expect, test } from 'vitest';
import { Gpu } from '../api/types';
import { doingOf, readingNames, readingsOf } from './health';

const card = (fields: Partial<Gpu>): Gpu => ({
  ...Gpu, use: 'mining', hashrate: 65e9, temperature_milli_c: 91_600, watts: 330, power_limit_w: 450, shares_accepted: 95, shares_rejected: 5, pool: 'rvn.example:3333',
  cooling: { fan_percent: 100, memory_temperature_milli_c: 104_000, fan_rpm: 0 }, ...fields,
});
const texts = (g: Gpu) => readingNames.map((name) => readingsOf(g)[name]).map((r) => `${r.value} ${r.detail}`.trim().replace(/\s/g, ' '));
const marked = (g: Gpu) => readingNames.filter((name) => readingsOf(g)[name].bad);

test('a mining card shows all six readings', () => {
  expect(texts(card({}))).toEqual(['65.0 MH/s', '92 °C memory 104 °C', '100 %', '330 W limit 450 W', '95 5.0 % rejected', 'rvn.example:3333']);
});

test('only the server marks a reading as out of range', () => {
  expect(marked(card({}))).toEqual([]);
  expect(marked(card({ out_of_range: ['memory-temperature', 'power', 'pool'] }))).toEqual(['temperature', 'watts', 'pool']);
});

test('a missing reading is no zero', () => {
  const fan = (cooling: Gpu['cooling']) => texts(card({ cooling }))[2];
  expect(fan(Gpu.cooling)).toBe('–');
  expect(fan({ fan_percent: 0, memory_temperature_milli_c: -1, fan_rpm: 0 })).toBe('0 %');
  expect(fan({ fan_percent: -1, memory_temperature_milli_c: -1, fan_rpm: 4000 })).toBe('4 000 rpm');
  expect(texts(card({ hashrate: 0 }))[0]).toBe('0 H/s');
  expect(texts(card({ hashrate: -1 }))[0]).toBe('–');
  expect(texts(card({ hashrate: 0, use: 'parked' }))[0]).toBe('–');
});

test('an offline device shows no old readings', () => {
  const offline = card({ use: 'unknown', out_of_range: ['temperature'] });
  expect(texts(offline)).toEqual(Array(6).fill('–'));
  expect(marked(offline)).toEqual([]);
  const unplugged = card({ defies: { ...Gpu.defies, cause: 'no-answer' } });
  expect([doingOf(offline), doingOf(unplugged), texts(unplugged)[0]]).toEqual(['offline', 'offline', '–']);
});

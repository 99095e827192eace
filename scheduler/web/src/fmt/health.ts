import type { Gpu } from '../api/types';
import { count, fixed, hashrate, NBSP, power } from './number';
import { useOf, useText } from './use';

/** Reading is one figure of a device's health. The server decides whether it is out of range. */
export interface Reading { label: string; value: string; detail: string; bad: boolean }

/** readingNames lists the readings in the order in which every page shows them. */
export const readingNames = ['hashrate', 'temperature', 'fan', 'watts', 'shares', 'pool'] as const;
export type ReadingName = (typeof readingNames)[number];

const none = '–';
const celsius = (milli: number) => fixed(milli, 1000, 0) + NBSP + '°C';

/** rejectedPart is the part of a device's shares that its pool has rejected, or NaN if nobody counts. */
export function rejectedPart(g: Gpu): number {
  const rejected = Math.max(0, g.shares_rejected);
  return g.shares_accepted < 0 || g.shares_accepted + rejected === 0 ? NaN : rejected / (g.shares_accepted + rejected);
}

/** fanPercent is NaN without a reading. A device that reports no cooling arrives with zeros in all its fields. */
export const fanPercent = ({ cooling: c }: Gpu): number => (c.fan_percent < 0 || (c.fan_percent === 0 && c.memory_temperature_milli_c === 0) ? NaN : c.fan_percent);

function fanText(g: Gpu): string {
  if (!Number.isNaN(fanPercent(g))) return g.cooling.fan_percent + NBSP + '%';
  return g.cooling.fan_rpm > 0 ? count(g.cooling.fan_rpm) + NBSP + 'rpm' : '';
}

function powerDetail(g: Gpu): string {
  if (g.watts_estimated) return 'estimated';
  return g.power_limit_w > 0 ? `limit ${power(g.power_limit_w)}` : '';
}

/** isOffline is true if a device's node does not answer, or the machine itself. */
const isOffline = (g: Gpu): boolean => g.use === 'unknown' || g.defies.cause === 'no-answer';

/** doingOf says what a device does, as far as anybody knows. */
export const doingOf = (g: Gpu): string => (isOffline(g) ? 'offline' : useText(useOf(g)));

/** readingsOf words a device's health. An offline device has no readings, as its last ones may be long out of date. */
export function readingsOf(g: Gpu): Record<ReadingName, Reading> {
  const online = !isOffline(g) && g.use !== 'offline';
  const reading = (label: string, value: string, detail: string, ...figures: string[]): Reading => ({
    label, value: (online && value) || none, detail: online && value ? detail : '', bad: online && figures.some((f) => g.out_of_range.includes(f)),
  });
  const hashes = g.hashrate > 0 || (g.hashrate === 0 && g.use === 'mining');
  const memory = g.cooling.memory_temperature_milli_c;
  const rejected = rejectedPart(g);
  return {
    hashrate: reading('Hashrate', hashes ? hashrate(g.hashrate) : '', g.usual_hashrate > 0 ? `usually ${hashrate(g.usual_hashrate)}` : '', 'hashrate'),
    temperature: reading('Temperature', g.temperature_milli_c > 0 ? celsius(g.temperature_milli_c) : '', memory > 0 ? `memory ${celsius(memory)}` : '',
      'temperature', 'memory-temperature'),
    fan: reading('Fan', fanText(g), '', 'fan'),
    watts: reading('Power', g.watts < 0 ? '' : power(g.watts), powerDetail(g), 'power'),
    shares: reading('Shares', g.shares_accepted < 0 ? '' : count(g.shares_accepted), Number.isNaN(rejected) ? '' : `${fixed(rejected * 100, 1, 1)}${NBSP}% rejected`, 'shares'),
    pool: reading('Pool', g.pool, g.account, 'pool'),
  };
}

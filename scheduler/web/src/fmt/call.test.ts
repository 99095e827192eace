import { describe, expect, it } from 'vitest';
import { complete } from '../api/normal';
import { Power } from '../api/types';
import { callsOf, parseWindow, secondName } from './call';

const zone = 'Europe/Berlin';
const at = (local: string, offset = '+01:00') => Date.parse(`${local}:00${offset}`);

describe('the window of a call', () => {
  it.each([
    ['2027-01-15T11:12', '', '', '', ''],
    ['2027-01-15T11:12', '17:00', '19:00', '2027-01-15T17:00', '2027-01-15T19:00'],
    ['2027-01-15T17:05', '17:00', '19:00', '', '2027-01-15T19:00'],
    ['2027-01-15T19:05', '17:00', '19:00', '2027-01-16T17:00', '2027-01-16T19:00'],
    ['2027-01-15T17:05', '17:00', '', '', ''],
    ['2027-01-15T23:00', '7:00', '', '2027-01-16T07:00', ''],
    ['2027-01-15T11:12', '22:00', '2:00', '2027-01-15T22:00', '2027-01-16T02:00'],
    ['2027-01-16T00:30', '22:00', '2:00', '', '2027-01-16T02:00'],
    ['2027-01-15T11:12', 'now', '1,5h', '', '2027-01-15T12:42'],
    ['2027-01-15T11:12', '17:00', '1h 30min', '2027-01-15T17:00', '2027-01-15T18:30'],
    ['2027-01-15T11:12', '', '24:00', '', '2027-01-16T00:00'],
    ['2027-01-15T11:12', '2027-01-20 17:00', '19:00', '2027-01-20T17:00', '2027-01-20T19:00'],
  ])('at %s, from "%s" until "%s"', (now, from, until, wantFrom, wantUntil) => {
    expect(parseWindow(from, until, at(now), zone)).toEqual({ from: wantFrom ? at(wantFrom) : 0, until: wantUntil ? at(wantUntil) : 0 });
  });
  it('follows the change to summer time', () => {
    expect(parseWindow('23:00', '6:00', at('2027-03-27T12:00'), zone)).toEqual({ from: at('2027-03-27T23:00'), until: at('2027-03-28T06:00', '+02:00') });
  });
  it.each([
    ['17', '', 'from'], ['25:00', '', 'from'], ['2027-02-30 17:00', '', 'from'], ['', '2', 'until'], ['', '0h', 'until'], ['', '2027-01-14 19:00', 'until'],
    ['2027-01-10 17:00', '19:00', 'until'], ['2027-01-20 17:00', '2027-01-20 16:00', 'until'], ['17:00', '2027-01-20 19:00', 'from'],
  ])('refuses from "%s" until "%s"', (from, until, field) => {
    expect(parseWindow(from, until, at('2027-01-15T11:12'), zone)).toMatchObject({ field });
  });
});

it('names a second call by its start', () => {
  expect(secondName('curtail-demo', at('2027-01-15T17:00'), zone)).toBe('curtail-demo-20270115-1700');
  expect(secondName('x'.repeat(63), 0, zone)).toHaveLength(63);
});

it('counts as calls what lowers the cap of a place', () => {
  const order = (name: string, more: object) => ({ kind: 'Override', name, scope: 's', what: 'cap', ...more });
  const power = complete(Power, {
    zones: [{ site: 's', cap_by: 'evenings' }, { site: 's', hall: 'h' }],
    orders: [
      order('runs', {}), order('later', { scope: 's / h', from_ms: 200 }), order('over', { until_ms: 100 }), order('node', { scope: 'n01' }), order('park', { what: 'park' }),
      order('evenings', { kind: 'Calendar' }), order('looser', { kind: 'Calendar' }),
    ],
  });
  expect(callsOf(power, 100).map((c) => [c.order.name, c.running])).toEqual([['runs', true], ['later', false], ['evenings', true]]);
});

import { expect, test } from 'vitest';
import { daysOf, fixedSpan, isAt, overlap, quoted, viewOf, whereOf, zoomed } from './view';

const at = Date.parse;

test('an address with a time that is none has no time', () => {
  for (const q of [{ from: '2026-02-30' }, { hours: '0' }, { hours: 'many' }, { hours: '1e9' }, { from: '2026-03-01T10:00:00Z', to: '2026-03-01T09:00:00Z' }, { to: '2026-03-01' }]) {
    expect(viewOf(q)).toEqual({});
  }
  expect(viewOf({ from: '2026-03-02', to: '2026-03-01', hours: '6' })).toEqual({ from: '2026-03-02', to: '2026-03-02' });
});

test('days are those of the zone, also when its clocks change', () => {
  const spring = { from: '2026-03-29', to: '2026-03-29' };
  expect(fixedSpan(spring, 'Europe/Berlin')).toEqual({ from: at('2026-03-28T23:00Z'), to: at('2026-03-29T22:00Z') });
  for (const zone of ['Europe/Berlin', 'Pacific/Auckland', 'America/Los_Angeles']) expect(daysOf(spring, 0, zone)).toEqual(spring);
  expect(daysOf({ hours: 1 }, at('2026-03-01T23:30Z'), 'Europe/Berlin')).toEqual({ from: '2026-03-01', to: '2026-03-02' });
});

test('a zoom survives the address', () => {
  const span = { from: at('2026-03-01T10:00:05Z'), to: at('2026-03-01T12:00:00Z') };
  expect(fixedSpan(viewOf({ ...zoomed(span) }), 'Asia/Irkutsk')).toEqual(span);
  expect(overlap(span, { from: 0, to: span.from })).toBeUndefined();
});

test('a place is a path, and its names stay text', () => {
  expect([isAt(['a', '', 'r1'], 'a/-'), isAt(['ab'], 'a'), isAt(['a'], undefined)]).toEqual([true, false, true]);
  expect(whereOf({ scope: 'a/-/r1', tenant: 'x; y' }).map(quoted)).toEqual(['site=a', 'hall=', "'tenant=x; y'"]);
});

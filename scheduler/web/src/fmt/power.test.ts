import { describe, expect, it } from 'vitest';
import { complete } from '../api/normal';
import { Power, PowerZone } from '../api/types';
import { breaches, byLoad, capAt, curtailment, estimated, parseKilowatts, presetPlace, within, zoneName, zonePath } from './power';

const zone = (path: string, z: Partial<PowerZone> = {}): PowerZone => {
  const [site, hall = '', rack = ''] = path.split('/');
  return { ...complete(PowerZone, {}), site, hall, rack, cap_w: -1, ...z };
};

describe('places', () => {
  it('says how much of a draw is estimated', () => {
    expect(estimated(zone('a', { now_w: 900, estimated_w: 600 }))).toMatch(/^600\sW of it is estimated$/);
    expect(estimated(zone('a', { now_w: 900 }))).toBe('');
  });
  it('puts the fullest first and those without a cap last', () => {
    const list = [zone('a', { now_w: 9 }), zone('b', { now_w: 5, cap_w: 10 }), zone('c', { now_w: 12, cap_w: 10 }), zone('d', { now_w: 1, cap_w: 0 }), zone('e')];
    expect(list.sort(byLoad).map(zonePath)).toEqual(['d', 'c', 'b', 'a', 'e']);
  });
  it('shows in a scope what holds there: above it and below it', () => {
    const list = ['a', 'a/h', 'a/h/r', 'a/i', 'b'].map((p) => zone(p));
    expect(within(list, 'a/h').map(zonePath)).toEqual(['a', 'a/h', 'a/h/r']);
    expect(within(list, 'a/h/r/n1').map(zonePath)).toEqual(['a', 'a/h', 'a/h/r']);
    expect(within(list, '')).toHaveLength(5);
  });
  it('names the site only where there are several', () => {
    expect([zoneName(zone('a/h'), 1), zoneName(zone('a/h'), 2), zoneName(zone('a'), 1)]).toEqual(['h', 'a / h', 'a']);
  });
});

describe('capAt', () => {
  const p: Power = complete(Power, {
    at_ms: [100, 200, 300],
    zones: [zone('a', { cap_w: 80, watts: [5, 5, 5], caps: [100, 60, 100] }), zone('b', { cap_w: 10, watts: [-1, 5, 5], caps: [-1, 10, -1] }), zone('a/h', { cap_w: 7, watts: [1, 1, 1], caps: [7, 7, 7] })],
  });
  it('gives the cap of the time, and now the one in force', () => {
    expect(capAt(p, 'a', [50, 150, 250, 350, 400])).toEqual([null, 100, 60, 100, 80]);
  });
  it('adds up sites only where each was known to have one', () => {
    expect(capAt(p, '', [150, 250, 350, 400])).toEqual([null, 70, null, 90]);
    expect(capAt(p, 'nowhere', [150])).toEqual([null]);
  });
});

describe('curtailment', () => {
  it('takes its place from the view, never from the load', () => {
    const one = [zone('a/h', { now_w: 9, cap_w: 10 }), zone('a'), zone('a/hh')];
    expect(['', 'a/h', 'a/hh/r1/n1', 'gone'].map((scope) => presetPlace(one, scope))).toEqual(['a', 'a/h', 'a/hh', '']);
    expect(presetPlace([...one, zone('b')], '')).toBe('');
  });
  it('reads kilowatts, and guesses nothing', () => {
    expect(['8', ' 8,5 kW', '0', '1.25', '', '1,200', '-1', '1e3', '8 MW'].map(parseKilowatts)).toEqual([8000, 8500, 0, 1250, ...Array<undefined>(5).fill(undefined)]);
  });
  it('gives the draw time to follow a lowered cap', () => {
    const samples = (reached: number) => [{ ms: 0, watts: 12, cap: 16 }, { ms: 100, watts: 12, cap: 8 }, { ms: reached, watts: 7, cap: 8 }];
    expect([breaches(samples(115), 900, 60), breaches(samples(300), 900, 60), breaches([{ ms: 0, watts: 9, cap: 8 }], 10, 60)]).toEqual([0, 1, 1]);
  });
  it('writes a document, whatever people type', () => {
    const text = curtailment({ name: 'curtail-hall-1-air', site: 'hall-1', hall: 'air', rack: '', watts: 12500.4, from: Date.UTC(2026, 9, 20, 7), until: Date.UTC(2026, 9, 20, 8, 12, 7, 250), reason: 'grid: "now"\nname: other # x' });
    expect(text).toBe('kind: Override\nname: "curtail-hall-1-air"\nscope: {site: "hall-1", hall: "air"}\npower: {to: 12500W}\nfrom: 2026-10-20T07:00:00Z\nuntil: 2026-10-20T08:12:07Z\nreason: "grid: \\"now\\"\\nname: other # x"\n');
  });
  it('lasts until it is removed where no end is given', () => {
    expect(curtailment({ name: 'curtail-s', site: 's', hall: '', rack: '', watts: 0, from: 0, until: 0, reason: 'x' })).toBe('kind: Override\nname: "curtail-s"\nscope: {site: "s"}\npower: {to: 0W}\nreason: "x"\n');
  });
});

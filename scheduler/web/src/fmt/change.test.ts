import { describe, expect, it } from 'vitest';
import { complete } from '../api/normal';
import { Change } from '../api/types';
import { about, earned, isMachine, linkOf } from './change';

const make = (c: Partial<Change>): Change => ({ ...complete(Change, {}), what: 'changed', ...c });

describe('changes', () => {
  it('are told in one line', () => {
    expect(about(make({ fields: [{ name: 'cap', before: '1MW', after: '2MW' }, { name: 'zone', before: '', after: 'UTC' }] }))).toBe('cap 1MW → 2MW, zone UTC');
  });
  it('lead to what was changed, where that has a page', () => {
    expect(linkOf(make({ object: 'Site/north' }))).toEqual({ to: '/policies', search: { doc: 'Site/north' } });
    expect(linkOf(make({ object: 'Site/north', what: 'removed' }))).toBeUndefined();
    expect(linkOf(make({ object: 'device/n07/3' }))).toEqual({ to: '/why/gpu/$', params: { _splat: 'n07/3' } });
    expect(linkOf(make({ object: 'token/bob' }))).toBeUndefined();
  });
  it('say what was earned before and after', () => {
    expect(earned(make({ outcome: { before_micro_per_hour: 12_400_000, after_micro_per_hour: 11_020_000, hours: 6, currency: 'USD' } }))).toBe('12.40 → 11.02 USD/h');
    expect(earned(make({}))).toBe('');
  });
  it('are made by people or by Sluice', () => {
    expect(['ann', '', 'nodes', 'scheduler', 'node/n07', 'server/s1'].map(isMachine)).toEqual([false, false, false, true, true, true]);
  });
});

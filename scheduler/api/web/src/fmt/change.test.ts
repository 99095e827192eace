import { describe, expect, it } from 'vitest';
import { complete } from '../api/normal';
import { Caller, Change } from '../api/types';
import { about, earned, linkOf, mayChange, mayTake, sinceMs } from './change';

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
  it('are put back by who may change such a document', () => {
    const may = (roles: string[], kind: string) => mayChange({ ...Caller, roles, may: roles.includes('viewer') ? [] : ['ApplyPolicy'] }, kind);
    expect(['Target', 'Wallet', 'RoleBinding'].map((k) => may(['finance'], k))).toEqual([true, false, false]);
    expect(['Target', 'Wallet', 'RoleBinding'].map((k) => may(['operator'], k))).toEqual([true, true, false]);
    expect([may(['admin'], 'RoleBinding'), may(['viewer'], 'Target'), mayChange(undefined, 'Target')]).toEqual([true, false, false]);
  });
  it('of an incident are for who operates its site', () => {
    const may = (who: Partial<Caller>, site: string) => mayTake({ ...Caller, may: ['TakeIncident'], ...who }, site);
    expect([may({ sites: ['north'] }, 'north'), may({ sites: ['north'] }, 'south'), may({ sites: ['north'] }, ''), may({ roles: ['operator'] }, 'south')]).toEqual([true, false, false, true]);
    expect([may({ roles: ['admin'], may: [] }, 'north'), mayTake(undefined, 'north')]).toEqual([false, false]);
  });
  it('say what was earned before and after', () => {
    expect(earned(make({ outcome: { before_micro_per_hour: 12_400_000, after_micro_per_hour: 11_020_000, hours: 6, currency: 'USD' } }))).toBe('12.40 → 11.02 USD/h');
    expect(earned(make({}))).toBe('');
  });
  it('since yesterday, a week ago, or ever', () => {
    expect([sinceMs(undefined, 864e5), sinceMs('week', 6048e5), sinceMs('all', 5)]).toEqual([0, 0, 0]);
  });
});

import { describe, expect, it } from 'vitest';
import { commandOf, counted, queryOf } from './jobs';

describe('the list of jobs', () => {
  it('asks the server for a page of what is chosen', () => {
    expect(queryOf({ q: 'llama', mine: true, phase: 'waiting', after: '90' }, 'ann')).toMatchObject({ search: 'llama', users: ['ann'], phases: ['queued', 'waiting', 'held'], after: '90', limit: 50, newest: true });
    expect(queryOf({}, 'ann').users).toBeUndefined();
  });
  it('counts what a choice would show', () => {
    expect(counted({ queued: 3, held: 1, active: 2 }, ['queued', 'held'])).toBe(4);
    expect(counted({ queued: 3, active: 2 })).toBe(5);
  });
  it('names a command that a shell takes as it stands', () => {
    expect(commandOf({ q: "it's; rm -rf x", tenant: 'lab' })).toBe("sluice job list --all --tenant lab --search 'it'\\''s; rm -rf x'");
  });
});

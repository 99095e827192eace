import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { contact, probe } from './contact';

beforeEach(() => { vi.useFakeTimers({ now: 50_000 }); contact.answered(); });
afterEach(() => { vi.useRealTimers(); });

test('a server that takes questions and answers none is silent 10 s after its last answer', () => {
  vi.advanceTimersByTime(probe);
  contact.asked();
  vi.advanceTimersByTime(9999 - probe);
  contact.asked();
  expect(contact.silentSince()).toBe(0);
  vi.advanceTimersByTime(1);
  expect(contact.silentSince()).toBe(50_000);
  contact.missed();
  expect(contact.silentSince()).toBe(50_000);
  contact.answered();
  expect(contact.silentSince()).toBe(0);
});

test('a tab that asks nothing does not call the server silent', () => {
  vi.advanceTimersByTime(3600e3);
  expect(contact.silentSince()).toBe(0);
});

test('an old state is known until a current answer comes', () => {
  contact.aged('90');
  expect(contact.stateAge()).toBe(90_000);
  contact.aged(null);
  expect(contact.stateAge()).toBe(0);
});

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type * as Looked from './looked';

const page = new EventTarget();
vi.stubGlobal('window', page);
const { looked, whileLooked } = await vi.importActual<typeof Looked>('./looked');

const tab = Object.assign(new EventTarget(), { hidden: false });
const hide = (hidden: boolean) => {
  tab.hidden = hidden;
  tab.dispatchEvent(new Event('visibilitychange'));
};

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('document', tab);
  vi.stubGlobal('window', page);
  tab.hidden = false;
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('a tab that nobody looks at gives its stream back after a while', () => {
  const stream = whileLooked(new AbortController().signal);
  vi.advanceTimersByTime(3600e3);
  expect(stream.signal.aborted).toBe(false);
  hide(true);
  vi.advanceTimersByTime(19e3);
  hide(false); // just a glance elsewhere
  vi.advanceTimersByTime(60e3);
  expect(stream.signal.aborted).toBe(false);
  hide(true);
  vi.advanceTimersByTime(21e3);
  expect(stream.signal.aborted).toBe(true);
});

test('it goes on when somebody looks again, or ends with its page', async () => {
  const stop = new AbortController();
  let seen = false;
  hide(true);
  void looked(stop.signal).then(() => { seen = true; });
  await vi.advanceTimersByTimeAsync(1000);
  expect(seen).toBe(false);
  hide(false);
  await vi.advanceTimersByTimeAsync(0);
  expect(seen).toBe(true);

  const stream = whileLooked(stop.signal);
  stop.abort();
  expect(stream.signal.aborted).toBe(true);
  tab.hidden = true;
  await looked(stop.signal);
});

test('a page that is left gives its stream back at once, and takes one again on the way back', async () => {
  const stop = new AbortController();
  const stream = whileLooked(stop.signal);
  page.dispatchEvent(new Event('pagehide')); // which comes before the tab counts as hidden
  expect(stream.signal.aborted).toBe(true);
  let seen = false;
  void looked(stop.signal).then(() => { seen = true; });
  await vi.advanceTimersByTimeAsync(1000);
  expect(seen).toBe(false);
  page.dispatchEvent(new Event('pageshow'));
  await vi.advanceTimersByTimeAsync(0);
  expect(seen).toBe(true);
});

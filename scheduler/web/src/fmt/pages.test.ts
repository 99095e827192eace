import { expect, test } from 'vitest';
import { titleAt } from './pages';

test('each page has its own title', () => {
  expect(['/', '/money/', '/why/gpu/n01/0', '/no/such'].map(titleAt))
    .toEqual(['Overview · Sluice', 'Money · Sluice', 'n01/0 · Devices · Sluice', 'Sluice']);
});

import { expect, test } from 'vitest';
import { blank, documentOf, draftOf, rising } from './draft';

test('amounts, totals and periods survive the form', () => {
  for (const part of [{ unit: 'GPUs' }, { unit: 'kW', measure: 'power', of: 'active' }, { total: 'devices', per: 'month' }]) {
    const draft = { ...blank, ...part };
    expect(draftOf(documentOf(draft))).toEqual(draft);
    const path = rising(draft, '2027-01-01', '2027-06-01');
    expect(draftOf(documentOf(path))).toEqual({ ...path, min: '' });
  }
});

test('a path starts from the minimum in force', () => {
  const inForce = { use: 'training', measure: 'devices', min_forms: ['12.5%', '1 GPU'] };
  const start = (part: object) => rising({ ...blank, ...part }, '2027-01-01', '2027-06-01', inForce).path[0].min;
  expect([start({}), start({ unit: 'GPUs' }), start({ use: 'mining' })]).toEqual(['12.5', '1', '0']);
});

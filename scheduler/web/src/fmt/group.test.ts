import { expect, test } from 'vitest';
import { complete } from '../api/normal';
import { Gpu, Policy } from '../api/types';
import { nameOf, ordersOf, scopesOf, standing } from './group';

const device = (id: string, hall: string, model: string): Gpu => complete(Gpu, { id, node: id.split('/')[0], site: 's', hall, model });
const all = [device('n1/0', 'a', 'S19'), device('n1/1', 'a', 'S19'), device('n1/2', 'a', 'S21+'), device('n2/0', 'a', 'S21+'), device('n2/1', 'a', 'S21+'), device('n3/0', 'b', 'S19')];
const chosen = (...ids: string[]) => new Set(ids);

test('a group is named by as few scopes as there are, and reaches nobody else', () => {
  expect(scopesOf(all, chosen('n1/0', 'n1/1', 'n1/2', 'n2/0', 'n2/1'))).toEqual([{ site: 's', hall: 'a' }]);
  expect(scopesOf(all, chosen('n1/0', 'n1/1'))).toEqual([{ site: 's', hall: 'a', model: 'S19' }]);
  expect(scopesOf(all, chosen('n2/0', 'n2/1', 'n1/0'))).toEqual([{ node: 'n2' }, { device: 'n1/0' }]);
  expect(scopesOf(all, chosen('n3/0'))).toEqual([{ device: 'n3/0' }]);
  expect(scopesOf(all, chosen())).toEqual([]);
});

test('each place has one order, by the name that the command line gives it', () => {
  expect(nameOf({ device: 'n07/3' })).toBe('device-n07-3');
  expect(nameOf({ site: 's', hall: 'a', model: 'Antminer S21+' })).toBe('group-s-a-antminer-s21-plus');
  expect(nameOf({ site: 's', hall: 'a', model: 'Antminer S21' })).not.toBe(nameOf({ site: 's', hall: 'a', model: 'Antminer S21+' }));
});

test('a reason stays text', () => {
  const text = ordersOf([{ device: 'n1/0' }], { use: 'park' }, 'fan: "loud"\nkind: Site', 0);
  expect(text.split('\n').filter((l) => l.startsWith('kind:'))).toEqual(['kind: Override']);
  expect(text).toContain('reason: "fan: \\"loud\\"\\nkind: Site"');
});

test('only orders that hold for nobody else are taken back', () => {
  const order = (name: string, scope: string): Policy => ({ ...Policy, kind: 'Override', name, yaml: `kind: Override\nname: ${name}\n${scope}\nuse: park\nreason: x\n`, revision: 1 });
  const list = [order('node-n2', 'scope: {node: n2}'), order('device-n1-0', 'scope:\n  device: "n1/0"'), order('group-s-a', 'scope: {site: s, hall: a}'), order('curtail-s', 'scope: {site: s}')];
  expect(standing(list, all, chosen('n2/0', 'n2/1'))).toEqual({ names: ['node-n2'], wider: ['group-s-a'] });
  expect(standing(list, all, chosen('n2/0'))).toEqual({ names: [], wider: ['node-n2', 'group-s-a'] });
  expect(standing(list, [all[3]], chosen('n2/0'), true)).toEqual({ names: [], wider: ['node-n2', 'group-s-a'] });
  expect(standing(list, all, chosen('n1/0')).names).toEqual(['device-n1-0']);
});

import { expect, test } from 'vitest';
import { MergedLog, nodesOf } from './logs';

test('the nodes come in the order of their ranks', () => {
  expect(nodesOf(['n02/0', 'n02/1', 'n01/0'])).toEqual(['n02', 'n01']);
});

test('each node keeps its own line, and all but the first are named', () => {
  const log = new MergedLog();
  const write = (node: string, text: string) => {
    log.write(node, new TextEncoder().encode(text));
    return log.lines().map((l) => l.text);
  };
  write('n02', 'ready\n');
  write('', 'step 1');
  write('n02', 'Trace');
  expect(write('', '\rstep 2\ndone\n')).toEqual(['n02: ready', 'step 2', 'n02: Trace', 'done']);
  expect(write('n02', 'back\n')).toEqual(['n02: ready', 'step 2', 'n02: Traceback', 'done']);
});

test('a long log keeps its newest lines with their numbers', () => {
  const log = new MergedLog();
  log.write('', new TextEncoder().encode(Array.from({ length: 12000 }, (_, i) => `line ${i + 1}\n`).join('')));
  expect(log.lines()).toHaveLength(5000);
  expect(log.lines().at(-1)).toMatchObject({ n: 12000, text: 'line 12000' });
});

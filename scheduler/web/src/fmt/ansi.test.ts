import { describe, expect, it } from 'vitest';
import { marked, Terminal } from './ansi';

const shown = (...pieces: string[]) => {
  const t = new Terminal();
  pieces.forEach((p) => t.write(p));
  return t.lines().map((l) => l.text);
};

describe('what a job writes', () => {
  it('keeps a progress bar on one line', () => {
    expect(shown('start\r\n', '  0%|    | 0/9\r', ' 50%|##  | 5/9\r', '100%|####| 9/9\ndone')).toEqual(['start', '100%|####| 9/9', 'done']);
    expect(shown('longer text\rnew\x1b[K\n')).toEqual(['new', '']);
    expect(shown('a: 1\nb: 1\n\x1b[2A\x1b[2Ka: 2\n\x1b[2Kb: 2\nend')).toEqual(['a: 2', 'b: 2', 'end']);
  });
  it('has colours, also where a sequence comes in two pieces', () => {
    const t = new Terminal();
    t.write('\x1b[1;3');
    t.write('1mERROR\x1b[0m of \x1b[38;5;46mgreen\x1b[m');
    expect(t.lines()[0].spans).toEqual([{ text: 'ERROR', style: 'ansi-red ansi-bold' }, { text: ' of ', style: '' }, { text: 'green', style: 'ansi-green' }]);
  });
  it('leaves out what a terminal would obey otherwise', () => {
    expect(shown('\x1b]0;title\x07<b>x</b>\x1b[2J\u202ey\x07\x1b(B')).toEqual(['<b>x</b>y']);
    expect(shown('\x1b]8;;http://example.org\x1b\\link\x1b]8;;\x1b\\')).toEqual(['link']);
  });
  it('keeps the newest lines, and their numbers', () => {
    const t = new Terminal();
    for (let i = 1; i <= 12_000; i++) t.write(`line ${i}\n`);
    const l = t.lines();
    expect(l.length).toBeLessThan(5502);
    expect(l[l.length - 2]).toMatchObject({ n: 12_000, text: 'line 12000' });
  });
  it('replaces the lines that changed and no others', () => {
    const t = new Terminal();
    t.write('one\ntwo');
    const before = t.lines();
    t.write('\r2');
    const after = t.lines();
    expect(after[0]).toBe(before[0]);
    expect(after[1]).not.toBe(before[1]);
  });
  it('finds text across colours', () => {
    const t = new Terminal();
    t.write('the \x1b[31mLo\x1b[0mss is a loss');
    const m = marked(t.lines()[0], 'loss');
    expect(m.filter((s) => s.hit).map((s) => s.text)).toEqual(['Lo', 'ss', 'loss']);
    expect(m.map((s) => s.text).join('')).toBe('the Loss is a loss');
  });
});

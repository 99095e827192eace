import { describe, expect, it } from 'vitest';
import { changeText, loadText } from './service';

describe('a service', () => {
  it('tells an unknown load from none', () => {
    expect([loadText(-1, 'serve'), loadText(0, 'serve'), loadText(1, 'lend')]).toEqual(['not known', '0 requests', '1 GPU']);
  });
  it('names what a change did', () => {
    expect(changeText({ wanted_before: 1, wanted: 3, started: 2, stopped: 0 })).toBe('1 → 3 wanted, 2 started');
    expect(changeText({ wanted_before: 2, wanted: 2, started: 0, stopped: 1 })).toBe('2 wanted, 1 stopped');
  });
});

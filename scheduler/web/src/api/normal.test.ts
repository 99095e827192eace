import { describe, expect, it } from 'vitest';
import { complete } from './normal';
import { Gpu, GpuExplanation, Job, ListGpusResponse, ListJobsResponse, Status } from './types';

describe('complete', () => {
  it('gives every part of an empty answer', () => {
    const s = complete(Status, {});
    expect(s.plan.id).toBe(0);
    expect(s.power_w.cap).toBe(0);
    expect(s.targets).toEqual([]);
    expect(complete(GpuExplanation, { now: null, history: null }).history).toEqual([]);
    expect(complete([Job], undefined)).toEqual([]);
  });
  it('keeps what is there, and completes what is inside lists', () => {
    const e = complete(GpuExplanation, { verdict: 'Mines', alternatives: [{ use: 'parked', money: { net: -5 } }], extra: 1 });
    expect(e.verdict).toBe('Mines');
    expect(e.alternatives[0]).toMatchObject({ use: 'parked', money: { net: -5, gross: 0 }, reason: { code: '' } });
    expect(complete(Status, { market_speed: 0, sim: true })).toMatchObject({ market_speed: 0, sim: true });
  });
  it('makes an unset message an empty one, and leaves an unset optional null', () => {
    expect(complete(Job, { progress: null }).progress).toMatchObject({ steps: 0, loss: null });
    expect(complete(Job, { progress: { loss: 0 } }).progress.loss).toBe(0);
    expect(complete(ListJobsResponse, { phases: { queued: 2 } })).toMatchObject({ phases: { queued: 2 }, tenants: {} });
  });
  it('leaves what did not change the same object', () => {
    const gpu = { id: 'n1/0' };
    expect(complete(ListGpusResponse, { gpus: [gpu] }).gpus[0]).toBe(complete(Gpu, gpu));
  });
  it('does not share what it fills in', () => {
    complete(Status, {}).money_per_hour.net = 7;
    expect(complete(Status, {}).money_per_hour.net).toBe(0);
  });
});

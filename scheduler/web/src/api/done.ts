import { useSyncExternalStore } from 'react';
import { useMutation } from '@tanstack/react-query';
import { client } from './queries';

/** Done is the end of an action: a sentence about its effect, and the action that reverses exactly that. */
export interface Done {
  text: string; undo?: () => Promise<Done>;
  /** The job that the action made, or the first document that it changed. */
  job?: string; key?: string;
}

let last: { done: Done; n: number } | undefined;
let told = 0;
const listeners = new Set<() => void>();

export function tell(done: Done | undefined): void {
  last = done && { done, n: ++told };
  listeners.forEach((l) => l());
}

function subscribe(l: () => void) {
  listeners.add(l);
  return () => { listeners.delete(l); };
}

export const useDone = () => useSyncExternalStore(subscribe, () => last);

/** useAct runs an action, shows its sentence and renews the page. `after` runs only while the component is there. */
export function useAct<V = void>(run: (v: V) => Promise<Done>, after?: (done: Done) => void) {
  const m = useMutation({
    mutationFn: run,
    onSuccess: (done) => { tell(done); setTimeout(() => void client.invalidateQueries()); }, // after `after`, so that a closed dialog asks nothing
  });
  return { error: m.error, pending: m.isPending, over: m.isSuccess, reset: m.reset, run: (v: V, onError?: (e: Error) => void) => m.mutate(v, { onSuccess: (done) => after?.(done), onError }) };
}

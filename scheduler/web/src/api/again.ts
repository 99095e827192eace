import { ApiError } from './client';

const wait = 2000;

/** passing is an error that ends by itself: the server is being started, or has no leader for a moment. */
export const passing = (e: unknown): boolean => e instanceof ApiError && (e.status === 0 || (e.status >= 502 && e.status <= 504) || e.kind === 'unavailable');

/** persist asks, tells what came of it, and asks again for as long as the server is away. It returns what stops it. */
export function persist<T>(ask: () => Promise<T>, tell: (value: T | undefined, error: unknown) => void): () => void {
  let off = false;
  let timer = 0;
  const go = () => {
    ask().then((value) => { if (!off) tell(value, undefined); }, (error: unknown) => {
      if (off) return;
      tell(undefined, error);
      if (passing(error)) timer = window.setTimeout(go, wait);
    });
  };
  go();
  return () => { off = true; clearTimeout(timer); };
}

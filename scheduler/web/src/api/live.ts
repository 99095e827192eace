import { useEffect, useState } from 'react';
import type { QueryClient } from '@tanstack/react-query';
import { address, ApiError, open } from './client';
import { looked, whileLooked } from './looked';
import { pause as paced } from './pace';
import { eventReader, pump } from './stream';
import type { WatchResponse } from './types';

export type Link = 'connecting' | 'live' | 'polling';

// How often a change may make a page ask again, by first word of the query key.
// The fleet's past is the largest answer and the one that changes least per second. What costs
// much is asked for less often: see pace.ts.
const rest: Record<string, number> = { status: 2000, fleet: 2500, past: 8000, jobs: 2500, services: 2500, nodes: 4000, power: 5000, incidents: 3000, money: 10000, explain: 3000, policies: 5000, targets: 3000, changes: 5000, week: 5000, draw: 5000, calls: 10000 };

// What a key asks for, where its path has another name.
const paths: Record<string, string> = { past: 'fleet/past', changes: 'audit', week: 'obligations', draw: 'power' };

/**
 * useLive follows the server's events and refreshes what is shown. EventSource
 * cannot send the token, so the stream is read with fetch; where it breaks, the
 * page asks every 2 s until it holds again.
 */
export function useLive(client: QueryClient, enabled: boolean): Link {
  const [link, setLink] = useState<Link>('connecting');
  useEffect(() => {
    if (!enabled) return;
    const stop = new AbortController();
    const last = new Map<string, number>();
    const due = new Map<string, number>();
    const refresh = () => {
      const now = Date.now();
      for (const [key, gap] of Object.entries(rest)) {
        const wait = (last.get(key) ?? 0) + paced(paths[key] ?? key, gap) - now;
        if (due.has(key)) continue;
        const fire = () => {
          due.delete(key);
          last.set(key, Date.now());
          void client.invalidateQueries({ queryKey: [key] }, { cancelRefetch: false }); // a slow answer is let in
        };
        if (wait <= 0) fire();
        else due.set(key, window.setTimeout(fire, wait));
      }
    };
    const read = eventReader((data) => {
      try {
        const m = JSON.parse(data) as WatchResponse;
        if (m.log_index !== undefined) refresh();
      } catch { /* a comment or a foreign event: nothing to refresh */ }
    });
    const pause = (ms: number) => new Promise<void>((done) => {
      const t = window.setTimeout(done, ms);
      stop.signal.addEventListener('abort', () => { clearTimeout(t); done(); });
    });
    void (async () => {
      while (!stop.signal.aborted) {
        const own = whileLooked(stop.signal);
        try {
          const res = await open(address('events', { brief: true }), { signal: own.signal, headers: { Accept: 'text/event-stream' } });
          setLink('live');
          if (res.body) await pump(res.body, read);
        } catch (err) {
          if (stop.signal.aborted) return;
          if (err instanceof ApiError && err.status === 401) return;
          if (!own.signal.aborted) setLink('polling');
        }
        if (own.signal.aborted) await looked(stop.signal);
        else await pause(2000);
        own.abort();
        if (stop.signal.aborted) return;
        refresh();
      }
    })();
    return () => {
      stop.abort();
      due.forEach((t) => clearTimeout(t));
    };
  }, [client, enabled]);
  return link;
}

import { passing } from './again';
import { address, ApiError, open } from './client';
import { bytes64, lineReader, pump } from './stream';

export interface LogQuery { attempt?: number; follow?: boolean; progress?: boolean; offset?: number }

/** readLog passes on the bytes of a job's log, each piece with where it begins, to its end. */
export async function readLog(id: string, query: LogQuery, signal: AbortSignal, take: (piece: Uint8Array, offset: number) => void, opened?: () => void): Promise<void> {
  const res = await open(address(`jobs/${encodeURIComponent(id)}/logs`, { ...query }), { signal });
  opened?.();
  if (!res.body) return;
  await pump(res.body, lineReader((line) => {
    if (!line) return;
    const m = JSON.parse(line) as { result?: { data?: string; offset?: number | string }; error?: { kind?: string; text?: string; message?: string; next?: string } };
    if (m.error) throw new ApiError(200, '', m.error.kind ?? '', m.error.text ?? m.error.message ?? 'the log ended with an error', m.error.next ?? '');
    if (m.result) take(bytes64(m.result.data ?? ''), Number(m.result.offset ?? 0));
  }));
}

const wait = 2000;

/**
 * followLog is readLog to the end of the attempt: where the server goes away, it goes on
 * behind the last byte that came. `away` is told why it waits, and null once it goes on.
 * With `caughtUp` it first reads the log as far as it is written, and then calls that.
 */
export async function followLog(id: string, attempt: number, signal: AbortSignal, take: (piece: Uint8Array, offset: number) => void, away: (error: unknown) => void, caughtUp?: () => void): Promise<void> {
  let end = 0;
  for (;;) {
    try {
      await readLog(id, { attempt, follow: !caughtUp, offset: end }, signal, (piece, offset) => {
        end = offset + piece.length;
        take(piece, offset);
      }, () => away(null));
      if (!caughtUp) return;
      caughtUp();
      caughtUp = undefined;
    } catch (err) {
      // A stream that breaks off is an error of the network, which has no kind.
      if (signal.aborted || (err instanceof ApiError && !passing(err))) throw err;
      away(err instanceof ApiError ? err : new ApiError(0, 'unreachable', 'unavailable', 'the server does not answer', 'this log goes on by itself'));
      await new Promise((done) => setTimeout(done, wait));
      if (signal.aborted) throw err;
    }
  }
}

/** wholeLog is what is kept of an attempt's log, byte for byte. */
export async function wholeLog(id: string, attempt: number): Promise<Blob> {
  const pieces: BlobPart[] = [];
  await readLog(id, { attempt }, new AbortController().signal, (p) => pieces.push(p as BlobPart));
  return new Blob(pieces, { type: 'text/plain;charset=utf-8' });
}

/** progressOf is what a job told of its steps. */
export async function progressOf(id: string, attempt: number, signal: AbortSignal): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  await readLog(id, { attempt, progress: true }, signal, (p) => { text += decoder.decode(p, { stream: true }); });
  return text;
}

import type { Reason } from '../api/types';
import { trueMinus } from './number';

/** sentence is the server's own sentence for a reason, so that page and command line say the same. */
export const sentence = (r: Reason | null | undefined): string => trueMinus(r?.text ?? '');

export const capital = (s: string) => (s ? s[0].toUpperCase() + s.slice(1) : s);

/** splitCommand cuts a way to start at its command, so that it can be copied. */
export function splitCommand(way: string): { text: string; command: string } {
  const m = /(?:^|[\s:`'"(])(sluice\s[^`"]*[^`"\s.)])[`"')]*\.?\s*$/.exec(way);
  if (!m) return { text: way, command: '' };
  const at = way.indexOf('sluice ', m.index);
  return { text: way.slice(0, at).replace(/[\s:`'"(,;–-]+$/, ''), command: m[1] };
}

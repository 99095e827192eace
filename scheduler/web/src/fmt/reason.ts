import type { Reason } from '../api/types';
import { trueMinus } from './number';

/** sentence is the server's own sentence for a reason, so that page and command line say the same. */
export const sentence = (r: Reason | null | undefined): string => trueMinus(r?.text ?? '');

export const capital = (s: string) => (s ? s[0].toUpperCase() + s.slice(1) : s);

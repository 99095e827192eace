import type { Bridge } from '../api/types';
import { instant } from './time';

/** againstText names the earlier period of a comparison, and the hour at which it is cut. */
export function againstText(b: Bridge): string {
  const days = b.against_from === b.against_to ? b.against_from : `${b.against_from} to ${b.against_to}`;
  return b.against_until_ms ? `${days}, the same hours so far (until ${instant(b.against_until_ms, b.zone)})` : days;
}

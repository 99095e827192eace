import type { TargetStatus } from '../api/types';
import { share } from '../fmt/number';
import { boundsText, isMissed, wholeOf } from '../fmt/target';

/** Scale draws a share against the bounds of its target. */
export function Scale({ t }: { t: TargetStatus }) {
  const at = (ppm: number) => `calc(${Math.min(100, ppm / 1e4)}% - 1px)`;
  return (
    <div className="meter" role="img" aria-label={`${share(t.actual_ppm)} ${wholeOf(t)}, ${boundsText(t)}`}>
      <i style={{ width: `${Math.min(100, t.actual_ppm / 1e4)}%`, background: isMissed(t) ? 'var(--bad)' : 'var(--ink-2)' }} />
      {t.min_ppm >= 0 ? <em style={{ left: at(t.min_ppm) }} /> : null}
      {t.max_ppm >= 0 ? <em style={{ left: at(t.max_ppm) }} /> : null}
    </div>
  );
}

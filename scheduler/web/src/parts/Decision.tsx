import type { ReactNode } from 'react';
import type { PlanSummary } from '../api/types';
import { cents, share } from '../fmt/number';

/** Decision keeps the plan's number and the solver's gap folded away. */
export function Decision({ plan, currency, children }: { plan: PlanSummary; currency: string; children?: ReactNode }) {
  if (!plan.id) return null;
  const better = plan.gap_micro_per_hour > 0 ? `could earn more than ${cents(plan.gap_micro_per_hour)} ${currency}/h extra (a gap of ${share(plan.gap_ppm, 2)})` : 'could earn more';
  return (
    <details className="decision">
      <summary>Details</summary>
      <p>The fleet follows plan {plan.id}. No other plan {better}. {children}</p>
    </details>
  );
}

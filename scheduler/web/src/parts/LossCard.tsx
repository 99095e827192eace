import { useMemo } from 'react';
import { figure, LossChart } from '../charts/LossChart';
import { type Curve, learning } from '../fmt/curve';
import { count } from '../fmt/number';
import { Card } from './bits';

/** verdict says in a sentence whether a job learns. */
export function verdict(c: Curve): string {
  const l = learning(c.points);
  if (!l) return '';
  return l.trend === 'flat' ? `The loss is ${figure(l.now)} at step ${count(l.step)}. Its running mean was lowest at step ${count(l.lowest)}.` : `The loss ${l.trend}: ${figure(l.first.loss)} at step ${count(l.first.step)}, ${figure(l.now)} at step ${count(l.step)}.`;
}

/** LossCard answers whether a job learns. One that tells no loss has none. */
export function LossCard({ id, curve }: { id: string; curve: Curve }) {
  const says = useMemo(() => verdict(curve), [curve]);
  if (!says) return null;
  return (
    <Card title="Training loss" sub="pale: each step; bold: running mean; marks: checkpoints; drag to zoom" asks="job" command={`sluice job logs ${id} --progress`} file={`sluice-job-${id}-loss`} grid={() => ({ head: ['step', 'loss'], rows: curve.points.map((p) => [p.step, p.loss]) })}>
      <p className="verdict">{says}</p>
      <LossChart curve={curve} label={says} />
    </Card>
  );
}

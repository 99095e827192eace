import { useTargetHistory } from '../api/queries';
import type { TargetDay } from '../api/types';
import { money, share } from '../fmt/number';
import { range } from '../fmt/time';
import { Card } from './bits';

const days = 366;

/** TargetMonths shows the share that a target reached in each month, the time missed by cause, and the cost. */
export function TargetMonths({ name, currency }: { name: string; currency: string }) {
  const months = useTargetHistory(name, days).data?.months ?? [];
  if (!months.length) return null;
  return (
    <Card title="Months" sub={name} asks="targets" command="sluice report targets">
      <ul className="gauges">
        {[...months].reverse().map((m) => <Month key={m.date} month={m} currency={currency} />)}
      </ul>
    </Card>
  );
}

function Month({ month: m, currency }: { month: TargetDay; currency: string }) {
  const good = m.result === 'met' || m.result === 'on track';
  const cost = m.cost_millis ? `It cost ${money(m.cost, 2)} ${currency}` : 'Its cost is not known';
  return (
    <li>
      <div className="line">
        <b>{m.date}</b>
        <span className={good ? 'badge' : 'badge warn'}>{m.result}</span>
        <span className="grow" />
        <span><b>{share(m.reached_ppm)}</b> {m.count ? <span className="sec">({m.count})</span> : null}</span>
      </div>
      <div className="sm sec">{m.goal ? `The last goal was ${m.goal}. ` : ''}{cost} in the {range(m.millis)} on record.</div>
      {m.misses.map((miss) => (
        <div key={miss.limit} className="sm">{miss.missed_ms ? <b>{range(miss.missed_ms)} short: </b> : null}{miss.text}</div>
      ))}
    </li>
  );
}

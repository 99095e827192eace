import { useMemo, useState } from 'react';
import { Button } from '@mantine/core';
import { useComparison } from '../api/ahead';
import type { PolicyVariant } from '../api/types';
import { LineChart, type Series } from '../charts/LineChart';
import { money } from '../fmt/number';
import { Fail } from './bits';

const days = 30;

/** Period shows what a change costs on each of the next days. A person asks for it anew after each edit. */
export function Period({ edit }: { edit: Partial<PolicyVariant> }) {
  const key = JSON.stringify(edit);
  const [asked, ask] = useState('');
  const { data, error } = useComparison(edit, days, asked === key);
  const change = data?.variants[1];
  const xs = useMemo(() => change?.days.map((d) => d.at_ms) ?? [], [change]);
  const series = useMemo<Series[]>(() => [{ label: 'cost', values: change?.days.map((d) => d.cost / 1e6) ?? [], colour: '--net', width: 2.2, bold: true }], [change]);
  if (asked !== key) return <div><Button variant="default" onClick={() => ask(key)}>Price {days} days</Button></div>;
  if (error) return <Fail error={error} />;
  if (!data || !change) return <p className="sec">Asking the server…</p>;
  const cur = data.currency;
  const notes = <p className="sm mut">{data.notes.join('; ')}</p>;
  if (data.variants.some((v) => v.unpriced_hours > 0)) return notes;
  const total = `From ${change.days[0].date} on, ${days} days ${change.cost < 0 ? 'bring' : 'cost'} ${money(Math.abs(change.cost), 2)} ${cur}`;
  return (
    <div>
      <p>
        <b>{total}</b>{change.cost_low !== change.cost_high ? `; the cost may be ${money(change.cost_low, 2)} to ${money(change.cost_high, 2)}` : ''}.
        {change.limits.length ? <span className="sec"> Binding: {change.limits.map((l) => `${l.name} (${l.hours} h)`).join(', ')}.</span> : null}
      </p>
      <LineChart xs={xs} series={series} to={data.to_ms} zone={data.zone} unit={`cost, ${cur}/day`} height={130} digits={2} label={`${total}.`}
        read={(i) => `${change.days[i].date}: ${change.days[i].published ? '' : 'about '}${money(change.days[i].cost, 2)} ${cur}${change.days[i].limit ? `, ${change.days[i].limit} binds` : ''}`} />
      {notes}
    </div>
  );
}

import { SegmentedControl } from '@mantine/core';
import { useSearch } from '@tanstack/react-router';
import { useCaller, useIncidents } from '../api/queries';
import type { Incident } from '../api/types';
import { chosen, shows, sorts, total, word, type IncidentSearch } from '../fmt/incident';
import { digitsFor, money, rate } from '../fmt/number';
import { span } from '../fmt/time';
import { useGo } from '../parts/address';
import { Card, Code, Command, Fail, Pending, State } from '../parts/bits';
import { IncidentOwner } from '../parts/IncidentOwner';
import { IncidentWhat } from '../parts/IncidentWhat';
import { Source, Well } from '../parts/known';

const most = 200;
const labels = { critical: 'Critical', free: 'No owner', mine: 'Mine' };

/** Incidents answers what is broken, what that costs, since when, what to do next and who has it. */
export function Incidents() {
  const search = useSearch({ from: '/incidents' });
  const set = useGo<IncidentSearch>();
  const q = useIncidents();
  const caller = useCaller().data;
  if (!q.data) return <Pending error={q.error} />;
  const { incidents: all, currency, market_ms: now } = q.data;
  const list = chosen(all, search, caller?.name ?? '');
  return (
    <div className="main">
      <div className="hd">
        <h1>Incidents</h1>
        <span className="grow" />
        {all.length ? (
          <div className="filters">
            <SegmentedControl aria-label="Show" value={search.show ?? 'all'} onChange={(v) => set({ show: shows.find((s) => s === v) })} data={[{ value: 'all', label: 'All' }, ...shows.map((s) => ({ value: s, label: labels[s] }))]} />
          </div>
        ) : null}
      </div>
      {q.error ? <div style={{ marginBottom: 14 }}><Fail error={q.error} /></div> : null}
      <section className="card" aria-label="Now" style={{ marginBottom: 14 }}>
        <Verdict list={list} all={all.length} currency={currency} />
        {all.length > 1 ? <Kinds list={chosen(all, { ...search, kind: undefined }, caller?.name ?? '')} on={search.kind} onKind={(kind) => set({ kind })} /> : null}
        <Source asks="incidents" command="sluice incident list" />
      </section>
      {list.length === 0 ? null : (
        <Card title="Worst first" sub="broken caps and overrides first, then by cost" file="sluice-incidents" grid={() => ({
          head: ['key', 'severity', 'what', 'why', 'code', `costs ${currency}/h`, 'since', 'next', 'command', 'who', 'note'],
          rows: list.map((i) => [i.key, i.severity, i.what, i.text, i.code, i.cost_micro_per_hour < 0 ? '' : i.cost_micro_per_hour / 1e6, i.since_ms ? new Date(i.since_ms).toISOString() : '', i.next, i.command, i.owner, i.note]),
        })}>
          <div className="scroll">
            <table className="rows incidents">
              <thead><tr><th>State</th><th>Subject</th><th>Cause and next step</th><th className="num">Costs {currency}/h</th><th className="num">For</th><th>Owner</th></tr></thead>
              <tbody>{list.slice(0, most).map((i) => <Row key={i.key} i={i} now={now} currency={currency} />)}</tbody>
            </table>
          </div>
          {list.length > most ? <p className="note sm">{list.length - most} more are in the menu’s table and in the CSV.</p> : null}
        </Card>
      )}
    </div>
  );
}

/** Kinds counts what there is of each kind, and shows one of them alone. */
const Kinds = ({ list, on, onKind }: { list: Incident[]; on: string | undefined; onKind: (kind: string | undefined) => void }) => (
  <div className="kinds" role="group" aria-label="Kinds">
    {sorts(list).map(({ kind, count }) => (
      <button key={kind} type="button" aria-pressed={on === kind} onClick={() => onKind(on === kind ? undefined : kind)}><State>{word(kind)}</State>{count}</button>
    ))}
  </div>
);

function Verdict({ list, all, currency }: { list: Incident[]; all: number; currency: string }) {
  if (all === 0) {
    return <p className="verdict alone" role="status"><Well asks="incidents" last="no incident"><span className="dot" aria-hidden="true" /> Nothing is broken. Every node answers, every limit and target holds, and every price is fresh.</Well></p>;
  }
  if (list.length === 0) return <p className="verdict alone" role="status">No incident fits this choice. The cluster has {all} in all.</p>;
  const { cost, unpriced } = total(list);
  const n = list.length === 1 ? '1 incident' : `${list.length} incidents`;
  return (
    <p className="verdict alone" role="status">
      {unpriced === list.length ? `${n}. The cost is not known.` : <>{n} {list.length === 1 ? 'costs' : 'cost'} <b>{rate(cost, currency)}</b>{unpriced ? `. The cost of ${unpriced} of them is not known` : ''}.</>}
    </p>
  );
}

function Row({ i, now, currency }: { i: Incident; now: number; currency: string }) {
  const cost = i.cost_micro_per_hour;
  return (
    <tr>
      <td><State>{word(i.kind)}</State></td>
      <td className="what"><IncidentWhat of={i} />{i.site && i.what !== i.site && i.kind !== 'over-cap' ? <div className="sm mut">{[i.site, i.hall, i.rack].filter(Boolean).join(' / ')}</div> : null}</td>
      <td className="wide">
        <div>{i.text} <Code>{i.code}</Code></div>
        {i.next ? <div className="sm sec">To do: {i.next}.</div> : null}
        {i.command ? <Command>{i.command}</Command> : null}
      </td>
      <td className="num">{cost < 0 ? <><span className="only-s">cost </span>not known</> : money(cost, digitsFor(cost))}<span className="only-s"> {cost < 0 ? '' : currency + '/h'}</span></td>
      <td className="num sec since"><span className="only-s">for </span>{i.since_ms ? span(now - i.since_ms) : 'a moment'}</td>
      <td className="who"><IncidentOwner of={i} now={now} /></td>
    </tr>
  );
}

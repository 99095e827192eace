import { useState } from 'react';
import { Button, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { api } from '../api/client';
import { client, useProposalPlan, useProposals } from '../api/queries';
import type { Proposal } from '../api/types';
import { day, clock } from '../fmt/time';
import { Card, Fail } from './bits';
import { Preview } from './Preview';

/** Proposals are changes of policy that wait for a second person; nothing where none do. */
export function Proposals({ me, zone }: { me: string; zone: string }) {
  const list = useProposals().data?.proposals ?? [];
  const [open, setOpen] = useState('');
  if (!list.length) return null;
  const mine = list.filter((p) => p.may_approve).length;
  return (
    <div style={{ marginBottom: 14 }}><Card title="Waiting for a second person" sub={mine ? `${mine} for you` : 'for somebody else'}>
      <div className="scroll">
        <table className="rows changes">
          <thead><tr><th>Since</th><th>Who</th><th>What</th><th>Before and after</th><th>Why</th><th /></tr></thead>
          <tbody>{list.map((p) => (
            <tr key={p.id}>
              <td className="when"><b>{clock(p.at_ms, zone)}</b> <span className="sm mut">{day(p.at_ms, zone)}</span></td>
              <td>{p.by}</td>
              <td>change {p.id}<div className="xs mut">until {day(p.expires_ms, zone)}, {clock(p.expires_ms, zone)}</div></td>
              <td className="wide">{p.changes.map((c) => <div key={c.kind + c.name} className="sm">{c.what} <b>{c.kind}/{c.name}</b>{c.fields.slice(0, 6).map((f) => <div key={f} className="mono sec">{f}</div>)}</div>)}</td>
              <td className="sec">{p.comment || null}</td>
              <td className="back">{p.may_approve || p.by === me || p.outdated ? <Button variant="subtle" aria-expanded={open === p.id} onClick={() => setOpen(open === p.id ? '' : p.id)}>{open === p.id ? 'Close' : 'Look…'}</Button> : null}</td>
            </tr>
          ))}</tbody>
        </table>
      </div>
      {list.filter((p) => p.id === open).map((p) => <Judge key={p.id} p={p} me={me} onDone={() => setOpen('')} />)}
    </Card></div>
  );
}

/** Judge shows what a proposal would do now, and approves exactly that. */
function Judge({ p, me, onDone }: { p: Proposal; me: string; onDone: () => void }) {
  const [why, setWhy] = useState('');
  const judge = useMutation({
    mutationFn: (reject: boolean) => api.judgeProposal(p.id, p.digest, reject, why),
    onSuccess: () => {
      void client.invalidateQueries();
      onDone();
    },
  });
  const plan = useProposalPlan(p.id, judge.isIdle || judge.isError); // one that is judged is no longer there to ask for
  const own = p.by === me;
  return (
    <div className="pad stackv">
      {p.outdated ? <p className="failure">It can no longer be approved: {p.outdated}</p> : <Preview plan={plan.data ?? undefined} error={plan.error} at={plan.dataUpdatedAt} stale={plan.isFetching} currency={plan.data?.currency ?? ''} changed />}
      {judge.error ? <Fail error={judge.error} /> : null}
      <TextInput label="Comment" description="kept with your word" value={why} onChange={(e) => setWhy(e.currentTarget.value)} />
      <div style={{ display: 'flex', gap: 8, justifyContent: 'end' }}>
        {own || p.may_approve ? <Button loading={judge.isPending} onClick={() => judge.mutate(true)}>{own ? 'Take it back' : 'Reject'}</Button> : null}
        {p.may_approve ? <Button variant="filled" loading={judge.isPending} disabled={!plan.data} onClick={() => judge.mutate(false)}>Approve</Button> : null}
      </div>
      <p className="xs mut">The same by hand: sluice policy approve {p.id}</p>
    </div>
  );
}

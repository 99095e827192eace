import { useMemo, useState } from 'react';
import { Button, NativeSelect, TextInput } from '@mantine/core';
import { api } from '../api/client';
import type { Done } from '../api/done';
import { useEdit } from '../api/edit';
import { useCaller, usePolicies, useStatus } from '../api/queries';
import type { Gpu } from '../api/types';
import { bounded, most, nameOf, ordersOf, scopesOf, standing } from '../fmt/group';
import { count, power } from '../fmt/number';
import { barredAt } from '../fmt/rights';
import { devices } from '../fmt/undo';
import { useLayer } from './address';
import { Fail } from './bits';
import { Act, Ask, Layer } from './Layer';
import { Preview } from './Preview';

type Tending = 'reboot' | 'locate' | 'dark';
/** An order is a document of policy. A tending goes to miners on the network at once. */
type Action = { label: string; does: string; did: string } & ({ name: 'park' | 'resume' | 'power'; tends?: undefined } | { name: Tending; tends: true });

const actions: Action[] = [
  { name: 'park', label: 'Park…', does: 'Park', did: 'parked' }, { name: 'resume', label: 'Hand back…', does: 'Hand back', did: 'handed back' },
  { name: 'power', label: 'Limit power…', does: 'Limit the power of', did: 'limited the power of' }, { name: 'reboot', label: 'Restart…', does: 'Restart', did: 'restarted', tends: true },
  { name: 'locate', label: 'Light on…', does: 'Switch on the light of', did: 'switched on the light of', tends: true }, { name: 'dark', label: 'Light off…', does: 'Switch off the light of', did: 'switched off the light of', tends: true },
];

const lengths = [{ value: '0', label: 'until it is taken back' }, { value: '1', label: '1 hour' }, { value: '4', label: '4 hours' }, { value: '24', label: '1 day' }, { value: '168', label: '7 days' }];

/** `all` is the whole fleet. The page of one device has none. */
interface Props { chosen: Gpu[]; all?: Gpu[]; onDone?: () => void }

const named = (list: Gpu[]) => (list.length === 1 ? list[0].id : devices(list.length));

/** ActOn has a button for each action on the chosen devices, and the action's dialog. */
export function ActOn(p: Props) {
  const [asking, ask] = useLayer('ask');
  const barred = barredAt(useCaller().data, 'TendDevices', [...new Set(p.chosen.map((g) => g.site))]);
  const offered = actions.filter((a) => p.all || !a.tends || p.chosen[0].address);
  const key = (a: Action) => (p.all ? a.name : a.name + '-this'); // the list lies below the sheet of a device
  const action = !barred && p.chosen.length ? offered.find((a) => key(a) === asking) : undefined;
  return (
    <>
      {offered.map((a, i) => <Act key={a.name} size="compact-xs" barred={i ? '' : barred} disabled={barred !== '' || !p.chosen.length} danger={a.name === 'reboot'} onClick={() => ask(key(a))}>{a.label}</Act>)}
      {!action ? null : action.tends ? <Tend {...p} action={action} name={action.name} /> : <Order {...p} action={action} />}
    </>
  );
}

/** Of tells what the chosen ones are: a choice made by a filter may hold more than one thinks. */
function Of({ chosen }: { chosen: Gpu[] }) {
  const kinds = new Map<string, number>();
  for (const g of chosen) {
    const kind = `${g.model}, ${[g.site, g.hall].filter(Boolean).join(' / ') || g.node}`;
    kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
  }
  const list = [...kinds].sort((a, b) => b[1] - a[1]);
  return <ul className="kindsof">{list.slice(0, 6).map(([k, n]) => <li key={k}><b>{count(n)}</b> {k}</li>)}{list.length > 6 ? <li className="mut">and {count(list.length - 6)} other kinds</li> : null}</ul>;
}

/** Order writes Overrides, as the command line does, after a preview. */
function Order({ action, all, chosen, onDone }: Props & { action: Action }) {
  const [, , close] = useLayer('ask');
  const [reason, setReason] = useState('');
  const [hours, setHours] = useState('0');
  const [kilo, setKilo] = useState('');
  const status = useStatus().data;
  const policies = usePolicies().data?.policies;
  const ids = useMemo(() => new Set(chosen.map((g) => g.id)), [chosen]);
  const scopes = useMemo(() => scopesOf(all ?? chosen, ids), [all, chosen, ids]);
  const back = useMemo(() => (policies ? standing(policies, all ?? chosen, ids, !all) : { names: [], wider: [] }), [policies, all, chosen, ids]);
  const watts = kilo.trim() === '' ? NaN : Number(kilo.replace(',', '.')) * 1000;
  const why = reason.trim();
  const resume = action.name === 'resume';
  const hindered = resume ? (policies && back.names.length === 0 ? (back.wider.length ? `The order ${back.wider.join(', ')} covers other devices too. Choose all of them under Devices, or remove it under Policies.` : 'No order from this page or from “sluice gpu” covers this choice. Other overrides are under Policies.') : '')
    : scopes.length > most ? `This choice needs ${count(scopes.length)} separate orders, and the limit is ${most}. Choose a whole hall, model or node, or fewer devices.`
    : action.name === 'power' && !(scopes.length === 1 && bounded(scopes[0])) ? 'A power limit covers a whole hall, a whole node or a single device. Change your choice.' : '';
  const lacksWatts = action.name === 'power' && !(watts >= 0 && Number.isFinite(watts));
  const ready = !hindered && !lacksWatts && (!resume || policies !== undefined);
  const until = Number(hours);
  const del = resume ? back.names.map((n) => 'Override/' + n) : [];
  const edit = useEdit(ready ? JSON.stringify([action.name, scopes.map(nameOf), watts, until, del]) : undefined, () => ({
    document: resume ? '' : ordersOf(scopes, action.name === 'power' ? { watts } : { use: 'park' }, why || 'not given yet', until ? (status?.market_ms ?? 0) + until * 3600e3 : 0), file: action.name + '.yaml', delete: del,
  }), () => { close(); onDone?.(); }, `You ${action.did} ${named(chosen)}${action.name === 'power' ? ` to ${power(watts)}` : ''}.`);
  const title = `${action.does} ${named(chosen)}`;
  return (
    <Layer title={title}>
      <form className="stackv" onSubmit={(e) => { e.preventDefault(); if (why) edit.apply(why); }}>
        <Of chosen={chosen} />
        {hindered ? <p className="failure" role="alert">{hindered}</p> : (
          <>
            <div className="fields">
              {action.name === 'power' ? <TextInput label="At most, kW at the meter" inputMode="decimal" value={kilo} onChange={(e) => setKilo(e.currentTarget.value)} data-autofocus autoComplete="off" error={kilo.trim() && lacksWatts ? 'a number of kW' : undefined} description={`now ${power(chosen.reduce((a, g) => a + Math.max(0, g.watts), 0))}`} /> : null}
              {resume ? null : <NativeSelect size="xs" label="For" value={hours} onChange={(e) => setHours(e.currentTarget.value)} data={lengths} />}
            </div>
            <TextInput label="Why" description={resume ? 'required; Changes shows it' : 'required; the devices show it as their reason'} value={reason} onChange={(e) => setReason(e.currentTarget.value)} data-autofocus={action.name === 'power' ? undefined : true} autoComplete="off" />
            {ready ? <Preview {...edit.preview} currency={status?.currency ?? ''} changed /> : null}
          </>
        )}
        {edit.error ? <Fail error={edit.error} /> : null}
        <div className="actions">
          <Button onClick={close}>Leave it</Button>
          <Act type="submit" variant="filled" barred={hindered ? '' : lacksWatts ? 'Fill in the kW first.' : !why ? 'Fill in “Why” first.' : ''} disabled={!edit.plan} loading={edit.pending}>{title}</Act>
        </div>
      </form>
    </Layer>
  );
}

const mostFailures = 8;

/** tend acts past all plans. Each device answers for itself, and an undo reaches only those that obeyed. */
async function tend(ids: string[], name: Tending, why: string): Promise<Done> {
  const answers = (await api.tend(ids, name, why)).devices;
  const failed = answers.filter((d) => d.error);
  const did = answers.filter((d) => !d.error).map((d) => d.id);
  const faults = failed.slice(0, mostFailures).map((d) => ` ${d.id} failed: ${d.error}.`).join('') + (failed.length > mostFailures ? ` ${count(failed.length - mostFailures)} more failed.` : '');
  return {
    text: `You ${actions.find((a) => a.name === name)?.did} ${failed.length ? `${count(did.length)} of ` : ''}${devices(answers.length)}.${faults}`,
    undo: name === 'reboot' || !did.length ? undefined : () => tend(did, name === 'locate' ? 'dark' : 'locate', why),
  };
}

function Tend({ action, name, chosen, onDone }: Props & { action: Action; name: Tending }) {
  const [reason, setReason] = useState('');
  const able = chosen.filter((g) => g.address !== '');
  const restart = name === 'reboot' && able.length > 0;
  const why = reason.trim();
  return (
    <Ask title={`${action.does} ${named(chosen)}`} verb={`${action.does} ${named(able)}`} final={restart} after={onDone} act={() => tend(able.map((g) => g.id), name, why)}
      barred={!able.length ? 'Only miners on the network can do this.' : restart && !why ? 'Fill in “Why” first.' : ''}>
      <Of chosen={chosen} />
      {able.length && able.length < chosen.length ? <p>The action reaches <b>{devices(able.length)}</b>. The others are not miners on the network.</p> : null}
      {restart ? <p>A miner is away for some minutes, and keeps its settings. Mining now: <b>{devices(able.filter((g) => g.use.startsWith('mining')).length)}</b>.</p> : null}
      {name === 'locate' && able.length ? <p>The light blinks until you switch it off.</p> : null}
      {restart ? <TextInput label="Why" description="required; Changes shows it" value={reason} onChange={(e) => setReason(e.currentTarget.value)} data-autofocus autoComplete="off" /> : null}
    </Ask>
  );
}

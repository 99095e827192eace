import { useEffect, useMemo, useState } from 'react';
import { Button, Modal, NativeSelect, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { api } from '../api/client';
import { client, usePolicies, useStatus } from '../api/queries';
import type { Gpu, PolicyPlan, TendedDevice } from '../api/types';
import { bounded, most, nameOf, ordersOf, scopesOf, standing } from '../fmt/group';
import type { Row } from '../fmt/devices';
import { count, power } from '../fmt/number';
import { Fail } from './bits';
import { Preview } from './Preview';

/** An action on a group; needs names the method that the caller must be allowed. */
export interface Action { name: 'park' | 'resume' | 'power' | 'reboot' | 'locate' | 'dark'; label: string; does: string; needs: string }

export const actions: Action[] = [
  { name: 'park', label: 'Park…', does: 'Park', needs: 'ApplyPolicy' }, { name: 'resume', label: 'Hand back…', does: 'Hand back', needs: 'ApplyPolicy' }, { name: 'power', label: 'Limit power…', does: 'Limit the power of', needs: 'ApplyPolicy' },
  { name: 'reboot', label: 'Restart…', does: 'Restart', needs: 'TendDevices' }, { name: 'locate', label: 'Light on…', does: 'Switch on the light of', needs: 'TendDevices' }, { name: 'dark', label: 'Light off…', does: 'Switch off the light of', needs: 'TendDevices' },
];

const lengths = [{ value: '0', label: 'until it is taken back' }, { value: '1', label: '1 hour' }, { value: '4', label: '4 hours' }, { value: '24', label: '1 day' }, { value: '168', label: '7 days' }];

interface Props { action: Action; all: Gpu[]; rows: Row[]; currency: string; onClose: (done: boolean) => void }

const devices = (n: number) => `${count(n)} ${n === 1 ? 'device' : 'devices'}`;

/** ActOn says how many devices an action reaches and what follows from it, and wants a reason. */
export function ActOn(p: Props) {
  const { action, rows } = p;
  const title = `${action.does} ${devices(rows.length)}`;
  return (
    <Modal opened onClose={() => p.onClose(false)} title={title} size="lg" closeButtonProps={{ 'aria-label': 'Close' }}>
      <div className="stackv">
        <Of rows={rows} />
        {action.needs === 'TendDevices' ? <Tend {...p} title={title} /> : <Order {...p} title={title} />}
      </div>
    </Modal>
  );
}

/** Of tells what the chosen ones are: a choice made by a filter may hold more than one thinks. */
function Of({ rows }: { rows: Row[] }) {
  const kinds = new Map<string, number>();
  for (const r of rows) kinds.set(`${r.g.model}, ${r.hall || r.g.node}`, (kinds.get(`${r.g.model}, ${r.hall || r.g.node}`) ?? 0) + 1);
  const list = [...kinds].sort((a, b) => b[1] - a[1]);
  return <ul className="kindsof">{list.slice(0, 6).map(([k, n]) => <li key={k}><b>{count(n)}</b> {k}</li>)}{list.length > 6 ? <li className="mut">and {count(list.length - 6)} other kinds</li> : null}</ul>;
}

interface Shown { key: string; plan?: PolicyPlan; error?: unknown; at: number }

/** Order writes Overrides, as the command line does; what they would move is shown before. */
function Order({ action, all, rows, currency, onClose, title }: Props & { title: string }) {
  const [reason, setReason] = useState('');
  const [hours, setHours] = useState('0');
  const [kilo, setKilo] = useState('');
  const [shown, show] = useState<Shown | null>(null);
  const market = useStatus().data?.market_ms ?? 0;
  const policies = usePolicies().data?.policies;
  const chosen = useMemo(() => new Set(rows.map((r) => r.g.id)), [rows]);
  const scopes = useMemo(() => scopesOf(all, chosen), [all, chosen]);
  const back = useMemo(() => (policies ? standing(policies, all, chosen) : { names: [], wider: [] }), [policies, all, chosen]);
  const watts = kilo.trim() === '' ? NaN : Number(kilo.replace(',', '.')) * 1000;
  const why = reason.trim();
  const resume = action.name === 'resume';
  const barred = resume ? (policies && back.names.length === 0 ? (back.wider.length ? `What holds for them holds for others as well: ${back.wider.join(', ')}. Choose all of those, or take it back under Policies.` : 'No order by hand holds for them: they are Sluice’s already.') : '')
    : scopes.length > most ? `That is ${count(scopes.length)} separate orders, and ${most} go at once. Choose a whole hall, model or node, or fewer devices.`
    : action.name === 'power' && !(scopes.length === 1 && bounded(scopes[0])) ? 'Power is limited for a whole hall, a whole node or one device. Choose one of these.' : '';
  const ready = !barred && (action.name !== 'power' || (Number.isFinite(watts) && watts >= 0)) && (!resume || policies !== undefined);
  const until = Number(hours);
  const write = (because: string) => (resume ? '' : ordersOf(scopes, action.name === 'power' ? { watts } : { use: 'park' }, because, until ? market + until * 3600e3 : 0));
  const del = resume ? back.names.map((n) => 'Override/' + n) : [];
  const key = JSON.stringify([action.name, scopes.map(nameOf), watts, until, del]);
  useEffect(() => {
    if (!ready) return;
    let off = false;
    const wait = setTimeout(() => {
      api.planPolicy(write('not given yet'), action.name + '.yaml', del)
        .then((plan) => { if (!off) show({ key, plan, at: Date.now() }); })
        .catch((error: unknown) => { if (!off) show({ key, error, at: Date.now() }); });
    }, 300);
    return () => { off = true; clearTimeout(wait); };
    // eslint-disable-next-line react-hooks/exhaustive-deps -- key stands for all that is written
  }, [ready, key]);
  const apply = useMutation({
    mutationFn: () => api.applyPolicy(write(why), action.name + '.yaml', del, shown?.plan?.check_index ?? 0, why),
    onSuccess: () => { void client.invalidateQueries(); onClose(true); },
  });
  const fresh = ready && shown?.plan !== undefined && shown.key === key;
  return (
    <form className="stackv" onSubmit={(e) => { e.preventDefault(); if (fresh && why) apply.mutate(); }}>
      {barred ? <p className="failure" role="alert">{barred}</p> : (
        <>
          <div className="fields">
            {action.name === 'power' ? <TextInput label="At most, kW at the meter" inputMode="decimal" value={kilo} onChange={(e) => setKilo(e.currentTarget.value)} data-autofocus autoComplete="off" error={kilo.trim() && !Number.isFinite(watts) ? 'a number of kW' : undefined} description={`now ${power(rows.reduce((a, r) => a + Math.max(0, r.g.watts), 0))}`} /> : null}
            {resume ? null : <NativeSelect size="xs" label="For" value={hours} onChange={(e) => setHours(e.currentTarget.value)} data={lengths} />}
          </div>
          <TextInput label="Why" description="shown to whoever asks what a device does" value={reason} onChange={(e) => setReason(e.currentTarget.value)} data-autofocus={action.name === 'power' ? undefined : true} autoComplete="off" />
          {ready ? <Preview plan={shown?.plan} error={shown?.error} at={shown?.at ?? 0} stale={shown !== null && shown.key !== key} currency={currency} changed /> : null}
        </>
      )}
      {apply.error ? <Fail error={apply.error} /> : null}
      <div className="actions">
        <Button onClick={() => onClose(false)}>Leave it</Button>
        <Button type="submit" variant="filled" disabled={!fresh || !why} loading={apply.isPending}>{title}</Button>
      </div>
    </form>
  );
}

/** Tend is done at once, past all plans; each device says whether it did it. */
function Tend({ action, rows, onClose, title }: Props & { title: string }) {
  const [reason, setReason] = useState('');
  const able = rows.filter((r) => r.g.address !== '');
  const restart = action.name === 'reboot';
  const work = able.filter((r) => r.g.use.startsWith('mining')).length;
  const why = reason.trim();
  const go = useMutation({ mutationFn: () => api.tend(able.map((r) => r.g.id), action.name as 'reboot' | 'locate' | 'dark', why).then((m) => m.devices) });
  if (go.data) return <Came list={go.data} onClose={() => onClose(true)} />;
  return (
    <form className="stackv" onSubmit={(e) => { e.preventDefault(); if (able.length && (why || !restart)) go.mutate(); }}>
      <p>
        {able.length === 0 ? 'None of them can do that: only miners on the network can.'
          : <>{able.length < rows.length ? <><b>{devices(able.length)}</b> of them can; the others are no miners on the network. </> : null}{restart ? <>They are away for some minutes, and come back with the settings that they hold. <b>{count(work)}</b> mine now.</> : action.name === 'locate' ? 'A light blinks on each until it is switched off.' : null}</>}
      </p>
      {restart && able.length ? <TextInput label="Why" description="for the record" value={reason} onChange={(e) => setReason(e.currentTarget.value)} data-autofocus autoComplete="off" /> : null}
      {go.error ? <Fail error={go.error} /> : null}
      <div className="actions">
        <Button onClick={() => onClose(false)}>Leave it</Button>
        <Button type="submit" variant="filled" disabled={able.length === 0 || (restart && !why)} loading={go.isPending}>{able.length === rows.length ? title : `${action.does} ${devices(able.length)}`}</Button>
      </div>
    </form>
  );
}

function Came({ list, onClose }: { list: TendedDevice[]; onClose: () => void }) {
  const failed = list.filter((d) => d.error);
  return (
    <>
      <p role="status"><b>{count(list.length - failed.length)}</b> of {devices(list.length)} did it.</p>
      {failed.length ? <ul className="failed">{failed.slice(0, 50).map((d) => <li key={d.id}><b>{d.id}</b> <span className="sec">{d.error}</span></li>)}{failed.length > 50 ? <li className="mut">and {count(failed.length - 50)} more</li> : null}</ul> : null}
      <div className="actions"><Button variant="filled" onClick={onClose}>Close</Button></div>
    </>
  );
}

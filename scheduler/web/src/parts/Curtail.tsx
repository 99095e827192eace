import { useState } from 'react';
import { Button, NativeSelect, TextInput } from '@mantine/core';
import { useEdit } from '../api/edit';
import type { Power } from '../api/types';
import { count, power } from '../fmt/number';
import { curtailment, nameOf, sitesOf, zoneName, zonePath } from '../fmt/power';
import { range } from '../fmt/time';
import { useLayer } from './address';
import { Fail } from './bits';
import { Act, Layer } from './Layer';
import { Preview } from './Preview';

const lengths = [{ value: '0.25', label: '15 minutes' }, { value: '1', label: '1 hour' }, { value: '4', label: '4 hours' }, { value: '24', label: '24 hours' }, { value: '0', label: 'until it is removed' }];

/** endOf is when a curtailment of so many hours ends; 0 hours end with its removal. */
const endOf = (now: number, hours: string) => (Number(hours) ? now + Number(hours) * 3600e3 : 0);

/**
 * Curtail lowers the cap of a site or a hall by an Override. What would park is
 * shown before it can be confirmed; the server decides who may.
 */
export function Curtail({ data, at }: { data: Power; at: string }) {
  const [, , close] = useLayer('ask');
  const places = data.zones.filter((z) => !z.rack);
  const [place, setPlace] = useState(places.some((z) => zonePath(z) === at) ? at : at.split('/').slice(0, 2).join('/'));
  const [kilo, setKilo] = useState('');
  const [hours, setHours] = useState('1');
  const [reason, setReason] = useState('');
  const z = places.find((x) => zonePath(x) === place) ?? places[0];
  const watts = kilo.trim() === '' ? NaN : Number(kilo.replace(',', '.')) * 1000;
  const ready = Number.isFinite(watts) && watts >= 0;
  const why = reason.trim();
  const edit = useEdit(ready ? [place, watts, hours, why].join('|') : undefined,
    () => ({ document: curtailment({ site: z.site, hall: z.hall, watts, until: endOf(data.to_ms, hours), reason: why || 'not given yet' }), file: nameOf(z) + '.yaml', delete: [] }),
    close, `You curtailed ${zoneName(z, 2)} to ${power(watts)}.`);
  const parks = (edit.plan?.moves ?? []).filter((m) => m.to === 'parked').reduce((a, m) => a + m.devices, 0);
  return (
    <Layer title="Curtail">
      <form className="stackv" onSubmit={(e) => { e.preventDefault(); if (why) edit.apply(why); }}>
        <div className="fields">
          <NativeSelect size="xs" label="Where" value={place} onChange={(e) => setPlace(e.currentTarget.value)} data={places.map((x) => ({ value: zonePath(x), label: zoneName(x, sitesOf(data.zones)) }))} />
          <TextInput label="At most, kW" inputMode="decimal" value={kilo} onChange={(e) => setKilo(e.currentTarget.value)} data-autofocus autoComplete="off" error={kilo.trim() && !ready ? 'a number of kW' : undefined} />
          <NativeSelect size="xs" label="For" value={hours} onChange={(e) => setHours(e.currentTarget.value)} data={lengths} />
        </div>
        <p className="sm sec">
          {zoneName(z, 2)} draws <b>{power(z.now_w)}</b>{z.cap_w >= 0 ? ` of ${power(z.cap_w)}` : ''}; stopping all mining frees <b>{power(z.shed_w)}</b> within {range(data.stop_ms)}.
        </p>
        <TextInput label="Why" description="required; the devices show it as their reason" value={reason} onChange={(e) => setReason(e.currentTarget.value)} autoComplete="off" />
        {edit.plan ? <p className="verdict bare" role="status">{parks ? <>Parks <b>{count(parks)}</b> of {count(z.devices)} {z.devices === 1 ? 'device' : 'devices'}.</> : 'Parks no device: the place already draws no more than that.'}</p> : null}
        {ready ? <Preview {...edit.preview} currency={data.currency} changed /> : null}
        {edit.error ? <Fail error={edit.error} /> : null}
        <div className="actions">
          <Button onClick={close}>Leave it</Button>
          <Act type="submit" variant="filled" barred={!ready ? 'Fill in the kW first.' : !why ? 'Fill in “Why” first.' : ''} disabled={!edit.plan} loading={edit.pending}>{ready ? `Curtail to ${power(watts)}` : 'Curtail'}</Act>
        </div>
      </form>
    </Layer>
  );
}

import { useQuery } from '@tanstack/react-query';
import { api } from '../api/client';
import type { Gpu, GpuPool } from '../api/types';
import type { Column } from '../fmt/statement';
import { Fail } from './bits';
import { Loading } from './known';
import { Ask } from './Layer';
import { ListCard } from './ListCard';

const parties = new Map([
  ['owner', 'its owner'],
  ['former', 'its owner; no longer in the policy'],
  ['unlisted', 'not in the policy'],
  ['host', 'wrong: the host'],
  ['customer', 'wrong: another owner'],
  ['stranger', 'wrong: not an allowed account'],
  ['share', 'the host’s agreed share'],
]);

const columns: Column<GpuPool>[] = [
  { head: 'Pool', text: (p) => p.pool + (p.active ? ', in use' : '') },
  { head: 'Account', text: (p) => p.account },
  { head: 'Worker', text: (p) => p.worker },
  { head: 'Pays', text: (p) => parties.get(p.party) ?? p.party },
];

const unchecked = 'Unchecked: its owner has no allowed accounts, so nothing reports a stranger’s account.';

/** MachinePools lists the pools in an ASIC's settings, the first choice first. */
export const MachinePools = ({ of }: { of: Gpu }) =>
  <ListCard title="Pools" file="sluice-pools" columns={columns} rows={of.pools} note={of.accounts_unchecked ? unchecked : undefined} />;

/** AdoptDevices shows what an adoption replaces before it asks. The id may be a range of devices. */
export function AdoptDevices({ id }: { id: string }) {
  const { data, error } = useQuery({ queryKey: ['adoption', id], queryFn: () => api.adoptDevices([id], true), gcTime: 0, staleTime: Infinity });
  const act = () => api.adoptDevices(data?.devices ?? []).then(() => ({ text: `You adopted ${id}.` }));
  return (
    <Ask title={`Adopt ${id}`} verb="Adopt" barred={data ? '' : 'The accounts are not known yet.'} act={act}>
      {error ? <Fail error={error} /> : null}
      {!data && !error ? <Loading /> : null}
      {data?.notes.map((note) => <p key={note}>{note}.</p>)}
      <p><b>Do not adopt a customer’s machine that is missing from its contract.</b> Add its MAC to the customer instead.</p>
    </Ask>
  );
}

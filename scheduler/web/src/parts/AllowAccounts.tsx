import { useState } from 'react';
import { useQuery } from '@tanstack/react-query';
import { api } from '../api/client';
import type { AllowAccountsResponse } from '../api/types';
import { Fail } from './bits';
import { Loading } from './known';
import { Ask } from './Layer';

/** hostTarget stands for the host in a step, as in scheduler/report/nextstep. */
const hostTarget = '_host';

function outcome({ added, applied }: AllowAccountsResponse): string {
  return applied.proposal.id ? `Change ${applied.proposal.id} waits for a second user.` : `You allowed ${added.join(', ')}.`;
}

/** AllowAccounts shows the accounts in one owner's machines, and adds the chosen ones to its list. The id is that owner. */
export function AllowAccounts({ id }: { id: string }) {
  const tenant = id === hostTarget ? '' : id;
  const { data, error } = useQuery({ queryKey: ['accounts', id], queryFn: () => api.allowAccounts(tenant, [], true), gcTime: 0, staleTime: Infinity });
  const [edited, setChosen] = useState<string[]>();
  const chosen = edited ?? data?.added ?? [];
  const toggle = (account: string) => setChosen(chosen.includes(account) ? chosen.filter((a) => a !== account) : [...chosen, account]);
  const act = () => api.allowAccounts(tenant, chosen).then((answer) => ({ text: outcome(answer) }));
  return (
    <Ask title={tenant ? `Allow accounts for ${tenant}` : 'Allow accounts for your machines'} verb="Allow" act={act}
      barred={chosen.length ? '' : 'Choose an account.'}>
      {error ? <Fail error={error} /> : null}
      {!data && !error ? <Loading /> : null}
      <p>These accounts are set in the machines now. Sluice reports any that you do not allow. This changes no machine.</p>
      <div className="scroll" tabIndex={0}>
        <table className="data">
          <thead><tr><th>Account</th><th className="num">Machines</th><th>Note</th></tr></thead>
          <tbody>
            {data?.found.map(({ account, machines, standing, note }) => (
              <tr key={account}>
                <td style={{ whiteSpace: 'normal', overflowWrap: 'anywhere' }}>
                  <label>
                    <input type="checkbox" disabled={standing === 'allowed'} checked={standing === 'allowed' || chosen.includes(account)}
                      onChange={() => toggle(account)} /> {account}
                  </label>
                </td>
                <td className="num">{machines}</td>
                <td style={{ whiteSpace: 'normal' }}>{note || (standing === 'allowed' ? 'already allowed' : '–')}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Ask>
  );
}

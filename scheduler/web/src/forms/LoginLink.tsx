import { Button } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { api } from '../api/client';
import { tell } from '../api/done';
import type { Caller } from '../api/types';
import { DAY } from '../fmt/view';
import { Command, Fail } from '../parts/bits';
import { refreshLogins } from './Logins';

const lifeDays = 90;

/** LoginLink issues a token for a person's stored role. The token lives only as long as this card. */
export function LoginLink({ name, role, tenant, caller }: { name: string; role: string; tenant: string | undefined; caller: Caller }) {
  const issue = useMutation({
    mutationFn: () => api.personToken({ name, roles: [role], tenant, life_ms: lifeDays * DAY }), gcTime: 0,
    onSuccess: () => {
      if (role === 'admin') tell(undefined); // Undo would remove the role, and leave this login its rights.
      return refreshLogins();
    },
  });
  if (name.startsWith('group:') || !caller.may.includes('IssueToken')) return null;
  return (
    <section className="card" aria-label="Login">
      <header><h2>Login of {name}</h2></header>
      <div className="pad stackv">
        <p className="sec">Without a company account, {name} needs a link, and a new one for a new role. It works for {lifeDays} days, and keeps a browser signed in for 30 days each time.</p>
        {issue.error ? <Fail error={issue.error} /> : null}
        {issue.data ? (
          <>
            <Command>{`${document.baseURI}?remember#token=${encodeURIComponent(issue.data.token)}`}</Command>
            <p role="status">Send it as you would a password. Sluice shows it only once.</p>
          </>
        ) : <div className="actions"><Button loading={issue.isPending} onClick={() => issue.mutate()}>Make a login link</Button></div>}
      </div>
    </section>
  );
}

import { type FormEvent, useState } from 'react';
import { Button, Checkbox, PasswordInput } from '@mantine/core';
import { base } from '../api/client';
import { client, useProvider } from '../api/queries';
import { linkFailure, setToken, token } from '../api/token';
import { Command, Fail } from './bits';

/** SignIn asks for a token, and says how to get a link instead. `denied` marks a valid token without rights. */
export function SignIn({ error, denied }: { error: Error; denied: boolean }) {
  const [value, set] = useState('');
  const [remember, setRemember] = useState(true);
  const [tried] = useState(() => token() !== ''); // Without a token, nothing has gone wrong.
  const provider = useProvider().data?.provider ?? false;
  const here = location.pathname.slice(base.length - 1) + location.search;
  const failure = tried || denied ? error : linkFailure();
  const submit = (e: FormEvent) => {
    e.preventDefault();
    setToken(value.trim(), remember);
    void client.resetQueries();
  };
  return (
    <form className="signin card" onSubmit={submit}>
      <header><h2 aria-level={1}>Sign in</h2></header>
      <div className="pad stackv">
        {failure ? <Fail error={failure} /> : null}
        {provider ? <Button component="a" href={`${base}login?to=${encodeURIComponent(here)}`} variant="filled">Log in with your company’s account</Button> : (
          <>
            <p className="sec">Open the link that your admin has sent you. If this is your own cluster, this command on the server prints one:</p>
            <Command>sudo sluice token link</Command>
          </>
        )}
        <PasswordInput label="Token" description="If you have a token instead, paste it here." value={value} onChange={(e) => set(e.currentTarget.value)}
          autoFocus={!provider} autoComplete="off" />
        <Checkbox label="Keep me signed in for 30 days" description="Otherwise this browser stays signed in for 12 hours." checked={remember}
          onChange={(e) => setRemember(e.currentTarget.checked)} />
        <Button type="submit" variant={provider ? 'default' : 'filled'} disabled={!value.trim()}>Sign in</Button>
      </div>
    </form>
  );
}

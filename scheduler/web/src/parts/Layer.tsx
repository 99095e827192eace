import { type ComponentProps, type ReactNode, useEffect, useId, useRef, useState } from 'react';
import { Button, type ButtonProps, Modal } from '@mantine/core';
import { Link, useRouter, useSearch } from '@tanstack/react-router';
import type { StopAction } from '../api/client';
import { type Done, tell, useAct, useDone } from '../api/done';
import { type LayerName, layers, useLayer } from './address';
import { Fail } from './bits';
import { Stops, useStops } from './Stops';

/** Layer lies over the page. Escape and Back close the top layer, and the focus returns to the element that opened it. */
export function Layer({ name = 'ask', title, size = 'lg', children }: { name?: LayerName; title: string; size?: string; children: ReactNode }) {
  const [, , close] = useLayer(name);
  const top = useSearch({ strict: false, select: (s) => layers.slice(layers.indexOf(name) + 1).every((above) => !s[above]) });
  const [opener] = useState(() => document.activeElement);
  useEffect(() => () => {
    // A layer below traps the focus again in a timer of its own; this one comes after it.
    setTimeout(() => setTimeout(() => {
      const back = opener instanceof HTMLElement && opener.isConnected && opener !== document.body && !opener.matches(':disabled');
      const to = back ? opener : document.getElementById('main');
      const above = [...document.querySelectorAll('[role=dialog]')].at(-1); // it may have opened meanwhile
      if (!above || above.contains(to)) to?.focus({ preventScroll: true });
    }));
  }, [opener]);
  return (
    <Modal opened onClose={close} title={title} size={size} closeOnEscape={top} trapFocus={top} returnFocus={false} zIndex={200 + layers.indexOf(name)}
      closeButtonProps={{ 'aria-label': 'Close this dialog' }} attributes={{ header: { role: 'none' } }}>
      {children}
    </Modal>
  );
}

/** Act is a button that says beside itself why it cannot be pressed. */
export function Act({ barred, danger, ...rest }: { barred: string; danger?: boolean } & ButtonProps & Omit<ComponentProps<'button'>, 'style' | 'color'>) {
  const id = useId();
  return (
    <>
      {barred ? <span id={id} className="barred sm mut">{barred}</span> : null}
      <Button {...rest} className={danger ? 'danger' : undefined} disabled={rest.disabled || barred !== ''} aria-describedby={barred ? id : undefined} />
    </>
  );
}

/**
 * Ask is the dialog before an action. A final action cannot be undone: the dialog says so and looks dangerous. With `stops`
 * it shows the jobs that the action stops. Its button never waits for them, and is green only once no work is lost.
 */
export function Ask({ title, verb, final, barred = '', stops, act, after, children }: {
  title: string; verb: string; final?: boolean; barred?: string; stops?: StopAction;
  act: () => Promise<Done>; after?: () => void; children: ReactNode;
}) {
  const [, , close] = useLayer('ask');
  const action = useAct(act, () => { after?.(); close(); });
  const preview = useStops(stops, action.pending || action.over);
  const danger = final || preview.stops?.loses_work;
  const variant = stops && !preview.stops && !danger ? 'default' : 'filled';
  return (
    <Layer title={title}>
      <form className="stackv" onSubmit={(e) => { e.preventDefault(); if (!barred && !action.pending) action.run(); }}>
        {children}
        {stops ? <Stops {...preview} /> : null}
        {final ? <p className="failure">This cannot be undone.</p> : null}
        {action.error ? <Fail error={action.error} /> : null}
        <div className="actions">
          <Button onClick={close}>Close</Button>
          <Act type="submit" variant={variant} danger={danger} barred={barred} loading={action.pending}>{verb}</Act>
        </div>
      </form>
    </Layer>
  );
}

/** A note leaves after so many milliseconds, unless the person points at it or works in it. */
const noteLife = 20e3;

/** Result shows the sentence of the last action. The next page or dialog takes it away, so that it never competes with the next action. */
export function Result() {
  const last = useDone();
  const { history } = useRouter();
  useEffect(() => history.subscribe(({ action }) => { if (action.type === 'PUSH') tell(undefined); }), [history]);
  return <aside className="result" aria-label="Last action" aria-live="polite">{last ? <Sentence key={last.n} done={last.done} /> : null}</aside>;
}

function Sentence({ done }: { done: Done }) {
  const undo = useAct((run: () => Promise<Done>) => run());
  const back = done.undo;
  const card = useRef<HTMLDivElement>(null);
  const busy = undo.pending || undo.error !== null;
  useEffect(() => {
    if (busy) return;
    const timer = setInterval(() => { if (!card.current?.matches(':hover, :focus-within')) tell(undefined); }, noteLife);
    return () => clearInterval(timer);
  }, [busy]);
  return (
    <div className="card" ref={card}>
      <p>{done.text}</p>
      {done.job ? <Link className="lnk b nw" to="/why/job/$id" params={{ id: done.job }}>Open the job</Link> : null}
      {back ? <Button loading={undo.pending} onClick={() => undo.run(back)}>Undo</Button> : null}
      <Button variant="subtle" color="gray" aria-label="Dismiss" onClick={() => tell(undefined)}>×</Button>
      {undo.error ? <Fail error={undo.error} /> : null}
    </div>
  );
}

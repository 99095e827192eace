import { useEffect, useRef, useState } from 'react';
import { changed, type Edit, effect, inverse, keyOf, overtaken } from '../fmt/undo';
import { persist } from './again';
import { api, ApiError } from './client';
import { type Done, useAct } from './done';
import type { ApplyPolicyResponse, PolicyPlan } from './types';

/**
 * undoable runs a change of policy and remembers the documents around it. Its undo writes the former
 * texts again, unless somebody has changed one of the documents since.
 */
export async function undoable(change: () => Promise<ApplyPolicyResponse>, say: (r: ApplyPolicyResponse) => string): Promise<Done> {
  const before = await api.policies();
  const r = await change();
  if (r.proposal.id) {
    const { id, digest } = r.proposal;
    return {
      text: `Change ${id} is not in force yet: another person has to approve it on the page Changes.`,
      undo: () => api.judgeProposal(id, digest, true, 'undone').then(() => ({ text: `You took change ${id} back.` })),
    };
  }
  const back = inverse(r.changes, before.policies);
  const after = back && await api.policies().catch(() => undefined); // the change is in force all the same
  const done = { text: say(r), key: r.changes.map(keyOf).at(0) };
  if (!back || !after) return done;
  const names = r.changes.length > 3 ? `${r.changes.length} documents` : r.changes.map(keyOf).join(', ');
  const undo = async (): Promise<Done> => {
    const now = await api.policies();
    const moved = overtaken(r.changes, after.policies, now.policies);
    if (moved.length) throw new ApiError(409, '', 'conflict', `${moved.join(', ')} changed again since then, so nothing was undone`, 'put it back on the page Changes');
    const u = await api.applyPolicy(back, now.revision, `undoes a change of ${names}`);
    return { text: u.proposal.id ? `The undo waits for a second person, as change ${u.proposal.id}.` : `Undone. ${changed(u.changes)}` };
  };
  return { ...done, undo };
}

/** Previewed is the newest answer about an edit. A stale answer is about an earlier edit. */
export interface Previewed { plan: PolicyPlan | undefined; error: unknown; at: number; stale: boolean }

const pause = 300; // after the last key

/**
 * useEdit previews a change of policy while a person types, and applies exactly the previewed policy.
 * `key` stands for the edit, and is undefined while there is none. `say` names the action in the page's words.
 */
export function useEdit(key: string | undefined, write: () => Edit, after: (done: Done) => void, say?: string) {
  const [shown, show] = useState<{ of: string; plan?: PolicyPlan; error?: unknown; at: number }>();
  const [round, again] = useState(0);
  const newest = useRef(write);
  useEffect(() => { newest.current = write; });
  const of = key === undefined ? undefined : `${round} ${key}`;
  useEffect(() => {
    if (of === undefined) {
      show(undefined);
      return;
    }
    let stop = () => {};
    const timer = setTimeout(() => { stop = persist(() => api.planPolicy(newest.current()), (plan, error) => show({ of, plan, error, at: Date.now() })); }, pause);
    return () => { clearTimeout(timer); stop(); };
  }, [of]);
  const plan = shown?.of === of ? shown?.plan : undefined;
  const act = useAct(({ plan, comment }: { plan: PolicyPlan; comment: string }) =>
    undoable(() => api.applyPolicy(write(), plan.check_index, comment), (r) => `${say ?? changed(r.changes)} ${effect(plan)}`), after);
  const preview: Previewed = { plan: shown?.plan, error: shown?.error, at: shown?.at ?? 0, stale: shown !== undefined && shown.of !== of };
  return {
    preview, plan, error: act.error, pending: act.pending, reset: act.reset,
    // After a conflict the policy is another one: its preview comes by itself.
    apply: (comment: string) => { if (plan && !act.pending) act.run({ plan, comment }, (e) => { if (e instanceof ApiError && e.status === 409) again((n) => n + 1); }); },
  };
}

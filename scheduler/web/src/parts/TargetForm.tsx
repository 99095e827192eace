import { useEffect, useState } from 'react';
import { Button, NativeSelect, TextInput } from '@mantine/core';
import { useEdit } from '../api/edit';
import type { PolicyPlan } from '../api/types';
import { documentOf, type Draft, replaced } from '../fmt/draft';
import { commandOf, type Edit } from '../fmt/undo';
import { Command, Fail } from './bits';
import { Act } from './Layer';
import { Preview } from './Preview';

const labels: Record<string, string> = { owned: 'all that are able', active: 'those at work' };

/**
 * TargetForm edits one target in place of its YAML, and shows what the change would
 * do, the document that it stands for and the command that does the same.
 */
export function TargetForm({ start, stored, taken, onOpen, sites, uses, currency, barred, onPlan, onDone }: {
  start: Draft; stored: string; taken: string[]; onOpen: (name: string) => void; sites: string[]; uses: string[]; currency: string; barred: string; onPlan: (p: PolicyPlan | undefined) => void; onDone: (name: string) => void;
}) {
  const [d, setDraft] = useState(start);
  const [comment, setComment] = useState('');
  const [remove, setRemove] = useState(false);
  const text = documentOf(d);
  const changed = remove || !stored || text !== documentOf(start);
  const file = (d.name.trim().replace(/[^A-Za-z0-9-]+/g, '-') || 'target') + '.yaml';
  const change: Edit = remove ? { document: '', file, delete: [`Target/${start.name}`] } : { document: text, file, delete: [] };
  const apply = useEdit(changed ? JSON.stringify(change) : undefined, () => change, ({ key }) => onDone(remove || !key ? '' : d.name.trim()));
  const set = (part: Partial<Draft>) => { setDraft({ ...d, ...part }); apply.reset(); };
  const { plan } = apply.preview;
  // The plan also knows of a target that somebody has set a moment ago.
  const exists = !stored && !apply.pending && (taken.includes(d.name.trim()) || replaced(apply.plan?.changes ?? [], '').length > 0);
  useEffect(() => onPlan(plan), [plan, onPlan]);
  const select = (label: string, value: string, data: string[], pick: (v: string) => void, none = '') => (
    <NativeSelect size="xs" label={label} value={value} disabled={remove} onChange={(e) => pick(e.currentTarget.value)} data={[...(none ? [{ value: '', label: none }] : []), ...[...new Set([...data, value])].filter((v) => v).map((v) => ({ value: v, label: labels[v] ?? v }))]} />
  );
  const field = (label: string, value: string, pick: (v: string) => void, type = 'text') => (
    <TextInput size="xs" label={label} type={type} value={value} disabled={remove} onChange={(e) => pick(e.currentTarget.value)} autoComplete="off" />
  );
  const at = (i: number, part: Partial<Draft['path'][number]>) => set({ path: d.path.map((p, n) => (n === i ? { ...p, ...part } : p)) });
  const next = () => {
    const last = d.path[d.path.length - 1];
    const from = last ? Date.parse(last.date) : Date.now();
    set({ path: [...d.path, { date: new Date((Number.isFinite(from) ? from : Date.now()) + (last ? 90 : 0) * 86400e3).toISOString().slice(0, 10), min: last?.min || d.min || '20' }] });
  };
  return (
    <div className="stackv">
      <section className="card" aria-label="Edit">
        <header>
          <h2>{stored ? 'Change ' + start.name : 'New target'}</h2>{changed ? <span className="badge warn">draft</span> : null}<span className="grow" />
          {changed && stored ? <Button onClick={() => { setDraft(start); setRemove(false); apply.reset(); }}>Discard</Button> : null}
          {stored && !remove ? <Button disabled={barred !== ''} onClick={() => { setRemove(true); apply.reset(); }}>Remove…</Button> : null}
        </header>
        <form className="pad stackv" onSubmit={(e) => { e.preventDefault(); if (!barred && !exists) apply.apply(comment); }}>
          <div className="pair">
            {stored ? null : field('Name', d.name, (name) => set({ name }))}
            {select('Where', d.site, sites, (site) => set({ site, hall: '' }), 'everywhere')}
            {select('Use', d.use, uses, (use) => set({ use }))}
            {select('Share of', d.measure, ['devices', 'power', 'revenue'], (measure) => set({ measure }))}
            {d.measure === 'devices' ? select('Counted', d.of, ['owned', 'active'], (of) => set({ of })) : null}
          </div>
          {exists ? <p className="failure" role="alert">{d.name.trim()} exists. Choose another name, or <Button onClick={() => onOpen(d.name.trim())}>Change it instead</Button></p> : null}
          {d.path.length ? (
            <fieldset className="path">
              <legend className="sm sec">At least, evenly from date to date; the last value stays</legend>
              {d.path.map((p, i) => (
                <div className="row" key={i}>
                  <input type="date" value={p.date} onChange={(e) => at(i, { date: e.currentTarget.value })} aria-label={`Date ${i + 1}`} />
                  <input type="range" min="0" max="100" step="0.5" value={Number(p.min.replace(',', '.')) || 0} onChange={(e) => at(i, { min: e.currentTarget.value })} aria-label={`Share on ${p.date}`} />
                  <input inputMode="decimal" value={p.min} onChange={(e) => at(i, { min: e.currentTarget.value })} aria-label={`Share on ${p.date}, exact, %`} /><span>%</span>
                  <button type="button" onClick={() => set({ path: d.path.filter((_, n) => n !== i) })} aria-label={`Remove ${p.date}`}>×</button>
                </div>
              ))}
            </fieldset>
          ) : null}
          <div className="pair">
            {d.path.length ? null : field('At least, %', d.min, (min) => set({ min }))}
            {field('At most, %', d.max, (max) => set({ max }))}
            {d.path.length ? null : field('From', d.from, (from) => set({ from }), 'date')}
            {field('Until', d.until, (until) => set({ until }), 'date')}
            {select('Tier', d.tier, ['1', '2', '3', '4', '5'], (tier) => set({ tier }), '3, the default')}
          </div>
          <div><Button disabled={remove} onClick={next}>{d.path.length ? 'Add a date' : 'Rise over time…'}</Button></div>
          <TextInput size="xs" label="Comment" description="kept with the change" value={comment} onChange={(e) => setComment(e.currentTarget.value)} autoComplete="off" />
          {apply.error ? <Fail error={apply.error} /> : null}
          <div className="actions"><Act type="submit" variant="filled" barred={barred} disabled={exists || !apply.plan?.changes.length} loading={apply.pending}>{remove ? 'Remove it' : 'Set it'}</Act></div>
        </form>
      </section>
      <Preview {...apply.preview} currency={currency} changed={changed} edit={change} />
      {changed ? (
        <section className="card" aria-label="As a document">
          <header><h2>On the command line</h2></header>
          <div className="pad">
            {remove ? null : <pre className="yaml">{text}</pre>}
            <Command>{commandOf(change, apply.plan)}</Command>
          </div>
        </section>
      ) : null}
    </div>
  );
}

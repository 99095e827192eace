import type { PolicyPlan, PolicyVariant } from '../api/types';
import { dayCost, displaced, reached, totalCost } from '../fmt/ahead';
import { count, money, share, signed, trueMinus } from '../fmt/number';
import { span } from '../fmt/time';
import { Code, Fail } from './bits';
import { useNow } from './known';
import { Period } from './Period';

/** Preview shows what a change would move and cost; it dims while it is stale and never jumps. */
export function Preview({ plan, error, at, stale, currency, changed, edit }: {
  plan: PolicyPlan | undefined; error: unknown; at: number; stale: boolean; currency: string; changed: boolean; edit?: Partial<PolicyVariant>;
}) {
  const now = useNow(5000);
  const per = `${currency}/h`;
  return (
    <section className="card" aria-label="Preview" aria-busy={stale}>
      <header><h2>Effect of the change</h2>{at && changed ? <span className="mut sm">{stale ? 'being renewed' : `${span(Math.max(0, now - at))} old`}</span> : null}</header>
      <div className={'pad' + (stale ? ' stale' : '')} aria-live="polite">
        {!changed ? <p className="sec">Make a change to see its moves and its cost before you apply it.</p>
          : error ? <Fail error={error} />
          : !plan ? <p className="sec">Asking the server…</p>
          : <Body p={plan} per={per} edit={edit} />}
      </div>
    </section>
  );
}

function Body({ p, per, edit }: { p: PolicyPlan; per: string; edit?: Partial<PolicyVariant> }) {
  const period = p.total.from_ms ? p.total : p.day;
  return (
    <div className="stackv" style={{ gap: 10 }}>
      <p style={{ fontSize: 15, lineHeight: '21px' }}>
        {p.moved_devices === 0 ? 'Moves no device' : <>Moves <b>{count(p.moved_devices)}</b> {p.moved_devices === 1 ? 'device' : 'devices'}</>}
        {p.unpriced.length ? <>; its cost is <b>not known</b>, as energy has no price at {p.unpriced.join(', ')}.</>
          : p.below_resolution ? <>; its cost is below resolution (the plans differ by {money(p.cost_micro_per_hour, 4)} {per}).</>
          : p.cost_micro_per_hour === 0 ? <> and costs nothing in this hour.</>
          : <>; {p.cost_micro_per_hour > 0 ? 'costs' : 'brings'} {money(Math.abs(p.cost_micro_per_hour), 4)} {per} in this hour.</>}
        {p.total.from_ms ? <> It <b>{totalCost(p.total, p.currency)}</b>.</>
          : p.day.from_ms ? <> It <b>{dayCost(p.day, p.currency, 'over the next 24 hours')}</b>.</> : null}
      </p>
      {period.targets.map((t) => <p key={t.name}>Target <b>{t.name}</b> {reached(t)}.</p>)}
      {p.first_days.map((d) => <p key={d.document}><b>{d.date}</b> {d.document} holds; <span className="sec">the change {dayCost(d, p.currency, 'that day')}</span></p>)}
      {edit && p.changes.length ? <Period edit={edit} /> : null}
      {p.changes.length ? <ul>{p.changes.map((c) => <li key={c.kind + c.name}><span className="badge">{c.what}</span> <b>{c.kind}/{c.name}</b>{c.fields.map((f) => <div key={f} className="mono sec">{f}</div>)}</li>)}</ul> : <p className="sec">The policy says that already.</p>}
      {p.moves.length ? (
        <table><thead><tr><th className="num">Devices</th><th>From</th><th>To</th></tr></thead><tbody>
          {p.moves.map((m, i) => <tr key={i}><td className="num b">{count(m.devices)}</td><td>{m.from}</td><td>{m.to} <span className="mut">{m.model}</span></td></tr>)}
        </tbody></table>
      ) : null}
      <table><thead><tr><th>{per}</th><th className="num">now</th><th className="num">then</th><th className="num">change</th></tr></thead><tbody>
        {(['revenue', 'energy', 'net'] as const).map((k) => {
          const sign = k === 'energy' ? -1 : 1;
          return <tr key={k}><td className={k === 'net' ? 'b' : ''}>{k}</td><td className="num">{money(sign * p.before[k], 2)}</td><td className="num">{money(sign * p.after[k], 2)}</td><td className="num b">{signed(sign * (p.after[k] - p.before[k]), 2)}</td></tr>;
        })}
      </tbody></table>
      {p.dates.map((d) => <p key={d.target + d.date}><b>{d.date}</b> {d.target} <span className="sec">{trueMinus(d.text)}{d.moved_devices ? `; decides for ${count(d.moved_devices)} ${d.moved_devices === 1 ? 'device' : 'devices'}` : ''}</span></p>)}
      <p><b>Displaced</b> <span className="sec">{period.displaced.length ? displaced(period.displaced, p.currency) : p.displaced.length ? p.displaced.map((id) => `job ${id}`).join(', ') : 'no job'}</span></p>
      {p.notes.map((n) => <p key={n}><span className="badge">note</span> <span className="sec">{n}</span></p>)}
      {p.targets.map((t) => <p key={t.name}><b>{t.name}</b> {share(t.actual_ppm)} <Code>{t.code}</Code> <span className="sec">{t.text}</span></p>)}
    </div>
  );
}

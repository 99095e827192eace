import { useCallback, useMemo, type ReactNode } from 'react';
import { SegmentedControl } from '@mantine/core';
import { Link, useNavigate } from '@tanstack/react-router';
import { api } from '../api/client';
import type { FleetLane, FleetPast, FleetRow, PriceLine, Status } from '../api/types';
import { HeatMap } from '../charts/HeatMap';
import { means } from '../charts/lane';
import { chosenOf, chosenText } from '../charts/layout';
import { priceScale } from '../charts/PriceLane';
import { countKeys } from '../charts/Strip';
import type { Grid } from '../fmt/csv';
import { count, money, perKWh, power } from '../fmt/number';
import { sentence } from '../fmt/reason';
import { countOf } from '../fmt/scope';
import { range, stamp } from '../fmt/time';
import { parseUse, useText } from '../fmt/use';
import { colour, colourings, type Colouring } from '../theme/colouring';
import { Swatch } from '../theme/fills';
import { slot } from '../theme/slots';
import { Card, Fail } from './bits';
import type { FleetSearch } from './search';

interface Props {
  rows: FleetRow[]; lines: PriceLine[] | undefined; past: FleetPast | undefined; late: boolean; error: unknown; zone: string; scope: string; colouring: Colouring; open: string; hours: number; status: Status;
  onChange: (patch: Partial<FleetSearch>) => void; ranges: ReactNode;
}

/** parksAt are the power prices at which the models of a scope park, those of most devices first. */
function parksAt(lines: PriceLine[], rows: FleetRow[], scope: string, currency: string) {
  const [site, hall] = scope.split('/');
  const first = new Map<string, number>();
  for (const l of lines) {
    const here = (!site || (l.site || '-') === site) && (!hall || (l.hall || '-') === hall);
    if (here && !first.has(l.model) && rows.some((r) => r.model === l.model)) first.set(l.model, l.parks_above_micro_per_kwh);
  }
  return [...first].slice(0, 3).map(([model, value]) => ({ label: `${model} parks above ${perKWh(value, currency)}`, value }));
}

const note = (lanes: FleetLane[]) => {
  const n = lanes.reduce((a, l) => a + l.devices, 0);
  return `${power(lanes.reduce((a, l) => a + l.watts, 0))} · ${count(n)} ${n === 1 ? 'device' : 'devices'}`;
};

export function HeatCard({ rows, lines, past, late, error, zone, scope, colouring, open, hours, status, onChange, ranges }: Props) {
  const navigate = useNavigate();
  const thresholds = useMemo(() => parksAt(lines ?? [], rows, scope, status.currency), [lines, rows, scope, status.currency]);
  const chosen = useMemo(() => chosenOf(open), [open]);
  const from = past?.from_ms ?? 0;
  const to = past?.to_ms ?? 0;
  const coins = useMemo(() => [...new Set(rows.map((r) => r.coin).filter(Boolean))], [rows]);
  const coinOf = useCallback((k: string) => coins.find((c) => slot(c) === k) ?? k.toUpperCase(), [coins]);
  const paint = useMemo(() => {
    const shown = colouring === 'use' || colouring === 'health' ? [] : (past?.lanes ?? []).flatMap((l) => (l.open ? l.rows.flatMap((d) => d.past) : means(l)));
    return colour(colouring, shown, to, coinOf);
  }, [colouring, past, to, coinOf]);
  const { drawn } = priceScale(past?.energy ?? [], thresholds);
  const toggle = (key: string, o: boolean) => onChange({ open: chosenText(new Map(chosen).set(key, o)) });
  const devices = countOf(rows);

  // The picture has no more than it shows: every device of the scope is asked for here.
  const grid = async (): Promise<Grid> => {
    const all = await api.past({ hours, scope, open: '', singly: true });
    return {
      head: ['device', 'model', `from (${zone})`, `to (${zone})`, 'use', 'W', `revenue ${status.currency}`, `energy ${status.currency}`, `net ${status.currency}`, 'code', 'why', 'plan'],
      rows: all.lanes.flatMap((l) => l.rows).flatMap((d) => d.past.map((i) => [
        d.id, d.model, stamp(i.from_ms, zone), i.to_ms ? stamp(i.to_ms, zone) : '', useText(parseUse(i.use, i.option, i.job)), i.watts,
        money(i.revenue, 4), money(-i.energy, 4), money(i.revenue - i.energy, 4), i.reason?.code ?? '', sentence(i.reason, status.currency, zone), i.plan,
      ])),
    };
  };
  return (
    <div style={{ marginTop: 14 }}>
      <Card
        title="What each device did" sub={from ? `${range(to - from)} past, then what is ordered` : 'what was recorded'} grid={past ? grid : undefined} file={`sluice-timeline-${hours}h`}
        tools={
          <>
            <span className="hide-s"><SegmentedControl aria-label="Colour by" value={colouring} onChange={(v) => onChange({ colour: v === 'use' ? undefined : v })} data={colourings.map((c) => ({ value: c, label: { use: 'Use', net: `Net ${status.currency}/h`, watts: 'Watts', health: 'Health' }[c] }))} /></span>
            {ranges}
          </>
        }
      >
        <Legend rows={rows} colouring={colouring} label={(k) => paint.label(k, status.currency)} keys={paint.order} />
        {drawn.length ? <p className="only-s sm sec"><span style={{ display: 'block', padding: '6px 10px 0' }}>Dotted: {drawn.map((t) => t.label).join(', ')}.</span></p> : null}
        {error && !past ? <div className="pad"><Fail error={error} /></div> : null}
        {past && to > from ? (
          <HeatMap
            past={past} late={late} thresholds={thresholds} from={from} to={to} zone={zone} currency={status.currency} colour={paint} ordered={colouring === 'use'}
            chosen={chosen} onToggle={toggle} onOpen={(id) => void navigate({ to: '/why/gpu/$', params: { _splat: id } })} hallNote={note}
            link={(id) => <Link className="lnk" to="/why/gpu/$" params={{ _splat: id }}>Why this device</Link>}
            label={`What ${devices} devices did over ${range(to - from)}. Arrows move by device and by interval, Enter opens why, Escape leaves. The same is under Table.`}
          />
        ) : past ? <p className="note">Nothing is recorded yet.</p> : <p className="note" role="status">Asking the server…</p>}
      </Card>
    </div>
  );
}

function Legend({ rows, colouring, label, keys }: { rows: FleetRow[]; colouring: Colouring; label: (k: string) => string; keys: string[] }) {
  const now = countKeys(rows);
  if (colouring !== 'use') {
    return <ul className="leg" aria-label="Meaning of the fills">{keys.map((k) => <li key={k}><Swatch k={k} /><span>{label(k)}</span></li>)}</ul>;
  }
  return (
    <ul className="leg" aria-label="Devices by use, now">
      {now.map(([k, n]) => <li key={k}><Swatch k={k} /><span>{label(k)}</span><b>{count(n)}</b></li>)}
      <li className="tot"><span>all</span><b>{count(countOf(rows))}</b></li>
      <li><Swatch k="kas" planned /><span>ordered</span></li>
    </ul>
  );
}

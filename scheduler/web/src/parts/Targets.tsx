import { useMemo } from 'react';
import { Link } from '@tanstack/react-router';
import type { TargetStatus } from '../api/types';
import { share, trueMinus } from '../fmt/number';
import { boundsText, isMissed, missText, wholeOf, worstFirst } from '../fmt/target';
import { kindText } from '../fmt/use';
import { Card, Code } from './bits';

/** Targets shows every target on the scale that it measures, the worst first. */
export function Targets({ targets }: { targets: TargetStatus[] }) {
  const list = useMemo(() => [...targets].sort(worstFirst), [targets]);
  const missed = list.filter(isMissed).length;
  return (
    <Card title="Targets" sub="whole cluster, worst first" badge={missed ? <span className="badge bad">{missed} missed</span> : null} file="sluice-targets" asks="status" command="sluice target list" grid={list.length ? () => ({
      head: ['target', 'use', 'share of', 'where', 'now %', 'at least %', 'at most %', 'code', 'standing'],
      rows: list.map((t) => [t.name, t.use, t.count || wholeOf(t).replace(/^of /, ''), t.scope || 'everywhere', t.actual_ppm / 1e4, t.min_ppm >= 0 ? t.min_ppm / 1e4 : '', t.max_ppm >= 0 ? t.max_ppm / 1e4 : '', t.code, t.text]),
    }) : undefined}>
      {list.length === 0 ? <p className="note">No target is set. <Link className="lnk" to="/targets" search={{ name: 'new' }}>New target…</Link></p> : (
        <ul className="gauges">
          {list.map((t) => (
            <li key={t.name}>
              <div className="line">
                <Link className="b" to="/targets" search={{ name: t.name }}>{t.name}</Link>
                {isMissed(t) ? <span className="badge bad">{missText(t)}</span> : null}
                <span className="sm mut">{[kindText(t.use), t.scope].filter(Boolean).join(', ')}</span>
                <span className="grow" />
                <span className="nw"><b>{share(t.actual_ppm)}</b> <span className="sec">{wholeOf(t)}</span></span>
              </div>
              <Scale t={t} />
              <div className="sm sec">{trueMinus(t.text)} <Code>{t.code}</Code></div>
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}

/** Scale draws a share against the bounds of its target. */
export function Scale({ t }: { t: TargetStatus }) {
  const at = (ppm: number) => `calc(${Math.min(100, ppm / 1e4)}% - 1px)`;
  return (
    <div className="meter" role="img" aria-label={`${share(t.actual_ppm)} ${wholeOf(t)}, ${boundsText(t)}`}>
      <i style={{ width: `${Math.min(100, t.actual_ppm / 1e4)}%`, background: isMissed(t) ? 'var(--bad)' : 'var(--ink-2)' }} />
      {t.min_ppm >= 0 ? <em style={{ left: at(t.min_ppm) }} /> : null}
      {t.max_ppm >= 0 ? <em style={{ left: at(t.max_ppm) }} /> : null}
    </div>
  );
}

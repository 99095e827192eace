import { useMemo } from 'react';
import { Link, useParams } from '@tanstack/react-router';
import { api } from '../api/client';
import { useCaller, useExplainJob, useJobAhead, useNodes, useProgress, useStatus } from '../api/queries';
import type { Job } from '../api/types';
import { curveOf } from '../fmt/curve';
import { phaseText } from '../fmt/jobs';
import { perGpuHour, trueMinus } from '../fmt/number';
import { barred } from '../fmt/rights';
import { when } from '../fmt/time';
import { zoneOf } from '../fmt/zone';
import { useLayer } from '../parts/address';
import { Attempts } from '../parts/Attempts';
import { Pending, State } from '../parts/bits';
import { Decision } from '../parts/Decision';
import { Reasons, Ways } from '../parts/JobCard';
import { JobKpis } from '../parts/JobKpis';
import { since } from '../parts/JobTable';
import { Source } from '../parts/known';
import { Act, Ask, Layer } from '../parts/Layer';
import { LogView } from '../parts/LogView';
import { LossCard } from '../parts/LossCard';
import { Pulls } from '../parts/Pulls';
import { SubmitJob } from '../parts/SubmitJob';

const over = ['succeeded', 'failed', 'cancelled'];

/** WhyJob answers of a job: does it learn, when does it end, what did it cost, and why is it where it is? */
export function WhyJob() {
  const { id } = useParams({ from: '/why/job/$id' });
  const status = useStatus();
  const nodes = useNodes();
  const q = useExplainJob(id);
  const live = q.data ? !over.includes(q.data.job.phase) : false;
  const own = q.data ? !q.data.job.withheld : false;
  const ahead = useJobAhead(q.data?.job.id ?? id, live);
  // What the newest attempt told that has begun: one that waits for its image has nothing yet.
  const told = q.data && own ? [...q.data.job.attempts].reverse().find((a) => a.started_ms > 0)?.number ?? 0 : 0;
  const progress = useProgress(id, told, live);
  const curve = useMemo(() => (progress.data ? curveOf(progress.data) : undefined), [progress.data]);
  const [asking, ask, close] = useLayer('ask');
  const submitting = barred(useCaller().data, 'SubmitJob');
  if (!q.data || !status.data) return <Pending error={q.error} />;
  const e = q.data;
  const j = e.job;
  const now = status.data.market_ms;
  const first = j.attempts[j.attempts.length - 1]?.devices[0] ?? '';
  const site = nodes.data?.find((n) => first.startsWith(n.id + '/'))?.site ?? '';
  const zone = zoneOf(status.data.sites, site);
  return (
    <div className="main">
      <nav className="crumb" aria-label="Place"><Link to="/jobs">Jobs</Link><span>/ <span className="sec">{j.id}</span></span></nav>
      <div className="hd">
        <h1>Job {j.id} {j.name}</h1>
        <State>{phaseText(j.phase)}</State>
        <span className="sm mut">{live ? 'for' : 'after'} {since(j, now)}</span>
        <span className="grow" />
        {own && j.spec_yaml ? <Act barred={submitting} onClick={() => ask('again')}>Run again…</Act> : null}
        <Cancel job={j} live={live} />
      </div>
      <div className="facts">
        <span>tenant <b>{j.tenant}</b></span>
        <span>GPUs <b>{j.gpus}{j.models.length ? ' × ' + j.models.join(' or ') : ''}</b></span>
        {j.phase === 'active' ? <span>uses <b>{j.width}</b></span> : null}
        <span>bids <b>{perGpuHour(j.bid_micro_per_hour, e.currency)}</b></span>
        <span>submitted <b>{when(j.submitted_ms, now, zone)}{j.actor ? ' by ' + j.actor : ''}</b></span>
      </div>
      {own ? <JobKpis job={j} ahead={ahead.data} curve={curve} now={now} zone={zone} currency={e.currency} /> : null}
      <div className="why job">
        <div className="stackv">
          {curve ? <LossCard id={j.id} curve={curve} /> : null}
          {own && j.attempts.length ? <LogView key={j.id} id={j.id} attempts={j.attempts} /> : null}
          <Attempts job={j} now={now} zone={zone} />
        </div>
        <div className="stackv">
          <section className="card" aria-label="Verdict">
            <p className="verdict">{trueMinus(e.verdict)}</p>
            <div className="pad">
              <Pulls pulls={j.pulls} />
              <Reasons e={e} />
              <Ways ways={e.ways} phase={j.phase} />
            </div>
            <Source asks="explain" command={`sluice explain job ${j.id}`}>{status.data.tenants.length ? null : <Decision plan={e.plan} currency={e.currency} />}</Source>
          </section>
          <section className="card" aria-label="Submitted document">
            <header><h2>As submitted</h2></header>
            <pre className="yaml" tabIndex={0}>{j.spec_yaml || 'not kept'}</pre>
          </section>
        </div>
      </div>
      {asking === 'again' ? <Layer title={`Run job ${j.id} ${j.name} again`} size="xl"><SubmitJob first={j.spec_yaml} status={status.data} title="Another job" sub="edit the copy" onDone={close} /></Layer> : null}
    </div>
  );
}

function Cancel({ job: j, live }: { job: Job; live: boolean }) {
  const [asking, ask] = useLayer('ask');
  const refused = barred(useCaller().data, 'CancelJob') || (j.withheld ? 'Only its owner, a lead of its tenant or an operator may cancel this job.' : '');
  return (
    <>
      {live ? <Act danger barred={refused} onClick={() => ask('cancel')}>Cancel job…</Act> : null}
      {asking === 'cancel' ? (
        <Ask title={`Cancel job ${j.id} ${j.name}`} verb="Cancel the job" final barred={live ? refused : 'The job has ended.'} act={() => api.cancel(j.id).then(() => ({ text: `You cancelled job ${j.id} ${j.name}.` }))}>
          <p>{j.phase === 'active' ? `Sluice tells the job to save, then stops it. ${j.width === 1 ? 'Its device goes to its' : `Its ${j.width} devices go to their`} next use.` : 'The job leaves the queue.'}</p>
        </Ask>
      ) : null}
    </>
  );
}

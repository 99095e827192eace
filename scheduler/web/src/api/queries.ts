import { useCallback } from 'react';
import { QueryClient, queryOptions, useQueries, useQuery } from '@tanstack/react-query';
import { moneyOf } from '../fmt/books';
import type { ChangeSearch } from '../fmt/change';
import { type Curve, curveOf, joinCurves } from '../fmt/curve';
import { onlyFaults } from '../fmt/incident';
import { soon } from '../fmt/past';
import { DAY, dayOf, HOUR, type Span } from '../fmt/view';
import { api, ApiError, type BooksQuery, type JobQuery } from './client';
import { probe } from './contact';
import { progressOf } from './log';
import { grace } from './overdue';
import { about } from './subject';
import type { Attempt, FleetPast, FleetRow, Job, ListCallsRequest, Spent, Statement } from './types';

export const client = new QueryClient({
  defaultOptions: {
    queries: {
      gcTime: grace, // A page that opens again asks anew, and shows no old figures meanwhile.
      networkMode: 'always', // Otherwise a browser without a network asks nothing, and nobody sees the silence.
      refetchOnWindowFocus: false,
      staleTime: 500,
      retry: (n, err) => n < 2 && (!(err instanceof ApiError) || err.status === 0 || err.status >= 500),
      retryDelay: 1000,
    },
  },
});

const status = queryOptions({ queryKey: ['status'], queryFn: ({ signal }) => api.status(signal) });
const caller = queryOptions({ queryKey: ['caller'], queryFn: ({ signal }) => api.caller(signal), staleTime: Infinity });
const fleet = (nodes: string[]) => queryOptions({ ...about(['fleet'], nodes), queryFn: ({ signal }) => api.fleet(nodes, signal) });

/** askEarly asks for the answers that every page needs, while the browser still builds the first one. The pages report any failure. */
export function askEarly(): void {
  void client.prefetchQuery(status);
  client.fetchQuery(caller).then(({ may, tenants }) => (may.includes('GetFleet') && !tenants.length ? client.prefetchQuery(fleet([])) : undefined), () => undefined);
}

export const useStatus = () => useQuery(status);
export const useDiskUsage = (tenant: string) => useQuery({
  queryKey: ['disk-usage', tenant], queryFn: ({ signal }) => api.diskUsage(tenant, signal), refetchInterval: 10e3,
});
/** useFiles does not poll, because the audit trail records each listing. */
export const useFiles = (id: string, dir: { path: string; node: string; checkpoints: boolean }) => useQuery({
  queryKey: ['files', id, dir], queryFn: ({ signal }) => api.listFiles(id, dir, signal),
});
/** useProbe is the status, asked for by the clock: only a question shows that a server is silent. */
export const useProbe = () => useQuery({
  ...status, refetchInterval: (q) => (q.state.status === 'success' ? probe : false), refetchOnWindowFocus: (q) => q.state.status === 'success',
});
/** useTenants are the tenants that have jobs. */
export const useTenants = (enabled: boolean) =>
  useQuery({ queryKey: ['tenants'], queryFn: ({ signal }) => api.jobs({ all: true, counts: true, limit: 1 }, signal).then((r) => Object.keys(r.tenants).sort()), enabled, refetchInterval: 60e3 });
export const useNodes = () => useQuery({ queryKey: ['nodes'], queryFn: ({ signal }) => api.nodes(signal) });
/** Draws and temperatures change without an event. */
export const useNodeDevices = (node: string) =>
  useQuery({ queryKey: ['nodes', node], queryFn: ({ signal }) => api.gpus(signal, node), refetchInterval: 10e3 });
/** Ten thousand devices are megabytes: their page asks by the clock, not at each event. */
export const useDevices = () => useQuery({ queryKey: ['devices'], queryFn: ({ signal }) => api.gpus(signal), refetchInterval: (q) => ((q.state.data?.length ?? 0) > 2000 ? 30e3 : 10e3) });
export const useOwnsMachines = () => useQuery({
  queryKey: ['owns-machines'], queryFn: ({ signal }) => api.gpus(signal).then((all) => all.some((g) => g.owner)), staleTime: Infinity,
});
export const useFleet = (nodes: string[]) => useQuery(fleet(nodes));
/** usePast shows another place, in which the rows are, from what is known of it until the server has told its past. */
export function usePast(hours: number, scope: string, open: string, rows: FleetRow[]) {
  const placeholderData = useCallback((before: FleetPast | undefined) => {
    const others = client.getQueryCache().findAll({ queryKey: ['past', hours] }).sort((a, b) => b.state.dataUpdatedAt - a.state.dataUpdatedAt).map((q) => q.state.data as FleetPast | undefined);
    return soon([before, ...others].filter((p) => p !== undefined), scope, rows);
  }, [hours, scope, rows]);
  return useQuery<FleetPast>({ queryKey: ['past', hours, scope, open], queryFn: ({ signal }) => api.past({ hours, scope, open }, signal), gcTime: 120e3, placeholderData });
}
export const useJobs = (query: JobQuery, enabled = true) => useQuery({ queryKey: ['jobs', query], queryFn: ({ signal }) => api.jobs(query, signal), enabled });
/** useJobsById looks up the jobs that the cluster still remembers. It follows no events, as names and owners hardly change. */
export function useJobsById(keys: string[]) {
  const ids = keys.filter((key) => /^\d+$/.test(key)).sort((a, b) => Number(a) - Number(b));
  return useQuery({
    ...about(['jobs-by-id', ids.length > 0], ids), queryFn: ({ signal }) => jobsById(ids, signal), enabled: ids.length > 0, staleTime: 60e3,
  });
}
/** jobsById takes ascending ids. An array's first id brings all its jobs, so each page asks only for the ids still ahead. */
async function jobsById(ids: string[], signal: AbortSignal): Promise<Map<string, Job>> {
  const found = new Map<string, Job>();
  while (ids.length) {
    const { jobs, next } = await api.jobs({ ids: [ids.join()], all: true, rows: true, limit: ids.length }, signal);
    for (const j of jobs) found.set(j.id, j);
    const last = Math.max(Number(next), Number(ids[0]));
    ids = next ? ids.filter((id) => Number(id) > last) : [];
  }
  return found;
}
/** A job's cost grows without an event. */
export const useJobSpent = (id: string, live: boolean) => useQuery<Spent | null>({
  ...about(['job', id, 'spent'], live), refetchInterval: live ? 20e3 : false,
  queryFn: ({ signal }) => api.jobs({ ids: [id], all: true, spent: true }, signal).then((r) => r.jobs.find((j) => j.id === id)?.spent ?? null),
});
const joined = (results: { data?: Curve }[]) => joinCurves(results.map((r) => r.data));
/** The chart covers so many attempts, because each costs a request to a node. */
const chartedAttempts = 20;
/** useCurve joins the progress of a job's attempts. Only the running attempt is read again. */
export const useCurve = (id: string, attempts: Attempt[]) => useQueries({
  queries: attempts.filter((a) => a.started_ms > 0).slice(-chartedAttempts).map((a) => queryOptions({
    queryKey: ['progress', id, a.number, a.ended_ms],
    queryFn: ({ signal }) => progressOf(id, a.number, signal).then(curveOf),
    refetchInterval: a.ended_ms ? false : 10e3,
    staleTime: a.ended_ms ? Infinity : 500,
    retry: false,
  })),
  combine: joined,
});
/** `choice` is the time that the person chose, from which the clock makes `query`. */
export const useMoney = (choice: unknown, query: Parameters<typeof api.money>[0], enabled: boolean) =>
  useQuery({ ...about(['money', choice], query), queryFn: ({ signal }) => api.money(query, signal), enabled });
/** Books are of hours that are over: they are asked for by the clock, not at each event. */
export const useBooks = (query: BooksQuery, enabled: boolean) => useQuery({
  ...about(['books', { ...query, until_ms: undefined }], query.until_ms),
  queryFn: ({ signal }) => api.books(query, signal), enabled, refetchInterval: 60e3,
});
/** usePlaceMoney is the money of a site or a hall in each finished hour of a span. A day more on each side covers every time zone. */
export function usePlaceMoney(where: string[], span: Span, now: number) {
  const query = { from: dayOf(span.from - DAY, 'UTC'), to: dayOf(span.to + DAY, 'UTC'), by: ['hour'], where };
  return useQuery({
    queryKey: ['books', query], queryFn: ({ signal }) => api.books(query, signal), select: moneyOf, enabled: where.length > 0,
    refetchInterval: (q) => ((q.state.data?.until_ms ?? now) + HOUR <= Math.min(now, span.to) ? 3000 : 60e3), // soon, once another hour is over
  });
}
export const useMonths = () => useQuery({ queryKey: ['months'], queryFn: ({ signal }) => api.months(signal) });
export const useReview = (month: string) => useQuery({ queryKey: ['books', 'review', month], queryFn: ({ signal }) => api.review(month, signal), gcTime: 0 });
export const useStatements = (month: string | undefined, tenant: string | undefined) => useQuery({
  queryKey: ['statements', month, tenant], queryFn: ({ signal }) => api.statements({ month, tenant }, signal), refetchInterval: 5e3,
});
/** useStatementDetails reads the books, so it asks seldom unless the total changes. */
export const useStatementDetails = (month: string, { tenant, total_micro }: Statement) => useQuery({
  ...about(['books', 'statement', month, tenant], total_micro), refetchInterval: 60e3, gcTime: 0,
  queryFn: ({ signal }) => api.statements({ month, tenant, details: true }, signal),
});
export const useBridge = (from: string, to: string, where: string[]) => useQuery({ queryKey: ['books', 'bridge', from, to, where], queryFn: ({ signal }) => api.bridge(from, to, where, signal), refetchInterval: 60e3 });
export const useTenantCosts = (from: string, to: string, site: string) => useQuery({ queryKey: ['books', 'costs', from, to, site], queryFn: ({ signal }) => api.tenantCosts(from, to, site, signal), refetchInterval: 60e3 });
export const usePoolBalances = (from: string, to: string, enabled: boolean) => useQuery({ queryKey: ['books', 'pools', from, to], queryFn: ({ signal }) => api.poolBalances(from, to, signal), enabled, refetchInterval: 60e3 });
export const useImports = (enabled: boolean) => useQuery({ queryKey: ['books', 'imports'], queryFn: ({ signal }) => api.imports(signal), enabled, refetchInterval: 60e3 });
/** useTargetCosts is the cost of each target on the days of a period, also of targets that were removed. */
export const useTargetCosts = (from: string, to: string, now: number) => useQuery({
  queryKey: ['books', 'targets', from, to], enabled: now > 0, refetchInterval: 60e3,
  queryFn: async ({ signal }) => {
    const { targets, past } = await api.targets(signal);
    const days = Math.min(3660, Math.max(1, Math.ceil((now - Date.parse(from)) / 86400e3) + 1));
    const none = (e: unknown) => { if (!(e instanceof ApiError && e.status === 404)) throw e; return undefined; }; // a target that never counted has no history
    const all = await Promise.all([...new Set([...targets.map((t) => t.name), ...past])].sort().map((name) => api.targetHistory(name, days, signal).catch(none)));
    return all.flatMap((h) => {
      const within = h?.days.filter((d) => d.date >= from && d.date <= to) ?? [];
      return h && within.length ? [{ name: h.name, days: within.length, missed: within.filter((d) => d.code !== '').length, cost: within.reduce((a, d) => a + d.cost, 0), known: within.some((d) => d.cost_millis > 0) }] : [];
    });
  },
});
/** What a device is seen to do reaches no log, and so no event: the list is asked for by the clock, too. */
export const useIncidents = () => useQuery({ queryKey: ['incidents'], queryFn: ({ signal }) => api.incidents(signal), select: onlyFaults, refetchInterval: 10e3 });
export const useCaller = () => useQuery(caller);
/** useChanges are those of a span, or else of the last hours of the real clock. The question stays the same for a minute, so that the server sends only news. */
export const useChanges = ({ object, person }: ChangeSearch, span: Span | undefined, hours: number) => useQuery({
  queryKey: ['changes', object, person, span, hours],
  queryFn: ({ signal }) => api.changes({ object, actor: person, from_ms: span?.from ?? Math.floor(Date.now() / 60e3) * 60e3 - hours * HOUR, to_ms: span?.to, limit: 500 }, signal),
});
/** useChange is one of them, with what the document said before. */
export const useChange = (id: string | undefined) =>
  useQuery({ queryKey: ['change', id], queryFn: ({ signal }) => api.changes({ id }, signal).then((r) => r.changes[0]), enabled: Boolean(id), staleTime: Infinity });
/** useProposals are changes that wait for a second person, as far as the caller may see them. */
export const useProposals = () => {
  const may = useCaller().data?.may.includes('ListProposals') ?? false;
  return useQuery({ queryKey: ['proposals'], queryFn: ({ signal }) => api.proposals('', signal), enabled: may });
};
/** useProposalPlan is what a proposal would do now; an outdated proposal has no plan. */
export const useProposalPlan = (id: string, enabled: boolean) => useQuery({
  queryKey: ['proposals', id], enabled, retry: false,
  queryFn: ({ signal }) => api.proposals(id, signal).then(({ proposals: [p] }) => (p.outdated ? null : p.plan)),
});
export const useProvider = () => useQuery({ queryKey: ['provider'], queryFn: api.provider, staleTime: Infinity });
export const usePower = (hours: number) => useQuery({ ...about(['power'], hours), queryFn: ({ signal }) => api.power(hours, signal) });
/** usePowerNow has the present draws and the overrides. A scheduled call begins without an event, so it is asked for by the clock too. */
export const usePowerNow = () => useQuery({ queryKey: ['draw'], queryFn: ({ signal }) => api.power(1, signal), refetchInterval: 30e3 });
export const useCalls = (query: ListCallsRequest, enabled: boolean) => useQuery({ ...about(['calls', query.site], query), queryFn: ({ signal }) => api.calls(query, signal), enabled });
/** useProof is asked for anew each time that it is shown, because the proof of a running call grows. */
export const useProof = (id: string) => useQuery({ queryKey: ['proof', id], queryFn: ({ signal }) => api.proof(id, signal), gcTime: 0 });
export const useWeek = (site: string) => useQuery({ queryKey: ['week', site], queryFn: ({ signal }) => api.week(site, signal), refetchInterval: 60e3 });
/** A device's readings change without an event. */
export const useExplainGpu = (id: string) =>
  useQuery({ queryKey: ['explain', 'gpu', id], queryFn: ({ signal }) => api.explainGpu(id, signal), enabled: id !== '', refetchInterval: 10e3 });
export const useExplainJob = (id: string) =>
  useQuery({ queryKey: ['explain', 'job', id], queryFn: ({ signal }) => api.explainJob(id, signal), enabled: id !== '' });
/** The load reaches no log, and so no event: services are asked for by the clock, too. */
export const useServices = () => useQuery({ queryKey: ['services'], queryFn: ({ signal }) => api.services(signal), refetchInterval: 5e3 });
export const useService = (tenant: string, name: string) =>
  useQuery({ queryKey: ['services', tenant, name], queryFn: ({ signal }) => api.service(tenant, name, signal), refetchInterval: 5e3 });
export const usePoliciesWithContracts = () => useQuery({ queryKey: ['policies', 'contracts'], queryFn: ({ signal }) => api.policiesWithContracts(signal) });
export const usePolicies = () => useQuery({ queryKey: ['policies'], queryFn: ({ signal }) => api.policies(signal) });
/** useCoins ranks the price source's coins. With `fetch`, the server also requests the pages that no feed reads. */
export const useCoins = (fetch: boolean, enabled = true) => {
  const may = useCaller().data?.may.includes('ListCoins') ?? false;
  return useQuery({
    queryKey: ['policies', 'coins', fetch], queryFn: ({ signal }) => api.coins(fetch, signal), enabled: may && enabled, retry: false, refetchInterval: 60e3,
  });
};
export const useTargets = () => useQuery({ queryKey: ['targets'], queryFn: ({ signal }) => api.targets(signal) });
export const useTargetHistory = (name: string, days: number) =>
  useQuery({ queryKey: ['targets', name, days], queryFn: ({ signal }) => api.targetHistory(name, days, signal), enabled: name !== '' });
export const useExplainTarget = (name: string) =>
  useQuery({ queryKey: ['explain', 'target', name], queryFn: ({ signal }) => api.explainTarget(name, signal), enabled: name !== '' });

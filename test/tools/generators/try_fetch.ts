// Submits a job and reads it, its log and the fleet, with the types of openapi-typescript.
import createClient from 'openapi-fetch';
import type { components, paths } from './sluice';

const api = createClient<paths>({ baseUrl: process.env.SLUICE_URL, headers: { Authorization: `Bearer ${process.env.SLUICE_TOKEN}` } });

const submitted = await api.POST('/api/v1/jobs', { body: process.env.JOB ?? '' });
if (!submitted.data) throw new Error(submitted.error.error.text);
const params = { path: { id: submitted.data.id } };
while ((await api.GET('/api/v1/jobs/{id}', { params })).data?.phase !== 'succeeded') await new Promise((done) => setTimeout(done, 200));

const { data: log = '' } = await api.GET('/api/v1/jobs/{id}/logs', { params, parseAs: 'text' });
const lines = log.trim().split('\n').map((line) => JSON.parse(line) as components['schemas']['v1JobLogsResponseLine']);
const bytes = lines.reduce((n, line) => n + atob(line.result?.data ?? '').length, 0);

const gpus = (await api.GET('/api/v1/gpus')).data?.gpus ?? [];
// @ts-expect-error The types know that a failure may be null.
gpus.map((gpu) => () => gpu.failure.text);
const { error } = await api.GET('/api/v1/jobs/{id}', { params: { path: { id: '99999' } } });
console.log(`log=${bytes} end=${lines.at(-1)?.result?.end} gpus=${gpus.length} error=${error?.error.kind}`);

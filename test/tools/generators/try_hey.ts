// Submits a job and reads it, its log and the fleet, with the client of @hey-api/openapi-ts.
import { client } from './hey/client.gen';
import * as api from './hey/sdk.gen';
import type { V1JobLogsResponseLine } from './hey/types.gen';

client.setConfig({ baseUrl: process.env.SLUICE_URL, auth: process.env.SLUICE_TOKEN });
const throwOnError = true;

const { data: submitted } = await api.operatorSubmitJob({ body: process.env.JOB ?? '', throwOnError });
const path = { id: submitted.id };
while ((await api.operatorGetJob({ path, throwOnError })).data.phase !== 'succeeded') await new Promise((done) => setTimeout(done, 200));

const { data: log } = await api.operatorJobLogs({ path, parseAs: 'text', throwOnError });
const lines = String(log).trim().split('\n').map((line) => JSON.parse(line) as V1JobLogsResponseLine);
const bytes = lines.reduce((n, line) => n + atob(line.result?.data ?? '').length, 0);

const { data: fleet } = await api.operatorListGpus({ throwOnError });
await api.operatorExplainGpu({ path: { id: fleet.gpus[0].id }, throwOnError });
for (const read of [api.operatorGetStatus, api.operatorGetMoney, api.operatorGetBooks, api.clusterGetMembers, api.operatorListAudit, api.operatorListIncidents]) await read({ throwOnError });
const { error } = await api.operatorGetJob({ path: { id: '99999' } });
console.log(`log=${bytes} end=${lines.at(-1)?.result?.end} gpus=${fleet.gpus.length} error=${error?.error.kind}`);

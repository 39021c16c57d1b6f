/** The console's API for the queues of the key-value API: their counts and jobs, and changes to single jobs. */

import type { Client } from '@tessera/client';
import type { JobChange, JobState, QueueJobs, QueueSummary, Queues } from '@tessera/dashboard/api';
import {
  JOB_STATES,
  JobStore,
  jobTransactionOf,
  Layout,
  namespaces,
  QueueReader,
  QueueRecords,
} from '@tessera/kv-format';
import {
  API,
  HttpError,
  keyspaceParam,
  type PdServiceHost,
  type RouteRequest,
  type Router,
} from '@tessera/pd/service-host';
import { type ConsoleClients, readerOf } from './clients.ts';
import { shown } from './shown.ts';

/** These limits bound the work of one request, which the page repeats every few seconds. */
const APPS_MAX = 1000;
const QUEUES_MAX = 100;
const KEYS_MAX = 10_000;
const PAGE_JOBS = 25;
const STATES: readonly JobState[] = [...JOB_STATES, 'completed'];
const ACTIONS: readonly JobChange['action'][] = ['cancel', 'revive', 'discard', 'cancelRepeat'];

export function registerQueuePages(router: Router, pd: PdServiceHost, clients: ConsoleClients): void {
  router.on('GET', `${API}/queues`, (request) => clients.use(request.user, keyspaceParam(request), listQueues));
  router.on('GET', `${API}/queues/jobs`, (request) =>
    clients.use(request.user, keyspaceParam(request), (client) => listJobs(client, request)),
  );
  router.on('POST', `${API}/queues/jobs`, async (request) => {
    if (!pd.settings.current['dashboard.allow-writes']) {
      throw new HttpError(403, 'changing jobs is disabled: set dashboard.allow-writes to true');
    }
    await clients.use(request.user, keyspaceParam(request), (client) => changeJob(client, request));
    return 'changed';
  });
}

async function listQueues(client: Client): Promise<Queues> {
  const reader = await readerOf(client);
  const queues: QueueSummary[] = [];
  let visited = 0;
  for await (const app of namespaces(reader.source)) {
    if (++visited > APPS_MAX) return { queues, isPartial: true };
    const layout = new Layout(app);
    for await (const name of layout.queues.names(reader.source)) {
      if (queues.length === QUEUES_MAX) return { queues, isPartial: true };
      const records = new QueueRecords(layout, name);
      const counts = await new QueueReader(records, reader, client, KEYS_MAX).counts();
      // Delayed and active jobs are counted by one scan.
      const scanned = { ...counts, delayed: counts.delayed + counts.active, active: counts.delayed + counts.active };
      const capped = JOB_STATES.filter((state) => scanned[state] >= KEYS_MAX);
      queues.push({ app, name, counts, capped, ...((await records.isPaused(reader)) && { isPaused: true }) });
    }
  }
  return { queues, isPartial: false };
}

/** With the parameter `job`, the list has only the job with that ID, in any state and with its whole value. */
async function listJobs(client: Client, request: RouteRequest): Promise<QueueJobs> {
  const wanted = request.query.get('state') || undefined;
  const state = STATES.find((one) => one === wanted);
  if (state !== wanted)
    throw new HttpError(400, `state must be one of ${STATES.join(', ')}, got ${JSON.stringify(wanted)}`);
  const reader = new QueueReader(queueParam(request), await readerOf(client), client, KEYS_MAX);
  const wantedId = request.query.get('job');
  const { jobs, cursor } = wantedId
    ? { jobs: [await reader.get(wantedId)].filter((job) => job !== undefined), cursor: undefined }
    : await reader.list({ state, limit: PAGE_JOBS, cursor: request.query.get('cursor') });
  return {
    jobs: jobs.map((job) => ({
      id: job.id,
      state: job.state,
      value: shown(job.value, job.id === wantedId),
      attempts: job.attempts,
      dueMs: job.dueAt?.getTime(),
      error: job.error,
      stack: job.stack,
      cause: job.cause,
      failedMs: job.failedAt?.getTime(),
      completedMs: job.completedAt?.getTime(),
      result: job.result === undefined ? undefined : shown(job.result, job.id === wantedId),
      group: job.group,
      priority: job.priority,
      dedupeKey: job.dedupeKey,
    })),
    next: cursor,
    repeats: (await reader.repeats()).map(({ name, cron, timezone, everyMs = 0, nextAt }) => ({
      name,
      schedule: cron === undefined ? `every ${everyMs / 1000} s` : `${cron} (${timezone})`,
      nextMs: nextAt.getTime(),
    })),
  };
}

async function changeJob(client: Client, request: RouteRequest): Promise<void> {
  const { action, id } = (request.json() ?? {}) as JobChange;
  if (!ACTIONS.includes(action) || typeof id !== 'string') {
    throw new HttpError(400, `the body must have an id and an action, which is one of ${ACTIONS.join(', ')}`);
  }
  const store = new JobStore(queueParam(request));
  const isFound = await client.transaction((source) => store[action](jobTransactionOf(client, source), id));
  if (isFound) return;
  const duplicate = action === 'revive' ? ', or another job has its deduplication key' : '';
  throw new HttpError(409, `job ${id} no longer exists, or its state has changed${duplicate}`);
}

function queueParam({ query }: RouteRequest): QueueRecords {
  const name = query.get('queue') ?? '';
  if (name === '') throw new HttpError(400, 'the parameter queue is missing; set it to the name of a queue');
  return new QueueRecords(new Layout(query.get('app') || 'default'), name);
}

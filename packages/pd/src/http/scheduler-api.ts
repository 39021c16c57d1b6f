/** HTTP routes to list, add, remove, pause, configure and diagnose schedulers, and to pause checkers. */
import { parseDurationMs } from '@tessera/base';
import type { PdContext } from '../context.ts';
import { Checkers } from '../schedule/checkers/checkers.ts';
import { GRANT_HOT_REGION, SHUFFLE_HOT_REGION } from '../schedule/schedulers/grant-hot.ts';
import { HOT_REGION } from '../schedule/schedulers/hot-region.ts';
import { BALANCE_RANGE, SCATTER_RANGE, SCATTER_RANGE_PREFIX } from '../schedule/schedulers/range-balance.ts';
import { type SchedulerConfig, SchedulerError } from '../schedule/schedulers/scheduler.ts';
import { EVICT_LEADER, GRANT_LEADER } from '../schedule/schedulers/store-leaders.ts';
import { Body } from './body.ts';
import { needCluster, V1 } from './cluster-api.ts';
import { HttpError, type RouteRequest, type Router } from './router.ts';
import { unescapeBytes } from './url.ts';

/** A pause longer than a year is almost certainly in the wrong unit. */
const MAX_PAUSE_SECONDS = 366 * 86_400;
const WITH_STORES: readonly string[] = [EVICT_LEADER, GRANT_LEADER];

export function registerSchedulerApi(router: Router, pd: PdContext): void {
  registerList(router, pd);
  registerConfigs(router, pd);
  registerCheckers(router, pd);
}

/** Converts a rejected scheduler change to a 4xx error. */
async function granted(change: Promise<void>): Promise<void> {
  try {
    await change;
  } catch (error) {
    if (!(error instanceof SchedulerError)) throw error;
    throw new HttpError(error.message.endsWith('not found') ? 404 : 400, error.message);
  }
}

/** `evict-leader-scheduler-3` is store 3 of `evict-leader-scheduler`. */
function storeOf(name: string): { readonly type: string; readonly storeId: number } | undefined {
  const match = /^(.*-scheduler)-(\d{1,15})$/.exec(name);
  const type = match?.[1] ?? '';
  return WITH_STORES.includes(type) ? { type, storeId: Number(match?.[2]) } : undefined;
}

function storesOf(pd: PdContext, name: string): number[] {
  return [...((pd.scheduling.schedulers.record(name)?.config['stores'] as number[] | undefined) ?? [])];
}

async function addStore(pd: PdContext, name: string, storeId: number): Promise<void> {
  if (pd.cluster.stores.get(storeId) === undefined) throw new HttpError(404, `store ${storeId} not found`);
  const stores = storesOf(pd, name);
  if (!stores.includes(storeId)) await granted(pd.schedulers.put(name, { stores: [...stores, storeId] }));
}

/** Removing the last store also removes the scheduler. */
async function removeStore(pd: PdContext, name: string, storeId: number): Promise<void> {
  const stores = storesOf(pd, name);
  if (!stores.includes(storeId)) throw new HttpError(404, `scheduler ${name} of store ${storeId} not found`);
  const left = stores.filter((id) => id !== storeId);
  await granted(left.length === 0 ? pd.schedulers.remove(name) : pd.schedulers.put(name, { stores: left }));
}

function registerList(router: Router, pd: PdContext): void {
  const { schedulers } = pd.scheduling;
  const path = `${V1}/schedulers`;
  router.on('GET', path, ({ query }) => {
    needCluster(pd);
    const status = query.get('status');
    if (status === 'disabled') return pd.schedulers.disabled();
    if (status === 'paused') return schedulers.names().filter((name) => schedulers.isPaused(name));
    if (status !== null && status !== '') throw new HttpError(400, `unknown status ${status}, need paused or disabled`);
    return schedulers.names();
  });
  router.on('POST', path, async (request) => {
    needCluster(pd);
    const body = new Body(request.json());
    const type = body.text('name');
    if (WITH_STORES.includes(type)) await addStore(pd, type, body.id('store_id'));
    else {
      const { name, config } = requestedScheduler(pd, type, body);
      const existed = schedulers.record(name) !== undefined && type !== BALANCE_RANGE;
      if (existed) throw new HttpError(500, '[PD:scheduler:ErrSchedulerExisted]scheduler existed');
      await granted(pd.schedulers.put(name, config));
    }
    return 'The scheduler is created.';
  });
  router.on('GET', `${path}/diagnostic/{name}`, ({ params }) => {
    needCluster(pd);
    const name = params['name'] ?? '';
    const found = schedulers.diagnosis(name);
    if (found === undefined) {
      if (pd.schedulers.disabled().includes(name)) return { name, status: 'disabled', summary: '', timestamp: 0 };
      throw new HttpError(404, `scheduler ${name} not found`);
    }
    const { standstill } = pd.scheduling;
    // Go clients expect seconds.
    const timestamp = Math.floor(found.wallMs / 1000);
    if (standstill !== undefined) return { name, status: 'halted', summary: standstill, timestamp };
    return { name, status: found.status, summary: found.summary, timestamp };
  });
  router.on('DELETE', `${path}/{name}`, async ({ params }) => {
    needCluster(pd);
    const name = params['name'] ?? '';
    const single = storeOf(name);
    if (single !== undefined) await removeStore(pd, single.type, single.storeId);
    else await granted(pd.schedulers.remove(name));
    return 'The scheduler is removed.';
  });
  router.on('POST', `${path}/{name}`, async (request) => {
    needCluster(pd);
    const name = request.params['name'] ?? '';
    const untilWallMs = pauseEnd(request, pd.clock.wallMs());
    const names = name === 'all' ? schedulers.names() : [name];
    for (const each of names) await granted(pd.schedulers.pause(each, untilWallMs));
    return 'Pause or resume the scheduler successfully.';
  });
}

/** Returns the name and config of the requested scheduler. The body has the fields that `pd-ctl` sends. */
function requestedScheduler(
  pd: PdContext,
  type: string,
  body: Body,
): { readonly name: string; readonly config: SchedulerConfig } {
  const { schedulers } = pd.scheduling;
  switch (type) {
    case SCATTER_RANGE:
    case 'scatter-range': {
      const range = { 'start-key': escaped(body, 'start_key'), 'end-key': escaped(body, 'end_key') };
      return { name: `${SCATTER_RANGE_PREFIX}${body.text('range_name')}`, config: range };
    }
    case BALANCE_RANGE: {
      const timeout = body.has('timeout') ? body.text('timeout') : '30m';
      const timeoutMs = parseDurationMs(timeout);
      if (timeoutMs === undefined) throw new HttpError(400, `timeout must be a duration, got ${timeout}`);
      const [engine, rule, alias] = [body.text('engine'), body.text('rule'), body.text('alias')];
      const range = { startKey: escaped(body, 'start-key'), endKey: escaped(body, 'end-key') };
      const known = schedulers.record(type)?.config;
      return { name: type, config: { ...known, job: { engine, rule, alias, timeoutMs, ...range } } };
    }
    case GRANT_HOT_REGION:
      rejectIfRunning(pd, HOT_REGION);
      return {
        name: type,
        config: { 'store-leader-id': body.text('store-leader-id'), 'store-id': body.text('store-id') },
      };
    case HOT_REGION:
      rejectIfRunning(pd, GRANT_HOT_REGION);
      return { name: type, config: {} };
    case SHUFFLE_HOT_REGION:
      return { name: type, config: body.has('limit') ? { limit: body.id('limit') } : {} };
    default:
      return { name: type, config: {} };
  }
}

/** Rejects a scheduler if `other` is running, because they would undo each other's moves. */
function rejectIfRunning(pd: PdContext, other: string): void {
  if (!pd.scheduling.schedulers.has(other)) return;
  throw new HttpError(400, `${other} is running, please remove it first`);
}

/** Decodes a query-escaped key to a latin1 string. */
function escaped(body: Body, name: string): string {
  const key = unescapeBytes(body.has(name) ? body.text(name) : '', true);
  if (key === undefined) throw new HttpError(400, `${name} has a malformed escape`);
  return key;
}

const NANOSECONDS = 1e9;

/** Returns the end of the pause in {"delay": seconds}; 0 resumes. BR sends nanoseconds, which TiKV PD accepts too. */
function pauseEnd(request: RouteRequest, nowMs: number): number {
  const delay = new Body(request.json()).id('delay');
  const seconds = delay > MAX_PAUSE_SECONDS && delay % NANOSECONDS === 0 ? delay / NANOSECONDS : delay;
  if (seconds > MAX_PAUSE_SECONDS) throw new HttpError(400, `delay must be at most ${MAX_PAUSE_SECONDS} seconds`);
  return seconds === 0 ? 0 : nowMs + seconds * 1000;
}

/** TiKV PD lists the key ranges that the scheduler covers on each store. Here it always covers the whole key space. */
function shown(pd: PdContext, name: string, config: SchedulerConfig): SchedulerConfig {
  if (!WITH_STORES.includes(name)) return pd.scheduling.schedulers.shown(name) ?? config;
  const everything = [{ 'start-key': '', 'end-key': '' }];
  return { 'store-id-ranges': Object.fromEntries((config['stores'] as number[]).map((id) => [id, everything])) };
}

function registerConfigs(router: Router, pd: PdContext): void {
  const { schedulers } = pd.scheduling;
  const path = `${V1}/scheduler-config`;
  const configOf = (name: string): SchedulerConfig => {
    needCluster(pd);
    const record = schedulers.record(name);
    if (record === undefined) throw new HttpError(404, `scheduler ${name} not found`);
    return record.config;
  };
  router.on('GET', path, () => {
    needCluster(pd);
    return Object.fromEntries(schedulers.names().map((name) => [name, shown(pd, name, configOf(name))]));
  });
  for (const suffix of ['', '/list', '/config']) {
    router.on('GET', `${path}/{name}${suffix}`, ({ params }) =>
      shown(pd, params['name'] ?? '', configOf(params['name'] ?? '')),
    );
  }
  router.on('POST', `${path}/{name}/config`, async (request) => {
    const name = request.params['name'] ?? '';
    const config = configOf(name);
    const body = request.json();
    if (WITH_STORES.includes(name)) {
      const storeId = new Body(body).id('store_id');
      if ((config['stores'] as number[]).includes(storeId)) return 'The scheduler has been applied to the store.';
      await addStore(pd, name, storeId);
      return 'The config is updated.';
    }
    const { ranges: _, ...changes } = { ...config, ...(body as SchedulerConfig) };
    const unknown = Object.keys(changes).find((key) => !(key in config));
    if (unknown !== undefined) throw new HttpError(400, `${name} has no setting ${unknown}`);
    const same = Object.entries(changes).every(([key, value]) => JSON.stringify(config[key]) === JSON.stringify(value));
    if (same) return 'Config is the same with origin, so do nothing.';
    await granted(pd.schedulers.put(name, changes));
    return 'Config is updated.';
  });
  router.on('DELETE', `${path}/{name}/job`, async ({ params, query }) => {
    const name = params['name'] ?? '';
    const config = configOf(name);
    if (name !== BALANCE_RANGE) throw new HttpError(400, `${name} has no jobs`);
    await granted(pd.schedulers.put(name, { ...config, cancel: Number(query.get('job-id')) }));
    return 'The job is cancelled.';
  });
  router.on('DELETE', `${path}/{name}/delete/{id}`, async ({ params }) => {
    const name = params['name'] ?? '';
    configOf(name);
    if (!WITH_STORES.includes(name)) throw new HttpError(400, `${name} has no stores`);
    await removeStore(pd, name, Number(params['id']));
    return 'The config is updated.';
  });
}

function registerCheckers(router: Router, pd: PdContext): void {
  const { checkers } = pd.scheduling;
  const named = ({ params }: RouteRequest): string => {
    needCluster(pd);
    const name = params['name'] ?? '';
    if (!Checkers.isName(name)) throw new HttpError(404, `checker ${name} not found`);
    return name;
  };
  router.on('GET', `${V1}/checker/{name}`, (request) => ({
    paused: checkers.pausedUntilMs(named(request), pd.clock.monotonicMs()) > 0,
  }));
  router.on('POST', `${V1}/checker/{name}`, (request) => {
    checkers.pause(named(request), pauseEnd(request, pd.clock.monotonicMs()));
    return 'Pause or resume the checker successfully.';
  });
}

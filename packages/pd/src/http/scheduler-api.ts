/** HTTP routes to list, add, remove, pause, configure and diagnose schedulers, and to pause checkers. */
import { isoTime, nameHint, parseDurationMs, plural } from '@tessera/base';
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Routes, withErrorStatus } from '../port/router.ts';
import { unescapeBytes } from '../port/url.ts';
import { Checkers } from '../schedule/checkers/checkers.ts';
import { GRANT_HOT_REGION, SHUFFLE_HOT_REGION } from '../schedule/schedulers/grant-hot.ts';
import { HOT_REGION } from '../schedule/schedulers/hot-config.ts';
import {
  BALANCE_RANGE,
  type JobRequest,
  listedName,
  SCATTER_RANGE,
  SCATTER_RANGE_PREFIX,
  withCancelledJob,
  withJob,
} from '../schedule/schedulers/range-balance.ts';
import { type SchedulerConfig, SchedulerError, SchedulerNotFoundError } from '../schedule/schedulers/scheduler.ts';
import { SHUFFLE_REGION } from '../schedule/schedulers/shuffle.ts';
import { EVICT_LEADER, GRANT_LEADER } from '../schedule/schedulers/store-leaders.ts';
import { Body } from './body.ts';
import { V1 } from './member-api.ts';

/** A pause longer than a year is almost certainly in the wrong unit. */
const MAX_PAUSE_SECONDS = 366 * 86_400;
/** The maximum number of partitions of a TiDB table. */
const MAX_RANGES = 8192;
const WITH_STORES: readonly string[] = [EVICT_LEADER, GRANT_LEADER];

export function registerSchedulerApi(routes: Routes, pd: PdContext): void {
  const router = withErrorStatus(routes, (error) => {
    if (!(error instanceof SchedulerError)) return undefined;
    return error instanceof SchedulerNotFoundError ? 404 : 400;
  });
  registerList(router, pd);
  registerConfigs(router, pd);
  registerCheckers(router, pd);
}

/** `evict-leader-scheduler-3` is store 3 of `evict-leader-scheduler`. */
function storeOf(name: string): { readonly type: string; readonly storeId: number } | undefined {
  const match = /^(.*-scheduler)-(\d{1,15})$/.exec(name);
  const type = match?.[1] ?? '';
  return WITH_STORES.includes(type) ? { type, storeId: Number(match?.[2]) } : undefined;
}

/** Returns the scheduler that a request names. A range has both TiKV PD's name and `scatter-range-NAME`. */
function nameOf(pd: PdContext, { params }: RouteRequest): string {
  const name = params['name'] ?? '';
  return pd.scheduling.schedulers.names().find((each) => listedName(each) === name) ?? name;
}

/** Changes the config of a scheduler that must exist. */
async function reconfigure(
  pd: PdContext,
  name: string,
  change: (config: SchedulerConfig) => SchedulerConfig | undefined,
): Promise<void> {
  await pd.schedulers.update(name, (config) => {
    if (config === undefined) throw new HttpError(404, pd.schedulers.notFound(name));
    return change(config);
  });
}

function storesOf(config: SchedulerConfig | undefined): readonly number[] {
  return (config?.['stores'] as number[] | undefined) ?? [];
}

function withStore(pd: PdContext, config: SchedulerConfig | undefined, storeId: number): SchedulerConfig {
  if (pd.cluster.stores.get(storeId) === undefined) throw new HttpError(404, `store ${storeId} not found`);
  return { ...config, stores: [...storesOf(config), storeId] };
}

/** Removing the last store also removes the scheduler. */
async function removeStore(pd: PdContext, name: string, storeId: number): Promise<void> {
  await pd.schedulers.update(name, (config) => {
    const stores = storesOf(config);
    if (!stores.includes(storeId)) throw new HttpError(404, `scheduler ${name} of store ${storeId} not found`);
    return stores.length === 1 ? undefined : { ...config, stores: stores.filter((id) => id !== storeId) };
  });
}

/** TiKV PD reports the times of a pause in whole seconds. */
function pauseJson(pd: PdContext, name: string): unknown {
  const { pausedAtWallMs = 0, pausedUntilWallMs = 0 } = pd.scheduling.schedulers.record(name) ?? {};
  const time = (ms: number): string => isoTime(ms).replace(/\.\d+Z$/, 'Z');
  return { name: listedName(name), paused_at: time(pausedAtWallMs), resume_at: time(pausedUntilWallMs) };
}

function registerList(router: Routes, pd: PdContext): void {
  const { schedulers } = pd.scheduling;
  const path = `${V1}/schedulers`;
  router.on('GET', path, ({ query }) => {
    const status = query.get('status');
    if (status === 'disabled') return pd.schedulers.disabled();
    if (status === 'paused') {
      const paused = schedulers.names().filter((name) => schedulers.isPaused(name));
      return paused.map((name) => (query.get('timestamp') === null ? listedName(name) : pauseJson(pd, name)));
    }
    if (status !== null && status !== '') throw new HttpError(400, `unknown status ${status}, need paused or disabled`);
    return schedulers.names().map(listedName);
  });
  router.on('POST', path, async (request) => {
    const body = new Body(request.json());
    const type = body.text('name');
    const isRange = type === SCATTER_RANGE || type === 'scatter-range';
    const name = isRange ? SCATTER_RANGE_PREFIX + body.text('range_name') : type;
    await pd.schedulers.update(name, (config) => {
      if (WITH_STORES.includes(type)) return withStore(pd, config, body.id('store_id'));
      if (type === BALANCE_RANGE) return withJob(config, jobOf(body), pd.clock.wallMs());
      if (config !== undefined) throw new HttpError(500, '[PD:scheduler:ErrSchedulerExisted]scheduler existed');
      return initialConfig(pd, isRange ? SCATTER_RANGE : type, body);
    });
    return 'The scheduler is created.';
  });
  router.on('GET', `${path}/diagnostic/{name}`, (request) => {
    const found = schedulers.diagnosis(nameOf(pd, request));
    const name = request.params['name'] ?? '';
    if (found === undefined) {
      if (pd.schedulers.disabled().includes(name)) return { name, status: 'disabled', summary: '', timestamp: 0 };
      throw new HttpError(404, pd.schedulers.notFound(name));
    }
    const { standstill } = pd.scheduling;
    // Go clients expect seconds.
    const timestamp = Math.floor(found.wallMs / 1000);
    if (standstill !== undefined) return { name, status: 'halted', summary: standstill, timestamp };
    return { name, status: found.status, summary: found.summary, timestamp };
  });
  router.on('DELETE', `${path}/{name}`, async (request) => {
    const name = nameOf(pd, request);
    const single = storeOf(name);
    if (single !== undefined) await removeStore(pd, single.type, single.storeId);
    else await reconfigure(pd, name, () => undefined);
    return 'The scheduler is removed.';
  });
  router.on('POST', `${path}/{name}`, async (request) => {
    const name = nameOf(pd, request);
    const wallMs = pd.clock.wallMs();
    const untilWallMs = pauseEnd(request, wallMs);
    const names = name === 'all' ? schedulers.names() : [name];
    for (const each of names) await pd.schedulers.pause(each, wallMs, untilWallMs);
    return 'Pause or resume the scheduler successfully.';
  });
}

/** Returns the config of a new scheduler. The body has the fields that `pd-ctl` sends. */
function initialConfig(pd: PdContext, type: string, body: Body): SchedulerConfig {
  switch (type) {
    case SCATTER_RANGE:
      return {
        'start-key': keyOf('start_key', optionalText(body, 'start_key')),
        'end-key': keyOf('end_key', optionalText(body, 'end_key')),
      };
    case GRANT_HOT_REGION:
      rejectIfRunning(pd, HOT_REGION);
      return { 'store-leader-id': body.text('store-leader-id'), 'store-id': body.text('store-id') };
    case HOT_REGION:
      rejectIfRunning(pd, GRANT_HOT_REGION);
      return {};
    case SHUFFLE_HOT_REGION:
      return body.has('limit') ? { limit: body.id('limit') } : {};
    default:
      return {};
  }
}

/** Parses a balance-range job. Several ranges, such as the partitions of a table, are separated by commas. */
function jobOf(body: Body): JobRequest {
  const timeout = optionalText(body, 'timeout') || '30m';
  const timeoutMs = parseDurationMs(timeout);
  if (timeoutMs === undefined || timeoutMs > MAX_PAUSE_SECONDS * 1000) {
    throw new HttpError(400, `timeout must be a duration of at most one year, got ${timeout}`);
  }
  const starts = optionalText(body, 'start-key').split(',', MAX_RANGES + 1);
  const ends = optionalText(body, 'end-key').split(',', MAX_RANGES + 1);
  if (starts.length > MAX_RANGES) throw new HttpError(400, `a job can have at most ${MAX_RANGES} ranges`);
  if (starts.length !== ends.length) {
    throw new HttpError(
      400,
      `start-key has ${plural(starts.length, 'key')} and end-key ${ends.length}: escape a comma in a key as %2C`,
    );
  }
  const ranges = starts.map((start, i) => ({
    startKey: keyOf('start-key', start),
    endKey: keyOf('end-key', ends[i] ?? ''),
  }));
  return { engine: body.text('engine'), rule: body.text('rule'), alias: body.text('alias'), timeoutMs, ranges };
}

/** Rejects a scheduler if `other` is running, because they would undo each other's moves. */
function rejectIfRunning(pd: PdContext, other: string): void {
  if (!pd.scheduling.schedulers.has(other)) return;
  throw new HttpError(400, `${other} is running, please remove it first`);
}

function optionalText(body: Body, name: string): string {
  return body.has(name) ? body.text(name) : '';
}

/** Decodes a query-escaped key of the field `name` to a latin1 string. */
function keyOf(name: string, escaped: string): string {
  const key = unescapeBytes(escaped, true);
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

/** Returns the config with the settings of a request. */
function withSettings(name: string, config: SchedulerConfig, settings: SchedulerConfig): SchedulerConfig {
  const changed: Record<string, unknown> = { ...config };
  for (const [key, value] of Object.entries(settings)) {
    if (key === 'ranges') continue;
    if (!Object.hasOwn(config, key) || key === 'stores') {
      const hint = nameHint(
        key,
        Object.keys(config).filter((one) => one !== 'stores'),
        'settings',
      );
      throw new HttpError(400, `${name} has no setting ${key}; ${hint}`);
    }
    // pd-ctl sends the arguments 1 and 0 as booleans.
    changed[key] = typeof value === 'boolean' && typeof config[key] === 'number' ? Number(value) : value;
  }
  return changed;
}

function registerConfigs(router: Routes, pd: PdContext): void {
  const { schedulers } = pd.scheduling;
  const path = `${V1}/scheduler-config`;
  const existing = (request: RouteRequest): string => {
    const name = nameOf(pd, request);
    if (!schedulers.has(name)) throw new HttpError(404, pd.schedulers.notFound(name));
    return name;
  };
  /** Returns the scheduler of a route that only the given schedulers have. */
  const oneOf = (request: RouteRequest, names: readonly string[], what: string): string => {
    const name = existing(request);
    if (!names.includes(name)) throw new HttpError(400, `${name} has no ${what}`);
    return name;
  };
  const configOf = (name: string): SchedulerConfig => schedulers.record(name)?.config ?? {};
  router.on('GET', path, () =>
    Object.fromEntries(schedulers.names().map((name) => [listedName(name), schedulers.shown(name)])),
  );
  router.on('GET', `${path}/{name}/list`, (request) => {
    const name = existing(request);
    return name === SHUFFLE_REGION ? configOf(name)['roles'] : schedulers.shown(name);
  });
  // TiKV PD does not have these two routes. They always return an object.
  for (const suffix of ['', '/config']) {
    router.on('GET', `${path}/{name}${suffix}`, (request) => {
      const name = existing(request);
      return name === BALANCE_RANGE ? configOf(name) : schedulers.shown(name);
    });
  }
  router.on('POST', `${path}/{name}/config`, async (request) => {
    const name = existing(request);
    if (name === BALANCE_RANGE) throw new HttpError(400, 'update config is not supported');
    const json = request.json();
    const body = new Body(json);
    const before = JSON.stringify(configOf(name));
    const isSame = (): boolean => JSON.stringify(configOf(name)) === before;
    if (!WITH_STORES.includes(name)) {
      await reconfigure(pd, name, (config) => withSettings(name, config, json as SchedulerConfig));
      return isSame() ? 'Config is the same with origin, so do nothing.' : 'Config is updated.';
    }
    const { store_id: _, name: __, ...settings } = json as SchedulerConfig;
    const hasStore = body.has('store_id') || Object.keys(settings).length === 0;
    await reconfigure(pd, name, (config) =>
      withSettings(name, hasStore ? withStore(pd, config, body.id('store_id')) : config, settings),
    );
    return isSame() ? 'The scheduler has been applied to the store.' : 'The config is updated.';
  });
  router.on('GET', `${path}/{name}/roles`, (request) => configOf(oneOf(request, [SHUFFLE_REGION], 'roles'))['roles']);
  router.on('POST', `${path}/{name}/roles`, async (request) => {
    // Go encodes an empty list as null.
    await reconfigure(pd, oneOf(request, [SHUFFLE_REGION], 'roles'), () => ({ roles: request.json() ?? [] }));
    return 'Config is updated.';
  });
  router.on('PUT', `${path}/{name}/job`, async (request) => {
    const name = oneOf(request, [BALANCE_RANGE], 'jobs');
    await reconfigure(pd, name, (config) => withJob(config, jobOf(new Body(request.json())), pd.clock.wallMs()));
  });
  router.on('DELETE', `${path}/{name}/job`, async (request) => {
    const name = oneOf(request, [BALANCE_RANGE], 'jobs');
    const id = new Body({ 'job-id': request.query.get('job-id') ?? undefined }).id('job-id');
    await reconfigure(pd, name, (config) => withCancelledJob(config, id, pd.clock.wallMs()));
    return 'The job is cancelled.';
  });
  router.on('DELETE', `${path}/{name}/delete/{id}`, async (request) => {
    await removeStore(pd, oneOf(request, WITH_STORES, 'stores'), Number(request.params['id']));
    return 'The config is updated.';
  });
}

function registerCheckers(router: Routes, pd: PdContext): void {
  const { checkers } = pd.scheduling;
  const named = ({ params }: RouteRequest): string => {
    const name = params['name'] ?? '';
    if (!Checkers.isName(name)) {
      const hint = nameHint(name, Checkers.names, 'checkers');
      throw new HttpError(404, `checker ${name} not found; ${hint}`);
    }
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

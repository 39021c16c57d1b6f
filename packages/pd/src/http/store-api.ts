/** HTTP routes for stores: their states, labels, weights and limits, and the progress of their removal. */
import { nameHint } from '@tessera/base';
import * as metapb from '@tessera/proto/metapb';
import type { Progress } from '../cluster/drain-progress.ts';
import type { LimitType, StoreStateName } from '../cluster/store-view.ts';
import type { StoreInfo } from '../cluster/stores.ts';
import type { PdContext } from '../context.ts';
import { HttpError, idParam, type RouteRequest, type Routes } from '../port/router.ts';
import { whyNotDrainable } from '../schedule/drain-check.ts';
import { Body, labelsOf } from './body.ts';
import { orThrow } from './cluster-api.ts';
import { ttlOf } from './config-api.ts';
import { V1 } from './member-api.ts';
import { storeJson } from './shapes.ts';

const STATES: readonly StoreStateName[] = ['Up', 'Offline', 'Tombstone', 'Disconnected', 'Down'];

export function registerStoreApi(router: Routes, pd: PdContext): void {
  registerStores(router, pd);
  registerSettings(router, pd);
  registerLimitScenes(router);
  registerProgress(router, pd);
}

function findStore(pd: PdContext, request: RouteRequest): StoreInfo {
  const id = idParam(request);
  const store = pd.cluster.stores.get(id);
  if (store === undefined) throw new HttpError(404, `store ${id} not found`);
  return store;
}

function storesJson(pd: PdContext, stores: readonly StoreInfo[]): unknown {
  const view = pd.scheduling.view();
  return { count: stores.length, stores: stores.map((store) => storeJson(pd, store, view)) };
}

function registerStores(router: Routes, pd: PdContext): void {
  const { stores } = pd.cluster;
  router.on('GET', `${V1}/stores`, ({ query }) => {
    const wanted = query.getAll('state').flatMap((text) => text.split(','));
    if (wanted.length === 0)
      return storesJson(
        pd,
        stores.all().filter((store) => stores.reportedState(store) !== 'Tombstone'),
      );
    const states = wanted.map((text) => {
      if (!/^[012]$/.test(text)) throw new HttpError(400, `unknown StoreState: ${text}`);
      return Number(text);
    });
    return storesJson(
      pd,
      stores.all().filter(({ meta }) => states.includes(meta.state)),
    );
  });
  router.on('GET', `${V1}/stores/check`, ({ query }) => {
    const wanted = (query.get('state') ?? '').toLowerCase();
    if (!STATES.some((state) => state.toLowerCase() === wanted))
      throw new HttpError(400, `unknown StoreState: ${wanted}`);
    return storesJson(
      pd,
      stores.all().filter((store) => stores.reportedState(store).toLowerCase() === wanted),
    );
  });
  const find = (request: RouteRequest): StoreInfo => findStore(pd, request);
  router.on('GET', `${V1}/store/{id}`, (request) => storeJson(pd, find(request), pd.scheduling.view()));
  const isUp = (id: number): boolean => {
    const store = stores.get(id);
    return store !== undefined && stores.reportedState(store) === 'Up';
  };
  const remove = (id: number, force: boolean) =>
    pd.cluster.removeStore(id, force, () => whyNotDrainable(pd.scheduling.view(true), id, isUp));
  router.on('DELETE', `${V1}/store/{id}`, async (request) => {
    const { meta } = find(request);
    orThrow(await remove(meta.id, request.query.get('force') === 'true'));
    return 'The store is set as Offline.';
  });
  router.on('POST', `${V1}/store/{id}/state`, async (request) => {
    const { meta } = find(request);
    const state = (request.query.get('state') ?? '').toLowerCase();
    if (state !== 'up' && state !== 'offline') throw new HttpError(400, `invalid state ${state}, need Up or Offline`);
    orThrow(await (state === 'up' ? stores.bringUp(meta.id) : remove(meta.id, false)));
    return "The store's state is updated.";
  });
  router.on('DELETE', `${V1}/stores/remove-tombstone`, async () => {
    const dead = stores.all().filter(({ meta }) => meta.state === metapb.StoreState.Tombstone);
    await stores.removeTombstones();
    for (const { meta } of dead) {
      pd.scheduling.limits.forget(meta.id);
      await stores.settings.forget(meta.id);
    }
    return 'Remove tombstone successfully.';
  });
}

function registerSettings(router: Routes, pd: PdContext): void {
  const { stores } = pd.cluster;
  const { settings } = stores;
  router.on('POST', `${V1}/store/{id}/label`, async (request) => {
    const { meta } = findStore(pd, request);
    const labels = labelsOf(request.json());
    orThrow(await stores.setLabels(meta.id, labels, request.query.get('force') === 'true'));
    return "The store's label is updated.";
  });
  router.on('DELETE', `${V1}/store/{id}/label`, async (request) => {
    const { meta } = findStore(pd, request);
    const key = request.json();
    if (typeof key !== 'string') throw new HttpError(400, 'the body must be the key of a label');
    if (!meta.labels.some((label) => label.key.toLowerCase() === key.toLowerCase())) {
      const hint = nameHint(
        key,
        meta.labels.map((label) => label.key),
        'labels',
      );
      throw new HttpError(404, `store ${meta.id} has no label ${key}; ${hint}`);
    }
    orThrow(await stores.setLabels(meta.id, [{ key, value: '' }], false));
    return `The label ${key} is deleted for store ${meta.id}.`;
  });
  router.on('POST', `${V1}/store/{id}/weight`, async (request) => {
    const { meta } = findStore(pd, request);
    const body = new Body(request.json());
    const weights = { leader: body.number('leader'), region: body.number('region') };
    if (weights.leader < 0 || weights.region < 0) throw new HttpError(400, 'weights must not be negative');
    await settings.setWeights(meta.id, weights);
    return "The store's weight is updated.";
  });
  router.on('POST', `${V1}/store/{id}/limit`, async (request) => {
    const { meta } = findStore(pd, request);
    const { types, rate } = limitOf(request.json());
    const seconds = ttlOf(request) ?? 0;
    if (seconds > 0) await limitFor(pd, seconds, [meta.id], types, rate);
    else await settings.setLimits([meta.id], types, rate);
    return "The store's limit is updated.";
  });
  router.on('GET', `${V1}/stores/limit`, () =>
    Object.fromEntries(living(pd).map(({ meta }) => [meta.id, settings.lastingLimitsOf(meta.id)])),
  );
  router.on('POST', `${V1}/stores/limit`, async (request) => {
    const body = request.json();
    const { types, rate, labels } = limitOf(body);
    const matching = living(pd).filter(({ meta }) =>
      labels.every(({ key, value }) => meta.labels.some((label) => label.key === key && label.value === value)),
    );
    const ids = matching.map(({ meta }) => meta.id);
    const seconds = ttlOf(request) ?? 0;
    if (seconds > 0) {
      await limitFor(pd, seconds, ids, types, rate, labels.length === 0);
      return 'Set store limit successfully.';
    }
    await settings.setLimits(ids, types, rate);
    // A limit for all stores also applies to stores that are added later.
    if (labels.length === 0) {
      const keys = types.map((type) => [`schedule.default-store-limit.${type}`, rate]);
      await pd.settings.change(Object.fromEntries(keys));
    }
    return 'Set store limit successfully.';
  });
  router.on('GET', `${V1}/labels`, () => {
    const seen = new Map(
      living(pd).flatMap(({ meta }) => meta.labels.map((label) => [`${label.key}=${label.value}`, label])),
    );
    return [...seen.values()].map(({ key, value }) => ({ key, value }));
  });
  router.on('GET', `${V1}/labels/stores`, ({ query }) => {
    const [name, value] = [query.get('name') ?? '', query.get('value') ?? ''];
    const matches = (label: { key: string; value: string }): boolean =>
      label.key.includes(name) && label.value.includes(value);
    return storesJson(
      pd,
      living(pd).filter(({ meta }) => meta.labels.some(matches)),
    );
  });
}

/** Sets temporary limits. With `others`, they also apply to stores that are added later. */
async function limitFor(
  pd: PdContext,
  seconds: number,
  ids: readonly number[],
  types: readonly LimitType[],
  rate: number,
  others = false,
): Promise<void> {
  const names = types.flatMap((type) => [...ids.map((id) => `${type}-${id}`), ...(others ? [`default-${type}`] : [])]);
  await pd.settings.changeFor(seconds, Object.fromEntries(names.map((name) => [name, rate])));
}

function living(pd: PdContext): StoreInfo[] {
  return pd.cluster.stores.all().filter(({ meta }) => meta.state !== metapb.StoreState.Tombstone);
}

/** Parses {"type": "add-peer" | "remove-peer", "rate": per minute, "labels": {...}}. A missing type means both. */
function limitOf(json: unknown): {
  readonly types: readonly LimitType[];
  readonly rate: number;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
} {
  const body = new Body(json);
  if (!body.has('rate')) throw new HttpError(400, 'rate unset');
  const rate = body.number('rate');
  // As in TiKV PD, 0 is rejected. To stop peers from moving, pause the schedulers instead.
  if (rate <= 0) throw new HttpError(400, 'invalid rate which should be larger than 0');
  const type = body.has('type') ? body.text('type') : '';
  const types = LIMIT_TYPES.filter((known) => type === '' || type === known);
  if (types.length === 0) throw new HttpError(400, `unknown type ${type}, need add-peer or remove-peer`);
  const labels = body.has('labels') ? labelsOf((json as Record<string, unknown>)['labels']) : [];
  return { types, rate, labels: labels.map(({ key = '', value = '' }) => ({ key, value })) };
}

const LIMIT_TYPES: readonly LimitType[] = ['add-peer', 'remove-peer'];

/**
 * Serves `pd-ctl store limit-scene`. As in TiKV PD 8.5, which no longer adjusts store limits automatically, the rates
 * are kept in the leader's memory and do not affect scheduling.
 */
function registerLimitScenes(router: Routes): void {
  const scenes = new Map<string, Record<string, number>>(
    LIMIT_TYPES.map((type) => [type, { Idle: 100, Low: 50, Normal: 32, High: 12 }]),
  );
  const sceneOf = ({ query }: RouteRequest): Record<string, number> => {
    const type = query.get('type') || 'add-peer';
    const scene = scenes.get(type);
    if (scene === undefined) throw new HttpError(400, `unknown type ${type}, need add-peer or remove-peer`);
    return scene;
  };
  router.on('GET', `${V1}/stores/limit/scene`, sceneOf);
  router.on('POST', `${V1}/stores/limit/scene`, (request) => {
    const scene = sceneOf(request);
    const json = request.json();
    const body = new Body(json);
    const changes = Object.keys(json as object).map((name) => {
      const known = Object.keys(scene).find((key) => key.toLowerCase() === name.toLowerCase());
      if (known === undefined) throw new HttpError(400, `unknown scene ${name}, need idle, low, normal or high`);
      return [known, body.id(name)];
    });
    Object.assign(scene, Object.fromEntries(changes));
    return 'Set store limit scene successfully.';
  });
}

function registerProgress(router: Routes, pd: PdContext): void {
  const { drains } = pd.cluster;
  router.on('GET', `${V1}/stores/progress`, ({ query }) => {
    const id = query.get('id');
    if (id !== null) {
      const progress = drains.of(Number(id));
      if (progress === undefined) throw new HttpError(404, `no progress found for the store ID ${id}`);
      return { action: 'removing', store_id: id, ...progressJson(progress) };
    }
    const action = query.get('action') ?? 'removing';
    if (action !== 'removing' && action !== 'preparing') {
      throw new HttpError(400, `unknown action ${action}, need removing or preparing`);
    }
    const all = action === 'removing' ? drains.ids().map((each) => drains.of(each)) : [];
    const moving = all.filter((progress) => progress !== undefined);
    if (moving.length === 0) throw new HttpError(404, `no progress found for the action ${action}`);
    const sum = (of: (progress: Progress) => number): number => moving.reduce((total, each) => total + of(each), 0);
    const slowest = Math.max(...moving.map(({ leftSeconds }) => leftSeconds ?? Number.POSITIVE_INFINITY));
    return {
      action,
      store_id: '',
      ...progressJson({
        done: sum(({ done }) => done) / moving.length,
        mibPerSecond: sum(({ mibPerSecond }) => mibPerSecond),
        leftSeconds: Number.isFinite(slowest) ? slowest : undefined,
      }),
    };
  });
}

function progressJson({ done, mibPerSecond, leftSeconds }: Progress): Record<string, unknown> {
  // An unknown remaining time is reported as the largest number.
  return { progress: done, current_speed: mibPerSecond, left_seconds: leftSeconds ?? Number.MAX_VALUE };
}

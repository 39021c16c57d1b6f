/** HTTP routes for reading settings and changing them online. */

import { ignoredKeyGroup } from '@tessera/base/config';
import type { LimitType } from '../cluster/store-view.ts';
import { formatVersion } from '../cluster/version.ts';
import { CONFIG, configJson, defaultPdConfig } from '../config/config.ts';
import { resolveKey } from '../config/settings.ts';
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router } from '../port/router.ts';
import { Body, isObject } from './body.ts';
import { V1 } from './member-api.ts';

type Json = Readonly<Record<string, unknown>>;

export function registerConfigApi(router: Router, pd: PdContext): void {
  const { settings } = pd;
  /** `shown` is what GET returns for the section `prefix`. */
  const change = async (request: RouteRequest, prefix = '', shown: Json = {}): Promise<string> => {
    const body = request.json();
    if (!isObject(body)) throw new HttpError(400, 'the body must be an object of config items');
    if (Object.keys(body).length === 0) throw new HttpError(400, 'the body has no config item');
    const seconds = ttlOf(request);
    const isSchedule = prefix === 'schedule.';
    const { 'store-limit': limits, 'schedulers-v2': schedulers, ...items } = body;
    if (isSchedule) checkSchedulers(pd, schedulers);
    const limitChanges = isSchedule ? changedStoreLimits(pd, limits) : [];
    const values = changedItems(prefix, isSchedule ? items : body, shown, seconds !== undefined);
    if (seconds === undefined) {
      if (Object.keys(values).length > 0) await settings.change(values);
      for (const { id, type, rate } of limitChanges) await pd.cluster.stores.settings.setLimits([id], [type], rate);
      return `The config is updated.${withoutEffect(Object.keys(values))}`;
    }
    for (const { id, type, rate } of limitChanges) values[`${type}-${id}`] = rate;
    await settings.changeFor(seconds, values);
    return seconds === 0 ? 'The ttl config is deleted.' : 'The ttl config is updated.';
  };
  /** Includes the store limits and schedulers, which are stored elsewhere but which TiKV PD shows here. */
  const scheduleJson = (): Record<string, unknown> => ({
    ...configJson(settings.lasting, 'schedule.'),
    'store-limit': storeLimitsJson(pd),
    'schedulers-v2': schedulersJson(pd),
  });
  router.on('GET', `${V1}/config`, () => ({
    ...configJson(settings.lasting),
    schedule: scheduleJson(),
    'label-property': pd.labelProperties.all,
    'cluster-version': formatVersion(pd.cluster.stores.clusterVersion()),
  }));
  router.on('POST', `${V1}/config`, (request) => change(request));
  for (const [path, section] of [
    ['schedule', 'schedule.'],
    ['replicate', 'replication.'],
    ['pd-server', 'pd-server.'],
  ] as const) {
    const shown = (): Json => (section === 'schedule.' ? scheduleJson() : configJson(settings.lasting, section));
    router.on('GET', `${V1}/config/${path}`, shown);
    router.on('POST', `${V1}/config/${path}`, (request) => change(request, section, shown()));
  }
  router.on('GET', `${V1}/config/default`, () => configJson(defaultPdConfig()));
  router.on('GET', `${V1}/config/replication-mode`, () => configJson(settings.lasting, 'replication-mode.'));
  router.on('POST', `${V1}/config/replication-mode`, async (request) => {
    // TiUP sends scheduling limits here under `set` around every rolling restart. TiKV's PD ignores them too.
    const { set, ...items } = (request.json() ?? {}) as Json;
    const leaves = CONFIG.leaves(items);
    await settings.change(Object.fromEntries(leaves.map(([path, value]) => [`replication-mode.${path}`, value])));
    return `The replication mode config is updated.${set === undefined ? '' : ' The field "set" has no effect.'}`;
  });
  router.on('GET', `${V1}/replication_mode/status`, () => pd.replication.json());
  router.on('GET', `${V1}/config/cluster-version`, () => formatVersion(pd.cluster.stores.clusterVersion()));
}

/** Such keys are saved and shown as in TiKV PD, so that its tools work. The response must not suggest that they apply. */
function withoutEffect(names: readonly string[]): string {
  const inert = names.map(resolveKey).filter((key) => CONFIG.item(key).inert === true);
  return inert.map((key) => ` ${key} has no effect in Tessera. ${ignoredKeyGroup('pd', key)?.reason}`).join('');
}

/** Returns the duration of a temporary change in seconds, or undefined for a permanent change. */
export function ttlOf({ query }: RouteRequest): number | undefined {
  const text = query.get('ttlSecond') ?? '';
  if (text === '') return undefined;
  if (!/^\d{1,10}$/.test(text))
    throw new HttpError(400, `ttlSecond must be a number of seconds, got ${JSON.stringify(text)}`);
  return Number(text);
}

/** Returns the items of a section by their full paths. */
function itemsOf(prefix: string, section: Json): [path: string, value: unknown][] {
  return Object.entries(section).flatMap(([name, value]): [string, unknown][] => {
    const path = name.startsWith(prefix) ? name : prefix + name;
    return prefix !== '' && isObject(value) && !CONFIG.has(path) ? CONFIG.leaves({ [path]: value }) : [[path, value]];
  });
}

/**
 * Returns the items that a request sets. Clients read a section, edit it and send it back, so an unchanged item is
 * skipped if it cannot be set online. In a complete section, every unchanged item is skipped: saving it would override
 * the config file from then on, and would fix values that are derived from other items.
 */
function changedItems(prefix: string, body: Json, shown: Json, isTemporary: boolean): Record<string, unknown> {
  const current = new Map(itemsOf(prefix, shown).filter(([path]) => CONFIG.has(path)));
  const items = new Map(itemsOf(prefix, body));
  const isComplete = !isTemporary && [...current.keys()].every((path) => items.has(path));
  const isSkipped = ([path, value]: [string, unknown]): boolean =>
    CONFIG.has(path) &&
    current.has(path) &&
    JSON.stringify(current.get(path)) === JSON.stringify(value) &&
    (isComplete || CONFIG.item(path).online !== true);
  return Object.fromEntries([...items].filter((item) => !isSkipped(item)));
}

/** Returns the entries of `store-limit` that differ from the current limits. Stores that no longer exist are skipped. */
function changedStoreLimits(pd: PdContext, limits: unknown): { id: number; type: LimitType; rate: number }[] {
  if (limits === undefined || limits === null) return [];
  if (!isObject(limits)) throw new HttpError(400, 'store-limit must be an object with store IDs as keys');
  const { stores } = pd.cluster;
  return stores.views().flatMap(({ id }) => {
    const given = new Body(limits[id] ?? {});
    return (['add-peer', 'remove-peer'] as const).flatMap((type) => {
      if (!given.has(type) || given.number(type) === stores.settings.lastingLimitsOf(id)[type]) return [];
      const rate = given.number(type);
      if (rate <= 0) throw new HttpError(400, `the ${type} limit of store ${id} must be larger than 0, got ${rate}`);
      return [{ id, type, rate }];
    });
  });
}

/** Rejects an edited `schedulers-v2`. The list is only informational, and ignoring the edit would mislead. */
function checkSchedulers(pd: PdContext, given: unknown): void {
  if (given === undefined || given === null) return;
  if (!Array.isArray(given)) throw new HttpError(400, 'schedulers-v2 must be a list');
  const current = schedulersJson(pd);
  for (const entry of given) {
    const type = new Body(entry).text('type');
    const isEnabled = current.some((each) => each.type === type && !each.disable);
    if (isEnabled === ((entry as Json)['disable'] !== true)) continue;
    throw new HttpError(
      400,
      `schedulers-v2 cannot ${isEnabled ? 'disable' : 'enable'} ${type}: omit schedulers-v2, and use ${V1}/schedulers`,
    );
  }
}

function storeLimitsJson(pd: PdContext): Record<string, unknown> {
  const { stores } = pd.cluster;
  return Object.fromEntries(stores.views().map(({ id }) => [id, stores.settings.lastingLimitsOf(id)]));
}

function schedulersJson(pd: PdContext): { type: string; disable: boolean }[] {
  const type = (name: string): string => name.replace(/-scheduler$/, '');
  return [
    ...pd.scheduling.schedulers.names().map((name) => ({ type: type(name), disable: false })),
    ...pd.schedulers.disabled().map((name) => ({ type: type(name), disable: true })),
  ];
}

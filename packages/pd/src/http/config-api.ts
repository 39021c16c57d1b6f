/** HTTP routes for reading settings and changing them online. */

import { formatVersion } from '../cluster/version.ts';
import { CONFIG, configJson, defaultPdConfig } from '../config/config.ts';
import type { PdContext } from '../context.ts';
import { V1 } from './cluster-api.ts';
import { HttpError, type RouteRequest, type Router } from './router.ts';

export function registerConfigApi(router: Router, pd: PdContext): void {
  const { settings } = pd;
  const change = async (request: RouteRequest, prefix = ''): Promise<string> => {
    const body = request.json();
    if (typeof body !== 'object' || body === null || Array.isArray(body)) {
      throw new HttpError(400, 'the body must be an object of config items');
    }
    const items = Object.entries(body).map(([name, value]) => [name.startsWith(prefix) ? name : prefix + name, value]);
    if (items.length === 0) throw new HttpError(400, 'the body has no config item');
    const values = Object.fromEntries(items) as Record<string, unknown>;
    const seconds = ttlOf(request);
    if (seconds === undefined) {
      await settings.change(values);
      return 'The config is updated.';
    }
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
    router.on('GET', `${V1}/config/${path}`, () =>
      section === 'schedule.' ? scheduleJson() : configJson(settings.lasting, section),
    );
    router.on('POST', `${V1}/config/${path}`, (request) => change(request, section));
  }
  router.on('GET', `${V1}/config/default`, () => configJson(defaultPdConfig()));
  router.on('GET', `${V1}/config/replication-mode`, () => configJson(settings.lasting, 'replication-mode.'));
  router.on('POST', `${V1}/config/replication-mode`, async (request) => {
    const leaves = CONFIG.leaves((request.json() ?? {}) as Record<string, unknown>);
    await settings.change(Object.fromEntries(leaves.map(([path, value]) => [`replication-mode.${path}`, value])));
    return 'The replication mode config is updated.';
  });
  router.on('GET', `${V1}/replication_mode/status`, () => pd.replication.json());
  router.on('GET', `${V1}/config/cluster-version`, () => formatVersion(pd.cluster.stores.clusterVersion()));
}

/** Returns the duration of a temporary change in seconds, or undefined for a permanent change. */
export function ttlOf({ query }: RouteRequest): number | undefined {
  const text = query.get('ttlSecond') ?? '';
  if (text === '') return undefined;
  if (!/^\d{1,10}$/.test(text))
    throw new HttpError(400, `ttlSecond must be a number of seconds, got ${JSON.stringify(text)}`);
  return Number(text);
}

function storeLimitsJson(pd: PdContext): Record<string, unknown> {
  const { stores } = pd.cluster;
  return Object.fromEntries(stores.views().map(({ id }) => [id, stores.settings.lastingLimitsOf(id)]));
}

function schedulersJson(pd: PdContext): unknown[] {
  const type = (name: string): string => name.replace(/-scheduler$/, '');
  return [
    ...pd.scheduling.schedulers.names().map((name) => ({ type: type(name), disable: false })),
    ...pd.schedulers.disabled().map((name) => ({ type: type(name), disable: true })),
  ];
}

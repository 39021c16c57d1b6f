/**
 * HTTP routes for regions by condition, the largest and busiest regions, scattering, splitting, and the replication
 * state of a range.
 */
import { fromHex } from '@tessera/base';
import type { RegionInfo } from '../cluster/region-info.ts';
import { epochOf } from '../cluster/region-info.ts';
import { scanRegions, Top } from '../cluster/region-scan.ts';
import { splitRegions } from '../cluster/region-splitter.ts';
import type { PdContext } from '../context.ts';
import { REGION_CHECKS, regionCheckContext } from '../placement/region-checks.ts';
import { HttpError, type Routes } from '../port/router.ts';
import { Body } from './body.ts';
import { V1 } from './member-api.ts';
import { scatter } from './operator-api.ts';
import { keyFromHex, limitOf, listResponse, matchingRegions } from './region-api.ts';

/** The sort key of each `/regions/{name}` route. Results are in descending order. */
const TOPS: Readonly<Record<string, (region: RegionInfo) => number>> = {
  writeflow: ({ stats }) => stats.writtenBytes,
  readflow: ({ stats }) => stats.readBytes,
  writequery: ({ stats }) => stats.writeQueries,
  readquery: ({ stats }) => stats.readQueries,
  confver: ({ meta }) => epochOf(meta).confVer,
  version: ({ meta }) => epochOf(meta).version,
  size: ({ stats }) => stats.approximateSizeMib,
  keys: ({ stats }) => stats.approximateKeys,
  cpu: ({ stats }) => stats.cpuUsage,
};
const DEFAULT_BUCKET_MIB = 10;
const DEFAULT_BUCKET_KEYS = 10_000;

export function registerRegionStateApi(router: Routes, pd: PdContext): void {
  registerQueries(router, pd);
  registerHistograms(router, pd);
  registerActions(router, pd);
}

function registerQueries(router: Routes, pd: PdContext): void {
  const { tree } = pd.cluster.regions;
  for (const [name, check] of Object.entries(REGION_CHECKS)) {
    router.on('GET', `${V1}/regions/check/${name}`, () => {
      const context = regionCheckContext(pd.settings.current, pd.cluster.stores, pd.placementRules.current);
      return matchingRegions(pd, (region) => check(region, context));
    });
  }
  for (const [name, amount] of Object.entries(TOPS)) {
    router.on('GET', `${V1}/regions/${name}`, async (request) => {
      const top = new Top<RegionInfo>(limitOf(request), (a, b) => amount(b) - amount(a) || a.meta.id - b.meta.id);
      await scanRegions(tree, pd.tasks, (region) => top.add(region));
      return await listResponse(pd, top.items);
    });
  }
  router.on('GET', `${V1}/regions/replicated`, (request) => {
    const from = keyFromHex(request.query.bytes('startKey'));
    const to = keyFromHex(request.query.bytes('endKey'));
    const view = pd.scheduling.view(true);
    let state = 'REPLICATED';
    for (const region of tree.scan(from, to)) {
      if (view.isComplete(region)) continue;
      if (pd.scheduling.operators.of(region.meta.id) === undefined) return 'PENDING';
      state = 'INPROGRESS';
    }
    return state;
  });
}

function registerHistograms(router: Routes, pd: PdContext): void {
  const histogram = (path: string, bucket: number, amount: (region: RegionInfo) => number): void => {
    router.on('GET', `${V1}/regions/check/${path}`, async ({ query }) => {
      const width = Number(query.get('bound') ?? bucket);
      if (!Number.isSafeInteger(width) || width < 1) throw new HttpError(400, 'bound must be a positive number');
      const counts = new Map<number, number>();
      await scanRegions(pd.cluster.regions.tree, pd.tasks, (region) => {
        const index = Math.floor(amount(region) / width);
        counts.set(index, (counts.get(index) ?? 0) + 1);
      });
      return [...counts]
        .sort(([a], [b]) => a - b)
        .map(([index, count]) => ({ start: index * width, end: (index + 1) * width - 1, count }));
    });
  };
  histogram('hist-size', DEFAULT_BUCKET_MIB, ({ stats }) => stats.approximateSizeMib);
  histogram('hist-keys', DEFAULT_BUCKET_KEYS, ({ stats }) => stats.approximateKeys);
}

function registerActions(router: Routes, pd: PdContext): void {
  router.on('POST', `${V1}/regions/scatter`, (request) => scatter(pd, 'scatter-regions', new Body(request.json())));
  router.on('POST', `${V1}/regions/split`, async (request) => {
    const body = new Body(request.json());
    const keys = body.texts('split_keys').map((text) => {
      const key = fromHex(text);
      if (key === undefined) throw new HttpError(400, `not a key in hex: ${JSON.stringify(text)}`);
      return key;
    });
    if (keys.length === 0) throw new HttpError(400, 'split_keys is required');
    const retries = body.has('retry_limit') ? body.id('retry_limit') : 0;
    const { percentage, regionIds } = await splitRegions(pd, keys, retries);
    return { 'processed-percentage': percentage, 'regions-id': regionIds };
  });
  const accelerate = (body: Body): void => {
    const end = body.hexKey('end_key');
    const range = pd.cluster.regions.tree.scan(body.hexKey('start_key'), end);
    for (const { meta } of range) pd.scheduling.suspect(meta.id);
  };
  router.on('POST', `${V1}/regions/accelerate-schedule`, (request) => {
    accelerate(new Body(request.json()));
    return 'Accelerate regions scheduling in a given range successfully.';
  });
  router.on('POST', `${V1}/regions/accelerate-schedule/batch`, (request) => {
    const ranges = request.json();
    if (!Array.isArray(ranges)) throw new HttpError(400, 'the body must be a list of ranges');
    for (const range of ranges) accelerate(new Body(range));
    return 'Accelerate regions scheduling in given ranges successfully.';
  });
}

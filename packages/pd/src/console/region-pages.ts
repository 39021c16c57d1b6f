/** The console's region API: placement, checker explanations, operators and the heat map. */
import { EMPTY_BYTES, latin1, toHex } from '@tessera/base';
import type { Heat, Operators, RegionDetail, RegionList } from '@tessera/dashboard/api';
import type { RegionInfo } from '../cluster/region-info.ts';
import { epochOf, overlap } from '../cluster/region-info.ts';
import { isHealthy } from '../cluster/region-peers.ts';
import { scanRegions, Top } from '../cluster/region-scan.ts';
import type { PdContext } from '../context.ts';
import { HttpError, idParam, type RouteRequest, type Router } from '../port/router.ts';
import { KEYS_END, METRICS, type Metric } from '../traffic/key-columns.ts';
import { isOnSilentStore, operatorRow, regionRow } from './region-rows.ts';
import { API, hexParam, numberParam } from './request.ts';

const REGIONS_MAX = 1000;
const OPERATORS_MAX = 500;
const ROWS_MAX = 400;
const PICTURE_MS = 10_000;

type Sort = (a: RegionInfo, b: RegionInfo) => number;
const SORTS: Readonly<Record<string, Sort>> = {
  size: (a, b) => b.stats.approximateSizeMib - a.stats.approximateSizeMib,
  read: (a, b) => b.stats.readBytes - a.stats.readBytes,
  written: (a, b) => b.stats.writtenBytes - a.stats.writtenBytes,
};

export function registerRegionPages(router: Router, pd: PdContext): void {
  const { scheduling } = pd;
  router.on('GET', `${API}/regions`, (request) => listRegions(pd, request));
  router.on('GET', `${API}/regions/{id}`, (request): RegionDetail => {
    const region = pd.cluster.regions.tree.byId(idParam(request));
    if (region === undefined)
      throw new HttpError(404, `region ${request.params['id']} not found; it may have been merged`);
    const last = scheduling.operators.latest(region.meta.id);
    const { version, confVer } = epochOf(region.meta);
    return {
      ...regionRow(pd, region),
      verdict: scheduling.explain(region).why,
      epoch: `${version}, ${confVer}`,
      term: region.term,
      ...(last === undefined ? {} : { lastOperator: operatorRow(pd, last) }),
    };
  });
  router.on('GET', `${API}/operators`, (): Operators => {
    const { operators, schedulers, standstill } = scheduling;
    return {
      ...(standstill === undefined ? {} : { standstill }),
      running: operators
        .running()
        .slice(0, OPERATORS_MAX)
        .map((operator) => operatorRow(pd, operator)),
      finished: operators
        .records(0)
        .slice(0, OPERATORS_MAX)
        .map((operator) => operatorRow(pd, operator)),
      schedulers: schedulers.names().map((name) => {
        const { status = '', summary = '' } = schedulers.diagnosis(name) ?? {};
        return { name, status, summary };
      }),
    };
  });
  // Rendering a heat map takes tens of milliseconds on a large cluster, so the last result is cached.
  let last = { query: '', atMs: Number.NEGATIVE_INFINITY, answer: undefined as Heat | undefined };
  router.on('GET', `${API}/heat`, (request) => {
    const query = ['metric', 'from', 'to', 'rows'].map((name) => request.query.get(name) ?? '').join('&');
    const atMs = pd.clock.monotonicMs();
    if (last.answer === undefined || last.query !== query || atMs - last.atMs > PICTURE_MS) {
      last = { query, atMs, answer: heat(pd, request) };
    }
    return last.answer;
  });
}

async function listRegions(pd: PdContext, request: RouteRequest): Promise<RegionList> {
  const { tree } = pd.cluster.regions;
  const { query } = request;
  const storeId = numberParam(request, 'store', 0, Number.MAX_SAFE_INTEGER);
  const onlyTroubled = query.get('state') === 'troubled';
  const startKey = latin1(hexParam(request, 'from') ?? EMPTY_BYTES);
  const range = { startKey, endKey: latin1(hexParam(request, 'to') ?? EMPTY_BYTES) };
  const view = onlyTroubled ? pd.scheduling.view(true) : undefined;
  const sort = SORTS[query.get('sort') ?? ''];
  const limit = numberParam(request, 'limit', 100, REGIONS_MAX);
  const top = new Top<RegionInfo>(limit, (a, b) => sort?.(a, b) || (a.startKey < b.startKey ? -1 : 1));
  let matching = 0;
  const visit = (region: RegionInfo): void => {
    const isFine = view !== undefined && isHealthy(region) && view.isReplicated(region);
    if (isFine && !region.meta.peers.some((peer) => isOnSilentStore(pd, peer))) return;
    matching++;
    top.add(region);
  };
  if (storeId > 0) {
    await pd.tasks.long.map(tree.byStore.allRegionsOf(storeId), (id) => {
      const region = tree.byId(id);
      if (region !== undefined && overlap(region, range)) visit(region);
    });
  } else if (onlyTroubled || sort !== undefined) await scanRegions(tree, pd.tasks, visit, range);
  else {
    for (const region of tree.scan(range.startKey, range.endKey)) {
      if (matching === limit) break;
      visit(region);
    }
    matching = tree.count(range.startKey, range.endKey);
  }
  return { total: tree.size, matching, regions: top.items.map((region) => regionRow(pd, region)) };
}

function heat(pd: PdContext, request: RouteRequest): Heat {
  const metric = request.query.get('metric') ?? 'writtenBytes';
  if (!METRICS.includes(metric as Metric)) throw new HttpError(400, `metric must be one of ${METRICS.join(', ')}`);
  const to = hexParam(request, 'to');
  const { startsMs, endsMs, keys, amounts } = pd.cluster.traffic.picture(pd.clock.wallMs(), {
    metric: metric as Metric,
    startKey: latin1(hexParam(request, 'from') ?? new Uint8Array(0)),
    endKey: latin1(to ?? EMPTY_BYTES),
    rows: Math.max(1, numberParam(request, 'rows', 200, ROWS_MAX)),
  });
  return {
    startsMs,
    endsMs,
    keys: keys.map((key) => (key === KEYS_END ? '' : toHex(key))),
    rates: amounts.map((column, i) => {
      const seconds = ((endsMs[i] ?? 0) - (startsMs[i] ?? 0)) / 1000;
      return column.map((amount) => Math.round((amount / seconds) * 10) / 10);
    }),
  };
}

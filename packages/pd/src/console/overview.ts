/** The console's overview API: a summary of the cluster and a list of its problems. */

import { VERSION } from '@tessera/base/version';
import { type DiskReport, decodeStoreReport } from '@tessera/codec/store-report';
import type { Leaving, Load, Overview, Problem, StoreRow } from '@tessera/dashboard/api';
import * as metapb from '@tessera/proto/metapb';
import { Survey } from '../cluster/region-scan.ts';
import type { StoreInfo } from '../cluster/stores.ts';
import type { PdContext } from '../context.ts';
import type { Router } from '../port/router.ts';
import type { Explanation } from '../schedule/coordinator.ts';
import type { Operator } from '../schedule/operator.ts';
import { METRICS, type Metric } from '../traffic/key-columns.ts';
import type { ConsoleExtension } from './extension.ts';
import { problemsOf, SINGLE_COPY_REMEDY, surveyRegions } from './problems.ts';
import { API, numberParam } from './request.ts';

/** Maximum number of regions to explain for a store that is being removed. Each explanation runs the checkers. */
const MAX_EXPLAINED = 100;
/** The number of stores in one response. */
const PAGE_STORES = 100;
const REPORT_MS = 60_000;

export function registerOverview(router: Router, pd: PdContext, extensions: readonly ConsoleExtension[]): void {
  const survey = new Survey(pd.clock, () => surveyRegions(pd));
  router.on('GET', `${API}/overview`, async (request): Promise<Overview> => {
    const page = numberParam(request, 'page', 0, Number.MAX_SAFE_INTEGER);
    const found = await survey.latest();
    const work = pd.tasks.long;
    const members = pd.cluster.stores.all().filter(({ meta }) => meta.state !== metapb.StoreState.Tombstone);
    const stores = await work.map(members, (store) => storeRow(pd, store));
    const reports = await work.map(members, ({ stats }) => decodeStoreReport(stats?.opLatencies).load);
    const isEmbedded = reports.some((report) => report?.isEmbedded);
    const ofServices = extensions.flatMap((extension) => extension.problems?.(isEmbedded) ?? []);
    const problems = await problemsOf(pd, stores, found, ofServices, work);
    await work.yield();
    const sum = (of: (store: StoreRow) => number): number => stores.reduce((total, store) => total + of(store), 0);

    return {
      clusterId: pd.clusterId.toString(),
      version: VERSION,
      isEmbedded,
      nowMs: pd.clock.wallMs(),
      problems: isEmbedded ? problems.filter(appliesToEmbedded) : problems,
      ...pageOf(stores, page),
      storeIds: stores.map(({ id }) => id),
      totals: {
        up: sum(({ state }) => Number(state === 'Up')),
        usedBytes: sum((store) => store.usedBytes),
        readBytes: sum((store) => store.readBytes),
        writtenBytes: sum((store) => store.writtenBytes),
      },
      disks: diskTotals(
        stores,
        reports.map((report) => report?.disk),
      ),
      regions: pd.cluster.regions.tree.size,
      runningOperators: pd.scheduling.operators.size,
      traffic: traffic(pd),
      ...Object.assign({}, ...extensions.map((extension) => extension.overview?.())),
    };
  });
  router.on('GET', `${API}/load`, async (request): Promise<Load> => {
    const storeId = numberParam(request, 'store', 0, Number.MAX_SAFE_INTEGER) || undefined;
    return {
      points: await pd.tasks.long.map(pd.cluster.load.series(pd.clock.wallMs(), storeId), (point) => point),
    };
  });
}

/** If there are several pages, the stores that are not up come first. A page after the last one is the last one. */
function pageOf(all: readonly StoreRow[], wanted: number): Pick<Overview, 'stores' | 'page' | 'pages'> {
  const pages = Math.max(1, Math.ceil(all.length / PAGE_STORES));
  const page = Math.min(wanted, pages - 1);
  const sorted = pages === 1 ? all : all.toSorted((a, b) => Number(a.state === 'Up') - Number(b.state === 'Up'));
  return { stores: sorted.slice(page * PAGE_STORES, (page + 1) * PAGE_STORES), page, pages };
}

/** An embedded database has one replica by design. */
function appliesToEmbedded({ what, todo }: Problem): boolean {
  return !what.includes('but each region should have') && todo !== SINGLE_COPY_REMEDY;
}

/**
 * Sums the space of the stores. Stores that share a file system have at most its space together. A store that does not
 * report its file system counts as a disk of its own.
 */
function diskTotals(stores: readonly StoreRow[], disks: readonly (DiskReport | undefined)[]): Overview['disks'] {
  const spaces = stores.map((store, i) => ({ store, disk: disks[i] })).filter(({ store }) => store.capacityBytes > 0);
  const groups = Map.groupBy(spaces, ({ store, disk }) => disk?.id ?? `store ${store.id}`);
  const totals = { count: groups.size, capacityBytes: 0, availableBytes: 0 };
  for (const sharing of groups.values()) {
    const { disk } = sharing.reduce((a, b) => (b.store.silentMs < a.store.silentMs ? b : a));
    const sum = (field: 'capacityBytes' | 'availableBytes'): number =>
      sharing.reduce((total, { store }) => total + store[field], 0);
    totals.capacityBytes += Math.min(sum('capacityBytes'), disk?.totalBytes ?? Infinity);
    totals.availableBytes += Math.min(sum('availableBytes'), disk?.freeBytes ?? Infinity);
  }
  return totals;
}

/** The version in a store's metadata is the TiKV release whose protocol it speaks. TiKV's git hash is a commit. */
function releaseOf({ meta, stats }: StoreInfo): string {
  if (/^(?!tessera)./.test(meta.gitHash)) return `TiKV ${meta.version}`;
  if (stats === undefined) return 'unknown';
  return decodeStoreReport(stats.opLatencies).load?.release ?? 'unknown';
}

function storeRow(pd: PdContext, store: StoreInfo): StoreRow {
  const { meta, stats } = store;
  const seconds = (stats?.interval?.endTimestamp ?? 0) - (stats?.interval?.startTimestamp ?? 0);
  const seen = { ...pd.cluster.stores.view(store), state: pd.cluster.stores.reportedState(store) };
  // The last rates of a store that has stopped sending heartbeats are stale.
  const isSilent = seen.state === 'Disconnected' || seen.state === 'Down';
  const rate = (amount = 0): number => (isSilent || seconds <= 0 ? 0 : amount / seconds);
  const load = pd.cluster.regions.tree.byStore.loadOf(meta.id);
  const holders = Object.entries(decodeStoreReport(stats?.opLatencies).load?.memoryHolders ?? {});
  return {
    id: meta.id,
    address: meta.address,
    state: seen.state,
    labels: meta.labels.map(({ key, value }) => `${key}=${value}`),
    version: releaseOf(store),
    load: isSilent ? undefined : pd.cluster.load.latest(meta.id),
    memoryHolders: holders.map(([name, bytes]) => ({ name, bytes })).sort((a, b) => b.bytes - a.bytes),
    capacityBytes: seen.capacityBytes,
    availableBytes: seen.availableBytes,
    usedBytes: seen.usedBytes,
    regions: load.regions,
    leaders: load.leaders,
    readBytes: rate(stats?.bytesRead),
    writtenBytes: rate(stats?.bytesWritten),
    slowScore: seen.slowScore,
    startedMs: (stats?.startTime ?? 0) * 1000,
    silentMs: seen.silentMs,
    ...(seen.state === 'Offline' ? { leaving: leaving(pd, meta.id) } : {}),
  };
}

/** Strips the region-specific operator from an explanation, so that regions with the same cause are grouped. */
function sameForAll(why: string): string {
  return why.replace(/^.*\{.*\} waits: /s, 'the operator is waiting because ');
}

/** Reports why regions remain on a store that is being removed: the checkers' explanations, most frequent first. */
function leaving(pd: PdContext, storeId: number): Leaving {
  const { tree } = pd.cluster.regions;
  const reasons = new Map<string, { readonly kind: Explanation['kind']; regions: number; readonly example: number }>();
  const ids = (['leader', 'follower', 'pending', 'learner'] as const).flatMap((standing) =>
    tree.byStore.regionsOf(storeId, standing).slice(0, MAX_EXPLAINED),
  );
  for (const id of ids.slice(0, MAX_EXPLAINED)) {
    const region = tree.byId(id);
    if (region === undefined) continue;
    const running = pd.scheduling.operators.of(id);
    const { kind, why: text } = running === undefined ? pd.scheduling.explain(region) : moving(pd, running);
    const why = sameForAll(text);
    const reason = reasons.get(why) ?? { kind, regions: 0, example: id };
    reason.regions++;
    reasons.set(why, reason);
  }
  const { done = 0, mibPerSecond = 0, leftSeconds } = pd.cluster.drains.of(storeId) ?? {};
  return {
    done,
    mibPerSecond,
    ...(leftSeconds === undefined ? {} : { leftSeconds }),
    reasons: [...reasons].map(([why, reason]) => ({ why, ...reason })).sort((a, b) => b.regions - a.regions),
    isSample: ids.length > MAX_EXPLAINED,
  };
}

/** Describes the target of an operator, and whether that store is available. */
function moving(pd: PdContext, { steps }: Operator): Explanation {
  const target = steps.find((step) => step.kind === 'add-learner')?.storeId;
  const store = target === undefined ? undefined : pd.cluster.stores.get(target);
  if (store === undefined) return { kind: 'moving', why: 'being moved' };
  const state = pd.cluster.stores.reportedState(store);
  if (state === 'Up') return { kind: 'moving', why: `being moved to store ${target}` };
  return { kind: 'blocked', why: `waiting for store ${target}, which is ${state}` };
}

function traffic(pd: PdContext): Overview['traffic'] {
  const nowMs = pd.clock.wallMs();
  // Regions report once a minute, so the traffic of the last minute is not known yet.
  const columns = pd.cluster.traffic.totals(nowMs).filter(({ endMs }) => endMs < nowMs - REPORT_MS);
  const rates = (metric: Metric): number[] =>
    columns.map(({ totals, startMs, endMs }) => {
      return Math.round(((totals[METRICS.indexOf(metric)] ?? 0) * 1000) / (endMs - startMs));
    });
  return { times: columns.map(({ endMs }) => endMs), read: rates('readBytes'), written: rates('writtenBytes') };
}

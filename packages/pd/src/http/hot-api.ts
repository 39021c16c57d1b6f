/**
 * HTTP routes for hot spots. The flows of stores and peers come from their latest heartbeats. `hot_degree` is the
 * number of heartbeats for which a peer has been hot.
 */
import { isoTime, toHex } from '@tessera/base';
import type { HotRecord } from '../cluster/hot-history.ts';
import { type HotPeer, hotPeers } from '../cluster/hot-peers.ts';
import { readQueries, writeQueries } from '../cluster/region-info.ts';
import type { PdContext } from '../context.ts';
import type { Routes } from '../port/router.ts';
import { Body } from './body.ts';
import { V1 } from './member-api.ts';

export function registerHotApi(router: Routes, pd: PdContext): void {
  for (const kind of ['read', 'write'] as const) {
    router.on('GET', `${V1}/hotspot/regions/${kind}`, async (request) => {
      const stores = new Set(request.query.getAll('store_id').map(Number));
      const hot = await hotPeers(kind, pd.cluster.regions.tree, pd.cluster.stores.all(), pd.tasks);
      const wanted = stores.size === 0 ? hot : hot.filter(({ storeId }) => stores.has(storeId));
      const degree = ({ storeId, region }: HotPeer): number =>
        pd.cluster.heat.peer(kind, storeId, region.meta.id)?.degree ?? 0;
      const leaders = wanted.filter(({ isLeader }) => isLeader);
      return { as_peer: byStore(wanted, degree), as_leader: byStore(leaders, degree) };
    });
  }
  registerHistory(router, pd);
  registerBuckets(router, pd);
  router.on('GET', `${V1}/hotspot/stores`, () => storeFlows(pd));
}

/** Serves the hot-region history. Each filter is a list of values, and an empty filter matches all records. */
function registerHistory(router: Routes, pd: PdContext): void {
  const filters: Readonly<Record<string, keyof HotRecord>> = {
    region_ids: 'region_id',
    store_ids: 'store_id',
    peer_ids: 'peer_id',
    is_leaders: 'is_leader',
    is_learners: 'is_learner',
    hot_region_type: 'hot_region_type',
  };
  router.on('GET', `${V1}/hotspot/regions/history`, (request) => {
    const json = request.json();
    const body = new Body(json);
    const from = body.has('start_time') ? body.number('start_time') : 0;
    const to = body.has('end_time') ? body.number('end_time') : pd.clock.wallMs();
    const wanted = Object.entries(filters).flatMap(([name, field]) => {
      const values = (json as Record<string, unknown>)[name];
      return Array.isArray(values) && values.length > 0 ? [[field, values] as const] : [];
    });
    const records = pd.hotHistory.between(from, to);
    return {
      history_hot_region: records.filter((record) => wanted.every(([field, values]) => values.includes(record[field]))),
    };
  });
}

/** Serves the hot buckets. Only stores with `coprocessor.enable-region-bucket` report buckets. */
function registerBuckets(router: Routes, pd: PdContext): void {
  router.on('GET', `${V1}/hotspot/buckets`, ({ query }) => {
    const degree = pd.settings.current['schedule.hot-region-cache-hits-threshold'];
    const hot = pd.hotBuckets.hot(degree, new Set(query.getAll('region_id').map(Number)));
    const shown = [...hot].map(([id, buckets]) => [
      id,
      buckets.map(({ startKey, endKey, ...bucket }) => ({
        start_key: toHex(startKey),
        end_key: toHex(endKey),
        hot_degree: bucket.degree,
        read_bytes: bucket.readBytes,
        read_keys: bucket.readKeys,
        write_bytes: bucket.writeBytes,
        write_keys: bucket.writeKeys,
      })),
    ]);
    return Object.fromEntries(shown);
  });
}

interface HotStore {
  store_bytes: number;
  store_keys: number;
  store_query: number;
  total_flow_bytes: number;
  total_flow_keys: number;
  total_flow_query: number;
  regions_count: number;
  readonly statistics: Record<string, unknown>[];
}

/** Groups hot peers by store, preserving their order. */
function byStore(peers: readonly HotPeer[], degree: (peer: HotPeer) => number): Record<number, HotStore> {
  const stores: Record<number, HotStore> = {};
  for (const peer of peers) {
    const { storeId, region, bytes, keys, queries } = peer;
    let store = stores[storeId];
    if (store === undefined) {
      store = {
        store_bytes: 0,
        store_keys: 0,
        store_query: 0,
        total_flow_bytes: 0,
        total_flow_keys: 0,
        total_flow_query: 0,
        regions_count: 0,
        statistics: [],
      };
      stores[storeId] = store;
    }
    // These totals cover only the hot peers. /hotspot/stores has the full load of each store.
    store.store_bytes = store.total_flow_bytes += bytes;
    store.store_keys = store.total_flow_keys += keys;
    store.store_query = store.total_flow_query += queries;
    store.regions_count++;
    store.statistics.push({
      store_id: storeId,
      stores: region.meta.peers.map((each) => each.storeId),
      is_leader: peer.isLeader,
      is_learner: peer.isLearner,
      region_id: region.meta.id,
      hot_degree: degree(peer),
      flow_bytes: bytes,
      flow_keys: keys,
      flow_query: queries,
      anti_count: 0,
      last_update_time: isoTime(peer.atSeconds * 1000),
    });
  }
  return stores;
}

/** Returns the bytes, keys and queries per second of each store. */
function storeFlows(pd: PdContext): Record<string, Record<number, number>> {
  const flows: Record<string, Record<number, number>> = {
    'bytes-write-rate': {},
    'bytes-read-rate': {},
    'keys-write-rate': {},
    'keys-read-rate': {},
    'query-write-rate': {},
    'query-read-rate': {},
  };
  for (const { meta, stats } of pd.cluster.stores.all()) {
    const seconds = (stats?.interval?.endTimestamp ?? 0) - (stats?.interval?.startTimestamp ?? 0);
    if (stats === undefined || seconds <= 0) continue;
    const set = (name: string, amount: number): void => {
      const byStore = flows[name];
      if (byStore !== undefined) byStore[meta.id] = amount / seconds;
    };
    set('bytes-write-rate', stats.bytesWritten);
    set('bytes-read-rate', stats.bytesRead);
    set('keys-write-rate', stats.keysWritten);
    set('keys-read-rate', stats.keysRead);
    set('query-write-rate', writeQueries(stats.queryStats));
    set('query-read-rate', readQueries(stats.queryStats));
  }
  return flows;
}

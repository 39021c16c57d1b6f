/** Assembles the change feed of a store. */

import { apiOf } from '../../config/storage-api.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import type { ResolvedTs } from '../resolved-ts/resolved-ts.ts';
import { ChangeFeed, type ChangeFeedConfig } from './change-feed.ts';

export function openChangeFeed(host: ServiceHost, resolvedTs: ResolvedTs): ChangeFeed {
  const { env, online, log: parent, observers, ident, server, storages, parts } = host;
  const { store, kv } = host.replication;
  const config: ChangeFeedConfig = {
    minTsIntervalMs: 0,
    scansMax: 0,
    pendingScansMax: 0,
    scanBytesPerSecond: 0,
    bufferBytesMax: 0,
  };
  online.subscribe((changed) => {
    config.minTsIntervalMs = changed['cdc.min-ts-interval'];
    config.scansMax = changed['cdc.incremental-scan-concurrency'];
    config.pendingScansMax = changed['cdc.incremental-scan-concurrency-limit'];
    config.scanBytesPerSecond = changed['cdc.incremental-scan-speed-limit'] || Number.POSITIVE_INFINITY;
    config.bufferBytesMax = host.memory.sizeWithin('cdc.sink-memory-quota', 1 / 4);
  });
  const { txn, flow, ranges, history, timestamp } = storages;
  const log = parent.child({ name: 'change-feed' });
  const feed = new ChangeFeed({
    clock: env.clock,
    log,
    clusterId: ident.clusterId,
    history,
    api: apiOf(online.current),
    store,
    kv,
    txn,
    resolvedTs,
    timestamp,
    config,
    streams: host.requests.streams,
    ranges,
    memory: host.memory.changes,
    heldBytes: () => flow.waitingBytes,
    tasks: env.tasks,
  });
  feed.register(server);
  host.requests.fence.paused.install(() => feed.hurry());
  observers.addIsolated(feed);
  parts.defer(async () => feed.close());
  return feed;
}

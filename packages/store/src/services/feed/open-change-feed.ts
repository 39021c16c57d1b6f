/** Assembles the change feed of a store. */
import type { Logger } from '@tessera/base';
import type { Disk, Env } from '@tessera/env';
import type { GrpcServerApi } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import type { OnlineConfig } from '../../config/online-config.ts';
import { apiOf } from '../../config/storage-api.ts';
import type { Observers } from '../../core/common/observers.ts';
import type { Replication } from '../../core/raft/replication.ts';
import type { RangeDeleter } from '../../core/range-deletion/range-deleter.ts';
import type { OpenedStorages } from '../../core/rpc/storages.ts';
import type { ResolvedTs } from '../resolved-ts/resolved-ts.ts';
import { ChangeFeed, type ChangeFeedConfig } from './change-feed.ts';
import { LoadedFile } from './loaded-file.ts';

export interface ChangeFeedParts {
  readonly env: Pick<Env, 'clock' | 'tasks'>;
  readonly online: OnlineConfig;
  readonly log: Logger;
  readonly observers: Observers;
  readonly pd: PdClient;
  readonly ident: { readonly clusterId: bigint };
  readonly encryption: { readonly disk: Disk };
}

export interface ChangeFeedSurroundings {
  readonly server: GrpcServerApi;
  readonly resolvedTs: ResolvedTs;
  readonly storages: OpenedStorages & { readonly ranges: RangeDeleter };
  readonly streams: Set<{ stop(): void }>;
}

/** Disposing of `parts` closes the change feed. */
export function openChangeFeed(
  { env, pd, online, log: parent, observers, ident, encryption }: ChangeFeedParts,
  { store, kv }: Replication,
  { server, resolvedTs, storages, streams }: ChangeFeedSurroundings,
  parts: AsyncDisposableStack,
): ChangeFeed {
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
    config.scanBytesPerSecond = changed['cdc.incremental-scan-speed-limit'];
    config.bufferBytesMax = changed['cdc.sink-memory-quota'];
  });
  const { txn, flow, ranges, timestamp } = storages;
  const log = parent.child({ name: 'change-feed' });
  const loadedFile = new LoadedFile(encryption.disk, `${online.current['storage.data-dir']}/loaded-ranges.json`, log);
  const feed = new ChangeFeed({
    clock: env.clock,
    log,
    clusterId: ident.clusterId,
    loadedFile,
    pd,
    api: apiOf(online.current),
    store,
    kv,
    txn,
    resolvedTs,
    timestamp,
    config,
    streams,
    ranges,
    heldBytes: () => flow.waitingBytes,
    defer: (task) => env.tasks.defer(task),
  });
  feed.register(server);
  observers.addIsolated(feed);
  parts.defer(async () => {
    feed.close();
    await loadedFile.finished();
  });
  return feed;
}

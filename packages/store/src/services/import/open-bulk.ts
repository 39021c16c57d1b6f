/** Sets up the import and backup services of a starting store. */
import { Cancellation } from '@tessera/env';
import type { GrpcServerApi } from '@tessera/grpc';
import { family } from '@tessera/profiling/metrics';
import { DiskUsage } from '@tessera/proto/disk_usage';
import { engineKeyBytesMax } from '../../config/engine-options.ts';
import { apiOf } from '../../config/storage-api.ts';
import type { PeerStreams } from '../../core/common/peer-streams.ts';
import type { Replicated } from '../../core/raft/replicate.ts';
import type { OpenedStorages } from '../../core/rpc/storages.ts';
import type { StoreContext } from '../../core/store-context.ts';
import { BackupService, type LocalPeer } from '../backup/backup-service.ts';
import { pauseMetrics, registerVolumePreparation } from '../backup/volume-preparation.ts';
import type { LogBackup } from '../log-backup/log-backup.ts';
import { CleanUp } from './clean-up.ts';
import { DiskSpaceNotEnough } from './import-error.ts';
import { ImportService } from './import-service.ts';
import { SstBufferPool } from './sst-buffer-pool.ts';
import { SstValidator } from './sst-validation.ts';

export interface BulkParts {
  readonly server: GrpcServerApi;
  /** Calls that a stopping store does not wait for. */
  readonly peerStreams: PeerStreams;
  readonly storages: OpenedStorages;
  readonly logBackup: LogBackup | undefined;
}

export function openBulk(storeContext: StoreContext, replicated: Replicated, parts: BulkParts): void {
  openImports(storeContext, replicated, parts);
  openBackups(storeContext, replicated, parts);
}

function openImports(
  { env, encryption, online, log: parent, parts, background }: StoreContext,
  { store, kv, engine, imports }: Replicated,
  { server, peerStreams, storages, logBackup }: BulkParts,
): void {
  const { clock, tasks, helpers, memory } = env;
  const cancellation = new Cancellation();
  const log = parent.child({ name: 'import' });
  const { disk } = encryption;
  const replicaOf = (regionId: number) => store.peers.get(regionId);
  const isDiskFull = (): boolean => store.space.usage !== DiskUsage.Normal;
  const flush = (): Promise<void> => engine.flush({ inBackground: true });
  const buffers = new SstBufferPool(disk);
  const rules = { api: apiOf(online.current), keyBytesMax: engineKeyBytesMax(online.current) };
  // Raw writes in API V2 use prefetched timestamps. Those may be older than an imported version, which would then hide
  // every write to its key that follows the import.
  const flushCausalTs = async (): Promise<unknown> => rules.api === 'V2' && (await storages.timestamp());
  const cleanUp = new CleanUp(
    { clock, log, files: imports, buffers, replicaOf, isDiskFull, flush },
    online.current['raftstore.cleanup-import-sst-interval'],
  );
  const service = new ImportService({
    clock,
    tasks,
    log,
    kv,
    engine,
    disk,
    outside: env.disk,
    background,
    helpers,
    memory,
    cancellation,
    files: imports,
    buffers,
    rules,
    api: rules.api,
    validator: new SstValidator(disk, tasks, rules),
    streams: peerStreams,
    regionOf: (regionId) => replicaOf(regionId)?.region,
    checkSpace: () => {
      if (isDiskFull()) throw new DiskSpaceNotEnough();
    },
    removeReplaced: (files) => cleanUp.removeReplaced(files),
    refusalOf: (regionId) => logBackup?.rejectionOfSsts(regionId),
    ingested: async (regionId, metas) => {
      await flushCausalTs();
      return await logBackup?.takeTables(regionId, metas);
    },
    applied: flushCausalTs,
    modeTimeoutMs: online.current['import.import-mode-timeout'],
    level0FilesMax: () => online.current['storage.flow-control.l0-files-threshold'],
    modeChanged: (isImporting) => {
      storages.flow.controller.ignoresCompactions = isImporting;
    },
  });
  service.register(server);
  background.more.push(() => {
    // TiDB Lightning reads the mode from this metric: a limit of 0 means import mode.
    const limit = online.current['storage.flow-control.hard-pending-compaction-bytes-limit'];
    return family('tikv_config_rocksdb', 'gauge', 'Engine settings. The pending compaction limit is 0 in import mode', [
      ['cf="default",name="hard_pending_compaction_bytes_limit"', service.mode.isImporting ? 0 : limit],
    ]);
  });
  parts.defer(async () => {
    cancellation.cancel();
    service.mode.close();
    await cleanUp.close();
  });
}

function openBackups(
  { env, online, ident, log, background, clusterState }: StoreContext,
  { store, kv, engine }: Replicated,
  { server, peerStreams, storages }: BulkParts,
): void {
  const api = apiOf(online.current);
  const { txn, timestamp, resources } = storages;
  const peers = (): LocalPeer[] =>
    store.regions.peers.flatMap(({ region, peerId, isLeader }) => {
      const peer = region.peers.find(({ id }) => id === peerId);
      return peer === undefined ? [] : [{ region, peer, isLeader }];
    });
  new BackupService({
    clock: env.clock,
    tasks: env.tasks,
    random: env.random,
    disk: env.disk,
    background,
    resources,
    kv,
    engine,
    txn,
    api,
    peers,
    storeId: ident.storeId,
    clusterId: ident.clusterId,
    log: log.child({ name: 'backup' }),
    fileBytes: () => online.current['backup.sst-max-size'],
    flushCausalTs: async () => (api === 'V2' ? await timestamp() : undefined),
    streams: peerStreams,
  }).register(server);
  // A store that is restored from the snapshot must learn from PD that it is in snapshot recovery.
  const onPrepare = (): void => void clusterState.update({ needsPd: 'its data may be from a volume snapshot' });
  registerVolumePreparation(server, { clock: env.clock, store, streams: peerStreams, onPrepare });
  background.more.push(() => pauseMetrics(store.pause, env.clock.wallMs()));
}

/** What moves data in bulk into and out of a store that is being put together: imports and backups. */
import { Cancellation } from '@tessera/env';
import type { GrpcServerFace } from '@tessera/grpc';
import { BackupService, type LocalPeer } from '../backup/backup-service.ts';
import { pauseMetrics, registerVolumePreparation } from '../backup/volume-preparation.ts';
import type { Building } from '../building.ts';
import { apiOf } from '../config/storage-api.ts';
import type { LogBackup } from '../log-backup/log-backup.ts';
import type { Replicated } from '../raft/replicate.ts';
import type { PeerStreams } from '../service/peer-streams.ts';
import type { OpenedStorages } from '../service/storages.ts';
import { CleanUp } from './clean-up.ts';
import { ImportService } from './import-service.ts';
import { TableRooms } from './table-rooms.ts';

export interface BulkParts {
  readonly server: GrpcServerFace;
  /** Calls that a stopping store does not wait for. */
  readonly peerStreams: PeerStreams;
  readonly storages: OpenedStorages;
  readonly logBackup: LogBackup | undefined;
}

export function openBulk(building: Building, replicated: Replicated, parts: BulkParts): void {
  openImports(building, replicated, parts);
  openBackups(building, replicated, parts);
}

function openImports(
  { env, encryption, online, log: parent, parts, background }: Building,
  { store, kv, engine, imports }: Replicated,
  { server, peerStreams, storages, logBackup }: BulkParts,
): void {
  const { clock, tasks, random, helpers, memory } = env;
  const cancellation = new Cancellation();
  const log = parent.child({ name: 'import' });
  const regionOf = (regionId: number) => store.peers.get(regionId)?.region;
  const rooms = new TableRooms(encryption.disk);
  const service = new ImportService({
    ...{
      clock,
      tasks,
      random,
      log,
      kv,
      engine,
      regionOf,
      outside: env.disk,
      background,
      helpers,
      memory,
      cancellation,
    },
    ...{ disk: encryption.disk, files: imports, rooms, api: apiOf(online.current), streams: peerStreams },
    refusalOf: (regionId) => logBackup?.refusalOfTables(regionId),
    ingested: async (regionId, metas) => await logBackup?.takeTables(regionId, metas),
    modeTimeoutMs: online.current['import.import-mode-timeout'],
    level0FilesMax: () => online.current['storage.flow-control.l0-files-threshold'],
    modeChanged: (isImporting) => {
      storages.flow.controller.ignoresCompactions = isImporting;
    },
  });
  service.register(server);
  const flush = (): Promise<void> => engine.flush({ inBackground: true });
  const interval = online.current['raftstore.cleanup-import-sst-interval'];
  const cleanUp = new CleanUp({ clock, log, files: imports, rooms, regionOf, flush }, interval);
  parts.defer(async () => {
    cancellation.cancel();
    service.mode.close();
    await cleanUp.close();
  });
}

function openBackups(
  { env, online, ident, log, background }: Building,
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
    ...{ clock: env.clock, tasks: env.tasks, random: env.random, disk: env.disk },
    ...{ background, resources, kv, engine, txn, api, peers, storeId: ident.storeId, clusterId: ident.clusterId },
    log: log.child({ name: 'backup' }),
    fileBytes: () => online.current['backup.sst-max-size'],
    flushCausalTs: async () => (api === 'V2' ? await timestamp() : undefined),
    streams: peerStreams,
  }).register(server);
  registerVolumePreparation(server, { clock: env.clock, store, streams: peerStreams });
  background.more.push(() => pauseMetrics(store.pause, env.clock.wallMs()));
}

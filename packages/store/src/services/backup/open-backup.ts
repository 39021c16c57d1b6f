/** Sets up the backup service of a starting store, and the preparation for volume snapshots. */
import { apiOf } from '../../config/storage-api.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import { BackupService, type LocalPeer } from './backup-service.ts';
import { pauseMetrics, registerVolumePreparation } from './volume-preparation.ts';

export function openBackup(host: ServiceHost): void {
  const { env, online, ident, log, background, clusterState, server, peerStreams, storages } = host;
  const { store, kv, engine } = host.replication;
  const api = apiOf(online.current);
  const { txn, timestamp, resources } = storages;
  const peers = (): LocalPeer[] =>
    store.replicas.inKeyOrder().flatMap(({ region, peerId, isLeader }) => {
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
    fileBytes: () => host.memory.sizeWithin('backup.sst-max-size', 1 / 8),
    memory: host.memory.jobs,
    flushCausalTs: async () => (api === 'V2' ? await timestamp() : undefined),
    streams: peerStreams,
  }).register(server);
  // A store that is restored from the snapshot must learn from PD that it is in snapshot recovery.
  const onPrepare = (): void => void clusterState.update({ needsPd: 'its data may be from a volume snapshot' });
  registerVolumePreparation(server, { clock: env.clock, store, streams: peerStreams, onPrepare });
  background.more.push(() => pauseMetrics(store.pause, env.clock.wallMs()));
}

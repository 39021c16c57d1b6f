/** Assembles the request path: the storages, the gRPC server, and the methods that every store serves. */
import { Hook } from '@tessera/base';
import type { GrpcServer } from '@tessera/grpc';
import { storeIdentity } from '@tessera/grpc';
import { PeerStreams } from '../common/peer-streams.ts';
import { WriteFence } from '../common/write-fence.ts';
import { connectDeadlockDetection } from '../deadlock/deadlock-detection.ts';
import type { StoreHistory } from '../history/store-history.ts';
import { RequestMetrics } from '../metrics/request-metrics.ts';
import { registerRaftService } from '../raft/raft-service.ts';
import type { Replicated } from '../raft/replicate.ts';
import type { StoreContext } from '../store-context.ts';
import { type CommandTargets, keyCountOf } from './command.ts';
import { Forwarder } from './forwarder.ts';
import { newGrpcServer } from './grpc-server.ts';
import { Health } from './health.ts';
import { openHistory } from './open-history.ts';
import { openSlowLog } from './open-slow-log.ts';
import type { ServiceContext } from './service-context.ts';
import { type OpenedStorages, openStorages } from './storages.ts';
import { registerTikvService } from './tikv-service.ts';

export interface Rpc {
  readonly server: GrpcServer;
  readonly context: ServiceContext;
  readonly peerStreams: PeerStreams;
  readonly storages: OpenedStorages & CommandTargets & { readonly history: StoreHistory };
}

export function openRpc(storeContext: StoreContext, replication: Replicated): Rpc {
  const { env, online, ident, log, pd, credentials, users, parts, background } = storeContext;
  const { store } = replication;
  const { clock, tasks } = env;
  const config = online.current;
  const forwarder = new Forwarder({
    ...env,
    log,
    credentials,
    connectionsMax: config['server.forward-max-connections-per-address'],
    storeAddresses: async () => (await pd.getAllStores({ excludeTombstoneStores: true })).map((one) => one.address),
  });
  parts.defer(async () => forwarder.close());
  const opened = openStorages(storeContext, replication, parts);
  const storages = { ...opened, ...openHistory(storeContext, replication, opened) };
  users?.stores.serveLocally(ident.storeId, storages.txn);
  const server = newGrpcServer(
    env,
    config,
    storeContext.memory.grpc,
    log,
    users?.grpc,
    storeContext.certificates?.allowedNames,
  );
  server.identity = storeIdentity(ident.storeId);
  const fence = new WriteFence({ clock, log, pd, clusterState: storeContext.clusterState });
  parts.defer(async () => fence.close());
  fence.register(server, () => storages.history.refreshRestores());
  const context: ServiceContext = {
    clusterId: ident.clusterId,
    storeId: ident.storeId,
    ...storages,
    metrics: new RequestMetrics(clock, openSlowLog(storeContext)),
    health: new Health(ident.storeId, clock),
    fence,
    memory: storeContext.memory.grpc,
    forwarder,
    gate: users?.grpc,
    clock,
    tasks,
    feedbackIntervalMs: config['server.health-feedback-interval'],
    streams: new Set(),
    listeners: [],
    metering: new Hook(),
    safeTsOfRange: new Hook(),
    queried: (command, request) => {
      const regionId = request.context?.regionId ?? 0;
      const count = command.readsKeys ? keyCountOf(request) : 1;
      store.commands.countQuery(regionId, command.query, count);
      for (const listener of context.listeners) listener(command, request, regionId);
    },
  };
  online.subscribe((changed) => {
    context.feedbackIntervalMs = changed['server.health-feedback-interval'];
  });
  context.health.register(server);
  store.diskFailover.onEvacuated((isEvacuated) => {
    context.health.setEvacuated(isEvacuated);
    // Commands that wait for a read from the disk would never get a response.
    if (isEvacuated) for (const stream of context.streams) stream.abortPending?.('the disk of the store is stalled');
  });
  registerTikvService(server, context);
  const linkOptions = { ...env, log, credentials, pd, storeId: ident.storeId };
  const peerStreams = new PeerStreams();
  const deadlockLink = connectDeadlockDetection(server, storages.txn.detector, peerStreams, linkOptions);
  parts.defer(async () => deadlockLink.close());
  registerRaftService(server, {
    store: () => store,
    thresholds: replication.thresholds,
    log: log.child({ name: 'raft-server' }),
    get snapshotsMax(): number {
      return online.current['server.concurrent-recv-snap-limit'];
    },
    peerStreams,
    background,
  });
  return { server, context, peerStreams, storages };
}

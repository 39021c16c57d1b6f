/** Sets up replication at startup: the transport to other stores, and the regions of this store. */

import { endsWithin, inlineCompressor } from '@tessera/env';
import type { GrpcClient } from '@tessera/grpc';
import { gcSafePoints } from '@tessera/pd-client';
import type { ImportedTables, RaftStoreApi } from '@tessera/raftstore';
import { messageEncoding } from '../../config/effective-config.ts';
import { apiOf } from '../../config/storage-api.ts';
import type { KnownStore } from '../common/cluster-state.ts';
import { isPdUnreachable } from '../common/pd-errors.ts';
import { knownStoreOf } from '../common/store-kinds.ts';
import type { StoreContext } from '../store-context.ts';
import { RaftTransport, type RaftTransportStats } from './raft-transport.ts';
import { openReplication, type Replication } from './replication.ts';
import { ThresholdKeeper } from './threshold-keeper.ts';

export interface Replicated extends Replication {
  /** Returns a client of another store. */
  clientOf(storeId: number): Promise<GrpcClient>;
  /** Statistics of the messages sent to other stores. */
  readonly sent: RaftTransportStats;
  readonly thresholds: ThresholdKeeper;
}

/** The timeout for looking up the address of a store in PD. */
const LOOKUP_MS = 2000;
/** How long PD may take to confirm a known address before that address is used. */
const REFRESH_MS = 500;
/** The timeout for fetching the GC safe points from PD. */
const SAFE_POINT_MS = 5000;

/** `stores` are the stores that are registered with PD, or were when this store last reached it. */
export async function replicate(
  storeContext: StoreContext,
  stores: readonly KnownStore[],
  imports: ImportedTables,
): Promise<Replicated> {
  const { env, encryption, log, credentials, pd, options, parts } = storeContext;
  const { network, clock, tasks } = env;
  let raftstore: RaftStoreApi | undefined;
  const addresses = new Map(stores.map((store) => [store.id, store.address]));
  const lookUp = async (storeId: number): Promise<void> => {
    const { store } = await pd.getStore(storeId, { timeoutMs: LOOKUP_MS });
    const known = knownStoreOf(store);
    raftstore?.remoteStores.described(storeId, known.kind);
    addresses.set(storeId, known.address);
    storeContext.clusterState.learnStore(known);
  };
  const addressOf = async (storeId: number): Promise<string> => {
    if (addresses.has(storeId)) {
      // Replication must not depend on PD: while PD is down, the last known address is used.
      await endsWithin(clock, REFRESH_MS, lookUp(storeId).catch(ignoreUnreachable));
    } else await lookUp(storeId);
    return addresses.get(storeId) ?? '';
  };
  const encoding = messageEncoding(storeContext.config);
  const fromBytes = storeContext.config['server.grpc-min-message-size-to-compress'];
  const thresholds = new ThresholdKeeper(
    () => gcSafePoints(pd, apiOf(storeContext.online.current) === 'V2', { timeoutMs: SAFE_POINT_MS }),
    options.embedded === undefined ? storeContext.clusterState : undefined,
  );
  const transport = new RaftTransport({
    thresholds,
    network,
    clock,
    tasks,
    credentials,
    addressOf,
    compression: encoding && { encoding, fromBytes, compressor: env.compressor ?? inlineCompressor },
    unsent: storeContext.memory.raftMessages,
    log: log.child({ name: 'raft-client' }),
  });
  parts.defer(async () => transport.close());
  const parted = { ...storeContext, env: { ...env, disk: encryption.disk }, transport, engine: options.engine };
  const others = stores.filter(({ id }) => id !== storeContext.ident.storeId);
  const otherStores = new Map(others.map((store) => [store.id, store.kind]));
  const opened = await openReplication(
    { ...parted, imports, otherStores, isEmbedded: options.embedded !== undefined },
    parts,
  );
  raftstore = opened.store;
  return { ...opened, thresholds, sent: transport.stats, clientOf: (storeId) => transport.clientOf(storeId) };
}

function ignoreUnreachable(error: unknown): void {
  if (!isPdUnreachable(error)) throw error;
}

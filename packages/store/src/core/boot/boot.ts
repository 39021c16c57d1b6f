/**
 * The store's startup handshake with PD, in TiKV's order: connect, check the cluster id, check for snapshot recovery,
 * fetch one timestamp, establish the identity, bootstrap the first region, PutStore. Each step can be repeated after a
 * crash, because nothing is reported to PD before it is durable on this store.
 */

import { EMPTY_BYTES } from '@tessera/base';
import { type Disk, sleep } from '@tessera/env';
import type { Credentials } from '@tessera/grpc';
import { PdClient, type PdClientOptions, PdError, STORE_CALLER_ID } from '@tessera/pd-client';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { DRAutoSyncState } from '@tessera/proto/replication_modepb';
import type { StoreConfig } from '../../config/items.ts';
import type { ClusterFacts } from '../common/cluster-state.ts';
import { isPdSuperseded, isPdUnreachable } from '../common/pd-errors.ts';
import { readIdent, regionOf, StoreError, type StoreIdent, writeIdent } from '../common/store-ident.ts';
import { gitHashForPd } from '../common/store-kinds.ts';
import type { BootOptions } from '../store-context.ts';

/**
 * Retries `call` every `pd.retry-interval`, up to `pd.retry-max-count` times, while PD is unreachable. Any response
 * from PD is final. Aborting the startup cancels the wait immediately, even during a call.
 */
export async function retryWhilePdIsDown<T>(
  options: BootOptions,
  what: string,
  call: (abortable: { readonly signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  const { config, env, signal, log } = options;
  const attemptsMax = config['pd.retry-max-count'] < 0 ? Number.POSITIVE_INFINITY : config['pd.retry-max-count'] + 1;
  for (let attempt = 1; ; attempt++) {
    signal.throwIfAborted();
    try {
      return await call({ signal });
    } catch (error) {
      if (!isPdUnreachable(error) || attempt >= attemptsMax) throw error;
      if ((attempt - 1) % config['pd.retry-log-every'] === 0) {
        log.warn?.(`${what}: PD is unreachable, retrying`, { attempt, endpoints: config['pd.endpoints'], error });
      }
      await sleep(env.clock, config['pd.retry-interval'], signal);
    }
  }
}

/** With two attempts, a store that can start without PD waits for about four seconds, which covers a PD election. */
const RETRIES_BEFORE_STARTING_ALONE = 1;

/** If `knownClusterId` is given and PD is unreachable, returns a client that connects later. */
export async function connectPd(
  options: BootOptions,
  credentials: Credentials,
  hooks: Pick<PdClientOptions, 'onCall' | 'seen' | 'onGeneration'>,
  knownClusterId: bigint | undefined,
): Promise<{ readonly pd: PdClient; readonly isPdDown: boolean }> {
  const { env, config, log } = options;
  const clientOptions = { endpoints: config['pd.endpoints'], ...credentials, ...hooks, callerId: STORE_CALLER_ID };
  // The timeout is short, so that the retries happen in `retryWhilePdIsDown`, which counts and logs them.
  const timeoutMs = 2000;
  const pdEnv = { ...env, log: log.child({ name: 'pd-client' }) };
  const retries = knownClusterId === undefined ? config['pd.retry-max-count'] : RETRIES_BEFORE_STARTING_ALONE;
  const limited = { ...options, config: { ...config, 'pd.retry-max-count': retries } };
  for (;;) {
    try {
      const pd = await retryWhilePdIsDown(limited, 'connect', (abortable) =>
        PdClient.connect(pdEnv, clientOptions, { ...abortable, timeoutMs }),
      );
      return { pd, isPdDown: false };
    } catch (error) {
      if (knownClusterId === undefined || !isPdUnreachable(error)) throw error;
      if (!isPdSuperseded(error)) {
        log.warn?.('PD is unreachable: starting with the saved cluster state, and registering when PD returns');
        return { pd: PdClient.create(pdEnv, { ...clientOptions, clusterId: knownClusterId }), isPdDown: true };
      }
      // Clients may have timestamps from that PD, at which they would read old data.
      log.error?.('only a superseded PD responds: stop its members, and start the recovered PD', { error });
    }
  }
}

/**
 * Returns the store's identity if it may start while PD is down. It must have registered before under its present
 * address, which is the only one at which the other stores can reach it.
 */
export async function identForStartWithoutPd(
  { env, config, log }: BootOptions,
  { address, replication, needsPd }: ClusterFacts,
): Promise<StoreIdent | undefined> {
  const ident = address === '' ? undefined : await readIdent(env.disk, config['storage.data-dir']);
  if (ident === undefined || ident.region !== undefined || !ident.engineUsed) return undefined;
  let reason = needsPd;
  if (address !== (config['server.advertise-addr'] || config['server.addr']))
    reason = `it was registered as ${address}`;
  // A saved user list could contain tokens that were revoked while this store was down.
  else if (config['security.users']) reason = 'security.users needs the current list of users';
  // In any other state, PD may since have returned to synchronous replication, which this store would not enforce.
  else if (replication !== undefined && replication.state !== DRAutoSyncState.SYNC) {
    reason = 'DR auto-sync was not in the sync state';
  }
  if (reason === undefined) return ident;
  log.info?.('this store cannot start without PD', { reason });
  return undefined;
}

export interface Established {
  readonly ident: StoreIdent;
  /**
   * PD is marked for snapshot recovery: the data comes from a volume snapshot and must first be made consistent with
   * the other stores.
   */
  readonly isRecovering: boolean;
}

/** Loads this store's identity and checks it against PD's cluster, or allocates a new identity. */
export async function establishIdent(options: BootOptions, pd: PdClient, disk: Disk): Promise<Established> {
  const dataDir = options.config['storage.data-dir'];
  const clusterId = pd.clusterId;
  if (clusterId === 0n) throw new StoreError('KV:Pd:ClusterNotBootstraped', 'PD has no cluster id');
  const known = await readIdent(disk, dataDir);
  if (known !== undefined && known.clusterId !== clusterId) {
    const ids = `local cluster id ${known.clusterId}, PD's ${clusterId}`;
    throw new StoreError(
      'KV:Store:ClusterMismatch',
      `cluster ID mismatch: ${ids}: check pd.endpoints and the data directory ${dataDir}`,
    );
  }
  const isRecovering = await isSnapshotRecovering(options, pd);
  if (isRecovering && known === undefined) {
    throw new StoreError('KV:Store:SnapshotRecovery', `PD is marked for snapshot recovery, and ${dataDir} has no data`);
  }
  await retryWhilePdIsDown(options, 'timestamp', (abortable) => pd.getTimestamp(abortable));
  if (known !== undefined) return { ident: known, isRecovering };
  const storeId = await retryWhilePdIsDown(options, 'alloc store id', (abortable) => pd.allocId(1, abortable));
  const ident: StoreIdent = { clusterId, storeId, region: undefined, bootstrapped: false, engineUsed: false };
  await writeIdent(disk, dataDir, ident);
  return { ident, isRecovering };
}

export async function isSnapshotRecovering(options: BootOptions, pd: PdClient): Promise<boolean> {
  try {
    const { marked } = await retryWhilePdIsDown(options, 'snapshot recovery mark', (abortable) =>
      pd.call(pdpb.PD.IsSnapshotRecovering, {}, abortable),
    );
    return marked;
  } catch (error) {
    if (error instanceof PdError && error.kind === 'unimplemented') return false;
    throw error;
  }
}

/** Returns the stores that are registered with PD, except tombstones. */
export async function registeredStores(options: BootOptions, pd: PdClient): Promise<readonly metapb.Store[]> {
  if (!(await retryWhilePdIsDown(options, 'is bootstrapped', (abortable) => pd.isBootstrapped(abortable)))) return [];
  return await retryWhilePdIsDown(options, 'all stores', (abortable) =>
    pd.getAllStores({ excludeTombstoneStores: true, ...abortable }),
  );
}

/** Bootstraps the first region if the cluster is empty, then registers this store's address with PD. */
export async function joinCluster(
  options: BootOptions,
  pd: PdClient,
  disk: Disk,
  ident: StoreIdent,
  store: metapb.StoreInit,
): Promise<StoreIdent> {
  const joined = await bootstrapCluster(options, pd, disk, ident, store);
  try {
    await retryWhilePdIsDown(options, 'put store', (abortable) => pd.putStore(store, abortable));
  } catch (error) {
    if (!(error instanceof PdError && error.type === pdpb.ErrorType.STORE_TOMBSTONE)) throw error;
    const dataDir = options.config['storage.data-dir'];
    const text = `store ${ident.storeId} was removed from the cluster, so the data in ${dataDir} can no longer be used: start with an empty directory to add a new store`;
    throw new StoreError('KV:Store:Tombstone', text, { cause: error });
  }
  return joined;
}

async function bootstrapCluster(
  options: BootOptions,
  pd: PdClient,
  disk: Disk,
  ident: StoreIdent,
  store: metapb.StoreInit,
): Promise<StoreIdent> {
  const dataDir = options.config['storage.data-dir'];
  if (ident.bootstrapped) return ident;
  let prepared = ident;
  if (!(await retryWhilePdIsDown(options, 'is bootstrapped', (abortable) => pd.isBootstrapped(abortable)))) {
    if (prepared.region === undefined) {
      const id = await retryWhilePdIsDown(options, 'alloc region id', (abortable) => pd.allocId(1, abortable));
      const peerId = await retryWhilePdIsDown(options, 'alloc peer id', (abortable) => pd.allocId(1, abortable));
      prepared = { ...prepared, region: { id, peerId, confVer: 1, version: 1 } };
      await writeIdent(disk, dataDir, prepared);
    }
    await bootstrapFirst(options, pd, prepared, store);
  }
  if (prepared.region === undefined) return prepared;
  // Check which store bootstrapped the cluster. Our response may have been lost, or another store may have been faster.
  const first = await retryWhilePdIsDown(options, 'first region', (abortable) => pd.getRegion(EMPTY_BYTES, abortable));
  const ours = first?.region.id === prepared.region.id;
  const settled = { ...prepared, region: ours ? prepared.region : undefined, bootstrapped: ours };
  await writeIdent(disk, dataDir, settled);
  return settled;
}

async function bootstrapFirst(
  options: BootOptions,
  pd: PdClient,
  ident: StoreIdent,
  store: metapb.StoreInit,
): Promise<void> {
  if (ident.region === undefined) return;
  const region = regionOf(ident.storeId, ident.region);
  try {
    await retryWhilePdIsDown(options, 'bootstrap', (abortable) => pd.bootstrap(store, region, abortable));
    options.log.info?.('bootstrapped the cluster', { clusterId: ident.clusterId, region: region.id });
  } catch (error) {
    const lost = error instanceof PdError && error.type === pdpb.ErrorType.ALREADY_BOOTSTRAPPED;
    if (!lost) throw error;
  }
}

/** Builds the store metadata that is registered with PD. */
export function describeStore(
  storeId: number,
  config: StoreConfig,
  addresses: { readonly address: string; readonly statusAddress: string },
  startSeconds: number,
  version: { readonly version: string; readonly gitHash: string },
): metapb.StoreInit {
  return {
    id: storeId,
    address: addresses.address,
    peerAddress: addresses.address,
    statusAddress: addresses.statusAddress,
    state: metapb.StoreState.Up,
    labels: Object.entries(config['server.labels']).map(([key, value]) => ({ key, value })),
    version: version.version,
    gitHash: gitHashForPd(version.gitHash),
    startTimestamp: startSeconds,
    deployPath: config['storage.data-dir'],
  };
}

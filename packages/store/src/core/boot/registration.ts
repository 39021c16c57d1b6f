/**
 * Registers a store with PD once its data is open. A store that has started without PD does this in the background, and
 * then repeats the checks that it had to skip. If one fails, the store stops with the error that its start would have
 * had.
 */
import { decodeStoreReport } from '@tessera/codec/store-report';
import { sleep } from '@tessera/env';
import type * as metapb from '@tessera/proto/metapb';
import { isOnlyVoter, type RaftStoreApi } from '@tessera/raftstore';
import { reportedVersion } from '../common/reported-version.ts';
import { StoreError, type StoreIdent } from '../common/store-ident.ts';
import { knownStoreOf } from '../common/store-kinds.ts';
import type { BootOptions, StoreContext } from '../store-context.ts';
import { describeStore, isSnapshotRecovering, joinCluster, registeredStores, retryWhilePdIsDown } from './boot.ts';
import { rejectDuplicateStore } from './duplicate-store.ts';

/** Stores reconnect within a second, or within this time if an attempt to reach a machine that was down is pending. */
const EVIDENCE_MS = 3000;

export interface Registrant {
  readonly store: RaftStoreApi;
  readonly ident: StoreIdent;
  readonly address: string;
  readonly statusAddress: string;
}

/** Compares the data directory with what PD knows of this store. Call it before the first heartbeat. */
export async function checkForOlderCopy(
  context: StoreContext,
  store: RaftStoreApi,
  stores: readonly metapb.Store[],
): Promise<void> {
  const { pd, ident, clusterState } = context;
  const own = stores.find(({ id }) => id === ident.storeId);
  // The PD of an embedded database shares its directory, so both are always copied together.
  if (own === undefined || context.options.embedded !== undefined) return;
  const { startSeconds } = clusterState.facts;
  if (startSeconds > 0 && Number(own.startTimestamp) > startSeconds) {
    store.amnesia.onOlderCopy(
      `PD knows of a start at Unix time ${own.startTimestamp} that the directory does not record`,
    );
  }
  const { stats } = await retryWhilePdIsDown(context, 'own store', (abortable) => pd.getStore(own.id, abortable));
  store.amnesia.checkPosition(decodeStoreReport(stats?.opLatencies).logPosition, 'PD');
  // Registering replaces PD's evidence, so a loss must be on disk first.
  if (!store.amnesia.suspectsAllIds) return;
  await store.raftLog.flushed();
  await confirmOnlyVoters(context, store);
}

function regionsOfOnlyVoters({ replicas, storeId }: RaftStoreApi): metapb.Region[] {
  return [...replicas.all()].map(({ region }) => region).filter((region) => isOnlyVoter(region, storeId));
}

/**
 * Rejects if this store is an older copy from a time when it had the only voter for keys that have other voters now.
 * The regions are looked up by key, because they may have been split or merged since.
 */
export async function confirmOnlyVoters(context: StoreContext, store: RaftStoreApi): Promise<void> {
  for (const { id, startKey, endKey } of regionsOfOnlyVoters(store)) {
    const known = await retryWhilePdIsDown(context, 'regions', (abortable) =>
      context.pd.scanRegions(startKey, endKey, 0, abortable),
    );
    if (known.every(({ region }) => isOnlyVoter(region, store.storeId))) continue;
    throw new StoreError(
      'KV:Store:EngineLost',
      `${context.config['storage.data-dir']} is an older copy from before region ${id} had other voters: ` +
        'start the store with its current directory, or with --replace to get the data from the other stores',
    );
  }
}

/** In a start without PD, gives stores that the directory does not know the time to report that it is an older copy. */
export async function awaitOtherStores({ env, signal }: StoreContext, store: RaftStoreApi): Promise<void> {
  if (regionsOfOnlyVoters(store).length > 0) await store.amnesia.awaitEvidence(sleep(env.clock, EVIDENCE_MS, signal));
}

export async function register(
  context: StoreContext,
  { ident, address, statusAddress }: Registrant,
  stores: readonly metapb.Store[],
): Promise<StoreIdent> {
  const { env, config, pd, options, clusterState } = context;
  const previous = clusterState.facts.startSeconds;
  const isForgotten = clusterState.facts.address !== '' && !stores.some(({ id }) => id === ident.storeId);
  if (isForgotten && (await retryWhilePdIsDown(context, 'is bootstrapped', (call) => pd.isBootstrapped(call))))
    await retryWhilePdIsDown(context, 'record a recovery of PD', () => context.losses.recordLostHistory());
  const registered = Number(stores.find(({ id }) => id === ident.storeId)?.startTimestamp ?? 0);
  // Each start has a later time than the last one, so that PD's record identifies it.
  let startSeconds = Math.max(Math.floor(env.clock.wallMs() / 1000), previous + 1, registered + 1);
  // An embedded store is never compared with PD's record, so a registration that is unchanged needs no write.
  if (options.embedded !== undefined && previous > 0) startSeconds = previous;
  const others = stores.filter(({ id }) => id !== ident.storeId).map(knownStoreOf);
  const isSaved = await clusterState.update({ startSeconds, stores: others.sort((a, b) => a.id - b.id) });
  if (!isSaved && previous > 0) startSeconds = previous;
  const version = { version: reportedVersion(stores), gitHash: options.gitHash ?? '' };
  const meta = describeStore(ident.storeId, config, { address, statusAddress }, startSeconds, version);
  try {
    const joined = await joinCluster(context, pd, env.disk, ident, meta);
    await clusterState.update({ address, needsPd: context.isRecovering ? 'snapshot recovery has begun' : undefined });
    return joined;
  } catch (error) {
    if (error instanceof StoreError) await clusterState.update({ needsPd: error.message });
    throw error;
  }
}

/** Waits for PD without a limit. Resolves when the store is registered, and rejects if it must stop. */
export async function registerLate(given: StoreContext, registrant: Registrant, signal: AbortSignal): Promise<void> {
  const patient: Pick<BootOptions, 'config' | 'signal'> = {
    config: { ...given.config, 'pd.retry-max-count': -1 },
    signal,
  };
  const context = { ...given, ...patient };
  const { pd, clusterState, log } = context;
  try {
    if (await isSnapshotRecovering(context, pd)) {
      const text = 'PD is marked for snapshot recovery, but this store has started without PD: restart it';
      throw new StoreError('KV:Store:SnapshotRecovery', text);
    }
    await rejectDuplicateStore(context, context, registrant.ident);
    const stores = await registeredStores(context, pd);
    await checkForOlderCopy(context, registrant.store, stores);
    await retryWhilePdIsDown(context, 'record a loss of writes', () => context.losses.record());
    await register(context, registrant, stores);
    log.info?.('PD is reachable, and the store has registered');
  } catch (error) {
    // A supervisor would otherwise restart the store without PD again and again.
    if (!signal.aborted) await clusterState.update({ needsPd: clusterState.facts.needsPd ?? 'PD has rejected it' });
    throw error;
  }
}

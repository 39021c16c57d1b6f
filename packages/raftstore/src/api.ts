/**
 * The raftstore as the `store` package sees it. No member leads to a `Peer`: questions go to `replicas`, commands go to
 * `commands` and `RegionKv`, and each component is reduced to its store-wide members.
 */
import type { Env } from '@tessera/env';
import type { RaftStoreOptions } from './common/ports.ts';
import { RaftStore } from './raftstore.ts';
import { Recovery } from './recovery/recovery.ts';
import { RegionKv } from './region-kv.ts';

type Part<Name extends keyof RaftStore, Members extends keyof RaftStore[Name]> = Pick<RaftStore[Name], Members>;

export interface RaftStoreApi
  extends Pick<RaftStore, 'storeId' | 'env' | 'engine' | 'raftLog' | 'config' | 'nowMs' | 'replicas' | 'commands'>,
    Pick<RaftStore, 'remoteStores' | 'slowness' | 'diskHealth' | 'pressure' | 'pause'>,
    Readonly<Pick<RaftStore, 'written' | 'electionsWon' | 'busy' | 'stopped' | 'isStopping' | 'beforeWrite'>>,
    Pick<RaftStore, 'bootstrap' | 'announceStop' | 'guard' | 'fail' | 'close' | 'finished'> {
  readonly amnesia: Part<
    'amnesia',
    | 'position'
    | 'peerCount'
    | 'counts'
    | 'suspectsAllIds'
    | 'boundSuspectIds'
    | 'awaitEvidence'
    | 'checkPosition'
    | 'onLoss'
    | 'onOlderCopy'
  >;
  readonly consistency: Part<'consistency', 'onRequested'>;
  readonly diskFailover: Part<'diskFailover', 'onEvacuated'>;
  readonly gc: Part<'gc', 'emptyLog'>;
  readonly merging: Part<'merging', 'applied'>;
  readonly plannedStops: Part<'plannedStops', 'isNeeded'>;
  readonly repairs: Part<'repairs', 'serve' | 'status' | 'counts' | 'acceptableLoss' | 'acceptLoss'>;
  readonly replicationMode: Part<'replicationMode', 'mode' | 'switchTo' | 'isCatchingUp'>;
  readonly snapshots: Part<'snapshots', 'sendingCount' | 'receivingCount' | 'applyingCount' | 'takeSent'>;
  readonly space: Part<'space', 'usage' | 'isTight' | 'measured' | 'timeoutsDropped' | 'writesRejected'>;
  readonly splits: Part<'splits', 'partOf'>;
}

export interface OpenedRaftStore {
  readonly store: RaftStoreApi;
  readonly kv: RegionKv;
  /** Executes PD's recovery plans for regions that have lost their quorum. */
  readonly recovery: Pick<Recovery, 'start'>;
}

/** Opens the store from the state in the engine and the raft log. Rejects if either cannot be read. */
export async function openRaftStore(env: Env, options: RaftStoreOptions): Promise<OpenedRaftStore> {
  const store = await RaftStore.open(env, options);
  return { store, kv: new RegionKv(store), recovery: new Recovery(store) };
}

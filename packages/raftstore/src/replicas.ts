/**
 * Answers the questions that the rest of the store has about its replicas. Nothing here changes a peer. A condition that
 * safety depends on is defined here once, so that a new peer state affects only this file.
 */
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import { type ReportingStore, silentMs } from './admin/region-stats.ts';
import type { Hibernation } from './liveness/hibernation.ts';
import type { Peer } from './peer/peer.ts';
import type { Replica } from './peer/replica.ts';

interface QueriedStore extends ReportingStore {
  readonly hibernation: Hibernation;
}

export interface RaftLogState {
  readonly hardState: Readonly<Peer['storage']['hardState']>;
  /** The last index that was handed to the raft log. */
  readonly storedIndex: number;
  readonly committed: number;
  readonly lastTerm: number;
}

export class Replicas {
  readonly #store: QueriedStore;

  constructor(store: QueriedStore) {
    this.#store = store;
  }

  get count(): number {
    return this.#store.peers.size;
  }

  /** The number of replicas that are not hibernated. */
  get awakeCount(): number {
    return this.#store.hibernation.awake.size;
  }

  /** Whether any region has a member on another store. */
  get hasRemoteMembers(): boolean {
    return this.#store.regions.stores.size > 0;
  }

  /** The regions whose replica was removed or merged, by region id. */
  get tombstones(): ReadonlyMap<number, { readonly region: Region }> {
    return this.#store.tombstones;
  }

  get(regionId: number): Replica | undefined {
    return this.#store.peers.get(regionId);
  }

  regionIds(): IterableIterator<number> {
    return this.#store.peers.keys();
  }

  all(): IterableIterator<Replica> {
    return this.#store.peers.values();
  }

  /** Returns the initialized replicas in key order. */
  inKeyOrder(): readonly Replica[] {
    return this.#store.regions.peers;
  }

  /**
   * Returns the replica if it leads the region and knows all of its locks. A leader does not know them until it has
   * applied an entry of its own term, and a merge source does not know when its range accepts writes elsewhere.
   */
  establishedLeader(regionId: number): Replica | undefined {
    const peer = this.#store.peers.get(regionId);
    return peer?.isLeader === true && peer.appliedTerm === peer.term && !peer.merging ? peer : undefined;
  }

  /** Whether the replica takes `peerId` for the leader in `term`. That peer need not be a known member yet. */
  followsLeader(regionId: number, peerId: number, term: number): boolean {
    const peer = this.#store.peers.get(regionId);
    return peer?.term === term && peer.raft.leader === peerId;
  }

  /** Whether every write that the replica has accepted is applied. */
  hasNoWritesInFlight(regionId: number): boolean {
    const peer = this.#store.peers.get(regionId);
    return peer?.waitingWrites === 0 && peer.lastIndex === peer.applied;
  }

  /** Whether the log may hold writes that are not applied. The first entry of a new leader is empty. */
  hasUnappliedWrites(regionId: number): boolean {
    const peer = this.#store.peers.get(regionId);
    if (peer === undefined) return false;
    const { applied, raft } = peer;
    const entries = raft.lastIndex - applied > 1 ? 'many' : raft.entries(applied + 1, raft.lastIndex + 1);
    return typeof entries === 'string' || entries.some(({ data }) => data.length > 0);
  }

  /** Whether the whole log is applied, up to an entry of the current term. Only such an entry commits the older ones. */
  isCaughtUp(regionId: number): boolean {
    const peer = this.#store.peers.get(regionId);
    return peer !== undefined && peer.applied >= peer.lastIndex && peer.appliedTerm === peer.term;
  }

  /** Whether the local leader has heard from `member` within `silentMsMax`, and `member` has its whole log. */
  isUpToDate(regionId: number, member: MetaPeer, silentMsMax: number): boolean {
    const peer = this.#store.peers.get(regionId);
    if (peer?.isLeader !== true) return false;
    return silentMs(this.#store, peer, member) < silentMsMax && peer.raft.matchOf(member.id) === peer.lastIndex;
  }

  logStateOf(regionId: number): RaftLogState | undefined {
    const peer = this.#store.peers.get(regionId);
    if (peer === undefined) return undefined;
    const { storage, raft } = peer;
    const lastTerm = raft.termAt(raft.lastIndex) ?? 0;
    return { hardState: storage.hardState, storedIndex: storage.lastIndex(), committed: raft.committed, lastTerm };
  }

  /** Returns the region and those split from it, so that a client can update its cache in one step. */
  withSiblings(regionId: number): Region[] {
    const { peers } = this.#store;
    const peer = peers.get(regionId);
    if (peer === undefined) return [];
    const siblings = peer.siblings.flatMap((id) => peers.get(id) ?? []).filter(({ initialized }) => initialized);
    return [peer, ...siblings].map(({ region }) => region);
  }
}

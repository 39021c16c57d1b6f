/**
 * Keeps a stopping store in its quorums until other replicas can replace it. In a rolling restart, the previous store
 * may still be catching up, and commits would wait for it. Only leaders know that, so their stores tell the stopping
 * store in their liveness heartbeats.
 */
import { PeerRole } from '@tessera/proto/metapb';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Peer } from '../peer/peer.ts';
import type { StoreCore } from '../store/store-core.ts';

/** Twice the number of entries that a spare replica receives at a time. */
const LAG_MAX = 32;

type LeadingStore = StoreCore & { readonly hibernation: Hibernation };

export class PlannedStops {
  readonly #store: LeadingStore;
  /** The results of `needs` in this tick, because each inspects all peers. */
  readonly #needed = new Map<number, boolean>();

  constructor(store: LeadingStore) {
    this.#store = store;
  }

  tick(): void {
    if (this.#needed.size > 0) this.#needed.clear();
  }

  /** Whether this store should delay its own stop. */
  get isNeeded(): boolean {
    const { regions, remoteStores, hibernation } = this.#store;
    return [...regions.stores.keys()].some((id) => remoteStores.statusOf(id).needsReceiver && hibernation.isAlive(id));
  }

  /** Whether the store is stopping, and a leader on this store would have no up-to-date quorum without it. */
  needs(storeId: number): boolean {
    const { remoteStores, hibernation, peers } = this.#store;
    if (!remoteStores.statusOf(storeId).isStopping || !hibernation.isAlive(storeId)) return false;
    const isNeeded = this.#needed.get(storeId) ?? [...peers.values()].some((peer) => this.#reliesOn(peer, storeId));
    this.#needed.set(storeId, isNeeded);
    return isNeeded;
  }

  #reliesOn({ isLeader, region, raft }: Peer, stoppingId: number): boolean {
    const { remoteStores, hibernation, isStopping } = this.#store;
    if (!isLeader || isStopping || !region.peers.some(({ storeId }) => storeId === stoppingId)) return false;
    const voters = region.peers.filter(({ role }) => role !== PeerRole.Learner);
    const staying = voters.filter(
      ({ storeId }) => hibernation.isAlive(storeId) && !remoteStores.statusOf(storeId).isStopping,
    );
    const current = staying.filter(({ id }) => raft.matchOf(id) >= Math.max(1, raft.committed - LAG_MAX));
    // Waiting is futile if the other voters are too few anyway.
    return 2 * staying.length > voters.length && 2 * current.length <= voters.length;
  }
}

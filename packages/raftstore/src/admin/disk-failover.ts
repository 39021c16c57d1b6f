/**
 * Moves leaders off a store whose disk is stalled or slow (`DiskHealth`), without PD's help. A transfer needs no write
 * on this store: the successor already has the log, and the other voters elect it.
 *
 * A leader moves only to a store whose disk is several times faster, and only if a quorum is left that does not depend
 * on this disk. Leaders therefore stay when all disks are slow, and in regions with one or two voters.
 */

import { notLeader } from '@tessera/storage';
import type { SlowScore } from '../common/slow-score.ts';
import type { Amnesia } from '../liveness/amnesia.ts';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Peer } from '../peer/peer.ts';
import type { RegionPause } from '../region/region-pause.ts';
import { transferFlaw } from './admin-check.ts';
import { beginTransfer, type TransferringStore } from './leader-transfer.ts';
import { moveLeaders, type Successors, votersOf } from './successors.ts';

/** Each transfer is an election, so this equals the rate of elections after a store has failed. */
const TRANSFERS_PER_TICK = 256;
/** The interval between the syncs with which an idle store finds out whether its slow disk has recovered. */
const SAMPLE_MS = 1000;

interface FailoverStore extends TransferringStore {
  readonly amnesia: Amnesia;
  readonly hibernation: Hibernation;
  readonly pause: RegionPause;
  readonly slowness: SlowScore;
}

export class DiskFailover {
  readonly #store: FailoverStore;
  /** The leaders whose transfer was started during the current stall. */
  readonly #attempted = new Set<Peer>();
  #sampledMs = 0;
  #isEvacuated = false;
  #evacuationListener: (isEvacuated: boolean) => void = () => {};

  constructor(store: FailoverStore) {
    this.#store = store;
  }

  /** Calls `listener` with true when the disk is stalled and this store leads no region, and with false afterwards. */
  onEvacuated(listener: (isEvacuated: boolean) => void): void {
    this.#evacuationListener = listener;
  }

  tick(): void {
    const { diskHealth, raftLog, slowness, regions, amnesia, peers } = this.#store;
    if (raftLog.waitsForSpace || raftLog.waitsForCpu) diskHealth.excuseSyncs();
    diskHealth.check();
    const isStalled = diskHealth.condition === 'stalled';
    if (!isStalled) this.#attempted.clear();
    if (diskHealth.condition === 'healthy') slowness.release();
    else if ([...regions.stores.keys()].some((storeId) => this.#isBetter(storeId))) {
      slowness.holdAtSlow();
      moveLeaders(this.#store, {
        limit: TRANSFERS_PER_TICK,
        countsPending: false,
        canTakeOver: (storeId) => this.#isBetter(storeId),
        transfer: (peer, successors) => this.#transfer(peer, successors, isStalled),
      });
    }
    if (isStalled) this.#failRequests();
    if (diskHealth.needsSample && this.#store.nowMs() - this.#sampledMs >= SAMPLE_MS) {
      this.#sampledMs = this.#store.nowMs();
      amnesia.sync();
    }
    const isEvacuated = isStalled && ![...peers.values()].some(({ isLeader }) => isLeader);
    if (isEvacuated === this.#isEvacuated) return;
    this.#isEvacuated = isEvacuated;
    this.#evacuationListener(isEvacuated);
  }

  #isBetter(storeId: number): boolean {
    const { diskHealth, hibernation, remoteStores } = this.#store;
    const { delayMs, condition, isStopping } = remoteStores.statusOf(storeId);
    if (storeId === this.#store.storeId || isStopping || condition === 'stalled') return false;
    return diskHealth.isWorseThan(delayMs) && hibernation.isAlive(storeId);
  }

  #transfer(peer: Peer, successors: Successors, isStalled: boolean): boolean {
    const store = this.#store;
    if (2 * (successors.length + (store.diskHealth.isLogFast ? 1 : 0)) <= votersOf(peer.region).length) return false;
    const mayTransfer = !peer.merging && !peer.region.isInFlashback && !store.pause.active;
    const ready = mayTransfer ? successors.find((to) => transferFlaw(store, peer, to) === undefined) : undefined;
    if (ready === undefined && !isStalled) return false;
    store.activate(peer);
    // The transfer has timed out. The successor may need entries that this disk cannot read.
    if (this.#attempted.delete(peer)) {
      peer.raft.stepDown();
      return true;
    }
    if (isStalled) this.#attempted.add(peer);
    // A change that blocks a regular transfer is never applied on a stalled disk. In-memory locks are then lost, as in
    // any failover. TiKV's handshake is skipped too, because it repeats those checks.
    if (ready === undefined || store.remoteStores.kindOf(ready.storeId) === 'tikv') {
      peer.raft.transferLeader((ready ?? successors[0]).id);
    } else beginTransfer(store, peer, ready);
    return true;
  }

  /** Fails the requests that wait at followers for entries that they cannot apply, so that clients try the leader. */
  #failRequests(): void {
    const { hibernation, diskHealth } = this.#store;
    for (const peer of hibernation.awake) {
      if (peer.isLeader) continue;
      if (peer.hasProposals) peer.abandon(Number.POSITIVE_INFINITY, `the leader has moved: ${diskHealth.problem}`);
      if (peer.unproposedWrites > 0) peer.flush(this.#store.nowMs());
      if (!peer.reads.idle) peer.reads.fail(notLeader(peer.region.id, peer.leader));
    }
  }
}

/**
 * Merges a region (the source) into an adjacent one (the target). Both have peers on the same stores, so no data moves.
 *
 *   source  PrepareMerge    The source accepts no more commands and keeps its entries from minIndex to this one.
 *   target  CommitMerge     Proposed by the store that leads the target, once its source is prepared. It carries
 *                           those entries. Each store applies it when its own source has applied PrepareMerge. One
 *                           write extends the target's range and makes the source a tombstone.
 *   source  RollbackMerge   Replaces CommitMerge if the target can no longer accept it.
 *
 * CommitMerge is valid only at the target epoch recorded in PrepareMerge. The target's log therefore decides the
 * outcome, with the first entry that changes this epoch. A store can know one of two outcomes, never both:
 *
 *   failed   The local target passed the epoch by applying entries (`logEpoch` is not newer), and the source remains.
 *   merged   The local target is about to apply CommitMerge, or another store has the tombstone (`mergedInto`).
 *
 * If a snapshot took the target past the epoch, the store knows neither. The source then queries the other stores, and
 * one that knows the outcome responds. If no member was merged, the merge has failed (`onNotMerged`).
 *
 * A source that was merged on other stores is destroyed in the same write in which its target applies CommitMerge or
 * installs a snapshot. It is destroyed alone only if no local target can need it. DESIGN.md has the safety argument.
 */

import { assert, must } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import { AdminCmdType, type CommitMergeRequest } from '@tessera/proto/raft_cmdpb';
import { ExtraMessageType, type MergeState, type RaftMessage } from '@tessera/proto/raft_serverpb';
import { UnknownEntryError } from '../common/errors.ts';
import type { Outbox } from '../outbound/outbox.ts';
import { acceptTransfer } from '../outbound/transfer-offer.ts';
import type { Peer } from '../peer/peer.ts';
import { encodeAdmin } from '../region/command.ts';
import { areEqual, confVer, isNewerEpoch, peerOnStore, version } from '../region/region.ts';
import type { WritingStore } from '../store/store-core.ts';

/** The maximum length of a chain of merges to follow. It exceeds what a store can have missed. */
const CHAIN_MAX = 64;

/** After this many checks without a CommitMerge, the store that leads the source requests the leadership of the target. */
const CHECKS_BEFORE_TRANSFER = 5; // DRAWN: 2

const NOBODY = { written: (): void => {} };

interface MergingStore extends WritingStore {
  readonly lifecycle: { destroyMerged(source: Peer, mergedInto: Region): void };
  readonly outbox: Outbox;
}

export class Merging {
  readonly #store: MergingStore;
  #ticks = 0;
  /** Peers that are prepared or known to be merged. */
  readonly #sources = new Set<Peer>();
  /** Targets that are waiting for their source before they apply CommitMerge. */
  readonly #waiting = new Map<Peer, CommitMergeRequest>();
  /** The last CommitMerge proposal for each source. */
  readonly #proposed = new Map<Peer, { readonly target: Peer; readonly term: number; readonly index: number }>();
  /** The number of checks for which each merge has been prepared. */
  readonly #checks = new WeakMap<MergeState, number>();
  /** The number of applied merge commands, for metrics. */
  readonly applied = { prepare: 0, commit: 0, rollback: 0 };

  constructor(store: MergingStore) {
    this.#store = store;
  }

  tick(): void {
    if (this.#sources.size === 0 || ++this.#ticks % this.#store.config.mergeCheckTicks !== 0) return;
    for (const source of [...this.#sources]) this.check(source);
    for (const source of this.#sources) this.#requestTarget(source);
  }

  /**
   * The store that leads the target never proposes CommitMerge if its source needs a snapshot to reach PrepareMerge,
   * because a prepared region sends none.
   */
  #requestTarget(source: Peer): void {
    const { merge } = source;
    if (!source.isLeader || merge === undefined || source.mergedInto !== undefined) return;
    const checks = (this.#checks.get(merge) ?? 0) + 1;
    this.#checks.set(merge, checks);
    const target = this.#store.peers.get(merge.target?.id ?? 0);
    if (target !== undefined && checks % CHECKS_BEFORE_TRANSFER === 0 && this.#fate(source) === 'open')
      acceptTransfer(this.#store, target, false);
  }

  // ---- the source

  /** Called when PrepareMerge has been applied. */
  prepared(source: Peer): void {
    this.#sources.add(source);
    this.#learn(source);
  }

  rolledBack(source: Peer): void {
    this.#proposed.delete(source);
    if (source.mergedInto === undefined) this.#sources.delete(source);
  }

  ended(peer: Peer): void {
    this.#sources.delete(peer);
    this.#proposed.delete(peer);
    this.#waiting.delete(peer);
    this.moved(peer.region.id);
  }

  /**
   * Called when a region's epoch changes or its peer is destroyed. If it is a merge target, record any proof of failure
   * now, before a snapshot can erase it.
   */
  moved(regionId: number): void {
    for (const source of this.#sources) {
      if (source.merge?.target?.id !== regionId || !this.#learn(source)) continue;
      this.#store.applyContext.afterWrite(() => this.check(source));
    }
  }

  /** Returns true if the merge is known to have failed. */
  #learn(source: Peer): boolean {
    if (!source.mergeFailed && this.#fate(source) === 'failed') source.failMerge();
    return source.mergeFailed;
  }

  #fate({ merge }: Peer): 'open' | 'failed' | 'unknown' {
    const expected = must(merge?.target, 'a merge has a target');
    const { peers, tombstones } = this.#store;
    let fate: 'open' | 'unknown' = 'open';
    for (const known of [peers.get(expected.id), tombstones.get(expected.id)]) {
      if (known === undefined || !isNewerEpoch(known.region.regionEpoch, expected.regionEpoch)) continue;
      if (!isNewerEpoch(known.logEpoch, expected.regionEpoch)) return 'failed';
      fate = 'unknown';
    }
    return fate;
  }

  /** Advances the merge as far as this store can. Call it only between engine writes. */
  check(source: Peer): void {
    if (source.destroyed || source.installing || this.#store.stopped) return;
    if (source.mergedInto !== undefined) this.#settle(source, source.mergedInto);
    else if (source.merge === undefined) return;
    else if (this.#learn(source)) this.#rollBack(source, source.merge.commit);
    else if (this.#fate(source) === 'unknown') this.#askForOutcome(source, source.merge.commit);
    else this.#proposeCommit(source);
  }

  #ask(source: Peer, commit = 0): void {
    this.#store.outbox.askMembership(source, commit);
    this.#store.activate(source);
  }

  #askForOutcome(source: Peer, commit: number): void {
    // State that a crash could undo proves nothing.
    const targetId = source.merge?.target?.id ?? 0;
    const isCertain = this.#store.peers.get(targetId)?.installing !== true && !this.#store.ending.has(targetId);
    this.#ask(source, isCertain ? commit : 0);
    if (isCertain) this.onNotMerged(source, source.peerId, commit);
  }

  /**
   * Records that a member is prepared at `commit` and not merged, while the target on its store is durably past the
   * epoch. That member will never be merged. The first store to apply a CommitMerge has a member, and that member can
   * never report this.
   */
  onNotMerged(source: Peer, peerId: number, commit: number): void {
    if (!source.isLeader || source.merge?.commit !== commit || source.mergedInto !== undefined) return;
    if (!source.recordNotMerged(peerId)) return;
    this.#store.applyContext.afterWrite(() => this.check(source));
    this.#store.schedule();
  }

  /**
   * Whether `peer` may send a snapshot. A merge source need not, because all its members have the log. A target must
   * not until its source's tombstone is durable. Otherwise, after a crash, other stores would know of a merge that this
   * store has forgotten.
   */
  maySend(peer: Peer): boolean {
    const { ending, tombstones } = this.#store;
    for (const id of ending) if (tombstones.get(id)?.mergedInto?.id === peer.region.id) return false;
    return peer.merge === undefined;
  }

  #rollBack(source: Peer, commit: number): void {
    if (source.isLeader) {
      const request = { cmdType: AdminCmdType.RollbackMerge, rollbackMerge: { commit } };
      source.proposeAdmin(encodeAdmin(source.region, request), 'state', NOBODY, this.#store.nowMs());
    } else if (source.leader !== undefined) {
      this.#store.outbox.extra(source, source.leader, ExtraMessageType.MsgWantRollbackMerge, source.term, commit);
    }
    this.#store.activate(source);
  }

  /** Called when another store has proof that the merge prepared at `commit` failed. */
  onWantRollback(source: Peer, commit: number): void {
    if (source.merge?.commit !== commit) return;
    source.failMerge();
    if (source.isLeader) this.check(source);
  }

  #proposeCommit(source: Peer): void {
    const merge = must(source.merge, 'a source that is prepared');
    const target = this.#store.peers.get(merge.target?.id ?? 0);
    if (target?.isLeader !== true || target.installing || target.merging || target.region.isInFlashback) return;
    if (!areEqual(target.region, merge.target as Region) || this.#isUnderWay(source, target)) return;
    const entries = source.raft.entries(merge.minIndex, merge.commit + 1);
    // The entries are being read from disk. The next check retries.
    if (entries === 'fetching') return;
    // Only a repair of this store's raft log drops these entries. A leader on another store can still propose them.
    if (entries === 'compacted') {
      const other = target.region.peers.find(({ id }) => id !== target.peerId && target.raft.caughtUp(id));
      if (other !== undefined) target.raft.transferLeader(other.id);
      this.#store.activate(target);
      return;
    }
    assert(entries.at(-1)?.index === merge.commit, 'CommitMerge must carry all entries up to PrepareMerge');
    const commitMerge = { source: source.region, commit: merge.commit, entries };
    const request = { cmdType: AdminCmdType.CommitMerge, commitMerge };
    target.proposeAdmin(encodeAdmin(target.region, request), 'range', NOBODY, this.#store.nowMs());
    this.#proposed.set(source, { target, term: target.term, index: target.raft.lastIndex });
    this.#store.activate(target);
  }

  #isUnderWay(source: Peer, target: Peer): boolean {
    const last = this.#proposed.get(source);
    return last?.target === target && last.term === target.term && target.applied < last.index;
  }

  // ---- the target

  /** Returns the source of the CommitMerge that `target` applies next, or undefined until the source is prepared. */
  sourceOf(target: Peer, request: CommitMergeRequest): Peer | undefined {
    const source = this.#store.peers.get(request.source?.id ?? 0);
    if (source?.initialized !== true) {
      throw new UnknownEntryError(`its merge source ${request.source?.id} has no data on this store`);
    }
    if (isReady(source, request)) {
      this.#waiting.delete(target);
      return source;
    }
    source.confirmMerge(target.region);
    this.#sources.add(source);
    if (source.halted !== undefined)
      throw new UnknownEntryError(`its merge source ${source.region.id} has halted: ${source.halted.reason}`);
    // A source that has lost entries may lack the start that CommitMerge relies on. A snapshot of the target replaces
    // it.
    const base = (request.entries[0]?.index ?? 0) - 1;
    if (source.raft.hasAmnesia && source.raft.committed < base) {
      throw new UnknownEntryError(`its merge source ${source.region.id} has lost entries up to ${base}`);
    }
    this.#waiting.set(target, request);
    this.#catchUp(source, request);
    return undefined;
  }

  /** Whether a waiting target can continue. If not, passes the missing entries to its source. */
  mayGoOn(target: Peer): boolean {
    const request = this.#waiting.get(target);
    const source = this.#store.peers.get(request?.source?.id ?? 0);
    if (request === undefined || source === undefined || isReady(source, request)) return true;
    if (source.halted !== undefined) {
      this.#waiting.delete(target);
      return true;
    }
    this.#catchUp(source, request);
    return false;
  }

  #catchUp(source: Peer, { commit, entries }: CommitMergeRequest): void {
    if (source.installing || source.raft.committed >= commit) return;
    if (source.raft.lastIndex + 1 < (entries[0]?.index ?? 0)) return;
    if (source.raft.takeCommitted(entries)) this.#store.activate(source);
  }

  // ---- sources that were merged on other stores

  /** Handles the notification that another store has merged the region. */
  onMerged({ regionId, toPeer, mergeTarget }: RaftMessage): void {
    const source = this.#store.peers.get(regionId);
    if (source === undefined || source.peerId !== toPeer?.id) return;
    if (mergeTarget === undefined || mergeTarget.id === 0) return;
    source.confirmMerge(mergeTarget);
    this.#sources.add(source);
    this.check(source);
  }

  #settle(source: Peer, target: Region): void {
    if (this.#isPast(target)) this.#store.lifecycle.destroyMerged(source, target);
  }

  /** Whether no local peer of the target can still apply the CommitMerge at the epoch of `expected`. */
  #isPast(expected: Region): boolean {
    const { peers, tombstones, storeId } = this.#store;
    const peerId = peerOnStore(expected, storeId)?.id ?? 0;
    const target = peers.get(expected.id);
    if (target !== undefined) {
      if (target.peerId !== peerId) return target.peerId > peerId;
      return target.initialized && isNewerEpoch(target.region.regionEpoch, expected.regionEpoch);
    }
    const tombstone = tombstones.get(expected.id);
    return tombstone !== undefined && confVer(tombstone.region) >= confVer(expected);
  }

  /**
   * Returns the sources to destroy when `target` installs a snapshot of `region`. The snapshot supersedes their data,
   * wherever those ranges belong by now. Returns undefined if the snapshot must be rejected, because another region
   * overlaps it or a source is not idle. An older overlapping peer is made to check whether it is stale.
   */
  replacedBy(target: Peer, region: Region): readonly Peer[] | undefined {
    const ends = [...this.#sources].filter((source) => source !== target && this.#endsWith(source, target, region, 0));
    let isFree = true;
    for (const { id } of this.#store.regions.obstacles(region)) {
      if (ends.some((source) => source.region.id === id)) continue;
      isFree = false;
      const peer = this.#store.peers.get(id);
      if (peer !== undefined && version(peer.region) < version(region)) this.#ask(peer);
    }
    const areAtRest = ends.every(
      ({ installing, incoming, applied, halted, raft }) =>
        !installing && incoming === undefined && (applied === raft.committed || halted !== undefined),
    );
    return isFree && areAtRest ? ends : undefined;
  }

  #endsWith({ mergedInto }: Peer, target: Peer, region: Region, depth: number): boolean {
    if (mergedInto === undefined || depth === CHAIN_MAX) return false;
    const peerId = peerOnStore(mergedInto, this.#store.storeId)?.id;
    if (mergedInto.id === target.region.id) return target.peerId === peerId && version(region) > version(mergedInto);
    // Its target may itself have been merged, and be destroyed by the same snapshot.
    const next = this.#store.peers.get(mergedInto.id);
    return next?.peerId === peerId && next !== undefined && this.#endsWith(next, target, region, depth + 1);
  }
}

function isReady(source: Peer, { commit }: CommitMergeRequest): boolean {
  return !source.installing && source.merge?.commit === commit;
}

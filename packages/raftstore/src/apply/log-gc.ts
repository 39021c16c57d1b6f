/**
 * Raft log GC. The leader proposes CompactLog, so that all replicas agree on the log's first index. Each store drops
 * the entries once its engine has persisted their effects.
 *
 * When the log nears its size limit, the store purges it regardless of lagging replicas:
 *
 *   choose the blockers -> leaders propose CompactLog, followers request it -> flush the engine -> free old segments
 */
import { probe } from '@tessera/base';
import { isNoSpace, Reservation } from '@tessera/env';
import { ExtraMessageType } from '@tessera/proto/raft_serverpb';
import type { Outbox } from '../outbound/outbox.ts';
import type { Peer } from '../peer/peer.ts';
import { encodeCompactLog } from '../region/command.ts';
import type { StoreCore } from '../store/store-core.ts';
import { type Blocker, chooseBlockers, isBlocking } from './log-blockers.ts';

/**
 * The maximum live data in a segment that is rewritten and purged, as a fraction of `logTrimBytes`. By default this is
 * 4 MiB, a sixteenth of a segment.
 */
const TRIM_LIVE_SHARE = 1 / 32;
/** The compaction threshold, in entries, when disk space is low or the entries keep an old segment alive. */
const TIGHT_THRESHOLD = 2;
/** Recycled segment files are deleted if the log hardly grows during this many checks: a minute by default. */
const RECYCLED_CHECKS = 20; // DRAWN: 2
/**
 * A check visits at least this many peers per tick. Evenly loaded regions reach the threshold together, and proposing
 * CompactLog for all of them in one iteration would delay every write on all of their stores.
 */
const PEERS_PER_TICK_MIN = 32; // DRAWN: 1

/** A purge starts above this fraction of `logBytesMax`. The rest is for the writes that arrive until it has finished. */
const PURGE_FROM_SHARE = 7 / 8;
/** A purge keeps the newest segments up to this fraction. Without the active one, they hold half of the limit. */
const PURGE_KEEP_SHARE = 5 / 8;
/** A purge spreads its truncations over at most this many ticks, and then waits at most as long for them. */
const PURGE_TICKS = 10;

/**
 * A follower's request that its leader truncate the log up to the message's index. The type belongs to TiKV's
 * partitioned engine, and is never sent to TiKV.
 */
export const TRUNCATION_REQUEST = ExtraMessageType.MsgFlushMemtable;

/** The truncations that a purge waits for. */
interface Forcing {
  readonly blockers: readonly Blocker[];
  /** The number of blockers whose truncation was requested. */
  requested: number;
  ticksLeft: number;
}

interface StoreWithSpace extends StoreCore {
  readonly outbox: Outbox;
  readonly applies: { isWaiting(peer: Peer): boolean };
  readonly hibernation: { isAlive(storeId: number): boolean };
  readonly space: { readonly isTight: boolean };
  readonly pause: { readonly active: boolean };
}

/** Returns the highest index that the leader has applied and all other members have received. */
function neededByNobody({ applied, region, peerId, raft }: Peer): number {
  let index = applied;
  for (const { id } of region.peers) if (id !== peerId) index = Math.min(index, raft.matchOf(id));
  return index;
}

export class LogGc {
  readonly #store: StoreWithSpace;
  readonly #index: Reservation;
  #ticks = 0;
  #checks = 0;
  /** The peers that the current check has not visited yet. */
  #unchecked: Peer[] = [];
  #peersPerTick = 0;
  #purging = false;
  #forcing: Forcing | undefined;
  /** The size of the log after a purge that freed nothing. The next one waits until it changes, or for the next check. */
  #stuckAtBytes = 0;
  /** The old bytes that leaders have kept for the receivers of their snapshots. */
  readonly #keptForSnapshots = new Map<Peer, number>();
  readonly #truncated = new Set<Peer>();
  /** Leaders with a CompactLog in flight. Each CompactLog is itself an entry, so overlapping ones would never stop. */
  readonly #cutting = new Map<Peer, Promise<void>>();
  /** Leaders with a CompactLog in flight that a purge has requested. */
  readonly #forced = new Set<Peer>();

  constructor(store: StoreWithSpace) {
    this.#store = store;
    this.#index = new Reservation(store.memory.logIndex);
  }

  close(): void {
    this.#index.release();
  }

  /** Whether the index of the raft log has exceeded its share of the memory. */
  get #isIndexFull(): boolean {
    return this.#index.bytes > this.#index.share.capBytes;
  }

  onTruncated(peer: Peer): void {
    this.#truncated.add(peer);
  }

  /** Called when the peer's batch, which may contain a truncation, has been written to the engine at `sequence`. */
  onWritten(peer: Peer, sequence: number): void {
    if (this.#truncated.delete(peer)) peer.compactLogAfter(sequence);
    this.#release(peer);
  }

  /** Evicts the entries that no member is expected to need. A merge still needs the last entries of its source. */
  #release(peer: Peer): void {
    // A member that has caught up is not spared when it lags again.
    peer.catchingUpTo(peer.applied);
    if (!peer.merging) this.#store.raftLog.release(peer.region.id, peer.isLeader ? neededByNobody(peer) : peer.applied);
  }

  tick(): void {
    const { peers, config } = this.#store;
    this.#enforceLimit();
    if (++this.#ticks % config.logGcTicks === 0 && this.#unchecked.length === 0) {
      this.#index.resize(this.#store.raftLog.indexBytes);
      this.#unchecked = [...peers.values()];
      this.#peersPerTick = Math.max(PEERS_PER_TICK_MIN, Math.ceil(peers.size / config.logGcTicks));
    } else if (this.#unchecked.length === 0) return;
    this.#compactLogs(this.#unchecked.splice(0, this.#peersPerTick), false);
    if (this.#unchecked.length === 0) this.#freeSegments();
  }

  #freeSegments(): void {
    const { raftLog, config } = this.#store;
    this.#checks++;
    const liveBytesMax = config.logTrimBytes * TRIM_LIVE_SHARE;
    this.#stuckAtBytes = 0;
    for (const peer of this.#keptForSnapshots.keys()) {
      if (peer.destroyed || peer.catchingUpTo(peer.applied).length === 0) this.#keptForSnapshots.delete(peer);
    }
    if (this.#isIndexFull) void this.#trim(() => this.#flushTruncated());
    else if (this.#store.space.isTight) void this.#trim(() => raftLog.shrink());
    else if (this.#checks % RECYCLED_CHECKS === 0) void this.#trim(() => raftLog.dropUnusedFiles());
    else if (raftLog.totalBytes > config.logTrimBytes) {
      void this.#trim(() => raftLog.trim(config.logTrimBytes, liveBytesMax));
    }
  }

  get #keepBytes(): number {
    return this.#store.config.logBytesMax * PURGE_KEEP_SHARE;
  }

  #enforceLimit(): void {
    const { raftLog, config, peers } = this.#store;
    if (this.#forcing === undefined) {
      const { totalBytes } = raftLog;
      if (this.#purging || totalBytes <= config.logBytesMax * PURGE_FROM_SHARE || totalBytes === this.#stuckAtBytes)
        return;
      const blockers = chooseBlockers(raftLog.oldEntries(this.#keepBytes), peers);
      this.#forcing = {
        blockers: blockers.filter(({ peer }) => this.#mayTruncate(peer)),
        requested: 0,
        ticksLeft: PURGE_TICKS,
      };
    }
    const forcing = this.#forcing;
    const { blockers, requested } = forcing;
    if (requested < blockers.length) {
      forcing.requested += Math.max(PEERS_PER_TICK_MIN, Math.ceil(blockers.length / PURGE_TICKS));
      for (const blocker of blockers.slice(requested, forcing.requested)) this.#force(blocker);
    } else if (!this.#purging && (--forcing.ticksLeft <= 0 || !blockers.some(isBlocking))) {
      this.#forcing = undefined;
      void this.#trim(() => this.#purge());
    }
  }

  /** A follower never truncates alone, because it cannot know which entries a merge will need. */
  #force({ peer, index }: Blocker): void {
    const { outbox, remoteStores } = this.#store;
    const { leader } = peer;
    if (peer.isLeader) this.truncateUpTo(peer, index);
    else if (!peer.destroyed && leader !== undefined && remoteStores.isOurs(leader.storeId)) {
      outbox.extra(peer, leader, TRUNCATION_REQUEST, peer.term, index);
      this.#store.schedule();
    }
  }

  /** If `peer` leads, proposes to truncate its log at least up to `index`, even if a member then needs a snapshot. */
  truncateUpTo(peer: Peer, index: number): void {
    if (!peer.isLeader || !this.#mayTruncate(peer) || this.#forced.has(peer)) return;
    const wanted = this.#spareCatchUp(peer, Math.min(index, peer.applied));
    if (wanted <= peer.apply.truncatedIndex) return;
    const replicated = neededByNobody(peer);
    probe('a forced truncation passed a lagging replica', wanted > replicated);
    if (wanted > replicated) this.#store.observer.truncationForced?.(peer.region.id, wanted);
    this.#forced.add(peer);
    this.#proposeCompactLog(peer, Math.max(wanted, replicated), () => {
      this.#forced.delete(peer);
      if (peer.destroyed || this.#store.stopped) return;
      // Followers wait for it, and would otherwise learn of the commit only from the next heartbeat.
      peer.raft.announceCommit();
      this.#store.markDirty(peer);
    });
  }

  /**
   * Lowers a truncation index for the members that are catching up from a snapshot. They would otherwise need another one,
   * during which the same would happen.
   */
  #spareCatchUp(peer: Peer, index: number): number {
    const { raftLog, config, hibernation, space } = this.#store;
    const live = peer.catchingUpTo(index).filter(({ storeId }) => hibernation.isAlive(storeId));
    const needed = Math.min(index, ...live.map((member) => member.index));
    this.#keptForSnapshots.delete(peer);
    if (needed === index || space.isTight) return index;
    const bytes = raftLog.loadBytes(peer.region.id, needed + 1, index + 1, Number.POSITIVE_INFINITY);
    const keptBytes = [...this.#keptForSnapshots.values()].reduce((sum, one) => sum + one, bytes);
    if (keptBytes > config.catchUpBytesMax) return index;
    this.#keptForSnapshots.set(peer, bytes);
    return needed;
  }

  /** Whether a follower must reject entries, because the log is over its limit and unapplied entries cannot be truncated. */
  isBackedUp(peer: Peer): boolean {
    const { raftLog, config, applies } = this.#store;
    if (peer.applied >= peer.raft.committed || raftLog.totalBytes <= config.logBytesMax) return false;
    return applies.isWaiting(peer) || raftLog.isInOldSegment(peer.region.id, peer.applied + 1, this.#keepBytes);
  }

  #mayTruncate(peer: Peer): boolean {
    const isFree = !peer.installing && !peer.destroyed && !peer.merging;
    return isFree && peer.leader !== undefined && !this.#store.pause.active;
  }

  /** Truncates all logs as far as possible now, and frees their files. It flushes the engine. */
  async emptyLog(): Promise<void> {
    await Promise.all(this.#cutting.values());
    if (this.#store.stopped) return;
    this.#compactLogs(this.#store.peers.values(), true);
    await Promise.all(this.#cutting.values());
    if (!(await this.#flush())) return;
    this.#compactLogs(this.#store.peers.values(), false);
    await this.#trim(() => this.#store.raftLog.minimize());
  }

  #compactLogs(peers: Iterable<Peer>, isForced: boolean): void {
    for (const peer of peers) {
      if (peer.installing || peer.destroyed) continue;
      this.#release(peer);
      this.#dropPersisted(peer);
      const isFree = peer.isLeader && this.#mayTruncate(peer) && !peer.region.isInFlashback;
      if (isFree && !this.#cutting.has(peer)) this.#propose(peer, isForced);
    }
  }

  /** Drops the truncated entries whose effects the engine has persisted. */
  #dropPersisted(peer: Peer): void {
    const { engine, raftLog } = this.#store;
    if (peer.installing || peer.destroyed) return;
    // A restart forgets the scheduled compactions.
    const hasTruncated = (raftLog.firstIndex(peer.region.id) ?? Number.POSITIVE_INFINITY) <= peer.apply.truncatedIndex;
    if (hasTruncated && !peer.awaitsFlush) peer.compactLogAfter(engine.sequence);
    peer.compactLog(engine.persistedSequence);
  }

  #propose(peer: Peer, isForced: boolean): void {
    const { config, space, raftLog } = this.#store;
    let index = neededByNobody(peer);
    const { truncatedIndex, applied } = peer.apply;
    // A member that lags too far behind will need a snapshot.
    if (applied - truncatedIndex > config.logGcCountLimit) {
      index = Math.max(index, this.#spareCatchUp(peer, applied - Math.floor(config.logGcCountLimit / 2)));
    }
    if (this.#isIndexFull && applied - truncatedIndex > 2 * config.logGcThreshold) {
      index = Math.max(index, Math.floor((applied + truncatedIndex) / 2));
    }
    // With many regions, logs below the usual threshold add up to gigabytes if their entries are large.
    const isUrgent =
      isForced ||
      this.#isIndexFull ||
      space.isTight ||
      raftLog.isInOldSegment(peer.region.id, truncatedIndex + 1, config.logTrimBytes);
    // CompactLog is itself an entry, so the threshold must be above one.
    const threshold = isUrgent ? Math.min(config.logGcThreshold, TIGHT_THRESHOLD) : config.logGcThreshold;
    if (index - truncatedIndex < threshold) return;
    const done = Promise.withResolvers<void>();
    this.#cutting.set(peer, done.promise);
    this.#proposeCompactLog(peer, index, () => {
      this.#cutting.delete(peer);
      done.resolve();
    });
  }

  /** Calls `written` when the proposal has been applied or has failed. */
  #proposeCompactLog(peer: Peer, index: number, written: () => void): void {
    const term = peer.raft.termAt(index);
    if (term === undefined) {
      written();
      return;
    }
    const data = encodeCompactLog(peer.region, index, term);
    peer.proposeAdmin(data, 'nothing', { written }, this.#store.nowMs());
    this.#store.activate(peer);
  }

  /** Runs an operation that frees log space, unless another one is running. */
  async #trim(trim: () => Promise<unknown>): Promise<void> {
    if (this.#purging) return;
    this.#purging = true;
    try {
      await trim();
    } catch (error) {
      this.#store.fail(error);
    } finally {
      this.#purging = false;
    }
  }

  async #purge(): Promise<void> {
    const { raftLog } = this.#store;
    await this.#flushTruncated();
    if (this.#store.stopped) return;
    const before = raftLog.totalBytes;
    await raftLog.purge(this.#keepBytes);
    this.#stuckAtBytes = raftLog.totalBytes === before ? before : 0;
  }

  /** Drops all truncated entries, after flushing the engine if some of them wait for that. */
  async #flushTruncated(): Promise<void> {
    const peers = [...this.#store.peers.values()];
    for (const peer of peers) this.#dropPersisted(peer);
    if (!peers.some((peer) => peer.awaitsFlush) || !(await this.#flush())) return;
    for (const peer of peers) this.#dropPersisted(peer);
  }

  /** Returns false if the disk is full or the store has stopped. */
  async #flush(): Promise<boolean> {
    try {
      await this.#store.engine.flush({ inBackground: true });
      return !this.#store.stopped;
    } catch (error) {
      if (isNoSpace(error)) return false;
      throw error;
    }
  }
}

/**
 * Raft log GC. The leader proposes CompactLog, so that all replicas agree on the log's first index. Each store drops
 * the entries once its engine has persisted their effects.
 */
import { isNoSpace, Reservation } from '@tessera/env';
import { AdminCmdType } from '@tessera/proto/raft_cmdpb';
import type { Peer } from '../peer/peer.ts';
import { encodeAdmin } from '../region/command.ts';
import type { StoreCore } from '../store/store-core.ts';

/**
 * The maximum live data in a segment that is rewritten and purged, as a fraction of `logTrimBytes`. By default this is
 * 4 MiB, a sixteenth of a segment.
 */
const TRIM_LIVE_SHARE = 1 / 32;
/** The compaction threshold, in entries, when disk space is low or the entries keep an old segment alive. */
const TIGHT_THRESHOLD = 2;
/** Recycled segment files are deleted if the log hardly grows during this many checks: a minute by default. */
const RECYCLED_CHECKS = 20;
/**
 * A check visits at least this many peers per tick. Evenly loaded regions reach the threshold together, and proposing
 * CompactLog for all of them in one iteration would delay every write on all of their stores.
 */
const PEERS_PER_TICK_MIN = 32;

interface StoreWithSpace extends StoreCore {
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
  readonly #truncated = new Set<Peer>();
  /** Leaders with a CompactLog in flight. Each CompactLog is itself an entry, so overlapping ones would never stop. */
  readonly #cutting = new Map<Peer, Promise<void>>();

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
    if (!peer.merging) this.#store.raftLog.release(peer.region.id, peer.isLeader ? neededByNobody(peer) : peer.applied);
  }

  tick(): void {
    const { peers, config } = this.#store;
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
    if (raftLog.totalBytes > config.logBytesMax || this.#isIndexFull) void this.#purge();
    else if (this.#store.space.isTight) void this.#trim(() => raftLog.shrink());
    else if (this.#checks % RECYCLED_CHECKS === 0) void this.#trim(() => raftLog.dropUnusedFiles());
    else if (raftLog.totalBytes > config.logTrimBytes) {
      void this.#trim(() => raftLog.purge(config.logTrimBytes, liveBytesMax));
    }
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
    const { engine, pause } = this.#store;
    const mayCut = !pause.active;
    for (const peer of peers) {
      if (peer.installing || peer.destroyed) continue;
      this.#release(peer);
      peer.compactLog(engine.persistedSequence);
      const isFree = peer.isLeader && !peer.merging && !peer.region.isInFlashback;
      if (mayCut && isFree && !this.#cutting.has(peer)) this.#propose(peer, isForced);
    }
  }

  #propose(peer: Peer, isForced: boolean): void {
    const { config, space, raftLog } = this.#store;
    let index = neededByNobody(peer);
    const { truncatedIndex, applied } = peer.apply;
    // A member that lags too far behind will need a snapshot.
    if (applied - truncatedIndex > config.logGcCountLimit) {
      index = Math.max(index, applied - Math.floor(config.logGcCountLimit / 2));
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
    const compactTerm = peer.raft.termAt(index);
    if (compactTerm === undefined) return;
    const compactLog = { compactIndex: index, compactTerm };
    const data = encodeAdmin(peer.region, { cmdType: AdminCmdType.CompactLog, compactLog });
    const done = Promise.withResolvers<void>();
    this.#cutting.set(peer, done.promise);
    const written = (): void => {
      this.#cutting.delete(peer);
      done.resolve();
    };
    peer.proposeAdmin(data, false, { written }, this.#store.nowMs());
    this.#store.activate(peer);
  }

  /** Removes compacted segments promptly, because a restart reads all segments. */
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

  /** When the raft log is too large, flushes the engine so that pending compactions can proceed. */
  async #purge(): Promise<void> {
    if (this.#purging) return;
    this.#purging = true;
    try {
      if (await this.#flush()) await this.#store.raftLog.purge();
    } catch (error) {
      this.#store.fail(error);
    } finally {
      this.#purging = false;
    }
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

/**
 * Keeps the raft log short. The leader proposes how far (CompactLog), so that all replicas agree on where the log begins;
 * each store then drops the entries once its engine has on disk what they did.
 */
import { isNoSpace } from '@tessera/env';
import { AdminCmdType } from '@tessera/proto/raft_cmdpb';
import type { Peer } from '../peer/peer.ts';
import { encodeAdmin } from '../propose/command.ts';
import type { StoreCore } from '../store-core.ts';

/** Of `logTrimBytes`, what may be live of a segment that goes and is written again: 4 MiB, a sixteenth of the usual segment. */
const TRIM_LIVE_SHARE = 1 / 32;
/** Entries that are cut off when the disk has little room. */
const TIGHT_THRESHOLD = 2;

interface StoreWithSpace extends StoreCore {
  readonly space: { readonly isTight: boolean };
  readonly pause: { readonly active: boolean };
}

/** Up to where a leader has applied its log and all other members have it. */
function neededByNobody({ applied, region, peerId, raft }: Peer): number {
  let index = applied;
  for (const { id } of region.peers) if (id !== peerId) index = Math.min(index, raft.matchOf(id));
  return index;
}

export class LogGc {
  readonly #store: StoreWithSpace;
  #ticks = 0;
  #purging = false;
  readonly #truncated = new Set<Peer>();
  /** Leaders whose last cut is under way. A second one would lead to a third, and so on for ever: each is itself an entry. */
  readonly #cutting = new Set<Peer>();

  constructor(store: StoreWithSpace) {
    this.#store = store;
  }

  onTruncated(peer: Peer): void {
    this.#truncated.add(peer);
  }

  /** The batch with the truncation is the engine's write up to `sequence`. */
  onWritten(peer: Peer, sequence: number): void {
    if (this.#truncated.delete(peer)) peer.cuts.push({ sequence, index: peer.apply.truncatedIndex });
    this.#store.raftLog.release(peer.region.id, peer.isLeader ? neededByNobody(peer) : peer.applied);
  }

  tick(): void {
    if (++this.#ticks % this.#store.config.logGcTicks !== 0) return;
    const { peers, engine, pause } = this.#store;
    const mayCut = !pause.active;
    for (const peer of peers.values()) {
      if (peer.installing) continue;
      while (peer.cuts[0] !== undefined && peer.cuts[0].sequence <= engine.persistedSequence) {
        peer.storage.dropCompacted((peer.cuts.shift() as Peer['cuts'][number]).index);
      }
      const isFree = peer.isLeader && !peer.merging && !peer.region.isInFlashback;
      if (mayCut && isFree && !this.#cutting.has(peer)) this.#propose(peer);
    }
    const { raftLog, config } = this.#store;
    const liveBytesMax = config.logTrimBytes * TRIM_LIVE_SHARE;
    if (raftLog.totalBytes > config.logBytesMax) void this.#purge();
    else if (this.#store.space.isTight) void this.#trim(() => raftLog.shrink());
    else if (raftLog.totalBytes > config.logTrimBytes) {
      void this.#trim(() => raftLog.purge(config.logTrimBytes, liveBytesMax));
    }
  }

  #propose(peer: Peer): void {
    const { config, space } = this.#store;
    let index = neededByNobody(peer);
    const { truncatedIndex, applied } = peer.apply;
    // One that lags too far behind will take a snapshot.
    if (applied - truncatedIndex > config.logGcCountLimit) {
      index = Math.max(index, applied - Math.floor(config.logGcCountLimit / 2));
    }
    // Cutting the log is itself an entry.
    const threshold = space.isTight ? Math.min(config.logGcThreshold, TIGHT_THRESHOLD) : config.logGcThreshold;
    if (index - truncatedIndex < threshold) return;
    const compactTerm = peer.raft.termAt(index);
    if (compactTerm === undefined) return;
    const compactLog = { compactIndex: index, compactTerm };
    const data = encodeAdmin(peer.region, { cmdType: AdminCmdType.CompactLog, compactLog });
    this.#cutting.add(peer);
    peer.proposeAdmin(data, false, { written: () => this.#cutting.delete(peer) }, this.#store.nowMs());
    this.#store.activate(peer);
  }

  /** Segments whose entries were cut go at once: a start reads all that is there. */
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

  /** Files too large: what waits for the engine need not wait longer. */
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

  /** False: the disk has no room for it, or the store has stopped. */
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

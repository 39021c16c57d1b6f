/**
 * Tracks the peers that may have lost acknowledged entries or a vote. Raft keeps such a peer out of all quorums until
 * the other voters have reported their logs (`amnesia.ts` in `raft`). This file decides which peers are affected, and
 * keeps that decision in the raft log until they have recovered.
 *
 * A loss is detected by the raft log at startup (`log-repair.ts`), by other stores or PD (`store-positions.ts`), or by
 * a leader's heartbeat. It affects all peers of the store. It also affects peers that the store has forgotten entirely
 * and creates again later, which are recognized by an id that was allocated before the loss.
 */
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import type { Outbox } from '../outbound/outbox.ts';
import type { Peer } from '../peer/peer.ts';
import {
  ALL_IDS,
  isOnlyVoter,
  putLoss,
  putStoreRecord,
  readLoss,
  readStoreRecord,
  removeLoss,
  UNKNOWN_LOSS,
} from '../region/amnesia-record.ts';
import { peerById } from '../region/region.ts';
import type { StoreCore } from '../store/store-core.ts';
import { StorePositions } from './store-positions.ts';

export type LossCause = 'corrupt-log' | 'older-copy';

/** The positions of other stores join a batch this often. An idle store syncs them only every `SYNC_MS`. */
const SAVE_MS = 1000;
const SYNC_MS = 60_000;
/** The interval between log lines about a recovery that makes no progress. */
const REMINDER_MS = 30_000;

interface AmnesiaStore extends StoreCore {
  readonly outbox: Outbox;
  readonly hibernation: { readonly incarnation: number };
}

export class Amnesia {
  readonly #store: AmnesiaStore;
  readonly #positions: StorePositions;
  /** The peers whose loss is recorded in the raft log, by region id. */
  readonly #peers = new Map<number, Peer>();
  #offset: number;
  #suspectIdMax: number;
  /** The position of the raft log before this run wrote to it. */
  readonly #startPosition: number;
  /** The loss that was detected in this run. Further evidence of an older directory adds nothing to it. */
  #cause: LossCause | undefined;
  #isRestoring = true;
  #awaitsEvidence = false;
  #unsaved: 'nothing' | 'pending' | 'unsynced' = 'nothing';
  #savedMs = 0;
  #syncedMs = 0;
  #remindedMs = 0;
  /** The number of losses that were detected, and of peers that have recovered, since the store started. */
  readonly counts = { 'corrupt-log': 0, 'older-copy': 0, recovered: 0 };

  constructor(store: AmnesiaStore) {
    this.#store = store;
    const { offset, suspectIdMax, others } = readStoreRecord(store.raftLog);
    this.#offset = offset;
    this.#suspectIdMax = suspectIdMax;
    this.#positions = new StorePositions(others);
    this.#startPosition = this.position;
  }

  /** A number that grows with each durable batch of the raft log, also across restarts. */
  get position(): number {
    return this.#offset + this.#store.raftLog.syncedSequence;
  }

  /** Returns the highest position that another store has announced. */
  positionOf(storeId: number): number {
    return this.#positions.all.find(([id]) => id === storeId)?.[1].position ?? 0;
  }

  /** The number of peers that have not recovered yet. */
  get peerCount(): number {
    return this.#peers.size;
  }

  /** Whether every new peer must recover first, because `boundSuspectIds` has not been called since the last loss. */
  get suspectsAllIds(): boolean {
    return this.#suspectIdMax === ALL_IDS;
  }

  // HOT
  /**
   * Whether the peer must neither serve requests nor process messages. A region's only voter elects itself without
   * asking another store. In an older copy of the directory, it may belong to a region that has other voters by now.
   */
  withholds({ region }: Peer): boolean {
    return (this.#awaitsEvidence || this.suspectsAllIds) && isOnlyVoter(region, this.#store.storeId);
  }

  /** Withholds the only voters until `waited` resolves, so that other stores can report an older copy first. */
  async awaitEvidence(waited: Promise<void>): Promise<void> {
    this.#awaitsEvidence = true;
    await waited;
    this.#awaitsEvidence = false;
  }

  /**
   * `id` must have been allocated after `suspectsAllIds` became true. Peers with later ids have no past to forget. The
   * call also ends `withholds`, so PD must have confirmed the only voters.
   */
  boundSuspectIds(id: number): void {
    if (!this.suspectsAllIds || this.#store.stopped) return;
    this.#suspectIdMax = id;
    this.#store.guard(() => this.sync());
  }

  /** Called when the stored peers exist. `corruption` describes what `repairLog` has found. */
  onRestored(corruption: string | undefined): void {
    this.#isRestoring = false;
    const peers = [...this.#store.peers.values()];
    if (corruption !== undefined) this.onLoss('corrupt-log', corruption);
    // A batch advances the position, so a copy that was taken before this start is recognized. Replicas that are alone
    // elect themselves at once, which writes one anyway.
    else if (peers.length === 0 || peers.some(({ region }) => region.peers.length > 1)) this.sync();
  }

  /** Whether a new peer with this id may have existed before a loss. */
  suspects(peerId: number): boolean {
    return !this.#isRestoring && peerId <= this.#suspectIdMax;
  }

  onPeerCreated(peer: Peer): void {
    const { raftLog, config, storeId } = this.#store;
    const regionId = peer.region.id;
    if (config.acceptsLogLoss) {
      removeLoss(raftLog, regionId);
      return;
    }
    const isSuspect = this.suspects(peer.peerId) && !isOnlyVoter(peer.region, storeId);
    if (isSuspect || readLoss(raftLog, regionId) !== undefined) this.#begin(peer);
  }

  #begin(peer: Peer): void {
    const { raftLog } = this.#store;
    const regionId = peer.region.id;
    const loss = readLoss(raftLog, regionId);
    if (loss === undefined) putLoss(raftLog, regionId, UNKNOWN_LOSS);
    peer.raft.beginAmnesia(loss ?? UNKNOWN_LOSS);
    this.#peers.set(regionId, peer);
  }

  // ---- detection

  /** Checks a position that `witness` has seen from an earlier run of this store. */
  checkPosition(seen: number, witness: string): void {
    if (seen <= this.#startPosition || this.#store.stopped) return;
    // Continue above the lost positions, or the next start would be taken for another rollback.
    const lag = seen + 1 - this.position;
    if (lag > 0) this.#offset += lag;
    this.onOlderCopy(`${witness} has seen its raft log at position ${seen}, but it started at ${this.#startPosition}`);
    if (lag > 0) this.sync();
  }

  onOlderCopy(evidence: string): void {
    // Volume snapshots are older copies of all stores, and snapshot recovery makes them consistent in its own way.
    if (this.#cause === undefined && !this.#store.config.isRecovering) this.onLoss('older-copy', evidence);
  }

  /** Called when a leader's heartbeat has given the peer amnesia. */
  onEntriesLost(peer: Peer): void {
    this.#begin(peer);
    const evidence = `the leader of region ${peer.region.id} knows of entries that this store has acknowledged but lacks`;
    if (peer.initialized) this.onOlderCopy(evidence);
  }

  /**
   * Called when the peer has become its region's only voter, as it can while it replays its log. No other replica will then
   * restore what it has lost.
   */
  onLastVoter({ raft }: Peer): void {
    if (!raft.hasAmnesia || this.#cause === undefined) return;
    this.#store.observer.writesLost?.(this.#cause).catch((error: unknown) => this.#store.fail(error));
  }

  onLoss(cause: LossCause, evidence: string): void {
    const { peers, storeId, config, env, observer } = this.#store;
    this.#cause = cause;
    this.counts[cause]++;
    this.#suspectIdMax = config.acceptsLogLoss ? 0 : ALL_IDS;
    this.#remindedMs = this.#store.nowMs();
    let unprotected = 0;
    for (const peer of peers.values()) {
      if (config.acceptsLogLoss || isOnlyVoter(peer.region, storeId)) unprotected++;
      else {
        this.#begin(peer);
        // Peers that a restart has left hibernated are woken a few per tick.
        if (cause !== 'corrupt-log') this.#store.activate(peer);
      }
    }
    this.sync();
    const what = cause === 'corrupt-log' ? 'the raft log is corrupt' : 'the data directory is an older copy';
    const facts = { store: storeId, evidence };
    if (this.#peers.size > 0 || unprotected === 0) {
      const text = `raftstore: ${what}; its replicas do not vote until they have caught up`;
      env.log.error?.(text, { ...facts, replicas: this.#peers.size });
    }
    if (unprotected > 0) {
      const text = `raftstore: ${what}; continuing with replicas that may have lost acknowledged writes`;
      env.log.error?.(text, { ...facts, replicas: unprotected });
      // The repair of a corrupt log has reported its loss already.
      if (cause === 'older-copy') observer.writesLost?.(cause).catch((error: unknown) => this.#store.fail(error));
    }
    observer.logLost?.(cause, evidence);
  }

  // ---- liveness heartbeats

  positionsFor(storeId: number): Uint8Array {
    return this.#positions.encode(storeId, this.#store.hibernation.incarnation, this.position);
  }

  /** The announcement is in the `startKey` of a liveness heartbeat. */
  onLivenessHeartbeat(from: number, { startKey }: RaftMessage, isResponse: boolean): void {
    const announcement = this.#positions.decode(from, startKey, this.#store.hibernation.incarnation);
    if (announcement === undefined) return;
    this.checkPosition(announcement.seenBefore, `store ${from}`);
    const news = this.#positions.learn(from, announcement);
    if (news === 'run') this.sync();
    else if (news === 'position') this.#unsaved = 'pending';
    if (announcement.wantsResponse && !isResponse) this.#store.outbox.sendLivenessHeartbeat(from, true);
  }

  // HOT
  /**
   * Whether raft messages from the store may be processed. Its liveness heartbeat must first show that it knows of no
   * loss.
   */
  admits(storeId: number): boolean {
    return this.#positions.hasContact(storeId);
  }

  // ---- persistence and progress

  #save(): void {
    const record = { offset: this.#offset, suspectIdMax: this.#suspectIdMax, others: this.#positions.all };
    putStoreRecord(this.#store.raftLog, record);
    this.#savedMs = this.#store.nowMs();
    this.#unsaved = 'unsynced';
  }

  /** Writes the store's record to the raft log, and syncs it. */
  sync(): void {
    this.#save();
    this.#syncedMs = this.#savedMs;
    this.#unsaved = 'nothing';
    const { raftLog, diskHealth } = this.#store;
    const isSampled = diskHealth.beginSync();
    raftLog.flush((error) => {
      diskHealth.endSync(isSampled);
      if (error !== undefined) this.#store.fail(error);
    });
  }

  tick(): void {
    const nowMs = this.#store.nowMs();
    if (this.#unsaved !== 'nothing' && nowMs - this.#syncedMs >= SYNC_MS) this.sync();
    else if (this.#unsaved === 'pending' && nowMs - this.#savedMs >= SAVE_MS) this.#save();
    if (this.#peers.size === 0) return;
    const { raftLog, env, storeId } = this.#store;
    for (const [regionId, peer] of this.#peers) {
      // The record must outlast the adopted term and the tombstone, which are written before it is removed.
      const { term, vote } = peer.storage.hardState;
      const hasRecovered = !peer.raft.hasAmnesia && term === peer.term && vote === peer.raft.vote;
      if (peer.destroyed ? this.#store.ending.has(regionId) : !hasRecovered) continue;
      removeLoss(raftLog, regionId);
      this.#peers.delete(regionId);
      if (!peer.destroyed) this.counts.recovered++;
    }
    if (this.#peers.size === 0) {
      this.sync();
      const facts = { store: storeId, replicas: this.counts.recovered };
      if (this.#cause !== undefined) env.log.info?.('raftstore: all replicas have caught up and vote again', facts);
    } else if (nowMs - this.#remindedMs >= REMINDER_MS && this.#cause !== undefined) {
      this.#remindedMs = nowMs;
      const facts = { store: storeId, replicas: this.#peers.size, awaitedStores: this.awaitedStores().join(', ') };
      env.log.warn?.('raftstore: replicas that may have lost entries have not caught up yet', facts);
    }
  }

  /** Returns the stores whose reports are missing. */
  awaitedStores(): number[] {
    const stores = new Set<number>();
    for (const { raft, region } of this.#peers.values()) {
      for (const id of raft.awaitedVoters) stores.add(peerById(region, id)?.storeId ?? 0);
    }
    stores.delete(0);
    return [...stores].sort((a, b) => a - b);
  }
}

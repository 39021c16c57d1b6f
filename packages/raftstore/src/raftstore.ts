/**
 * Runs all regions of one store on one event loop. Messages, proposals and ticks mark peers dirty. One iteration of the
 * ready loop (`#runIteration`) then processes all dirty peers:
 *
 *   each peer's Ready -> send messages -> one raft log append for all peers, one sync off the event loop
 *                     -> committed entries of all peers into one engine batch -> responses
 *   sync done         -> send acknowledgements, notify raft, next iteration
 *
 * Invariants:
 * - A peer's region, applied index and data change in one engine batch.
 * - A peer writes to the raft log only if its region is durable in the engine, or if it has no log yet.
 * - The raft log is compacted only below what the engine has persisted, and removed only after the tombstone is
 *   durable.
 * - Initialized peers, including those that are installing a snapshot, never overlap.
 */

import { assert } from '@tessera/base';
import type { FlushOptions, KvEngine } from '@tessera/engine';
import { DiskHealth, type Env, MemoryBudget, SuspensionDetector } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { isPrivateState, type StorageAppend } from '@tessera/raft';
import type { RaftLog } from '@tessera/raft-log';
import { storeIsClosing } from '@tessera/storage';
import { DiskFailover } from './admin/disk-failover.ts';
import { Merging } from './admin/merging.ts';
import { PlannedStops } from './admin/planned-stops.ts';
import { SplitCheck } from './admin/split-check.ts';
import { ApplyQueue } from './apply/apply-queue.ts';
import { ConsistencyCheck } from './apply/consistency.ts';
import { LogGc } from './apply/log-gc.ts';
import { DEFAULT_RAFTSTORE_CONFIG, type RaftstoreConfig } from './common/config.ts';
import { undetermined } from './common/errors.ts';
import type { Observer, RaftStoreOptions, Transport } from './common/ports.ts';
import { type RaftMemory, raftMemory } from './common/raft-memory.ts';
import { RemoteStores } from './common/remote-stores.ts';
import { SlowScore } from './common/slow-score.ts';
import { PeerLifecycle } from './lifecycle/peer-lifecycle.ts';
import { bootstrapRegion, restart } from './lifecycle/restart.ts';
import { installSnapshot } from './lifecycle/snapshot-install.ts';
import { Amnesia } from './liveness/amnesia.ts';
import { Hibernation } from './liveness/hibernation.ts';
import { Outbox } from './outbound/outbox.ts';
import { SpareReplicas } from './outbound/spare-replicas.ts';
import { Peer } from './peer/peer.ts';
import { PeerStorage } from './peer/peer-storage.ts';
import { ProposalBatcher } from './peer/proposal-batcher.ts';
import { RegionIndex } from './peer/region-index.ts';
import type { ApplyState, Tombstone } from './region/local-state.ts';
import { confStateOf, peerById, peerOnStore } from './region/region.ts';
import { RegionPause } from './region/region-pause.ts';
import { Repairs } from './repair/repairs.ts';
import { ReplicaCommands } from './replica-commands.ts';
import { Replicas } from './replicas.ts';
import { Snapshots } from './snapshot/snapshots.ts';
import { ApplyContext } from './store/apply-context.ts';
import { DiskSpace } from './store/disk-space.ts';
import { MemoryPressure } from './store/memory-pressure.ts';
import { ReplicationModeState } from './store/replication-mode.ts';
import { Ticker } from './ticker.ts';

/** An iteration handles this many peers whatever the time, so that they share one write and one sync. */
const PEERS_AT_ONCE = 64; // DRAWN: 1, 2

type PendingAppend = { readonly peer: Peer; readonly append: StorageAppend };

export class RaftStore {
  readonly storeId: number;
  readonly env: Env;
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  readonly config: RaftstoreConfig;
  readonly observer: Observer;
  readonly snapshots: Snapshots;
  readonly outbox: Outbox;
  /** The peers by region id. */
  readonly peers = new Map<number, Peer>();
  readonly regions = new RegionIndex();
  readonly replicas: Replicas = new Replicas(this);
  readonly commands: ReplicaCommands = new ReplicaCommands(this);
  /** Regions whose local peer was removed or merged. */
  readonly tombstones = new Map<number, Tombstone>();
  /** Regions whose tombstone is not durable yet. No new peer may be created for them. */
  readonly ending = new Set<number>();
  /** The user data that leaders and followers on this store have applied since it started. */
  readonly written = { bytes: 0, keys: 0 };
  /** The number of elections that local peers have won since the store started. */
  electionsWon = 0;
  readonly applyContext: ApplyContext;
  readonly lifecycle: PeerLifecycle;
  readonly gc: LogGc;
  readonly applies: ApplyQueue;
  readonly batcher: ProposalBatcher<Peer>;
  readonly splits: SplitCheck;
  readonly merging: Merging;
  readonly hibernation: Hibernation;
  readonly amnesia: Amnesia;
  readonly remoteStores: RemoteStores;
  readonly consistency: ConsistencyCheck;
  readonly repairs: Repairs;
  readonly replicationMode = new ReplicationModeState(this);
  readonly slowness = new SlowScore();
  readonly diskHealth: DiskHealth;
  readonly diskFailover = new DiskFailover(this);
  readonly plannedStops = new PlannedStops(this);
  readonly memory: RaftMemory;
  readonly pressure: MemoryPressure;
  readonly #transport: Transport;
  readonly space = new DiskSpace(this);
  readonly pause = new RegionPause(() => this.nowMs());
  #dirty: Peer[] = [];
  #isIterationDue = false;
  #hasBacklog = false;
  readonly #spares = new SpareReplicas(this);
  readonly #ticker: Ticker;
  #isStopping = false;
  #stopped = false;
  /** Called before each engine write, so that `RegionKv` can release the snapshot that reads share. */
  beforeWrite: () => void = () => {};
  /** Called while the entries that `Raft.entries` has read from disk are available, so that `Recovery` can take them. */
  onEntriesFetched: (peer: Peer) => void = () => {};
  readonly #onIterationDue = (): void => {
    this.#isIterationDue = false;
    this.guard(() => this.#runIteration());
  };
  readonly #suspensions: SuspensionDetector;
  /** The monotonic time at which the last suspension of the machine was noticed. */
  #resumedMs = Number.NEGATIVE_INFINITY;

  private constructor(env: Env, options: RaftStoreOptions) {
    this.#suspensions = new SuspensionDetector(env.clock);
    this.env = env;
    this.storeId = options.storeId;
    this.engine = options.engine;
    this.raftLog = options.raftLog;
    this.observer = options.observer ?? {};
    this.config = { ...DEFAULT_RAFTSTORE_CONFIG, ...options.config };
    this.memory = options.memory ?? raftMemory(new MemoryBudget(env));
    this.pressure = new MemoryPressure(this);
    this.#transport = options.transport;
    this.diskHealth =
      options.diskHealth ?? new DiskHealth({ ...env, logDirectory: 'the raft log', checkMs: this.config.tickMs });
    this.diskHealth.onChange(() => this.#announceStatus());
    this.snapshots = new Snapshots({
      env,
      engine: options.engine,
      config: this.config,
      transport: options.transport,
      memory: this.memory.snapshots,
      directory: options.snapshotDirectory,
    });
    this.remoteStores = new RemoteStores((storeId) => {
      for (const peer of this.peers.values()) {
        if (peerOnStore(peer.region, storeId) !== undefined) peer.updateTimeouts(this.remoteStores);
      }
    });
    this.applyContext = new ApplyContext(options.engine, () => this.beforeWrite());
    this.outbox = new Outbox(this, options.transport);
    this.gc = new LogGc(this);
    this.applies = new ApplyQueue(this, options.imports);
    this.batcher = new ProposalBatcher(this);
    this.splits = new SplitCheck(this);
    this.merging = new Merging(this);
    this.hibernation = new Hibernation(this);
    this.amnesia = new Amnesia(this);
    this.consistency = new ConsistencyCheck(this);
    this.lifecycle = new PeerLifecycle(this);
    this.repairs = new Repairs(this, options.transport);
    const { hibernation, space, snapshots, gc, splits, merging, consistency, applies } = this;
    this.#ticker = new Ticker(this, [
      this.diskFailover,
      this.plannedStops,
      hibernation,
      space,
      snapshots,
      gc,
      splits,
      merging,
      consistency,
      applies,
      this.#spares,
      this.repairs,
      this.amnesia,
    ]);
  }

  /** Opens the store from the state in the engine and the raft log. Rejects if either cannot be read. */
  static async open(env: Env, options: RaftStoreOptions): Promise<RaftStore> {
    const store = new RaftStore(env, options);
    for (const [storeId, kind] of options.otherStores ?? []) store.remoteStores.described(storeId, kind);
    await restart(store);
    store.#ticker.arm();
    return store;
  }

  /** Creates a new, empty region with its initial peers. Resolves when the region is durable. */
  bootstrap(region: Region): Promise<void> {
    return bootstrapRegion(this, region);
  }

  /**
   * Pass `restarted` also if the peer replaces one that has responded to messages, because that peer may have voted.
   */
  createPeer(peerId: number, region: Region, apply: ApplyState, restarted = false): Peer {
    const known = restarted || this.raftLog.state(region.id) !== undefined || this.amnesia.suspects(peerId);
    const storage: PeerStorage = new PeerStorage(this.raftLog, region.id, apply, confStateOf(region), {
      fetched: (reader) => {
        if (peer.destroyed || this.#stopped) return;
        peer.raft.onEntriesFetched(reader);
        if (reader === 0) this.guard(() => this.onEntriesFetched(peer));
        // CommitMerge carries entries that a follower may have evicted.
        if (peer.merge !== undefined && reader === 0) this.guard(() => this.merging.check(peer));
        this.markDirty(peer);
      },
      failed: (error) => this.fail(error),
      memory: this.memory.logReads,
      tasks: this.env.tasks,
      isCongested: (reader) => {
        const storeId = peerById(peer.region, reader)?.storeId ?? this.storeId;
        return storeId !== this.storeId && this.#transport.isCongested?.(storeId) === true;
      },
      snapshot: (to) => this.lifecycle.snapshot(peer, to),
    });
    const random = (bound: number): number => this.env.random.u32() % bound;
    const { incarnation } = this.hibernation;
    const options = { peerId, region, apply, storage, restarted: known, incarnation };
    const peer: Peer = new Peer(options, this.config, random);
    this.peers.set(region.id, peer);
    peer.updateTimeouts(this.remoteStores);
    this.replicationMode.assignCommitGroups(peer);
    this.amnesia.onPeerCreated(peer);
    if (peer.initialized) this.regions.add(peer);
    this.hibernation.awake.add(peer);
    this.markDirty(peer);
    return peer;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Tells the other stores that a graceful shutdown has begun, so that they transfer no leaders to this one. */
  announceStop(): void {
    this.#isStopping = true;
    this.#announceStatus();
  }

  #announceStatus(): void {
    for (const storeId of this.regions.stores.keys()) this.outbox.sendLivenessHeartbeat(storeId);
    this.schedule();
  }

  /** Whether apply is stalled on an engine flush. New writes are rejected meanwhile. */
  get busy(): boolean {
    return this.applies.isStalled;
  }

  nowMs(): number {
    return this.env.clock.monotonicMs();
  }

  /** HOT: after a suspension, leases count only when all those from before it have expired. A sole replica has no rival. */
  hasLease(peer: Peer): boolean {
    const nowMs = this.nowMs();
    if (!peer.leaseValid(nowMs)) return false;
    if (peer.region.peers.length === 1) return true;
    if (this.#suspensions.hasResumed(nowMs)) this.#resumedMs = nowMs;
    return nowMs >= this.#resumedMs + this.config.leaseMs;
  }

  // ---- the ready loop

  markDirty(peer: Peer): void {
    if (!peer.enqueue()) return;
    this.#dirty.push(peer);
    this.schedule();
  }

  /** Wakes the peer for a new request and schedules it for the next iteration. */
  activate(peer: Peer, isRead = false): void {
    peer.resetIdleTicks();
    if (isRead) this.hibernation.wakeToRead(peer);
    else this.hibernation.wake(peer);
    this.markDirty(peer);
  }

  schedule(): void {
    if (this.#isIterationDue || this.#stopped) return;
    this.#isIterationDue = true;
    this.env.tasks.defer(this.#onIterationDue);
  }

  /** Gives a backlog the share of the time that raft is entitled to. */
  #continueLater(): void {
    if (this.#hasBacklog) return;
    this.#hasBacklog = true;
    this.env.tasks.raft.enqueue(() => {
      this.#hasBacklog = false;
      this.guard(() => this.#runIteration());
    });
  }

  #runIteration(): void {
    // A backlog is applied only in the time that the scheduler gives it.
    const mayApply = !this.#hasBacklog;
    const dirty = this.#dirty;
    this.#dirty = [];
    const appends: PendingAppend[] = [];
    const nowMs = this.nowMs();
    for (let i = 0; i < dirty.length; i++) {
      if (i >= PEERS_AT_ONCE && !this.env.tasks.raft.mayRun()) {
        this.#dirty = dirty.slice(i).concat(this.#dirty);
        this.#continueLater();
        break;
      }
      const peer = dirty[i] as Peer;
      peer.dequeue();
      if (!peer.destroyed && !peer.installing) this.#runPeer(peer, nowMs, appends);
    }
    this.hibernation.fortification.flush();
    this.outbox.flush();
    if (appends.length > 0) {
      this.env.clock.idle?.changed();
      this.slowness.began(nowMs);
      const isSampled = this.diskHealth.beginSync();
      this.raftLog.flush((error) => {
        this.diskHealth.endSync(isSampled);
        this.slowness.ended(nowMs, this.nowMs());
        this.onAppended(error, appends);
      });
    }
    if (mayApply && this.applies.drain()) this.#continueLater();
    this.batcher.endIteration(nowMs);
    this.outbox.flush();
    this.applyContext.reply();
    if (!this.#stopped) this.pressure.update(this.applies.waitingBytes);
  }

  #runPeer(peer: Peer, nowMs: number, appends: PendingAppend[]): void {
    if (this.batcher.isDue(peer, nowMs)) peer.flush(nowMs);
    peer.reads.startRound(nowMs);
    if (!peer.raft.hasReady()) {
      // Raft ignored the snapshot that was received, for example because it was too old.
      if (peer.incoming !== undefined) this.lifecycle.forgetIncoming(peer);
      return;
    }
    const { softState, messages, append, apply, readStates } = peer.raft.ready();
    if (softState !== undefined) this.#onSoftState(peer);
    if (apply !== undefined) {
      this.#spares.committed(peer, nowMs);
      this.hibernation.fortification.committed(peer);
    }
    for (const message of messages) this.outbox.add(peer, message, this.#spares.mayBeLate(peer, message, nowMs));
    for (const state of readStates) peer.onReadState(state);
    if (apply !== undefined) this.applies.add(peer, apply, nowMs);
    if (append?.snapshot !== undefined) installSnapshot(this, peer, append);
    else {
      if (append !== undefined) this.#append(peer, append, appends);
      if (peer.incoming !== undefined) this.lifecycle.forgetIncoming(peer);
    }
    peer.reads.grant(peer.applied, this.applyContext);
    if (peer.reads.waitsForRound || peer.raft.hasReady()) this.markDirty(peer);
  }

  #onSoftState(peer: Peer): void {
    peer.onLeaderChange();
    // A former leader must be ticked, to release its followers.
    if (peer.asleep) this.hibernation.wake(peer);
    peer.updateTimeouts(this.remoteStores);
    this.replicationMode.newLeader(peer);
    const { raft, region, peerId } = peer;
    if (raft.isLeader) {
      this.electionsWon++;
      peer.stats.lead(this.nowMs(), this.env.clock.wallMs());
      this.observer.heartbeatDue?.(region.id);
    }
    this.observer.leaderChanged?.(region, peerId, raft.leader, raft.term);
  }

  #append(peer: Peer, append: StorageAppend, appends: PendingAppend[]): void {
    assert(!peer.installing && !peer.destroyed, 'a peer writes to the raft log only while its region is durable');
    peer.storage.append(append);
    // The vote of the only replica promises nothing to any other, so it is synced with the first entry of its term.
    const isOwnVote = peer.region.peers.length === 1 && isPrivateState(append, peer.peerId);
    if ((append.mustSync && !isOwnVote) || peer.appending) {
      peer.beginAppend();
      appends.push({ peer, append });
    } else this.#finishAppend(peer, append);
  }

  onAppended(error: unknown, appends: readonly PendingAppend[]): void {
    if (this.#stopped) return;
    if (error !== undefined) {
      this.fail(error);
      return;
    }
    // A slow sync can outlast the time for which its start has kept the database awake.
    this.env.clock.idle?.changed();
    for (const { peer, append } of appends) {
      peer.finishAppend();
      if (!peer.destroyed) this.#finishAppend(peer, append);
    }
    this.schedule();
  }

  #finishAppend(peer: Peer, append: StorageAppend): void {
    peer.proposals.persisted(append.lastIndex, this.nowMs());
    for (const message of append.responses) if (message.to !== peer.peerId) this.outbox.add(peer, message);
    peer.raft.onAppended(append);
    this.markDirty(peer);
  }

  // ---- apply

  /** Calls `done` when all previous writes are durable. */
  flushEngine(done: () => void, options?: FlushOptions): void {
    const flushed = (): void => {
      if (!this.#stopped) done();
    };
    this.space.whenSpaceAvailable(() => this.engine.flush(options)).then(flushed, (error) => this.fail(error));
  }

  // ---- shutdown

  /** Runs `work` at an entry point of the store. An exception (engine failure, violated invariant) stops the store. */
  guard(work: () => void): void {
    if (this.#stopped) return;
    try {
      work();
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    if (this.#stopped) return;
    this.env.log.error?.('raftstore: stopped', { store: this.storeId, error });
    this.close();
    this.observer.failed?.(error);
  }

  /** Fails all pending requests and stops the store. */
  close(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#ticker.close();
    this.#spares.close();
    this.batcher.close();
    this.pressure.close();
    this.gc.close();
    // The writes of an interrupted iteration are committed and may become visible after a restart.
    this.applyContext.reply(undetermined('the store has stopped'));
    for (const peer of this.peers.values()) peer.end(storeIsClosing());
    this.snapshots.close();
    this.repairs.close();
    this.space.retry();
  }

  /** After `close`, resolves when all disk I/O has finished. The raft log and the engine can then be closed. */
  finished(): Promise<void> {
    return this.snapshots.finished();
  }
}

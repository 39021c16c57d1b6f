/**
 * Queues the committed entries of all regions and applies them in as few engine batches as possible, unless the engine is stalled. If a
 * region's next entry must wait, for a local merge source or for SST ingestion, its later entries wait too.
 */
import type { StorageApply } from '@tessera/raft';
import type { ImportedTables } from '../common/ports.ts';
import type { Peer } from '../peer/peer.ts';
import type { ApplyTarget } from './apply.ts';
import { applyEntries } from './apply.ts';
import { type IngestingStore, Ingestion } from './ingestion.ts';

interface ApplyingStore extends IngestingStore {
  readonly lifecycle: ApplyTarget;
  readonly batcher: { applied(proposedMs: number, nowMs: number): void };
  readonly gc: { onWritten(peer: Peer, sequence: number): void };
  readonly merging: { mayGoOn(peer: Peer): boolean };
}

interface Queued {
  readonly peer: Peer;
  readonly apply: StorageApply;
  /** The number of entries applied so far. */
  done: number;
}

export class ApplyQueue {
  readonly #store: ApplyingStore;
  #queued: Queued[] = [];
  readonly #held = new Map<Peer, Queued[]>();
  /** Handles IngestSST entries. */
  readonly ingestion: Ingestion;
  /** Whether apply is stalled until the engine has flushed. */
  blocked = false;

  constructor(store: ApplyingStore, imports?: ImportedTables) {
    this.#store = store;
    this.ingestion = new Ingestion(store, imports);
  }

  tick(): void {
    this.ingestion.tick();
    // One flush is enough to continue. Waiting for all memtables would reject writes for much longer.
    if (this.blocked && !this.#lacksMemory()) this.#unblock();
  }

  /** Whether apply is stalled at the maximum number of memtables. Waiting only for the memory budget is not a stall. */
  get isStalled(): boolean {
    return this.blocked && this.#store.engine.signals().immutableMemtables >= this.#store.config.memtablesMax;
  }

  /** Whether the peer's entries wait for a flush, a merge source or an ingestion. */
  isWaiting(peer: Peer): boolean {
    return this.blocked || this.#held.has(peer);
  }

  /** The size of the entries that wait to be applied. */
  get waitingBytes(): number {
    let bytes = 0;
    for (const { apply } of this.#queued) bytes += apply.sizeBytes;
    if (this.#held.size > 0) for (const { apply } of [...this.#held.values()].flat()) bytes += apply.sizeBytes;
    return bytes;
  }

  #lacksMemory(): boolean {
    const { engine, config, memory } = this.#store;
    const { immutableMemtables } = engine.signals();
    return immutableMemtables >= config.memtablesMax || (immutableMemtables > 0 && memory.entries.budget.freeBytes < 0);
  }

  #unblock(): void {
    this.blocked = false;
    this.#store.schedule();
  }

  add(peer: Peer, apply: StorageApply, nowMs: number): void {
    peer.proposals.committedMs = nowMs;
    this.#queued.push({ peer, apply, done: 0 });
  }

  /** Discards the queued entries of a peer that is destroyed or replaced by a snapshot. */
  drop(peer: Peer): void {
    this.#queued = this.#queued.filter((queued) => queued.peer !== peer);
    this.#held.delete(peer);
    this.ingestion.drop(peer);
  }

  /** Applies one batch, and further ones while the time slice lasts. Returns true if more could be applied. */
  drain(): boolean {
    if (this.blocked) return false;
    this.#release();
    const { raft } = this.#store.env.tasks;
    for (let isFirst = true; this.#queued.length > 0; isFirst = false) {
      if (!isFirst && !raft.mayRun()) return true;
      if (this.#lacksMemory()) {
        this.blocked = true;
        // The flush stays rate-limited although all writers are waiting. Otherwise they would only refill the
        // memtables faster.
        this.#store.flushEngine(() => this.#unblock(), { inBackground: true });
        return false;
      }
      this.#applyBatch();
      if (!isFirst) raft.countSteps(Number.POSITIVE_INFINITY);
    }
    return false;
  }

  #applyBatch(): void {
    const store = this.#store;
    const { applyContext } = store;
    const touched = new Set<Queued>();
    do {
      const queued = this.#queued;
      this.#queued = [];
      let next = 0;
      do {
        const one = queued[next++] as Queued;
        this.#apply(one);
        touched.add(one);
      } while (next < queued.length && applyContext.workBytes < store.config.applyBatchBytes);
      if (next < queued.length) this.#queued = queued.slice(next).concat(this.#queued);
      this.#release();
    } while (this.#queued.length > 0 && applyContext.workBytes < store.config.applyBatchBytes);
    const sequence = applyContext.write();
    this.ingestion.onWritten(sequence);
    const nowMs = store.nowMs();
    for (const { peer, apply, done } of touched) {
      if (peer.destroyed) continue;
      // This must follow the write. Raft may take a snapshot immediately, and a read at this index must see the entry.
      if (done === apply.entries.length) peer.raft.onApplied(apply);
      // After a crash, Raft declines to campaign until the committed entries have been replayed.
      if (done === apply.entries.length && peer.raft.isFollower) peer.campaignIfAlone();
      peer.reads.grant(peer.applied, applyContext);
      store.gc.onWritten(peer, sequence);
      for (const proposal of peer.proposals.applied(nowMs)) {
        store.batcher.applied(proposal.proposedMs, nowMs);
        store.observer.proposalApplied?.(proposal);
      }
      if (peer.raft.hasReady()) store.markDirty(peer);
    }
  }

  #apply(one: Queued): void {
    const { peer, apply } = one;
    if (peer.destroyed || peer.halted !== undefined) return;
    const held = this.#held.get(peer);
    if (held !== undefined) {
      held.push(one);
      return;
    }
    one.done = applyEntries(peer, apply, one.done, this.#store.lifecycle, this.#store.config.applyBatchBytes);
    if (one.done < apply.entries.length && !peer.destroyed && peer.halted === undefined) this.#held.set(peer, [one]);
  }

  /**
   * Requeues the entries that can proceed, after those of other regions. A region that has filled a batch thus delays the
   * others by only that batch.
   */
  #release(): void {
    if (this.#held.size === 0) return;
    const queued = this.#queued;
    this.#queued = [];
    for (const one of queued) (this.#held.get(one.peer) ?? this.#queued).push(one);
    for (const [peer, held] of this.#held) {
      if (!peer.destroyed && !(this.#store.merging.mayGoOn(peer) && this.ingestion.mayGoOn(peer))) continue;
      this.#held.delete(peer);
      this.#queued.push(...held);
    }
  }
}

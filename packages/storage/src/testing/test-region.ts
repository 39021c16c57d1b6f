/**
 * A test region: one replica on a MemoryEngine that applies writes immediately. Switches simulate delayed responses,
 * data that is not in memory and lost leadership.
 */
import {
  WriteBatch as Batch,
  BlockMiss,
  type ColumnFamily,
  type EngineIterator,
  type EngineSnapshot,
  type IteratorOptions,
  type KvEngine,
  type WriteBatch,
} from '@tessera/engine';
import { MemoryEngine } from '@tessera/engine/testing/memory-engine';
import type { ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import { type kvrpcpb, metapb } from '../common/messages.ts';
import type {
  RaftKv,
  ReadGrant,
  RegionError,
  RegionRejection,
  RegionSnapshot,
  WriteListener,
} from '../common/raft-kv.ts';
import { checkBatchKeys } from '../common/region-check.ts';
import { staleCommand } from '../common/region-errors.ts';

export class TestRegion implements RaftKv {
  readonly engine: KvEngine;
  readonly region: metapb.Region;
  refusal: RegionError | undefined;
  changingRange = false;
  /** Reads and writes wait in these until the test lets them go. */
  heldReads: (() => void)[] | undefined;
  heldWrites: (() => void)[] | undefined;
  retained = 0;
  readonly #lent: Uint8Array[] = [];
  /** The ranges that the last read asked the leader to check, and the lock that the leader reports. */
  lockCheck: ReadIndexRequestInit | undefined;
  leaderLock: kvrpcpb.LockInfo | undefined;
  term = 6;
  readonly flow = { keysRead: 0, bytesRead: 0, timedMs: 0, offLoopMs: 0 };
  /** If set, all reads share this snapshot, as within one event-loop iteration. Otherwise each gets a new one. */
  shared: EngineSnapshot | undefined;

  constructor(startKey: Uint8Array, endKey: Uint8Array, engine: KvEngine = new MemoryEngine()) {
    this.engine = engine;
    this.region = Object.assign(new metapb.Region(), { id: 2, startKey, endKey });
  }

  check(_context: kvrpcpb.Context): RegionError | undefined {
    return this.refusal;
  }

  changesRange(): boolean {
    return this.changingRange;
  }

  read(_context: kvrpcpb.Context, lockCheck?: ReadIndexRequestInit): ReadGrant {
    this.lockCheck = lockCheck;
    if (lockCheck !== undefined && this.leaderLock !== undefined) {
      return { kind: 'refused', error: { message: 'locked' }, locked: this.leaderLock };
    }
    const held = this.heldReads;
    if (held === undefined) return this.#grant();
    return { kind: 'wait', onReady: (callback) => held.push(() => callback(this.#grant())) };
  }

  readLocal(_context: kvrpcpb.Context): RegionSnapshot | RegionRejection {
    return this.#grant();
  }

  setFlashback(_context: kvrpcpb.Context, startTs: bigint, listener: WriteListener): void {
    this.region.isInFlashback = startTs !== 0n;
    this.region.flashbackStartTs = startTs;
    listener.written(this.refusal);
  }

  /** Invalidates the bytes of an unretained snapshot at the next write, like an engine that reuses its buffers. */
  #lend(snapshot: EngineSnapshot): EngineSnapshot {
    const lent = (bytes: Uint8Array | undefined): Uint8Array | undefined => {
      if (bytes === undefined) return undefined;
      const copy = Uint8Array.from(bytes);
      this.#lent.push(copy);
      return copy;
    };
    const get = snapshot.get.bind(snapshot);
    return Object.assign(snapshot, { get: (cf: ColumnFamily, key: Uint8Array) => lent(get(cf, key)) });
  }

  #takeBack(): void {
    if (this.retained > 0) return;
    for (const bytes of this.#lent.splice(0)) bytes.fill(0xee);
  }

  #grant(): RegionSnapshot | RegionRejection {
    if (this.refusal !== undefined) return { kind: 'refused', error: this.refusal };
    return {
      kind: 'snapshot',
      engine: this.engine,
      data: this.shared ?? this.#lend(this.engine.snapshot()),
      region: this.region,
      appliedIndex: 0,
      term: this.term,
      flow: this.flow,
      retain: () => this.retained++,
      release: () => {
        this.retained--;
        this.#takeBack();
      },
    };
  }

  write(_context: kvrpcpb.Context, batch: WriteBatch, listener: WriteListener, term = 0): void {
    const copy = new Batch();
    copy.append(batch);
    const stale = term !== 0 && term !== this.term ? staleCommand() : undefined;
    const apply = (): void => {
      const error = this.refusal ?? stale ?? checkBatchKeys(copy, this.region);
      if (error === undefined) this.engine.write(copy);
      this.#takeBack();
      listener.written(error);
    };
    if (this.heldWrites === undefined) apply();
    else this.heldWrites.push(apply);
  }
}

/** An engine that has nothing in memory at first: every value must be loaded once before it can be read. */
export class ColdEngine implements KvEngine {
  readonly #inner = new MemoryEngine();
  readonly #loaded = new Set<string>();
  failLoads = false;
  loads = 0;
  /** The most loads that have completed without an `unpin` of any snapshot between them. */
  mostPinned = 0;
  #pinned = 0;
  /** A promise that delays any load that starts now. */
  holdLoads: Promise<void> | undefined;
  readonly write = (batch: WriteBatch): number => this.#inner.write(batch);
  readonly approximateStats = this.#inner.approximateStats.bind(this.#inner);
  readonly approximateSplitKeys = this.#inner.approximateSplitKeys.bind(this.#inner);
  readonly signals = this.#inner.signals.bind(this.#inner);
  readonly flush = this.#inner.flush.bind(this.#inner);
  readonly close = this.#inner.close.bind(this.#inner);

  get sequence(): number {
    return this.#inner.sequence;
  }

  get persistedSequence(): number {
    return 0;
  }

  async load(miss: BlockMiss): Promise<void> {
    await this.holdLoads;
    if (this.failLoads) throw new Error('disk on fire');
    this.loads++;
    this.mostPinned = Math.max(this.mostPinned, ++this.#pinned);
    for (const block of miss.blocks) this.#loaded.add(block as string);
  }

  snapshot(): EngineSnapshot {
    const inner = this.#inner.snapshot();
    const need = (snapshot: EngineSnapshot, keys: readonly Uint8Array[]): void => {
      const missing = keys.map((key) => key.join()).filter((block) => !this.#loaded.has(block));
      if (missing.length > 0) throw new BlockMiss(snapshot, missing);
    };
    return {
      sequence: inner.sequence,
      unpin: () => void (this.#pinned = 0),
      [Symbol.dispose]: () => inner[Symbol.dispose](),
      get(cf: ColumnFamily, key: Uint8Array) {
        need(this, [key]);
        return inner.get(cf, key);
      },
      multiGet(cf: ColumnFamily, keys: readonly Uint8Array[]) {
        need(this, keys);
        return inner.multiGet(cf, keys);
      },
      iterator(cf: ColumnFamily, options?: IteratorOptions): EngineIterator {
        const iterator = inner.iterator(cf, options);
        const value = iterator.value.bind(iterator);
        iterator.value = () => {
          need(this, [iterator.key()]);
          return value();
        };
        return iterator;
      },
    };
  }
}

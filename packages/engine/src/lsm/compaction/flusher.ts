/**
 * Flushes immutable memtables to level 0. All column families are flushed in one edit, so after a crash the engine
 * holds a prefix of the writes that is consistent across column families.
 */
import { assert } from '@tessera/base';
import { COLUMN_FAMILIES } from '../../kv-engine.ts';
import { syncDirectory } from '../common/files.ts';
import type { Health } from '../common/health.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { ResolvedOptions } from '../options.ts';
import type { VersionEdit } from '../version/version.ts';
import { flushTask, type MergeRunner } from './merge-runner.ts';

export interface FlusherOwner {
  readonly context: { readonly options: ResolvedOptions; readonly health: Health };
  readonly runner: MergeRunner;
  /** Returns the memtables, newest first. The first one is the active memtable. */
  memtables(): readonly Memtable[];
  /** Returns the sequence numbers of live snapshots in ascending order. */
  snapshots(): number[];
  /** Returns the sequence number up to which writes are in SST files. */
  flushedSequence(): number;
  /** Makes the edit durable and, with it, drops the oldest `flushed` memtables. */
  install(edit: VersionEdit, flushed: number): Promise<void>;
  /** Called when a background flush has succeeded. */
  flushed(): void;
}

/**
 * With more memtables than this, flush requests wait for the running flush and then share the next one. If each request
 * rotated the memtable, a few region splits would reach the limit at which all writes are rejected.
 */
const WAITING_MAX = 3;
/** The new regions of a split wait for a flush, and a helper thread takes a second to start. Less than this starts none. */
const SMALL_FLUSH_BYTES = 1024 * 1024;

export class Flusher {
  readonly #owner: FlusherOwner;
  #running: Promise<void> | undefined;
  #inBackground = false;
  /** Only memtables with no write after this sequence number are flushed. */
  #barrier = Number.POSITIVE_INFINITY;
  #barrierRemoved: Promise<void> | undefined;

  constructor(owner: FlusherOwner) {
    this.#owner = owner;
  }

  /** The flush in progress, if any. */
  get running(): Promise<void> | undefined {
    return this.#running;
  }

  get hasBarrier(): boolean {
    return this.#barrier !== Number.POSITIVE_INFINITY;
  }

  /**
   * Delays the flush of writes after `sequence` until the result is disposed. During an ingestion, later writes must
   * not reach SST files before the ingested files do, or share a file with earlier writes.
   */
  holdAfter(sequence: number): Disposable {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#barrier = sequence;
    this.#barrierRemoved = promise;
    return {
      [Symbol.dispose]: (): void => {
        this.#barrier = Number.POSITIVE_INFINITY;
        resolve();
        if (this.#owner.memtables().length > 1) this.inBackground();
      },
    };
  }

  /** Starts a flush of all immutable memtables, or returns the flush that is already running. */
  start(): Promise<void> {
    this.#running ??= this.#flush()
      .catch((error) => this.#owner.context.health.rethrowFromChange(error))
      .finally(() => {
        this.#running = undefined;
      });
    return this.#running;
  }

  /**
   * Flushes until no immutable memtable is left. Otherwise, a memtable that filled up during a flush would wait for the
   * next rotation and stall writers.
   */
  inBackground(): void {
    if (this.#inBackground) return;
    this.#inBackground = true;
    const { health } = this.#owner.context;
    this.start().then(
      () => {
        this.#inBackground = false;
        this.#owner.flushed();
        if (!health.closed && this.#due().length > 0) this.inBackground();
      },
      (error) => {
        // The next memtable rotation triggers a retry.
        this.#inBackground = false;
        health.backgroundFailed('flush', error);
      },
    );
  }

  /** Returns the immutable memtables that may be flushed, newest first. */
  #due(): readonly Memtable[] {
    const full = this.#owner.memtables().slice(1);
    return full.filter((memtable) => memtable.lastSequence <= this.#barrier);
  }

  /** Resolves when all writes up to `sequence` are in SST files. `rotate` starts a new memtable. */
  async all(sequence: number, rotate: () => void): Promise<void> {
    if (this.#running !== undefined && this.#owner.memtables().length > WAITING_MAX) {
      await this.#running.catch(() => {});
      this.#owner.context.health.check();
    }
    const newest = this.#owner.memtables()[0] as Memtable;
    if (!newest.empty && newest.firstSequence <= sequence) rotate();
    await this.upTo(sequence);
  }

  /** Resolves when all writes up to `sequence`, which must be in immutable memtables, are in SST files. */
  async upTo(sequence: number): Promise<void> {
    const { health } = this.#owner.context;
    // The failure of a flush that started before this call must not fail this call.
    await this.#running?.catch(() => {});
    health.check();
    // A failed ingestion leaves unused sequence numbers, so stop when no immutable memtable is left.
    while (this.#owner.flushedSequence() < sequence && this.#owner.memtables().length > 1) {
      // Writes that are newer than an ingestion can be flushed only after it has finished.
      if (sequence > this.#barrier) await this.#barrierRemoved;
      await this.start();
      health.check();
    }
  }

  async #flush(): Promise<void> {
    const { context } = this.#owner;
    const memtables = this.#due();
    const newest = memtables[0];
    if (newest === undefined) return;
    const tasks = COLUMN_FAMILIES.map((cf) => flushTask(cf, memtables, this.#owner.snapshots(), context.options));
    const bytes = memtables.reduce((sum, memtable) => sum + memtable.memoryBytes, 0);
    const merged = await this.#owner.runner.run(
      tasks.filter((task) => task !== undefined),
      true,
      { isSmall: bytes < Math.min(SMALL_FLUSH_BYTES, context.options.memtableBytes / 8) },
    );
    try {
      await syncDirectory(context.options.disk, context.options.directory);
    } catch (error) {
      await this.#owner.runner.discard(merged);
      throw error;
    }
    assert(newest.lastSequence <= this.#barrier, 'writes after an ingestion are not flushed before it');
    assert(memtables.at(-1) === this.#owner.memtables().at(-1), 'a flush drops the oldest memtables');
    const files = merged.flatMap((of) => of.files);
    const kept = this.#owner.memtables().length - memtables.length;
    const edit: VersionEdit = {
      added: files.map((file) => ({ level: 0, file })),
      removed: [],
      addedBlobs: merged.flatMap((of) => of.blobs),
      flushedSequence: newest.lastSequence,
      // The oldest memtable that stays has the oldest log that is still needed.
      logNumber: (this.#owner.memtables()[kept - 1] as Memtable).logNumber,
    };
    await this.#owner.install(edit, memtables.length);
    context.options.log?.debug?.('flushed', {
      sequence: newest.lastSequence,
      memtables: memtables.length,
      tables: files.length,
      blobs: edit.addedBlobs?.length ?? 0,
    });
  }
}

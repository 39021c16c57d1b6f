/** The LSM engine as a subject of `bench -- engine`. */
import { setTimeout } from 'node:timers/promises';
import { silentLogger } from '@tessera/base';
import { CF, type EngineIterator, type EngineSnapshot, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { keyOf, type Shape } from './shape.ts';
import type { Subject, SubjectOptions } from './subject.ts';

const GETS_PER_ROUND = 32;

export class Ours implements Subject {
  readonly #batch = new WriteBatch(64 * 1024);
  /** All engines share one environment, so that helper threads are reused as in a store. */
  readonly #env = createNodeEnv({ log: silentLogger });
  #engine!: LsmEngine;
  #snapshot: EngineSnapshot | undefined;
  #gets = 0;
  #seeker: EngineIterator | undefined;

  async open(directory: string, shape: Shape, options: SubjectOptions): Promise<void> {
    const { disk, tasks, clock, helpers } = this.#env;
    this.#engine = await LsmEngine.open({
      directory,
      disk,
      tasks,
      clock,
      helpers,
      compression: ['none'],
      memtableBytes: options.memtableBytes,
      levelBaseBytes: options.levelBaseBytes,
      blockCacheBytes: options.cacheBytes,
      blobs: shape.blobs ? { mode: 'normal', minBytes: 1024, compression: 'none' } : {},
    });
  }

  write(numbers: Uint32Array, from: number, to: number, value: Uint8Array): void {
    this.#batch.clear();
    for (let i = from; i < to; i++) this.#batch.put(CF.default, keyOf(numbers[i] as number), value);
    this.#engine.write(this.#batch);
  }

  async breathe(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    // Sleep during a write stall, as db_bench's writer does.
    while (this.#engine.signals().immutableMemtables > 4) await setTimeout(5);
  }

  async compact(): Promise<void> {
    await this.#engine.flush();
    await this.#engine.compactRange(CF.default);
    this.#drop();
  }

  async settle(): Promise<void> {
    await this.#engine.flush();
    await this.#engine.settle();
  }

  get(number: number, last?: number): boolean | Promise<boolean> {
    // As in a store, the reads of one event-loop iteration share a snapshot.
    if (++this.#gets % GETS_PER_ROUND === 0) this.#drop();
    const snapshot = this.#read();
    return runRead(this.#engine, snapshot, () => snapshot.get(CF.default, keyOf(number, last)) !== undefined);
  }

  seek(number: number): void | Promise<void> {
    const snapshot = this.#read();
    this.#seeker ??= snapshot.iterator(CF.default);
    const seeker = this.#seeker;
    return runRead(this.#engine, snapshot, () => seeker.seek(keyOf(number)));
  }

  /** Returns synchronously if all data is cached. On a cache miss, loads the block and repeats the call. */
  scan(reverse: boolean): number | Promise<number> {
    const iterator = this.#read().iterator(CF.default);
    if (!reverse) return this.#forward(iterator);
    iterator.seekToLast();
    return walk(iterator);
  }

  #forward(iterator: EngineIterator): number | Promise<number> {
    try {
      iterator.seekToFirst();
      return walk(iterator);
    } catch {
      return this.#forwardWithMisses(this.#read().iterator(CF.default));
    }
  }

  async #forwardWithMisses(iterator: EngineIterator): Promise<number> {
    const snapshot = this.#read();
    let rows = 0;
    for (await runRead(this.#engine, snapshot, () => iterator.seekToFirst()); iterator.valid;) {
      const { begin, end } = await runRead(this.#engine, snapshot, () => iterator.rows());
      rows += end - begin;
      await runRead(this.#engine, snapshot, () => iterator.nextRows());
    }
    return rows;
  }

  writtenBytes(): number {
    const { flushedBytes, compactionWrittenBytes } = this.#engine.stats();
    return flushedBytes + compactionWrittenBytes;
  }

  async close(): Promise<void> {
    this.#drop();
    await this.#engine.close();
  }

  /**
   * Returns a snapshot that is shared by the gets of one event-loop iteration, and by other reads until the data moves.
   */
  #read(): EngineSnapshot {
    this.#snapshot ??= this.#engine.snapshot();
    return this.#snapshot;
  }

  #drop(): void {
    this.#seeker = undefined;
    this.#snapshot?.[Symbol.dispose]();
    this.#snapshot = undefined;
  }
}

/** Iterates in the direction of the seek. */
function walk(iterator: EngineIterator): number {
  let rows = 0;
  let bytes = 0;
  for (; iterator.valid; iterator.nextRows()) {
    const { keyBytes, valueSources, places, begin, end } = iterator.rows();
    for (let at = 4 * begin; at < 4 * end; at += 4) {
      const keyStart = places[at] as number;
      const valueStart = places[at + 2] as number;
      bytes += (places[at + 1] as number) - keyStart + (places[at + 3] as number) - valueStart;
      bytes += (keyBytes[keyStart] as number) + ((valueSources[at >> 2] as Uint8Array)[valueStart] as number);
    }
    rows += end - begin;
  }
  return bytes > 0 ? rows : 0;
}

/**
 * Pools the arenas of released memtables. V8 frees shared memory only during garbage collection, which writes do not
 * trigger because they allocate nothing on the heap. Without the pool, gigabytes of flushed arenas would accumulate,
 * and each new arena would cost a page fault per page.
 *
 * A value borrowed from a snapshot may point into an arena, so it can be overwritten at any time after the snapshot is
 * disposed.
 */
import type { MemoryShare } from '@tessera/env';

export class Arenas {
  /** A stack, because the most recently returned arena has all of its pages resident. */
  readonly #free: SharedArrayBuffer[] = [];
  readonly #sizeBytes: number;
  readonly #freeMax: number;
  /** The number of arenas at the bottom of the stack that have not been taken since the last `trim`. */
  #unused = 0;
  readonly #memory: MemoryShare | undefined;
  /** The size of the arenas that are in use, including those of flushed memtables that snapshots still read. */
  #takenBytes = 0;
  #isClosed = false;
  #isSuspended = false;

  /**
   * The pool keeps up to `freeMax` arenas. Use the maximum memtable count, because a write burst needs all of them
   * again.
   */
  constructor(sizeBytes: number, freeMax: number, memory?: MemoryShare) {
    this.#memory = memory;
    this.#sizeBytes = sizeBytes;
    this.#freeMax = freeMax;
  }

  /** The total size of the pooled arenas. */
  get freeBytes(): number {
    return this.#free.length * this.#sizeBytes;
  }

  /** Returns an arena with arbitrary contents. */
  take(sizeBytes: number): SharedArrayBuffer {
    const free = sizeBytes === this.#sizeBytes ? this.#free.pop() : undefined;
    this.#unused = Math.min(this.#unused, this.#free.length);
    this.#record(sizeBytes);
    return free ?? new SharedArrayBuffer(sizeBytes);
  }

  /**
   * Drops the arenas that were not needed since the previous call, and returns their size. V8 frees them at its next
   * garbage collection.
   */
  trim(): number {
    const dropped = this.#free.splice(0, this.#unused).length;
    this.#unused = this.#free.length;
    return dropped * this.#sizeBytes;
  }

  /** Returns an arena that no thread reads any more. An oversized arena, created for one large batch, is not kept. */
  give(arena: SharedArrayBuffer): void {
    this.#record(-arena.byteLength);
    if (this.#isSuspended) return;
    if (arena.byteLength === this.#sizeBytes && this.#free.length < this.#freeMax) this.#free.push(arena);
  }

  /** Drops pooled arenas until they take at most `bytes`. */
  shrink(bytes: number): void {
    this.#free.splice(0, Math.max(0, this.#free.length - Math.floor(bytes / this.#sizeBytes)));
    this.#unused = Math.min(this.#unused, this.#free.length);
  }

  /** Keeps the pool empty until the result is disposed, so that a new memtable has no resident pages. */
  suspend(): Disposable {
    this.shrink(0);
    this.#isSuspended = true;
    return {
      [Symbol.dispose]: () => {
        this.#isSuspended = false;
      },
    };
  }

  /** Returns the memory of all arenas to the budget. */
  close(): void {
    this.#record(-this.#takenBytes);
    this.#isClosed = true;
  }

  #record(bytes: number): void {
    if (this.#isClosed) return;
    this.#takenBytes += bytes;
    this.#memory?.add(bytes);
  }
}

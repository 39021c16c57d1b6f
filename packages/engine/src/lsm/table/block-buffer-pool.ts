/**
 * Reuses the buffers of blocks and blob values that the cache has evicted. Allocating a buffer costs a cold read more
 * than the read itself: V8 scans its whole heap after every few dozen megabytes, and the kernel zeroes each page of a
 * large buffer.
 *
 * A snapshot may still hold a view of a released buffer, so the buffer is reused only after all snapshots that existed
 * at its release have been disposed.
 */
import { viewOf } from '@tessera/base';

/**
 * A new buffer is this much larger than requested, and also serves requests that are this much smaller. Most block
 * sizes differ by less.
 */
const SPREAD = 1 / 16;
/**
 * Enough for the blocks that are evicted while one read waits for the disk, because its snapshot delays their reuse.
 * Any excess held up by long-lived snapshots is left to V8.
 */
const WAITING_MAX = 512; // DRAWN: 8
/** A request inspects only this many of the oldest buffers, which bounds the cost of sizes that nothing requests. */
const SEARCHED_MAX = 64;
/** Half of the external memory growth that triggers a V8 garbage collection. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024;
/** A store that is short of memory shrinks its cache, and the pool follows. */
const CACHE_SHARE_MAX = 1 / 2;
/** A few larger buffers would fill the pool, with memory that the store's budget does not record. */
const BUFFER_BYTES_MAX = WAITING_BYTES_MAX / 8;

/** Returns a buffer of at least `bytes` bytes. */
export type AllocateBuffer = (bytes: number) => DataView;

/** Returns the first `length` bytes of a buffer. */
export function bytesOf(buffer: DataView, length: number): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, length);
}

/** Snapshots are numbered in creation order, starting at 1. */
export interface SnapshotNumbers {
  readonly last: number;
  /** The number of the oldest live snapshot, or Infinity if there is none. */
  readonly oldest: number;
}

// HOT
export class BlockBufferPool {
  readonly #snapshots: SnapshotNumbers | undefined;
  readonly #cache: { readonly capacityBytes: number } | undefined;
  /** Released buffers, oldest first. */
  readonly #waiting: DataView[] = [];
  /** For each buffer, the number of the last snapshot that may reference it. */
  readonly #seenBy: number[] = [];
  #waitingBytes = 0;

  /** Without `snapshots`, the pool cannot know when a buffer is free, so it reuses none. */
  constructor(snapshots?: SnapshotNumbers, cache?: { readonly capacityBytes: number }) {
    this.#snapshots = snapshots;
    this.#cache = cache;
  }

  /** Returns an uninitialized buffer of `bytes` bytes or slightly more. */
  take(bytes: number): DataView {
    const oldest = this.#snapshots?.oldest ?? 0;
    const bytesMax = bytes * (1 + 2 * SPREAD);
    const searched = Math.min(this.#waiting.length, SEARCHED_MAX);
    for (let i = 0; i < searched && (this.#seenBy[i] as number) < oldest; i++) {
      const { byteLength } = this.#waiting[i] as DataView;
      if (byteLength >= bytes && byteLength <= bytesMax) return this.#remove(i);
    }
    return viewOf(new Uint8Array(Math.floor(bytes * (1 + SPREAD))));
  }

  /** Returns a buffer that stays valid until all currently live snapshots are disposed. */
  lend(bytes: number): DataView {
    const buffer = this.take(bytes);
    this.leave(buffer);
    return buffer;
  }

  /** Releases a buffer that new reads can no longer reach. */
  leave(buffer: DataView): void {
    if (this.#snapshots === undefined || buffer.byteLength > BUFFER_BYTES_MAX) return;
    this.#waiting.push(buffer);
    this.#seenBy.push(this.#snapshots.last);
    this.#waitingBytes += buffer.byteLength;
    const cacheBytes = this.#cache?.capacityBytes ?? Number.POSITIVE_INFINITY;
    const bytesMax = Math.min(WAITING_BYTES_MAX, Math.max(BUFFER_BYTES_MAX, cacheBytes * CACHE_SHARE_MAX));
    while (this.#waiting.length > WAITING_MAX || this.#waitingBytes > bytesMax) this.#remove(0);
  }

  #remove(index: number): DataView {
    const waiting = this.#waiting;
    const seenBy = this.#seenBy;
    const buffer = waiting[index] as DataView;
    for (let i = index; i > 0; i--) {
      waiting[i] = waiting[i - 1] as DataView;
      seenBy[i] = seenBy[i - 1] as number;
    }
    waiting.shift();
    seenBy.shift();
    this.#waitingBytes -= buffer.byteLength;
    return buffer;
  }
}

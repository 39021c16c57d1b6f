/**
 * Memory of blocks and blob values that the cache has let go, for the next ones. New memory has to be collected, and V8 looks through its whole heap
 * for each few dozen megabytes of it; of large pieces the kernel has to clear every page, too. That costs a cold read more than the reading.
 * What a snapshot was lent may lie in a room, so it waits until all snapshots have ended that were there when it was left.
 */
import { viewOf } from '@tessera/base';

/** A new room is larger by this share than what it is made for, and serves for as much less: most blocks differ by less. */
const SPREAD = 1 / 16;
/** Enough for the reads of a turn. Long snapshots hold up more than that: it is left to V8. */
const WAITING_MAX = 64;
/** Half of what V8 lets pile up before it collects. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024;

/** Memory for a block of so many bytes, at least as large. */
export type RoomFor = (bytes: number) => DataView;

/** The beginning of a room. */
export function bytesOf(room: DataView, length: number): Uint8Array {
  return new Uint8Array(room.buffer, room.byteOffset, length);
}

/** Snapshots are numbered from 1 on as they are taken. */
export interface SnapshotNumbers {
  readonly last: number;
  /** Of the live ones, infinity without any. */
  readonly oldest: number;
}

// HOT
export class BlockBufferPool {
  readonly #snapshots: SnapshotNumbers | undefined;
  /** In the order in which they were left. */
  readonly #waiting: DataView[] = [];
  /** The last snapshot that may have looked into each. */
  readonly #seenBy: number[] = [];
  #waitingBytes = 0;

  /** Without `snapshots` nobody tells when a room is free, and none is used twice. */
  constructor(snapshots?: SnapshotNumbers) {
    this.#snapshots = snapshots;
  }

  /** Of `bytes` at least, and not many more. Its contents mean nothing. */
  take(bytes: number): DataView {
    const oldest = this.#snapshots?.oldest ?? 0;
    const bytesMax = bytes * (1 + 2 * SPREAD);
    for (let i = 0; i < this.#waiting.length && (this.#seenBy[i] as number) < oldest; i++) {
      const { byteLength } = this.#waiting[i] as DataView;
      if (byteLength >= bytes && byteLength <= bytesMax) return this.#remove(i);
    }
    return viewOf(new Uint8Array(Math.floor(bytes * (1 + SPREAD))));
  }

  /** For what a snapshot of now is lent. */
  lend(bytes: number): DataView {
    const room = this.take(bytes);
    this.leave(room);
    return room;
  }

  /** Nobody finds what is in it any more. */
  leave(room: DataView): void {
    if (this.#snapshots === undefined) return;
    this.#waiting.push(room);
    this.#seenBy.push(this.#snapshots.last);
    this.#waitingBytes += room.byteLength;
    while (this.#waiting.length > WAITING_MAX || this.#waitingBytes > WAITING_BYTES_MAX) this.#remove(0);
  }

  #remove(index: number): DataView {
    const waiting = this.#waiting;
    const seenBy = this.#seenBy;
    const room = waiting[index] as DataView;
    for (let i = index; i > 0; i--) {
      waiting[i] = waiting[i - 1] as DataView;
      seenBy[i] = seenBy[i - 1] as number;
    }
    waiting.shift();
    seenBy.shift();
    this.#waitingBytes -= room.byteLength;
    return room;
  }
}

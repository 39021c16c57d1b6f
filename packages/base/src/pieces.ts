/**
 * A pool of buffers for building a file in chunks. Buffers are reused for the next file, because allocating new ones
 * would trigger garbage collections that cost more than filling them.
 */
import { copyInto } from './bytes.ts';

export class PieceMemory {
  readonly #pieceBytes: number;
  readonly #free: Uint8Array[];
  readonly #isShared: boolean;

  /**
   * `pieceBytes` is the size of a pooled buffer. Longer chunks are allocated separately. If `shared` is given, the pool
   * starts with those buffers from another pool's {@link take}, and allocates shared memory.
   */
  constructor(pieceBytes: number, shared?: readonly Uint8Array[]) {
    this.#pieceBytes = pieceBytes;
    this.#isShared = shared !== undefined;
    this.#free = [...(shared ?? [])];
  }

  /** Removes and returns all free buffers, for transfer to another pool. */
  take(): readonly Uint8Array[] {
    return this.#free.splice(0);
  }

  /** Returns a buffer to fill. Release it by passing any view of it to {@link free}. */
  room(): Uint8Array {
    const size = this.#pieceBytes;
    return this.#free.pop() ?? (this.#isShared ? new Uint8Array(new SharedArrayBuffer(size)) : new Uint8Array(size));
  }

  /** Returns a copy that is valid until it is freed. */
  copy(bytes: Uint8Array): Uint8Array {
    if (bytes.length > this.#pieceBytes) return bytes.slice();
    const room = this.room();
    copyInto(room, 0, bytes);
    return room.subarray(0, bytes.length);
  }

  /** Returns the buffers to the pool. The caller must not use them afterwards. */
  free(pieces: readonly Uint8Array[]): void {
    for (const { buffer } of pieces)
      if (buffer.byteLength === this.#pieceBytes) this.#free.push(new Uint8Array(buffer));
  }
}

/**
 * Memory for a file that is put together in pieces. It is used again for the next file: the runtime collects its garbage whenever so much new
 * memory was asked for, which would cost more than filling the pieces.
 */
import { copyInto } from './bytes.ts';

export class PieceMemory {
  readonly #pieceBytes: number;
  readonly #free: Uint8Array[];
  readonly #isShared: boolean;

  /** `pieceBytes`: of most pieces at most; longer ones get memory of their own. With `shared`, taken from another, threads share it. */
  constructor(pieceBytes: number, shared?: readonly Uint8Array[]) {
    this.#pieceBytes = pieceBytes;
    this.#isShared = shared !== undefined;
    this.#free = [...(shared ?? [])];
  }

  /** What is free goes to another. */
  take(): readonly Uint8Array[] {
    return this.#free.splice(0);
  }

  /** Memory to fill, which is given back by any view of it. */
  room(): Uint8Array {
    const size = this.#pieceBytes;
    return this.#free.pop() ?? (this.#isShared ? new Uint8Array(new SharedArrayBuffer(size)) : new Uint8Array(size));
  }

  /** A copy, which holds until it is given back. */
  copy(bytes: Uint8Array): Uint8Array {
    if (bytes.length > this.#pieceBytes) return bytes.slice();
    const room = this.room();
    copyInto(room, 0, bytes);
    return room.subarray(0, bytes.length);
  }

  /** Nobody looks at these copies any more. */
  free(pieces: readonly Uint8Array[]): void {
    for (const { buffer } of pieces)
      if (buffer.byteLength === this.#pieceBytes) this.#free.push(new Uint8Array(buffer));
  }
}

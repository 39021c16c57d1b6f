/** Reads the frames of the region file (region-storage.ts), up to the first incomplete or corrupt one. */
import { crc32c } from '@tessera/base';
import { type DiskFile, unlessUnreadable } from '@tessera/env';

export const MAGIC = Buffer.from('TSPDREG1', 'latin1');
export const FRAME_HEADER_BYTES = 8;
const READ_BYTES = 1 << 18;

export class Frames {
  readonly #file: DiskFile;
  readonly #sizeBytes: number;
  #buffer = Buffer.alloc(READ_BYTES);
  /** The file offset of the buffer's start, and the number of valid bytes in the buffer. */
  #start = 0;
  #length = 0;
  /** The file offset after the last valid frame. */
  position = 0;

  constructor(file: DiskFile, sizeBytes: number) {
    this.#file = file;
    this.#sizeBytes = sizeBytes;
  }

  /** Returns the next frame's payload, which is valid until the next call. */
  async next(): Promise<Uint8Array | undefined> {
    if (this.position === 0) {
      if (!(await this.#has(MAGIC.length)) || !this.#buffer.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
      this.position = MAGIC.length;
    }
    if (!(await this.#has(FRAME_HEADER_BYTES))) return undefined;
    const length = this.#buffer.readUInt32LE(this.position - this.#start + 4);
    if (!(await this.#has(FRAME_HEADER_BYTES + length))) return undefined;
    const at = this.position - this.#start;
    const end = at + FRAME_HEADER_BYTES + length;
    if (this.#buffer.readUInt32LE(at) !== crc32c(this.#buffer, at + 4, end)) return undefined;
    this.position += FRAME_HEADER_BYTES + length;
    return this.#buffer.subarray(at + FRAME_HEADER_BYTES, end);
  }

  /** Loads `count` bytes from `position` into the buffer. Returns false if the file is too short or unreadable. */
  async #has(count: number): Promise<boolean> {
    const at = this.position - this.#start;
    if (at + count <= this.#length) return true;
    if (this.position + count > this.#sizeBytes) return false;
    const buffer = count > this.#buffer.length ? Buffer.alloc(count) : this.#buffer;
    buffer.set(this.#buffer.subarray(at, this.#length), 0);
    const kept = this.#length - at;
    this.#buffer = buffer;
    this.#start = this.position;
    this.#length =
      kept + ((await this.#file.read(buffer.subarray(kept), this.position + kept).catch(unlessUnreadable)) ?? 0);
    return this.#length >= count;
  }
}

/**
 * The format of changes in log backup files, where events are concatenated (TiKV's `codec/stream_event.rs`):
 *
 *    key length (u32) | key | value length (u32) | value        little-endian
 *
 * Keys are as in the column family, with their timestamp and without the prefix 'z'.
 */
import { concatBytes, viewOf } from '@tessera/base';
import { CodecError } from './codec-error.ts';

export const LOG_EVENT_BYTES = 8;

// HOT: every write to a region that a log backup covers passes here.
/** A growable buffer of encoded events. */
export class LogEvents {
  #buffer = new Uint8Array(0);
  length = 0;

  add(bytes: Uint8Array, keyStart: number, keyEnd: number, valueStart: number, valueEnd: number): void {
    const keyBytes = keyEnd - keyStart;
    const valueBytes = valueEnd - valueStart;
    const end = this.length + LOG_EVENT_BYTES + keyBytes + valueBytes;
    if (end > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(1024, end * 2));
      grown.set(this.#buffer.subarray(0, this.length));
      this.#buffer = grown;
    }
    const at = this.length;
    writeU32(this.#buffer, at, keyBytes);
    this.#buffer.set(bytes.subarray(keyStart, keyEnd), at + 4);
    writeU32(this.#buffer, at + 4 + keyBytes, valueBytes);
    this.#buffer.set(bytes.subarray(valueStart, valueEnd), at + LOG_EVENT_BYTES + keyBytes);
    this.length = end;
  }

  push(key: Uint8Array, value: Uint8Array): void {
    const joined = concatBytes(key, value);
    this.add(joined, 0, key.length, key.length, joined.length);
  }

  /** Borrowed until the next event. */
  view(): Uint8Array {
    return this.#buffer.subarray(0, this.length);
  }
}

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

/** Iterates over encoded events. Throws {@link CodecError} if they are truncated. */
export class LogEventCursor {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#view = viewOf(bytes);
  }

  next(): boolean {
    if (this.#at === this.bytes.length) return false;
    this.keyStart = this.#at + 4;
    this.keyEnd = this.keyStart + this.#length(this.#at);
    this.valueStart = this.keyEnd + 4;
    this.valueEnd = this.valueStart + this.#length(this.keyEnd);
    if (this.valueEnd > this.bytes.length) this.#cutOff();
    this.#at = this.valueEnd;
    return true;
  }

  get key(): Uint8Array {
    return this.bytes.subarray(this.keyStart, this.keyEnd);
  }

  get value(): Uint8Array {
    return this.bytes.subarray(this.valueStart, this.valueEnd);
  }

  #length(at: number): number {
    if (at + 4 > this.bytes.length) this.#cutOff();
    return this.#view.getUint32(at, true);
  }

  #cutOff(): never {
    throw new CodecError('ValueLength', 'the log backup data ends with a truncated event');
  }
}

/**
 * Verifies an external SST file before ingestion. Every block and entry must be well formed, keys must be strictly
 * ascending, and no entry may refer to a blob file. Keys are compared only after their shared prefix.
 */
import { latin1, viewOf } from '@tessera/base';
import { EngineError } from '../../kv-engine.ts';
import type { SizeSample } from '../../table-summary.ts';
import {
  copyWords,
  corruption,
  KIND_BLOB,
  KIND_DELETE,
  KIND_PUT,
  KIND_SINGLE_DELETE,
  TRAILER_BYTES,
} from '../common/coding.ts';
import type { SortedKeys } from './sorted-keys.ts';
import type { DataBlock, Table } from './table.ts';

const SAMPLES = 16;

/** Called for each entry. The key is `key[0, keyLength)`; both arrays are borrowed. It throws to reject the file. */
export type EntryVisitor = (
  key: Uint8Array,
  keyLength: number,
  isPut: boolean,
  value: Uint8Array,
  valueStart: number,
  valueEnd: number,
) => void;

// HOT
export class TableCheck {
  entries = 0;
  deletions = 0;
  smallest = '';
  readonly samples: SizeSample[] = [];
  readonly #table: Table;
  readonly #separators: SortedKeys;
  readonly #visit: EntryVisitor | undefined;
  readonly #blocksPerSample: number;
  /** The last key, with its trailer. */
  #key = new Uint8Array(256);
  #view = viewOf(this.#key);
  #userLength = 0;
  #rawBytes = 0;
  /** The read position of `#varint`. */
  #reading = 0;

  constructor(table: Table, separators: SortedKeys, visit?: EntryVisitor) {
    this.#table = table;
    this.#separators = separators;
    this.#visit = visit;
    this.#blocksPerSample = Math.max(1, Math.floor(table.blockCount / SAMPLES));
  }

  get largest(): string {
    return latin1(this.#key, 0, this.#userLength);
  }

  /** Blocks must be added in order. */
  add(block: DataBlock): void {
    const { ordinal } = block;
    const { bytes, view, restartsAt: end } = block;
    let restart = 0;
    for (let at = 0, length = 0; at < end;) {
      const entryAt = at;
      let shared = bytes[at] as number;
      let unshared = bytes[at + 1] as number;
      let valueLength = bytes[at + 2] as number;
      let keyAt = at + 3;
      if ((shared | unshared | valueLength) >= 0x80) {
        this.#reading = at;
        shared = this.#varint(block);
        unshared = this.#varint(block);
        valueLength = this.#varint(block);
        keyAt = this.#reading;
      }
      const userLength = shared + unshared - TRAILER_BYTES;
      at = keyAt + unshared + valueLength;
      if (at > end || shared > length || userLength < 0) this.#fail(block, 'malformed entry');
      if (restart < block.restarts && shared === 0 && view.getUint32(end + 4 * restart, true) === entryAt) restart++;
      if (this.entries > 0 && !this.#isAfter(bytes, keyAt, shared, userLength)) {
        this.#fail(block, 'keys are not strictly ascending');
      }
      length = shared + unshared;
      if (length + 3 > this.#key.length) this.#grow(length);
      copyWords(this.#view, shared, view, keyAt, unshared);
      this.#userLength = userLength;
      this.#rawBytes += userLength + valueLength;
      if (this.entries++ === 0) this.smallest = this.largest;
      const kind = this.#key[userLength] as number;
      if (kind !== KIND_PUT) this.#other(block, kind);
      if (entryAt === 0 && ordinal > 0 && this.largest <= this.#separators.at(ordinal - 1)) {
        this.#fail(block, 'the index does not match the first key of the block');
      }
      this.#visit?.(this.#key, userLength, kind === KIND_PUT, bytes, at - valueLength, at);
    }
    if ((ordinal + 1) % this.#blocksPerSample === 0 || ordinal + 1 === this.#table.blockCount) {
      this.samples.push({ key: this.largest, sizeBytes: this.#rawBytes, entries: this.entries });
    }
    if (end === 0) return;
    // Seeks trust the restart points and the index, so valid checksums are not enough.
    if (restart < block.restarts) this.#fail(block, 'a restart point is not at the start of an entry');
    if (this.largest > this.#separators.at(ordinal)) {
      this.#fail(block, 'the index does not match the last key of the block');
    }
  }

  /** Whether a key is greater than the last one, whose first `shared` bytes it repeats. */
  #isAfter(bytes: Uint8Array, keyAt: number, shared: number, userLength: number): boolean {
    const key = this.#key;
    const limit = Math.min(userLength, this.#userLength);
    let i = Math.min(shared, limit);
    while (i < limit && bytes[keyAt + i - shared] === key[i]) i++;
    return i < limit ? (bytes[keyAt + i - shared] as number) > (key[i] as number) : userLength > this.#userLength;
  }

  #other(block: DataBlock, kind: number): void {
    if (kind === KIND_DELETE || kind === KIND_SINGLE_DELETE) this.deletions++;
    else if (kind !== KIND_BLOB) this.#fail(block, `entry of unknown kind ${kind}`);
    else {
      const what = `${this.#table.path}: cannot ingest an SST file that refers to blob files`;
      throw new EngineError('KV:Engine:Invalid', what);
    }
  }

  #varint({ bytes }: DataBlock): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = bytes[this.#reading++] as number;
      value += (byte & 0x7f) * scale;
      // An overlong or truncated varint yields a value that fails the caller's bounds check.
      if (!(byte >= 0x80 && scale <= 0x10000000)) return value;
    }
  }

  #grow(length: number): void {
    const grown = new Uint8Array(length * 2 + 8);
    grown.set(this.#key);
    this.#key = grown;
    this.#view = viewOf(grown);
  }

  #fail({ ordinal }: DataBlock, what: string): never {
    throw corruption(this.#table.path, this.#table.offsetOf(ordinal), what);
  }
}

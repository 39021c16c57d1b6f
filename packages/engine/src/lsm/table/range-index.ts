/**
 * An SST property with the cumulative size at sampled keys. TiKV sums it over a region's SST files to decide when to
 * split, and cannot estimate the region's size if one file lacks it.
 *
 *   tikv.range_index = (key length u64, key, cumulative bytes u64, cumulative keys u64)*      big-endian
 */
import { concatBytes } from '@tessera/base';
import type { TableCollector } from './table-builder.ts';

const NAME = 'tikv.range_index';
/** TiKV's defaults (`prop-size-index-distance`, `prop-keys-index-distance`). */
const DISTANCE_BYTES = 4 * 1024 * 1024; // DRAWN: 1024
const DISTANCE_ROWS = 40 * 1024; // DRAWN: 8

export class RangeIndex implements TableCollector {
  readonly #points: Uint8Array[] = [];
  #last = new Uint8Array(64);
  #lastLength = 0;
  #sizeBytes = 0;
  #rows = 0;
  /** The cumulative bytes and keys at the last sample. */
  #pointBytes = 0;
  #pointRows = 0;

  add(
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    _isPut: boolean,
    _value: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    this.#lastLength = keyEnd - keyStart;
    if (this.#lastLength > this.#last.length) this.#last = new Uint8Array(this.#lastLength * 2);
    for (let i = 0; i < this.#lastLength; i++) this.#last[i] = key[keyStart + i] as number;
    this.#sizeBytes += this.#lastLength + valueEnd - valueStart;
    this.#rows++;
    const isFar = this.#sizeBytes - this.#pointBytes >= DISTANCE_BYTES || this.#rows - this.#pointRows >= DISTANCE_ROWS;
    if (this.#rows === 1 || isFar) this.#point();
  }

  #point(): void {
    const head = new Uint8Array(8);
    new DataView(head.buffer).setBigUint64(0, BigInt(this.#lastLength));
    const sums = new Uint8Array(16);
    const view = new DataView(sums.buffer);
    view.setBigUint64(0, BigInt(this.#sizeBytes));
    view.setBigUint64(8, BigInt(this.#rows));
    this.#points.push(head, this.#last.slice(0, this.#lastLength), sums);
    this.#pointBytes = this.#sizeBytes;
    this.#pointRows = this.#rows;
  }

  finish(): ReadonlyMap<string, Uint8Array> {
    if (this.#rows > this.#pointRows) this.#point();
    return new Map([[NAME, concatBytes(...this.#points)]]);
  }
}

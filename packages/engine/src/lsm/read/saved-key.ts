/** A copy of an iterator's key that stays valid after its run moves, and helpers for comparing keys. */
import { copyRange, EMPTY_BYTES, latin1, successor, viewOf } from '@tessera/base';
import { commonPrefix, compareRanges } from '../common/coding.ts';
import type { InternalIterator } from '../common/internal-iterator.ts';

const EMPTY_VIEW = viewOf(EMPTY_BYTES);

// HOT
export class SavedKey {
  /** Allocated on first use, because most short scans never save a key. */
  bytes: Uint8Array = EMPTY_BYTES;
  length = 0;
  view: DataView = EMPTY_VIEW;

  save({ keyView, keyStart, keyEnd }: InternalIterator): void {
    this.saveRange(keyView, keyStart, keyEnd);
  }

  saveRange(source: DataView, start: number, end: number): void {
    this.#reserve(end - start);
    copyRange(this.view, 0, source, start, end - start);
  }

  saveBytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.bytes.set(bytes);
  }

  #reserve(length: number): void {
    // Three bytes follow the key, so that it can be read in words.
    if (length + 3 > this.bytes.length) {
      this.bytes = new Uint8Array(Math.max(128, length * 2));
      this.view = viewOf(this.bytes);
    }
    this.length = length;
  }

  /** Tests for equality word by word, starting at the end, where adjacent keys differ. */
  is({ keyView, keyStart, keyEnd }: InternalIterator): boolean {
    const { length } = this;
    if (keyEnd - keyStart !== length) return false;
    const saved = this.view;
    let i = length;
    for (; i >= 4; i -= 4) if (saved.getInt32(i - 4) !== keyView.getInt32(keyStart + i - 4)) return false;
    while (--i >= 0) if (saved.getUint8(i) !== keyView.getUint8(keyStart + i)) return false;
    return true;
  }

  text(): string {
    return latin1(this.bytes, 0, this.length);
  }

  successor(): Uint8Array {
    return successor(this.bytes, this.length);
  }
}

/** Caches the last view of a key, and reuses it while the buffer, offset and length are unchanged. */
export class KeyView {
  #view: Uint8Array = EMPTY_BYTES;
  #bytes: Uint8Array = EMPTY_BYTES;
  #start = -1;

  of(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const view = this.#view;
    if (this.#start === start && view.length === end - start && this.#bytes === bytes) return view;
    this.#bytes = bytes;
    this.#start = start;
    this.#view = bytes.subarray(start, end);
    return this.#view;
  }
}

/** Compares the current user keys of two runs. */
export function orderOf(a: InternalIterator, b: InternalIterator): number {
  const aLength = a.keyEnd - a.keyStart;
  const bLength = b.keyEnd - b.keyStart;
  const shorter = Math.min(aLength, bLength);
  const common = commonPrefix(a.keyView, a.keyStart, b.keyView, b.keyStart, 0, shorter);
  if (common === shorter) return aLength - bLength;
  return a.keyView.getUint8(a.keyStart + common) - b.keyView.getUint8(b.keyStart + common);
}

export function isBefore(a: Uint8Array, b: Uint8Array): boolean {
  return compareRanges(a, 0, a.length, b, 0, b.length) < 0;
}

export function topBefore(top: InternalIterator, bound: Uint8Array): boolean {
  return compareRanges(top.keyBytes, top.keyStart, top.keyEnd, bound, 0, bound.length) < 0;
}

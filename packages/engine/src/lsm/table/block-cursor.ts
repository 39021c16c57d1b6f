/**
 * A position in one data block. Keys are prefix-compressed, so the current key is rebuilt in a scratch buffer. Values
 * are offsets into the block. The decoder validates its input, and reports malformed entries as corruption even if the
 * block's checksum is correct.
 */

import type { RowTaker } from '../../kv-engine.ts';
import {
  copyWords,
  corruption,
  KIND_BLOB,
  KIND_DELETE,
  KIND_PUT,
  KIND_SINGLE_DELETE,
  readSequence,
  sameBytes,
  sequenceOf,
  TRAILER_BYTES,
  trailerHigh,
  trailerLow,
} from '../common/coding.ts';
import { DecodedEntries, FIELDS } from '../common/decoded-entries.ts';
import type { Rows } from '../common/rows.ts';
import type { DataBlock } from './table.ts';

export const Found = { yes: 1, no: 0, /** The key is after the whole block. */ beyond: -1 } as const;
export type Found = (typeof Found)[keyof typeof Found];

const EMPTY = new DataView(new ArrayBuffer(0));

const LENGTH_MAX = 2 ** 31 - 1;
/** The usual number of entries between two restart points. */
const INTERVAL_ENTRIES = 16;
const KEY_BYTES = 128;
let keyPool = new ArrayBuffer(0);
let keyPoolUsed = 0;

/** Cursors share the allocation of their first key buffers, because a short scan creates several cursors. */
function newKeyBuffer(): Uint8Array {
  if (keyPoolUsed === keyPool.byteLength) {
    keyPool = new ArrayBuffer(32 * KEY_BYTES);
    keyPoolUsed = 0;
  }
  keyPoolUsed += KEY_BYTES;
  return new Uint8Array(keyPool, keyPoolUsed - KEY_BYTES, KEY_BYTES);
}

/** A batch of at least this many rows reads about a whole block. */
const PREFETCH_ROWS_MIN = 128; // DRAWN: 2
const PREFETCH_BYTES_MAX = 16 * 1024;
const CACHE_LINE_BYTES = 64;

// HOT
/** Each move returns whether the cursor is on an entry. */
export class BlockCursor {
  keyBytes: Uint8Array = newKeyBuffer();
  keyStart = 0;
  keyEnd = 0;
  sameKey = false;
  /** After `next`, the length of the prefix that the user key shares with the previous entry's. */
  common = 0;
  sequence = 0;
  kind = 0;
  valueBytes: Uint8Array = this.keyBytes;
  valueStart = 0;
  valueEnd = 0;
  protected block: DataBlock | undefined;
  /** Views of the block and of the scratch key, for copying keys word by word. */
  valueView: DataView = EMPTY;
  keyView: DataView = new DataView(keyPool, this.keyBytes.byteOffset, KEY_BYTES);
  /** The offsets of the current entry, the next entry, and the end of the entries. */
  protected at = 0;
  protected nextAt = 0;
  protected end = 0;
  /** The length of the key in the scratch buffer, including its trailer. */
  protected keyLength = 0;
  protected globalSequence = 0;
  protected reading = 0;
  /** The buffer in which keys are rebuilt. It is `keyBytes`, except while entries come from `#passed`. */
  #scratch = this.keyBytes;
  #scratchView = this.keyView;
  #matched = 0;
  #prefetchedTo = 0;
  /** Whether the entries that were decoded last are puts and deletes whose whole trailer is stored with them. */
  #hasPlainTrailers = true;
  /** During reverse iteration, the decoded entries of the restart interval that precede the current entry. */
  #passed: DecodedEntries | undefined;

  enter(block: DataBlock): void {
    this.#leavePassed();
    this.block = block;
    this.valueBytes = block.bytes;
    this.valueView = block.view;
    this.end = block.restartsAt;
    this.globalSequence = block.table.globalSequence;
    this.keyLength = 0;
    this.nextAt = 0;
    this.#prefetchedTo = 0;
  }

  firstInBlock(): boolean {
    return this.#restart(0) && this.nextInBlock();
  }

  lastInBlock(): boolean {
    const block = this.block as DataBlock;
    if (!this.#restart(block.restarts - 1) || !this.nextInBlock()) return false;
    while (this.nextAt < this.end) this.nextInBlock();
    return true;
  }

  nextInBlock(): boolean {
    let at = this.nextAt;
    if (at >= this.end) return false;
    const bytes = this.valueBytes;
    this.at = at;
    let shared = bytes[at] as number;
    let unshared = bytes[at + 1] as number;
    let valueLength = bytes[at + 2] as number;
    if ((shared | unshared | valueLength) < 0x80) at += 3;
    else if ((shared | unshared) < 0x80 && (bytes[at + 3] as number) < 0x80) {
      valueLength = (valueLength & 0x7f) | ((bytes[at + 3] as number) << 7);
      at += 4;
    } else {
      this.reading = at;
      shared = this.#varint();
      unshared = this.#varint();
      valueLength = this.#varint();
      at = this.reading;
    }
    const keyLength = shared + unshared;
    const valueStart = at + unshared;
    const valueEnd = valueStart + valueLength;
    if (valueEnd > this.end || shared > this.keyLength || keyLength < TRAILER_BYTES) this.#malformed();
    if (keyLength > this.keyBytes.length - 3) this.#growKey(keyLength);
    const key = this.keyBytes;
    const { valueView: view, keyView: scratchView } = this;
    const keyEnd = keyLength - TRAILER_BYTES;
    // Compare before copying: the buffer still holds the previous key, even at a restart point or in a new block.
    const limit = Math.min(keyEnd, this.keyEnd);
    let common = Math.min(shared, limit);
    while (common < limit && key[common] === bytes[at + common - shared]) common++;
    this.common = common;
    this.sameKey = common === keyEnd && keyEnd === this.keyEnd;
    copyWords(scratchView, shared, view, at, unshared);
    this.keyLength = keyLength;
    this.keyEnd = keyEnd;
    const low = unshared >= TRAILER_BYTES ? view.getInt32(valueStart - 8, true) : scratchView.getInt32(keyEnd, true);
    const high =
      unshared >= TRAILER_BYTES ? view.getInt32(valueStart - 4, true) : scratchView.getInt32(keyEnd + 4, true);
    const kind = low & 0xff;
    this.kind = kind <= KIND_PUT ? kind : this.#otherKind(kind);
    this.sequence = this.globalSequence > 0 ? this.globalSequence : sequenceOf(low, high);
    this.valueStart = valueStart;
    this.valueEnd = valueEnd;
    this.nextAt = valueEnd;
    return true;
  }

  /**
   * The next move must be another `prevInBlock` or a seek, because the scratch buffer no longer holds the current key.
   */
  prevInBlock(): boolean {
    if (this.at === 0) return false;
    const passed = (this.#passed ??= new DecodedEntries());
    if (passed.end === 0) {
      passed.clear();
      this.decodeBefore(passed, this.at);
    }
    passed.end -= FIELDS;
    this.keyBytes = passed.keys;
    this.keyView = passed.keyView;
    this.keyStart = passed.keyStart(passed.end);
    this.keyEnd = passed.keyEnd(passed.end);
    this.#take(passed, passed.end);
    return true;
  }

  /** See `MergeInput.resumeAt`. */
  resumeAt(entries: DecodedEntries, entry: number): void {
    this.#leavePassed();
    this.keyEnd = entries.keyEnd(entry) - entries.keyStart(entry);
    this.keyLength = this.keyEnd + TRAILER_BYTES;
    if (this.keyLength > this.keyBytes.length - 3) this.#growKey(this.keyLength);
    copyWords(this.keyView, 0, entries.keyView, entries.keyStart(entry), this.keyLength);
    this.#take(entries, entry);
  }

  #take(entries: DecodedEntries, entry: number): void {
    this.at = entries.position(entry);
    this.kind = entries.kind(entry);
    this.sequence = entries.sequence(entry);
    this.valueStart = entries.valueStart(entry);
    this.nextAt = this.valueEnd = entries.valueEnd(entry);
  }

  /** Appends the entries from the last restart point before offset `to` up to that offset, and returns the last one. */
  protected decodeBefore(into: DecodedEntries, to: number): number {
    const from = this.#offsetOfRestart(this.#restartBefore(to));
    if (from >= to) this.#corrupt('malformed restart point');
    this.decodeRange(into, from, to, INTERVAL_ENTRIES, 0, 0);
    while (into.valueEnd(into.end - FIELDS) < to) this.decodeAfter(into, into.end - FIELDS, to, INTERVAL_ENTRIES);
    if (into.valueEnd(into.end - FIELDS) > to) this.#corrupt('malformed restart point');
    return into.end - FIELDS;
  }

  /** Appends up to `most` of the entries between `entry` and offset `to`, and returns the first one. */
  protected decodeAfter(into: DecodedEntries, entry: number, to: number, most: number): number {
    const start = into.keyStart(entry);
    return this.decodeRange(into, into.valueEnd(entry), to, most, start, into.keyEnd(entry) + TRAILER_BYTES - start);
  }

  /**
   * Appends up to `most` of the entries that begin in `[from, to)`, and returns the first one. The key before `from` is at `keyStart`
   * in `into`, and has `keyLength` bytes with its trailer.
   */
  protected decodeRange(
    into: DecodedEntries,
    from: number,
    to: number,
    most: number,
    keyStart: number,
    keyLength: number,
  ): number {
    const first = into.end;
    const bytes = this.#decodeHeaders(into, from, to, most, keyLength);
    into.rebuildKeys(this.valueView, first, bytes, keyStart, keyLength === 0 ? 0 : keyLength - TRAILER_BYTES);
    if (!this.#hasPlainTrailers) this.#decodeTrailers(into, first);
    return first;
  }

  /** Appends entries without their keys, and returns the size of those; see `DecodedEntries.rebuildKeys`. */
  #decodeHeaders(into: DecodedEntries, from: number, to: number, most: number, keyLength: number): number {
    const { valueView: view, end } = this;
    into.reserve(most);
    const stop = to | 0;
    let length = keyLength | 0;
    let bytes = 0;
    let isPlain = this.globalSequence === 0;
    for (let at = from | 0, left = most | 0; at < stop && left > 0; left--) {
      const header = view.getInt32(at, true);
      // The length of a value has one or two bytes. They alternate unpredictably, so this avoids a branch.
      const extra = (header >> 23) & 1;
      let shared = header & 0xff;
      let unshared = (header >> 8) & 0xff;
      let valueLength = ((header >> 16) & 0x7f) | (((header >> 24) << 7) & -extra);
      let keyAt = (at + 3 + extra) | 0;
      if ((header & (0x8080 | (extra << 31))) !== 0) {
        this.reading = at;
        shared = this.#length() | 0;
        unshared = this.#length() | 0;
        valueLength = this.#length() | 0;
        keyAt = this.reading | 0;
      }
      const valueStart = keyAt + unshared;
      const valueEnd = valueStart + valueLength;
      if (valueEnd > end || shared > length || shared + unshared < TRAILER_BYTES) this.#malformed();
      length = (shared + unshared) | 0;
      bytes += length;
      const low = view.getInt32(valueStart - 8, true);
      const high = view.getInt32(valueStart - 4, true);
      if (unshared < TRAILER_BYTES || (low & 0xff) > KIND_PUT) isPlain = false;
      into.add(shared, keyAt, valueStart - TRAILER_BYTES, valueStart, valueEnd, at, low, high);
      at = valueEnd | 0;
    }
    this.#hasPlainTrailers = isPlain;
    return bytes;
  }

  /** Sets the trailers of the entries from `first` on, in the general case. */
  #decodeTrailers(entries: DecodedEntries, first: number): void {
    const { globalSequence } = this;
    for (let entry = first; entry < entries.end; entry += FIELDS) {
      const low = entries.keyView.getInt32(entries.keyEnd(entry), true);
      const high = entries.keyView.getInt32(entries.keyEnd(entry) + 4, true);
      const kind = (low & 0xff) <= KIND_PUT ? low & 0xff : this.#otherKind(low & 0xff);
      if (globalSequence > 0) entries.setTrailer(entry, trailerLow(globalSequence, kind), trailerHigh(globalSequence));
      else entries.setTrailer(entry, (low & ~0xff) | kind, high);
    }
  }

  /**
   * Decodes many rows in one call; see `InternalIterator.fillRows`. Keys are rebuilt consecutively in the buffer of
   * `rows`, where an invisible entry is overwritten by the next one. It stays within the block, so it never misses.
   */
  fillRows(rows: Rows, snapshot: number): boolean {
    const { end, valueView: view, valueBytes: bytes, globalSequence } = this;
    this.#beginRows(rows);
    const { places, valueSources, max, deletedBelow, scratch: keys, scratchView: target, scratchWords: words } = rows;
    // The length of the prefix that the last key shares with the limit, or -1 if there is no limit. A key that shares
    // more than this with its predecessor is also before the limit.
    let common = rows.commonWithLimit(keys, 0, this.keyEnd, 0);
    let at = this.nextAt;
    if (max >= PREFETCH_ROWS_MIN) this.prefetchFrom(at);
    let { at: entry, valueStart, valueEnd, keyLength: length } = this;
    let start = 0;
    let low = 0;
    let high = 0;
    let count = 1;
    let decided = true;
    let kept = true;
    while (at < end && count < max) {
      let shared = bytes[at] as number;
      let unshared = bytes[at + 1] as number;
      let valueLength = bytes[at + 2] as number;
      let keyAt = at + 3;
      if ((shared | unshared) < 0x80 && valueLength >= 0x80 && (bytes[keyAt] as number) < 0x80) {
        // Most table rows have a length of two bytes.
        valueLength = (valueLength & 0x7f) | ((bytes[keyAt++] as number) << 7);
      } else if ((shared | unshared | valueLength) >= 0x80) {
        this.reading = at;
        shared = this.#varint();
        unshared = this.#varint();
        valueLength = this.#varint();
        keyAt = this.reading;
      }
      const userLength = shared + unshared - TRAILER_BYTES;
      const keyEnd = keyAt + unshared;
      if (keyEnd + valueLength > end || shared > length || userLength < 0) this.#malformed();
      const previous = start;
      // Keys start at multiples of four, so that a prefix is copied as whole words.
      if (kept) start += (length + 3) & ~3;
      if (start + userLength + TRAILER_BYTES + 3 > keys.length) {
        start = previous;
        break;
      }
      const sameLength = userLength + TRAILER_BYTES === length;
      if (!(sameLength && sameBytes(keys, previous + shared, previous + userLength, bytes, keyAt))) decided = false;
      if (kept) for (let i = 0; i << 2 < shared; i++) words[(start >> 2) + i] = words[(previous >> 2) + i] as number;
      copyWords(target, start + shared, view, keyAt, unshared);
      const previousUserLength = length - TRAILER_BYTES;
      length = userLength + TRAILER_BYTES;
      entry = at;
      valueStart = keyEnd;
      valueEnd = at = keyEnd + valueLength;
      low = unshared < TRAILER_BYTES ? target.getInt32(start + userLength, true) : view.getInt32(keyEnd - 8, true);
      high = unshared < TRAILER_BYTES ? target.getInt32(start + userLength + 4, true) : view.getInt32(keyEnd - 4, true);
      if (common >= 0 && (shared <= common || common >= previousUserLength)) {
        common = rows.commonWithLimit(keys, start, start + userLength, Math.min(shared, common));
        if (common < 0) break;
      }
      kept = false;
      if (decided) continue;
      const sequence = globalSequence > 0 ? globalSequence : sequenceOf(low, high);
      if (sequence > snapshot) continue;
      if (sequence < deletedBelow) break;
      const kind = low & 0xff;
      if (kind === KIND_PUT) {
        valueSources[count] = bytes;
        const place = count++ * 4;
        places[place] = start;
        places[place + 1] = start + userLength;
        places[place + 2] = valueStart;
        places[place + 3] = valueEnd;
        kept = true;
      } else if (kind !== KIND_DELETE && this.#otherKind(kind) === KIND_BLOB) break;
      decided = true;
    }
    rows.end = count;
    if (entry !== this.at) {
      this.at = entry;
      this.nextAt = at;
      this.valueStart = valueStart;
      this.valueEnd = valueEnd;
      this.#setCurrent(rows, start, length, low, high);
    }
    return decided;
  }

  protected prefetchFrom(at: number): void {
    if (at < this.#prefetchedTo) return;
    this.#prefetchedTo = Math.min(this.end, at + PREFETCH_BYTES_MAX);
    this.#prefetch(this.valueBytes, at, this.#prefetchedTo);
  }

  /**
   * Loads a part of the block into the CPU's cache. These loads overlap, whereas each entry's position depends on the
   * previous entry. The result is stored so that the loop is not optimized away.
   */
  #prefetch(bytes: Uint8Array, from: number, to: number): void {
    let sum = 0;
    for (let at = from; at < to; at += CACHE_LINE_BYTES) sum |= bytes[at] as number;
    this.reading = sum;
  }

  /**
   * See `InternalIterator.offerRows`. `block` is the current block, or the next one if the cursor is on the last entry. Only
   * the bytes in which a key differs from its predecessor are copied. An unusual or malformed entry ends the call.
   */
  protected offerIn(block: DataBlock, taker: RowTaker, limits: Rows, snapshot: number): boolean {
    const { bytes, view, restartsAt: end } = block;
    const { globalSequence } = block.table;
    const { keyBytes: key, keyView } = this;
    const { deletedBelow } = limits;
    const isNew = block !== this.block;
    const first = isNew ? 0 : this.nextAt;
    if (isNew) this.#prefetch(bytes, 0, Math.min(end, PREFETCH_BYTES_MAX));
    taker.begin(bytes, view, key, keyView);
    let length = this.keyEnd;
    // As in `fillRows`, a key that shares more with its predecessor than that does with the limit is before the limit.
    let matched = limits.commonWithLimit(key, 0, length, 0);
    let taken = -1;
    for (let at = first; at + 4 <= end;) {
      const header = view.getInt32(at, true);
      const shared = header & 0xff;
      const unshared = (header >> 8) & 0xff;
      const isShort = (header & 0x80_0000) === 0;
      if ((header & (isShort ? 0x8080 : 0x8000_8080)) !== 0) break;
      const keyAt = (isShort ? at + 3 : at + 4) - shared;
      const keyLength = shared + unshared - TRAILER_BYTES;
      const valueStart = keyAt + keyLength + TRAILER_BYTES;
      const valueEnd = valueStart + (((header >> 16) & 0x7f) | (isShort ? 0 : (header >> 24) << 7));
      if (shared > keyLength || shared > length || valueEnd > end || keyLength + TRAILER_BYTES + 3 > key.length) break;
      if (at === 0 && shared > 0) break;
      const low = view.getInt32(valueStart - 8, true);
      const sequence = globalSequence > 0 ? globalSequence : sequenceOf(low, view.getInt32(valueStart - 4, true));
      if ((low & 0xff) !== KIND_PUT || sequence > snapshot || sequence < deletedBelow) break;
      let common = shared;
      while (common < length && common < keyLength && key[common] === bytes[keyAt + common]) common++;
      if (common === keyLength) break;
      if (common <= matched) {
        matched = limits.commonWithLimit(bytes, keyAt, keyAt + keyLength, common);
        if (matched < 0) break;
      }
      if (!taker.take(common, keyLength, keyAt, valueStart, valueEnd)) break;
      for (let i = common; i < keyLength; i += 8) keyView.setBigInt64(i, view.getBigInt64(keyAt + i, true), true);
      length = keyLength;
      taken = at;
      at = valueEnd;
    }
    if (taken < 0) return false;
    if (isNew) this.enter(block);
    this.nextAt = taken;
    this.keyLength = length;
    this.nextInBlock();
    this.sameKey = false;
    return true;
  }

  /** Adds the current entry as the first row. */
  #beginRows(rows: Rows): void {
    const { keyLength, keyView } = this;
    rows.reserve(keyLength);
    rows.keyBytes = rows.scratch;
    copyWords(rows.scratchView, 0, keyView, 0, keyLength);
    rows.push(0, this.keyEnd, this.valueBytes, this.valueStart, this.valueEnd);
  }

  /** Makes an entry current. Its key was rebuilt in the buffer of `rows`, and its trailer is `low` and `high`. */
  #setCurrent(rows: Rows, start: number, length: number, low: number, high: number): void {
    if (length > this.keyBytes.length - 3) this.#growKey(length);
    copyWords(this.keyView, 0, rows.scratchView, start, length);
    this.keyLength = length;
    this.keyEnd = length - TRAILER_BYTES;
    const kind = low & 0xff;
    this.kind = kind <= KIND_PUT ? kind : this.#otherKind(kind);
    this.sequence = this.globalSequence > 0 ? this.globalSequence : sequenceOf(low, high);
  }

  /** Moves to the first entry at or after (key, sequence). */
  seekInBlock(key: Uint8Array, sequence: number): boolean {
    this.#restart(this.#lastRestartBefore(key, sequence));
    // The length of the prefix that the previous, smaller entry shares with `key`. Comparing it with `common` decides
    // most entries.
    let matched = 0;
    for (let common = 0; this.nextInBlock(); common = -1) {
      if (common < 0) common = this.common;
      if (common > matched) continue;
      if (common < matched) return true;
      const { keyBytes, keyEnd } = this;
      const limit = Math.min(keyEnd, key.length);
      while (matched < limit && keyBytes[matched] === key[matched]) matched++;
      if (matched < limit) {
        if ((keyBytes[matched] as number) > (key[matched] as number)) return true;
      } else if (keyEnd > key.length || (keyEnd === key.length && this.sequence <= sequence)) return true;
    }
    return false;
  }

  /** Moves to the last entry before (key, sequence). */
  seekBeforeInBlock(key: Uint8Array, sequence: number): boolean {
    if (!this.seekInBlock(key, sequence)) return this.lastInBlock();
    return this.prevInBlock();
  }

  /**
   * Point lookup: finds the newest version of `key` at or before `sequence`. Unlike a seek, it does not rebuild the
   * keys that it skips, and compares only their unshared bytes in place. It sets the kind, sequence and value, but not
   * the key.
   */
  find(block: DataBlock, key: Uint8Array, sequence: number): Found {
    this.enter(block);
    const { valueBytes: bytes, end } = this;
    const { length } = key;
    let at = this.#offsetOfRestart(this.#lastRestartBefore(key, sequence));
    // The length of the previous, smaller key, and of the prefix that it shares with `key`.
    let lastLength = 0;
    let matched = 0;
    while (at < end) {
      let shared = bytes[at] as number;
      let unshared = bytes[at + 1] as number;
      let valueLength = bytes[at + 2] as number;
      if ((shared | unshared | valueLength) < 0x80) at += 3;
      else {
        this.reading = at;
        shared = this.#varint();
        unshared = this.#varint();
        valueLength = this.#varint();
        at = this.reading;
      }
      // In files written by RocksDB, the shared prefix may extend into the trailer.
      if (unshared < TRAILER_BYTES || shared > lastLength) return this.#findBySeek(key, sequence);
      const trailerAt = at + unshared - TRAILER_BYTES;
      const valueStart = at + unshared;
      if (valueStart + valueLength > end) this.#malformed();
      lastLength = shared + unshared - TRAILER_BYTES;
      // A restart point stores the whole key, regardless of what it shares with the previous one.
      if (shared === 0) matched = 0;
      if (shared < matched) return Found.no;
      if (shared === matched) {
        const start = at - shared;
        const limit = Math.min(lastLength, length);
        while (matched < limit && bytes[start + matched] === key[matched]) matched++;
        if (matched < limit) {
          if ((bytes[start + matched] as number) > (key[matched] as number)) return Found.no;
        } else if (lastLength > length) return Found.no;
        else if (lastLength === length && this.#decodeMatch(trailerAt, valueStart, valueLength) <= sequence)
          return Found.yes;
      }
      at = valueStart + valueLength;
    }
    return Found.beyond;
  }

  #decodeMatch(trailerAt: number, valueStart: number, valueLength: number): number {
    const { valueView: view } = this;
    const low = view.getInt32(trailerAt, true);
    const kind = low & 0xff;
    this.kind = kind <= KIND_PUT ? kind : this.#otherKind(kind);
    this.sequence = this.globalSequence > 0 ? this.globalSequence : sequenceOf(low, view.getInt32(trailerAt + 4, true));
    this.valueStart = valueStart;
    this.valueEnd = valueStart + valueLength;
    return this.sequence;
  }

  #findBySeek(key: Uint8Array, sequence: number): Found {
    if (!this.seekInBlock(key, sequence)) return Found.beyond;
    if (this.keyEnd !== key.length) return Found.no;
    for (let i = key.length - 1; i >= 0; i--) if (this.keyBytes[i] !== key[i]) return Found.no;
    return Found.yes;
  }

  /** Returns the last restart point before (key, sequence), or 0 if there is none. The linear search starts there. */
  #lastRestartBefore(key: Uint8Array, sequence: number): number {
    let low = 0;
    let high = (this.block as DataBlock).restarts - 1;
    // Every key between two keys has their common prefix.
    let lowMatched = 0;
    let highMatched = 0;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#isRestartBefore(middle, key, sequence, Math.min(lowMatched, highMatched))) {
        low = middle;
        lowMatched = this.#matched;
      } else {
        high = middle - 1;
        highMatched = this.#matched;
      }
    }
    return low;
  }

  /** The keys are known to share `known` bytes. The actual length of their common prefix is stored in `#matched`. */
  #isRestartBefore(restart: number, key: Uint8Array, sequence: number, known: number): boolean {
    const bytes = this.valueBytes;
    const at = this.#offsetOfRestart(restart);
    let start = at + 3;
    let length = bytes[at + 1] as number;
    if ((length | (bytes[at + 2] as number)) >= 0x80) {
      this.reading = at + 1;
      length = this.#varint();
      this.#varint();
      start = this.reading;
    }
    const keyLength = length - TRAILER_BYTES;
    if (bytes[at] !== 0 || keyLength < 0 || start + length > this.end) this.#corrupt('malformed restart point');
    const limit = Math.min(keyLength, key.length);
    let matched = known;
    while (matched < limit && bytes[start + matched] === key[matched]) matched++;
    this.#matched = matched;
    if (matched < limit) return (bytes[start + matched] as number) < (key[matched] as number);
    if (keyLength !== key.length) return keyLength < key.length;
    return (this.globalSequence > 0 ? this.globalSequence : readSequence(bytes, start + keyLength)) > sequence;
  }

  /** Returns the last restart point before offset `target`. */
  #restartBefore(target: number): number {
    let low = 0;
    let high = (this.block as DataBlock).restarts - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#offsetOfRestart(middle) < target) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #offsetOfRestart(restart: number): number {
    const offset = this.valueView.getUint32(this.end + restart * 4, true);
    if (offset >= this.end && offset > 0) this.#corrupt('restart point is past the end of the block');
    return offset;
  }

  #restart(restart: number): boolean {
    this.nextAt = this.#offsetOfRestart(restart);
    this.keyLength = 0;
    this.#leavePassed();
    return this.nextAt < this.end;
  }

  #leavePassed(): void {
    this.#passed?.clear();
    this.keyBytes = this.#scratch;
    this.keyView = this.#scratchView;
    this.keyStart = 0;
  }

  #varint(): number {
    const bytes = this.valueBytes;
    let value = 0;
    for (let scale = 1; scale <= 0x10000000; scale *= 0x80) {
      const byte = bytes[this.reading++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    this.#corrupt('malformed length');
  }

  /** Reads a varint that fits a signed 32-bit integer. */
  #length(): number {
    const length = this.#varint();
    if (length > LENGTH_MAX) this.#malformed();
    return length;
  }

  #otherKind(kind: number): number {
    if (kind === KIND_BLOB) return KIND_BLOB;
    if (kind === KIND_SINGLE_DELETE) return KIND_DELETE;
    this.#corrupt(`entry of unknown kind ${kind}`);
  }

  /** Grows the scratch buffer to hold `length` bytes plus padding for word-wise copies. */
  #growKey(length: number): void {
    const grown = new Uint8Array(length * 2 + 8);
    grown.set(this.keyBytes);
    this.keyBytes = grown;
    this.#scratch = grown;
    this.keyView = new DataView(grown.buffer);
    this.#scratchView = this.keyView;
  }

  #malformed(): never {
    this.#corrupt('malformed entry');
  }

  #corrupt(what: string): never {
    const block = this.block as DataBlock;
    throw corruption(block.table.path, block.table.offsetOf(block.ordinal), what);
  }
}

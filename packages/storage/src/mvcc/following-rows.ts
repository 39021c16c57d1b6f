/**
 * Takes the rows of a forward scan straight from an engine block. It handles the common case, a visible version with a
 * plain short value, and passes older versions and occasional deletions. The first other version ends the call.
 */
import { EMPTY_BYTES } from '@tessera/base';
import { isDeleteRecord, isTxnKey, plainValueStart, TIMESTAMP_BYTES } from '@tessera/codec';
import type { RowTaker } from '@tessera/engine';
import { ReadTimestamp } from './read-timestamp.ts';
import type { RowBlock } from './row-block.ts';

const NO_VIEW = new DataView(new ArrayBuffer(0));
/** About the number of index entries in a block. */
const ROWS_MAX = 512; // DRAWN: 4

// HOT
class FollowingRows implements RowTaker {
  /** The number of keys that were read, and the size of their rows. */
  keys = 0;
  bytes = 0;
  /** Whether the call has ended at a record of another kind. */
  hasDeclined = false;
  #block: RowBlock | undefined;
  #most = 0;
  #withKeys = false;
  #keyOnly = false;
  #ts = new ReadTimestamp(0n);
  #stored: Uint8Array = EMPTY_BYTES;
  #view: DataView = NO_VIEW;
  /** The data key that was passed last is `#key[0, #keyLength)`. */
  #key: Uint8Array = EMPTY_BYTES;
  #keyView: DataView = NO_VIEW;
  #keyLength = 0;
  /** Whether that key has the last row of the block. Otherwise, `#rowKey` is the key that does. */
  #isAtRow = false;
  #rowKey: Uint8Array = EMPTY_BYTES;

  /** The scan is on a version of a finished key of `keyLength` bytes. */
  prepare(
    block: RowBlock,
    most: number,
    keyLength: number,
    ts: ReadTimestamp,
    keyOnly: boolean,
    withKeys: boolean,
  ): void {
    this.#block = block;
    this.#most = Math.min(most, ROWS_MAX);
    this.#keyLength = keyLength;
    this.#ts = ts;
    this.#keyOnly = keyOnly;
    this.#withKeys = withKeys;
    this.#isAtRow = false;
    this.keys = 0;
    this.bytes = 0;
    this.hasDeclined = false;
    block.count = 0;
  }

  begin(bytes: Uint8Array, view: DataView, lastKey: Uint8Array, lastKeyView: DataView): void {
    this.#stored = bytes;
    this.#view = view;
    this.#key = lastKey;
    this.#keyView = lastKeyView;
    (this.#block as RowBlock).reset(EMPTY_BYTES, ROWS_MAX);
  }

  take(common: number, versionedLength: number, keyAt: number, record: number, recordEnd: number): boolean {
    const block = this.#block as RowBlock;
    const stored = this.#stored;
    const length = versionedLength - TIMESTAMP_BYTES;
    if (block.count === this.#most) return false;
    // The shape of a key is in its last two bytes. If one of them is shared, this is usually an older version.
    if (common > length - 2) return common >= length && length === this.#keyLength;
    if (!isTxnKey(stored, keyAt, keyAt + length) || !this.#ts.sees(this.#view, keyAt + length)) return false;
    const value = plainValueStart(stored, record, recordEnd);
    // The scan keeps track of a run of deleted keys that begins here.
    if (value < 0 && (block.count === 0 || !isDeleteRecord(stored, record))) {
      this.hasDeclined = true;
      return false;
    }
    if (this.#isAtRow && (this.#withKeys || value < 0)) this.#leaveRow(value < 0);
    this.keys++;
    this.#keyLength = length;
    this.#isAtRow = value >= 0;
    if (value < 0) return true;
    const valueEnd = this.#keyOnly ? value : recordEnd;
    block.push(0, 0, stored, value, valueEnd);
    this.bytes += length - 1 + valueEnd - value;
    return true;
  }

  #leaveRow(mayBeLast: boolean): void {
    const block = this.#block as RowBlock;
    if (this.#withKeys) block.setUserKey(block.count - 1, this.#keyView, 0, this.#keyLength);
    if (mayBeLast) this.#rowKey = this.#key.slice(0, this.#keyLength);
  }

  /** Completes the block before the iterator moves again, and returns the data key of its last row. */
  finish(): Uint8Array {
    if (this.#isAtRow) this.#leaveRow(true);
    this.#block = undefined;
    this.#stored = EMPTY_BYTES;
    this.#view = NO_VIEW;
    return this.#rowKey;
  }
}

/** All scans share this object, because it is used within one synchronous call. */
export const followingRows: FollowingRows = new FollowingRows();

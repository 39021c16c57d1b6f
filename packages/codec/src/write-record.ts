/**
 * Values of the write CF, in the format of TiKV's `components/txn_types/src/write.rs`:
 *
 *    'P' | 'D' | 'L' | 'R'   what was committed: put, delete, nothing (lock), or a rollback
 *    varint start ts
 *    tagged fields in this order; a reader stops at the first unknown tag:
 *      v u8-length bytes  short value        R  a protected rollback has this record's commit ts as start ts
 *      F u64  gc fence                       l u64 varint  last change (LOCK and ROLLBACK)      S varint  source
 *
 * A rollback record is stored at its transaction's start timestamp. If its short value is "p", it is protected and is
 * never collapsed.
 */
import { i32leAt } from '@tessera/base';
import { CodecError } from './codec-error.ts';
import { type LastChange, readLastChange, writeLastChange } from './last-change.ts';
import { RecordReader, RecordWriter } from './record-bytes.ts';

export type WriteKind = 'put' | 'delete' | 'lock' | 'rollback';

export interface WriteRecord {
  readonly kind: WriteKind;
  readonly startTs: bigint;
  readonly shortValue: Uint8Array | undefined;
  readonly hasOverlappedRollback: boolean;
  /** Set when the record was rewritten; 0 = no newer version existed then, else that version's commit ts. */
  readonly gcFence: bigint | undefined;
  readonly lastChange: LastChange | undefined;
  readonly txnSource: number;
}

const KIND_BYTES: Readonly<Record<WriteKind, number>> = { put: 0x50, delete: 0x44, lock: 0x4c, rollback: 0x52 };
const PROTECTED = new Uint8Array([0x70]);

/** Default values for the fields that most records do not set. */
export const WRITE_DEFAULTS = {
  shortValue: undefined,
  hasOverlappedRollback: false,
  gcFence: undefined,
  lastChange: undefined,
  txnSource: 0,
} as const;

export function rollbackRecord(startTs: bigint, isProtected: boolean): WriteRecord {
  return { ...WRITE_DEFAULTS, kind: 'rollback', startTs, shortValue: isProtected ? PROTECTED : undefined };
}

export function isProtectedRollback(write: WriteRecord): boolean {
  return write.kind === 'rollback' && write.shortValue?.length === 1 && write.shortValue[0] === 0x70;
}

/** Returns false if the record is invalid at `readTs`, because GC may have removed the newer version at the fence. */
export function isVisibleThroughFence(write: WriteRecord, readTs: bigint): boolean {
  return write.gcFence === undefined || write.gcFence === 0n || write.gcFence > readTs;
}

const writer = new RecordWriter();

/** The result is borrowed until the next record is encoded. Write batches copy it. */
export function encodeWriteRecord(write: WriteRecord): Uint8Array {
  const w = writer;
  w.u8(KIND_BYTES[write.kind]);
  w.varU64(write.startTs);
  if (write.shortValue !== undefined) {
    w.u8(0x76);
    w.u8(write.shortValue.length);
    w.raw(write.shortValue);
  }
  if (write.hasOverlappedRollback) w.u8(0x52);
  if (write.gcFence !== undefined) {
    w.u8(0x46);
    w.u64(write.gcFence);
  }
  writeLastChange(w, 0x6c, write.lastChange);
  if (write.txnSource !== 0) {
    w.u8(0x53);
    w.varNumber(write.txnSource);
  }
  return w.finish();
}

/** HOT: encodes PUT records that share a start timestamp and differ only in their short value, reusing one buffer. */
export class ShortPut {
  readonly bytes: Uint8Array = new Uint8Array(32 + 255);
  /** The record for a value that is stored in the default CF. */
  readonly withoutValue: Uint8Array;

  constructor(startTs: bigint) {
    this.withoutValue = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs }).slice();
    this.bytes.set(this.withoutValue);
    this.bytes[this.withoutValue.length] = 0x76;
  }

  /** `value` has at most 255 bytes. Returns the end of the record in `bytes`, which is valid until the next call. */
  set(value: Uint8Array): number {
    const start = this.withoutValue.length + 2;
    this.bytes[start - 1] = value.length;
    this.bytes.set(value, start);
    return start + value.length;
  }
}

// HOT: every version that a read visits passes here.
/** The short value is a view of `bytes`. Throws {@link CodecError} if the bytes are not a valid write record. */
export function decodeWriteRecord(bytes: Uint8Array): WriteRecord {
  const r = new RecordReader(bytes);
  const kind = kindOf(r.u8());
  const startTs = r.varU64();
  let shortValue: Uint8Array | undefined;
  let hasOverlappedRollback = false;
  let gcFence: bigint | undefined;
  let lastChange: LastChange | undefined;
  let txnSource = 0;
  reading: while (!r.done) {
    switch (r.u8()) {
      case 0x76:
        shortValue = r.view(r.u8());
        break;
      case 0x52:
        hasOverlappedRollback = true;
        break;
      case 0x46:
        gcFence = r.u64();
        break;
      case 0x6c:
        lastChange = readLastChange(r);
        break;
      case 0x53:
        txnSource = r.varNumber();
        break;
      default:
        break reading;
    }
  }
  return { kind, startTs, shortValue, hasOverlappedRollback, gcFence, lastChange, txnSource };
}

// HOT: most records that a read visits have this form, and this check avoids allocating a record object.
/**
 * Returns a view of the value if `bytes` is a PUT with only a short value. Returns undefined if it needs full decoding.
 */
export function plainShortValue(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes[0] !== 0x50) return undefined;
  let at = 1;
  while ((bytes[at] as number) >= 0x80) at++;
  if (bytes[at + 1] !== 0x76) return undefined;
  const start = at + 3;
  return start + (bytes[at + 2] as number) === bytes.length ? bytes.subarray(start) : undefined;
}

/** Like {@link plainShortValue} for the record `bytes[start, end)`, but returns the offset of the value, or -1. */
export function plainValueStart(bytes: Uint8Array, start: number, end: number): number {
  if (bytes[start] !== 0x50) return -1;
  // A timestamp from PD takes nine bytes, and testing eight of them at once is faster than the loop.
  let at = end - start > 9 && areContinued(bytes, start + 1) && areContinued(bytes, start + 5) ? start + 9 : start + 1;
  while ((bytes[at] as number) >= 0x80) at++;
  const value = at + 3;
  return bytes[at + 1] === 0x76 && value + (bytes[at + 2] as number) === end ? value : -1;
}

/** What a scan makes of a record, other than the offset of a short value. */
export const Scanned = {
  longValue: -1,
  deletion: -2,
  /** A LOCK or ROLLBACK record, which leaves the next older version in effect. */
  noChange: -3,
  /** The record must be decoded, because it was rewritten, has an unknown field, or is malformed. */
  other: -4,
} as const;

/**
 * HOT: Classifies the record `bytes[start, end)` without allocating. Returns a member of {@link Scanned}, or the offset of a
 * short value, whose length is the byte before it.
 */
export function scanWriteRecord(bytes: Uint8Array, start: number, end: number): number {
  const kind = bytes[start];
  if (kind !== 0x50)
    return kind === 0x44 ? Scanned.deletion : kind === 0x4c || kind === 0x52 ? Scanned.noChange : Scanned.other;
  let at = end - start > 9 && areContinued(bytes, start + 1) && areContinued(bytes, start + 5) ? start + 9 : start + 1;
  while (at < end && (bytes[at] as number) >= 0x80) at++;
  at++;
  let result: number = Scanned.longValue;
  if (at + 1 < end && bytes[at] === 0x76) {
    result = at + 2;
    at = result + (bytes[at + 1] as number);
  }
  // Imports, restores and TiCDC mark their writes with a source.
  if (at < end && bytes[at] === 0x53) {
    do at++;
    while (at < end && (bytes[at] as number) >= 0x80);
    at++;
  }
  return at === end ? result : Scanned.other;
}

/** Writes the start timestamp of the well-formed record at `start` to `suffix`, as the suffix of a versioned key. */
export function writeStartTsSuffix(bytes: Uint8Array, start: number, suffix: DataView): void {
  let low = 0;
  let high = 0;
  let at = start + 1;
  let shift = 0;
  // A timestamp from PD takes nine bytes, of which this decodes eight without a loop.
  const first = i32leAt(bytes, at);
  const second = (first & CONTINUED) === CONTINUED ? i32leAt(bytes, at + 4) : 0;
  if ((second & CONTINUED) === CONTINUED) {
    low = septetsOf(first) | (septetsOf(second) << 28);
    high = septetsOf(second) >> 4;
    at += 8;
    shift = 56;
  }
  for (let byte = 0x80; byte >= 0x80; at++, shift += 7) {
    byte = bytes[at] as number;
    if (shift < 32) low |= (byte & 0x7f) << shift;
    if (shift >= 28) high |= shift === 28 ? (byte & 0x7f) >> 4 : (byte & 0x7f) << (shift - 32);
  }
  suffix.setInt32(0, ~high);
  suffix.setInt32(4, ~low);
}

/** The continuation bits of four bytes of a varint. */
const CONTINUED = 0x8080_8080 | 0;

/** Joins the lower seven bits of each byte of a little-endian word. */
const septetsOf = (word: number): number =>
  (word & 0x7f) | ((word >> 1) & 0x3f80) | ((word >> 2) & 0x1f_c000) | ((word >> 3) & 0xfe0_0000);

/** Whether the four bytes at `at` all continue a varint. */
const areContinued = (bytes: Uint8Array, at: number): boolean =>
  ((bytes[at] as number) & (bytes[at + 1] as number) & (bytes[at + 2] as number) & (bytes[at + 3] as number)) >= 0x80;

/** Whether the record that begins at `start` is a DELETE. */
export function isDeleteRecord(bytes: Uint8Array, start: number): boolean {
  return bytes[start] === 0x44;
}

function kindOf(byte: number): WriteKind {
  switch (byte) {
    case 0x50:
      return 'put';
    case 0x44:
      return 'delete';
    case 0x4c:
      return 'lock';
    case 0x52:
      return 'rollback';
    default:
      throw new CodecError('ValueMeta', `a write record of unknown kind ${byte}`);
  }
}

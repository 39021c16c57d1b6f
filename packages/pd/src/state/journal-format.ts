/**
 * The encoding of log files and snapshots. All integers are little endian, and checksums are CRC-32C.
 *
 * The log file `<base, 16 hex digits>.log` holds the entries after index `base`:
 *
 *      offset 0        8         16          24        28
 *             +--------+---------+-----------+---------+----------------
 *             |TSPDJNL2| base u64| member u64| crc u32 | frames ...      member: the owner of the log
 *             +--------+---------+-----------+---------+----------------   crc: over bytes 0..24
 *
 * A frame is the unit of one write and one fdatasync. It holds a batch of entries and the Raft hard state.
 *
 *      offset 0        4           8          16          20          24         32         40           48
 *             +--------+-----------+----------+-----------+-----------+----------+----------+------------+--------
 *             |"FRM2"  |length u32 | first u64| count u32 | crc u32   | term u64 | vote u64 | commit u64 | entries
 *             +--------+-----------+----------+-----------+-----------+----------+----------+------------+--------
 *
 * - `length` is the number of bytes after the 24-byte frame header.
 * - `first` is the index of the first entry. Previously written entries at or after that index are superseded.
 * - `crc` covers bytes 4..20 and the body.
 * - Each entry consists of size u32, type u8, term u64, and data.
 *
 * Only the last frame of the last file can be torn, because a frame is written only after the previous one is synced.
 * Invalid bytes that are followed by a valid frame are therefore corruption, not a torn tail.
 *
 * The snapshot file `<index, 16 hex digits>.snap` consists of "TSPDSNP2", index u64 (the last included entry), length
 * u64 (of everything after the header), crc u32 (over the rest of the file), the size of the head as u32, the head, and
 * the state (PdState.encode).
 *
 * Version 1, whose magic numbers end in 1, supported only one member. `journal-v1.ts` reads it.
 */
import { crc32c, EMPTY_BYTES, TesseraError } from '@tessera/base';
import { Reader, Writer } from '@tessera/proto';
import { ConfState, Entry, HardState } from '@tessera/proto/eraftpb';
import { decodeFrameV1, decodeSnapshotV1, FRAME_MAGIC_V1, JOURNAL_MAGIC_V1, SNAPSHOT_MAGIC_V1 } from './journal-v1.ts';

export const LOG_HEADER_BYTES = 28;
export const FRAME_HEADER_BYTES = 24;
const HARD_STATE_BYTES = 24;
const ENTRY_HEADER_BYTES = 13;
const SNAPSHOT_HEADER_BYTES = 32;

const JOURNAL_MAGIC = Buffer.from('TSPDJNL2');
const FRAME_MAGIC = Buffer.from('FRM2');
const SNAPSHOT_MAGIC = Buffer.from('TSPDSNP2');
/** The common prefix of the frame magic numbers of both versions. */
const FRAME_START = Buffer.from('FRM');

/** A journal file is corrupt, and PD cannot start. `details` has the file and the offset. */
export class JournalCorruptError extends TesseraError {
  override name = 'JournalCorruptError';
  constructor(file: string, offset: number, reason: string) {
    super('PD:storage:ErrJournalCorrupt', `${file} is corrupt at offset ${offset}: ${reason}`, {
      details: { file, offset },
    });
  }
}

export function fileName(index: number, suffix: 'log' | 'snap'): string {
  return `${index.toString(16).padStart(16, '0')}.${suffix}`;
}

/** Returns the index in a name created by {@link fileName}, or undefined for any other name. */
export function parseFileName(name: string, suffix: 'log' | 'snap'): number | undefined {
  const match = /^([0-9a-f]{16})\.(log|snap)$/.exec(name);
  if (match === null || match[2] !== suffix) return undefined;
  const index = Number.parseInt(match[1] ?? '', 16);
  return Number.isSafeInteger(index) ? index : undefined;
}

export interface LogHeader {
  readonly base: number;
  /** Undefined in version 1. */
  readonly memberId: bigint | undefined;
  readonly sizeBytes: number;
}

export function encodeLogHeader(base: number, memberId: bigint): Uint8Array {
  const bytes = Buffer.alloc(LOG_HEADER_BYTES);
  JOURNAL_MAGIC.copy(bytes, 0);
  bytes.writeBigUInt64LE(BigInt(base), 8);
  bytes.writeBigUInt64LE(memberId, 16);
  bytes.writeUInt32LE(crc32c(bytes, 0, 24), 24);
  return bytes;
}

/** Returns undefined if the header is incomplete or invalid. */
export function decodeLogHeader(file: Uint8Array): LogHeader | undefined {
  const bytes = asBuffer(file);
  const isV1 = startsWith(bytes, JOURNAL_MAGIC_V1, 0);
  const end = isV1 ? 16 : 24;
  if (bytes.length < end + 4 || !(isV1 || startsWith(bytes, JOURNAL_MAGIC, 0))) return undefined;
  if (bytes.readUInt32LE(end) !== crc32c(bytes, 0, end)) return undefined;
  const base = Number(bytes.readBigUInt64LE(8));
  return { base, memberId: isV1 ? undefined : bytes.readBigUInt64LE(16), sizeBytes: end + 4 };
}

/** Copies `entries` into a frame. `first` is the index of the first entry, or the next index if there are none. */
export function encodeFrame(hardState: HardState, first: number, entries: readonly Entry[]): Uint8Array {
  let length = HARD_STATE_BYTES;
  for (const entry of entries) length += ENTRY_HEADER_BYTES + entry.data.length;
  const bytes = Buffer.allocUnsafe(FRAME_HEADER_BYTES + length);
  FRAME_MAGIC.copy(bytes, 0);
  bytes.writeUInt32LE(length, 4);
  bytes.writeBigUInt64LE(BigInt(first), 8);
  bytes.writeUInt32LE(entries.length, 16);
  bytes.writeBigUInt64LE(BigInt(hardState.term), 24);
  bytes.writeBigUInt64LE(BigInt(hardState.vote), 32);
  bytes.writeBigUInt64LE(BigInt(hardState.commit), 40);
  let offset = FRAME_HEADER_BYTES + HARD_STATE_BYTES;
  for (const entry of entries) {
    bytes.writeUInt32LE(entry.data.length, offset);
    bytes.writeUInt8(entry.entryType, offset + 4);
    bytes.writeBigUInt64LE(BigInt(entry.term), offset + 5);
    bytes.set(entry.data, offset + ENTRY_HEADER_BYTES);
    offset += ENTRY_HEADER_BYTES + entry.data.length;
  }
  bytes.writeUInt32LE(frameChecksum(bytes, 0, bytes.length), 20);
  return bytes;
}

function frameChecksum(bytes: Uint8Array, start: number, end: number): number {
  return crc32c(bytes, start + FRAME_HEADER_BYTES, end, crc32c(bytes, start + 4, start + 20));
}

export interface Frame {
  readonly first: number;
  /** The data of the entries are views into the file's buffer. */
  readonly entries: readonly Entry[];
  /** Undefined in version 1, where every stored entry is committed. */
  readonly hardState: HardState | undefined;
  /** The offset just after the frame. */
  readonly end: number;
}

/** Decodes the frame at `offset`, in either version. Returns undefined if it is incomplete or invalid. */
export function decodeFrame(file: Uint8Array, offset: number): Frame | undefined {
  const bytes = asBuffer(file);
  const body = offset + FRAME_HEADER_BYTES;
  const isV1 = startsWith(bytes, FRAME_MAGIC_V1, offset);
  if (body > bytes.length || !(isV1 || startsWith(bytes, FRAME_MAGIC, offset))) return undefined;
  const end = body + bytes.readUInt32LE(offset + 4);
  if (end > bytes.length || frameChecksum(bytes, offset, end) !== bytes.readUInt32LE(offset + 20)) return undefined;
  const first = Number(bytes.readBigUInt64LE(offset + 8));
  const count = bytes.readUInt32LE(offset + 16);
  if (isV1) {
    const entries = decodeFrameV1(bytes, { body, end, first, count });
    return entries === undefined ? undefined : { first, entries, hardState: undefined, end };
  }
  if (body + HARD_STATE_BYTES > end) return undefined;
  const hardState = new HardState();
  hardState.term = Number(bytes.readBigUInt64LE(body));
  hardState.vote = Number(bytes.readBigUInt64LE(body + 8));
  hardState.commit = Number(bytes.readBigUInt64LE(body + 16));
  const entries: Entry[] = [];
  let position = body + HARD_STATE_BYTES;
  for (let index = first; index < first + count; index++) {
    const start = position + ENTRY_HEADER_BYTES;
    if (start > end) return undefined;
    position = start + bytes.readUInt32LE(position);
    if (position > end) return undefined;
    const header = start - ENTRY_HEADER_BYTES;
    const term = Number(bytes.readBigUInt64LE(header + 5));
    entries.push(storedEntry(index, term, bytes.readUInt8(header + 4), bytes.subarray(start, position)));
  }
  return position === end ? { first, entries, hardState, end } : undefined;
}

/**
 * Recognizes an intact frame that a misdirected write has put after its successors in a file, where it would undo them.
 * A frame from another file, or one that comes too early, does not connect to the preceding entries.
 */
export class FrameOrder {
  #previous: Frame | undefined;
  /** The last entry that was written in the current term. The first frame of a file only repeats earlier entries. */
  #written: Entry | undefined;

  /** Frames must be passed in file order. */
  admits(frame: Frame): boolean {
    const [before, after] = [this.#previous?.hardState, frame.hardState];
    const last = frame.entries.at(-1);
    if (before !== undefined && after !== undefined) {
      if (after.term < before.term) return false;
      const written = after.term === before.term ? this.#written : undefined;
      // A term has one leader, which never replaces the entries of its own term.
      if (written?.term === after.term && frame.first <= written.index) return false;
      this.#written = last ?? written;
    }
    this.#previous = frame;
    return true;
  }
}

export function storedEntry(index: number, term: number, entryType: number, data: Uint8Array): Entry {
  const entry = new Entry();
  entry.index = index;
  entry.term = term;
  entry.entryType = entryType;
  entry.data = data.length === 0 ? EMPTY_BYTES : data;
  return entry;
}

/** Returns the offset of the first valid frame at or after `offset`, or undefined if there is none. */
export function findFrame(file: Uint8Array, offset: number): number | undefined {
  const bytes = asBuffer(file);
  for (let at = bytes.indexOf(FRAME_START, offset); at !== -1; at = bytes.indexOf(FRAME_START, at + 1)) {
    if (decodeFrame(bytes, at) !== undefined) return at;
  }
  return undefined;
}

/** A snapshot as it is stored in the journal. */
export interface StoredSnapshot {
  /** The index and term of the last included entry. */
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  /** The hard state at the time of the snapshot. It is used if no frame follows. */
  readonly hardState: HardState;
  /** The result of `PdState.encode`. */
  readonly content: Uint8Array;
}

/** Encodes the part of a snapshot file that precedes the content. */
export function encodeSnapshotHead(snapshot: StoredSnapshot): Uint8Array {
  const writer = new Writer(256);
  writer.unsigned(snapshot.term);
  writer.bytes(ConfState.encode(snapshot.confState));
  writer.bytes(HardState.encode(snapshot.hardState));
  const head = writer.finish();
  const bytes = Buffer.alloc(SNAPSHOT_HEADER_BYTES + head.length);
  SNAPSHOT_MAGIC.copy(bytes, 0);
  bytes.writeBigUInt64LE(BigInt(snapshot.index), 8);
  bytes.writeBigUInt64LE(BigInt(head.length + snapshot.content.length), 16);
  bytes.writeUInt32LE(head.length, 28);
  bytes.set(head, SNAPSHOT_HEADER_BYTES);
  const { content } = snapshot;
  bytes.writeUInt32LE(crc32c(content, 0, content.length, headChecksum(bytes, bytes.length)), 24);
  return bytes;
}

function headChecksum(bytes: Uint8Array, end: number): number {
  return crc32c(bytes, 28, end, crc32c(bytes, 0, 24));
}

/**
 * Decodes a snapshot of either version. Any defect throws {@link JournalCorruptError}, because a snapshot is renamed
 * into place only when it is complete.
 */
export function decodeSnapshot(path: string, file: Uint8Array): StoredSnapshot & { readonly isV1: boolean } {
  const bytes = asBuffer(file);
  const isV1 = startsWith(bytes, SNAPSHOT_MAGIC_V1, 0);
  if (bytes.length < SNAPSHOT_HEADER_BYTES || !(isV1 || startsWith(bytes, SNAPSHOT_MAGIC, 0))) {
    throw new JournalCorruptError(path, 0, 'no snapshot header');
  }
  const length = bytes.length - SNAPSHOT_HEADER_BYTES;
  if (BigInt(length) !== bytes.readBigUInt64LE(16)) {
    throw new JournalCorruptError(path, bytes.length, `content has ${length} bytes, which does not match the header`);
  }
  const sum = isV1
    ? crc32c(bytes, SNAPSHOT_HEADER_BYTES, bytes.length, crc32c(bytes, 0, 24))
    : headChecksum(bytes, bytes.length);
  if (sum !== bytes.readUInt32LE(24)) throw new JournalCorruptError(path, SNAPSHOT_HEADER_BYTES, 'checksum mismatch');
  if (isV1) return { ...decodeSnapshotV1(bytes), isV1 };
  const start = SNAPSHOT_HEADER_BYTES + bytes.readUInt32LE(28);
  const reader = new Reader(bytes, SNAPSHOT_HEADER_BYTES, start);
  return {
    index: Number(bytes.readBigUInt64LE(8)),
    term: reader.uint64(),
    confState: ConfState.decode(reader.bytes()),
    hardState: HardState.decode(reader.bytes()),
    content: bytes.subarray(start),
    isV1,
  };
}

function startsWith(bytes: Buffer, magic: Buffer, offset: number): boolean {
  const end = offset + magic.length;
  return end <= bytes.length && bytes.compare(magic, 0, magic.length, offset, end) === 0;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

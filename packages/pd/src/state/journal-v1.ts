/**
 * Reads the journal of a release before `SINCE.pdMembers`, in which PD had a single member. Commands were numbered from
 * 1 and were committed as soon as they were durable. They are read as entries of the first Raft term. See
 * docs/internals/formats/pd-journal.md.
 *
 *      frame   "FRM1", length u32, first u64, count u32, crc u32, count x (size u32, command)
 *      file    "TSPDJNL1", base u64, crc u32 over bytes 0..16, frames
 *      snap    "TSPDSNP1", index u64, length u64, crc u32, 4 bytes zero, state
 */
import { ConfState, Entry, EntryType, HardState } from '@tessera/proto/eraftpb';

export const JOURNAL_MAGIC_V1 = Buffer.from('TSPDJNL1');
export const FRAME_MAGIC_V1 = Buffer.from('FRM1');
export const SNAPSHOT_MAGIC_V1 = Buffer.from('TSPDSNP1');

/** The term of everything that precedes the first election. */
export const FIRST_TERM = 1;
const SNAPSHOT_HEADER_BYTES = 32;

/** Decodes the commands of a frame with a verified checksum. Returns undefined if its sizes are inconsistent. */
export function decodeFrameV1(
  bytes: Buffer,
  frame: { readonly body: number; readonly end: number; readonly first: number; readonly count: number },
): Entry[] | undefined {
  const { body, end, first, count } = frame;
  const entries: Entry[] = [];
  let position = body;
  for (let index = first; index < first + count; index++) {
    if (position + 4 > end) return undefined;
    const start = position + 4;
    position = start + bytes.readUInt32LE(position);
    if (position > end) return undefined;
    const entry = new Entry();
    entry.index = index;
    entry.term = FIRST_TERM;
    entry.entryType = EntryType.EntryNormal;
    entry.data = bytes.subarray(start, position);
    entries.push(entry);
  }
  return position === end ? entries : undefined;
}

/** Decodes a snapshot file with a verified checksum. */
export function decodeSnapshotV1(bytes: Buffer): {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  readonly hardState: HardState;
  readonly content: Uint8Array;
} {
  const index = Number(bytes.readBigUInt64LE(8));
  const hardState = new HardState();
  hardState.term = FIRST_TERM;
  hardState.commit = index;
  const content = bytes.subarray(SNAPSHOT_HEADER_BYTES);
  return { index, term: FIRST_TERM, confState: new ConfState(), hardState, content };
}

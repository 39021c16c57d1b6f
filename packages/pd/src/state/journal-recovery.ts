/**
 * Recovers a journal from its newest snapshot and the log files after it. A torn tail of the last file is dropped and
 * logged. Any other defect throws an error with the file and offset. Nothing on disk is changed.
 */
import { assert, type Logger } from '@tessera/base';
import { type Disk, salvageFile } from '@tessera/env';
import type { Entry, HardState } from '@tessera/proto/eraftpb';
import {
  decodeFrame,
  decodeLogHeader,
  decodeSnapshot,
  FrameOrder,
  fileName,
  findFrame,
  JournalCorruptError,
  type LogHeader,
  parseFileName,
  type StoredSnapshot,
} from './journal-format.ts';

export interface Recovered {
  /** The owner of the log. Undefined for a new directory or version 1. */
  readonly memberId: bigint | undefined;
  /** The newest snapshot, if there is one. */
  readonly snapshot: StoredSnapshot | undefined;
  /** The contiguous entries after the snapshot. */
  readonly entries: readonly Entry[];
  /** Undefined for a new directory, and for version 1, where every stored entry is committed. */
  readonly hardState: HardState | undefined;
  /** Whether a release before `SINCE.pdMembers` wrote the journal. */
  readonly isV1: boolean;
  /** Whether there is a log file to append to. */
  readonly isOpen: boolean;
}

export interface TornTail {
  readonly file: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export interface Position {
  readonly torn?: TornTail;
  /** The number of frames in `file`. */
  readonly frames?: number;
  /** The name of the log file to append to, if there is one. */
  readonly file: string | undefined;
  readonly fileSizeBytes: number;
  readonly lastIndex: number;
  readonly memberId: bigint | undefined;
}

export async function recover(
  disk: Disk,
  directory: string,
  log: Logger,
): Promise<{ recovered: Recovered; position: Position }> {
  const names = await disk.list(directory);
  const pathOf = (name: string): string => `${directory}/${name}`;
  const newest = indexesOf(names, 'snap').at(-1);
  const snapshot = newest === undefined ? undefined : await readSnapshot(disk, directory, newest);
  const start = newest ?? 0;
  const bases = indexesOf(names, 'log');
  const tail = new Tail(start, snapshot?.hardState);
  let isV1 = snapshot?.isV1 ?? false;
  let memberId: bigint | undefined;
  let position: Position = { file: undefined, fileSizeBytes: 0, lastIndex: start, memberId };
  for (const [i, base] of bases.entries()) {
    const path = pathOf(fileName(base, 'log'));
    const file = base < start ? (await salvageFile(disk, path)).bytes : await readFile(disk, path);
    memberId = decodeLogHeader(file)?.memberId ?? memberId;
    // The snapshot supersedes this file, which has not been removed yet.
    if (base < start) continue;
    if (base > tail.lastIndex) {
      throw new JournalCorruptError(path, 8, `entries ${tail.lastIndex + 1} to ${base} are missing`);
    }
    const { header, endOffset, frames } = readLogFile(path, file, { base, last: i === bases.length - 1, tail });
    if (endOffset < file.length) {
      position = {
        ...position,
        torn: { file: fileName(base, 'log'), offset: endOffset, bytes: file.slice(endOffset) },
      };
      log.warn?.('journal: dropped a torn tail that was never acknowledged', {
        file: path,
        offset: endOffset,
        droppedBytes: file.length - endOffset,
      });
    }
    const isOpen = header?.memberId !== undefined;
    position = { ...position, file: isOpen ? fileName(base, 'log') : undefined, fileSizeBytes: endOffset, frames };
  }
  isV1 ||= tail.isV1;
  position = { ...position, lastIndex: tail.lastIndex, memberId };
  const { entries, hardState } = tail;
  return { position, recovered: { memberId, snapshot, entries, hardState, isV1, isOpen: position.file !== undefined } };
}

/** A bad sector is never a torn write, even at the end of the log. */
async function readFile(disk: Disk, path: string): Promise<Uint8Array> {
  const { bytes, badSectors } = await salvageFile(disk, path);
  if (badSectors[0] !== undefined) throw new JournalCorruptError(path, badSectors[0], 'unreadable sector');
  return bytes;
}

async function readSnapshot(
  disk: Disk,
  directory: string,
  index: number,
): Promise<StoredSnapshot & { readonly isV1: boolean }> {
  const path = `${directory}/${fileName(index, 'snap')}`;
  const snapshot = decodeSnapshot(path, await readFile(disk, path));
  if (snapshot.index !== index) throw new JournalCorruptError(path, 8, 'index differs from the file name');
  return snapshot;
}

function indexesOf(names: readonly string[], suffix: 'log' | 'snap'): number[] {
  const indexes: number[] = [];
  for (const name of names) {
    const index = parseFileName(name, suffix);
    if (index !== undefined) indexes.push(index);
  }
  return indexes.sort((a, b) => a - b);
}

/** Accumulates the entries after a snapshot. Each frame replaces the entries at and after its first index. */
class Tail {
  readonly #start: number;
  readonly entries: Entry[] = [];
  hardState: HardState | undefined;
  isV1 = false;

  constructor(start: number, hardState: HardState | undefined) {
    this.#start = start;
    this.hardState = hardState;
  }

  get lastIndex(): number {
    return this.#start + this.entries.length;
  }

  /** Returns false if the frame does not connect to the previous entries. */
  add(first: number, entries: readonly Entry[], hardState: HardState | undefined): boolean {
    if (first > this.lastIndex + 1 || first <= this.#start) return false;
    if (entries.length > 0) this.entries.length = first - this.#start - 1;
    for (const entry of entries) this.entries.push(entry);
    if (hardState === undefined) this.isV1 = true;
    else this.hardState = hardState;
    return true;
  }
}

/**
 * Reads one log file and returns where its frames end. Only the last file may have trailing bytes, and they must not
 * contain a valid frame.
 */
function readLogFile(
  path: string,
  file: Uint8Array,
  options: { readonly base: number; readonly last: boolean; readonly tail: Tail },
): { header: LogHeader | undefined; endOffset: number; frames: number } {
  const { base, last, tail } = options;
  const header = decodeLogHeader(file);
  if (header === undefined) {
    // Frames are written only after the header is durable, or together with it.
    if (last && findFrame(file, 0) === undefined) return { header, endOffset: 0, frames: 0 };
    throw new JournalCorruptError(path, 0, 'no journal header');
  }
  if (header.base !== base) throw new JournalCorruptError(path, 8, 'base index differs from the file name');
  let offset = header.sizeBytes;
  let frames = 0;
  const order = new FrameOrder();
  for (let frame = decodeFrame(file, offset); frame !== undefined; frame = decodeFrame(file, offset)) {
    if (!order.admits(frame) || !tail.add(frame.first, frame.entries, frame.hardState)) {
      throw new JournalCorruptError(path, offset, `frame starts at entry ${frame.first}`);
    }
    offset = frame.end;
    frames++;
  }
  if (offset < file.length) {
    const next = findFrame(file, offset + 1);
    if (next !== undefined) throw new JournalCorruptError(path, offset, `bad frame before a good one at ${next}`);
    if (!last) throw new JournalCorruptError(path, offset, 'bad frame in a file that has a successor');
  }
  assert(offset <= file.length, 'frames end inside the file');
  return { header, endOffset: offset, frames };
}

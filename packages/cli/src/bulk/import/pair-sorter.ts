/**
 * An external merge sort of the key-value pairs of an import. SST files that do not overlap go straight to the last level
 * of a store, whereas each batch of an unsorted file would overlap all earlier ones, and be compacted with them.
 *
 * Pairs are collected in memory, and written to a temporary file in sorted runs of these records:
 *
 *   | key length: u32 | value length: u32 | key | value |
 *
 * If the file can take no further run, the caller drains the sorter and continues, so a lack of space only costs speed.
 */
import type { Pair } from '@tessera/backup';
import { describeError, Heap } from '@tessera/base';
import { ScratchFile } from './scratch-file.ts';

/** The rest of the free space is left to other programs, including stores on the same disk. */
const FREE_SPACE_SHARE = 1 / 3;
const HEADER_BYTES = 8;
const RUN_BYTES = 32 * 1024 * 1024;
/** The approximate heap size of an entry, which bounds a run of tiny pairs. */
const ENTRY_BYTES = 32;
/** The read buffers of all runs together are as large as one run, which leaves at least 4 KiB to each. */
const RUNS_MAX = 8192;
const READ_BYTES_MAX = 256 * 1024;

type Scratch = Pick<ScratchFile, 'sizeBytes' | 'append' | 'read' | 'close'>;

export interface PairSorterOptions {
  /** Called once with the reason if the pairs are sorted in several parts for lack of temporary space. */
  readonly onNoSpace: (why: string) => void;
  readonly runBytes?: number;
  readonly openScratch?: () => Scratch;
}

interface Run {
  readonly start: number;
  readonly end: number;
  read(position: number, length: number): Buffer;
}

export class PairSorter implements Disposable {
  readonly #options: PairSorterOptions;
  readonly #runBytes: number;
  #buffer: Buffer;
  #usedBytes = 0;
  /** The records in the buffer. Latin-1 strings compare several times faster than byte arrays. */
  #entries: { readonly key: string; readonly start: number; readonly end: number }[] = [];
  /** The oldest run is first. */
  #runs: Run[] = [];
  #scratch: Scratch | undefined;
  #hasLackedSpace = false;

  constructor(options: PairSorterOptions) {
    this.#options = options;
    this.#runBytes = options.runBytes ?? RUN_BYTES;
    this.#buffer = Buffer.allocUnsafe(this.#runBytes);
  }

  /** Copies the pair. Returns true when the sorter is full, and {@link drain} must be called. */
  add({ key, value }: Pair): boolean {
    const start = this.#usedBytes;
    const keyEnd = start + HEADER_BYTES + key.length;
    const end = keyEnd + value.length;
    if (end > this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], end);
    const buffer = this.#buffer;
    buffer.writeUInt32LE(key.length, start);
    buffer.writeUInt32LE(value.length, start + 4);
    buffer.set(key, start + HEADER_BYTES);
    buffer.set(value, keyEnd);
    this.#entries.push({ key: buffer.toString('latin1', start + HEADER_BYTES, keyEnd), start, end });
    this.#usedBytes = end;
    return end + this.#entries.length * ENTRY_BYTES >= this.#runBytes && !this.#spill();
  }

  /** Returns whether there is room for another run. */
  #spill(): boolean {
    const records = this.#takeSorted();
    try {
      this.#scratch ??= this.#options.openScratch?.() ?? new ScratchFile(FREE_SPACE_SHARE);
      const scratch = this.#scratch;
      const start = scratch.sizeBytes;
      scratch.append(records);
      return this.#runs.push({ start, end: scratch.sizeBytes, read: scratch.read.bind(scratch) }) < RUNS_MAX;
    } catch (error) {
      if (!this.#hasLackedSpace) this.#options.onNoSpace(describeError(error));
      this.#hasLackedSpace = true;
      this.#runs.push(runInMemory(records));
      return false;
    }
  }

  /** Empties the buffer, and returns the last record of each key. */
  #takeSorted(): Buffer {
    const entries = this.#entries.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
    const records = Buffer.allocUnsafe(this.#usedBytes);
    let length = 0;
    for (const [i, { key, start, end }] of entries.entries()) {
      if (entries[i + 1]?.key !== key) length += this.#buffer.copy(records, length, start, end);
    }
    this.#entries = [];
    this.#usedBytes = 0;
    return records.subarray(0, length);
  }

  /** Yields the last pair of each key in key order, and leaves the sorter empty. The caller owns the pairs. */
  *drain(): Generator<Pair, void> {
    const runs = [...this.#runs.splice(0), runInMemory(this.#takeSorted())];
    const readBytes = Math.min(READ_BYTES_MAX, Math.ceil(this.#runBytes / runs.length));
    const heap = new Heap<RunCursor>((a, b) => a.key < b.key || (a.key === b.key && a.number > b.number));
    for (const [number, run] of runs.entries()) {
      const cursor = new RunCursor(run, number, readBytes);
      if (cursor.next()) heap.push(cursor);
    }
    let lastKey: string | undefined;
    for (let cursor = heap.pop(); cursor !== undefined; cursor = heap.pop()) {
      if (cursor.key !== lastKey) yield cursor.pair();
      lastKey = cursor.key;
      if (cursor.next()) heap.push(cursor);
    }
    this[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#scratch?.close();
    this.#scratch = undefined;
  }
}

function runInMemory(records: Buffer): Run {
  return { start: 0, end: records.length, read: (position, length) => records.subarray(position, position + length) };
}

/** Reads a run. A value is read only on request, so that the cursors do not each hold a large one. */
class RunCursor {
  key = '';
  readonly number: number;
  readonly #run: Run;
  readonly #readBytes: number;
  #chunk: Buffer = Buffer.alloc(0);
  #chunkStart = 0;
  #keyStart = 0;
  #recordEnd: number;

  constructor(run: Run, number: number, readBytes: number) {
    this.number = number;
    this.#run = run;
    this.#readBytes = readBytes;
    this.#recordEnd = run.start;
  }

  /** Moves to the next record. Returns false at the end of the run. */
  next(): boolean {
    if (this.#recordEnd === this.#run.end) return false;
    const header = this.#load(this.#recordEnd, HEADER_BYTES);
    const keyBytes = this.#chunk.readUInt32LE(header);
    this.#keyStart = this.#recordEnd + HEADER_BYTES;
    this.#recordEnd = this.#keyStart + keyBytes + this.#chunk.readUInt32LE(header + 4);
    const key = this.#load(this.#keyStart, keyBytes);
    this.key = this.#chunk.toString('latin1', key, key + keyBytes);
    return true;
  }

  /** Returns a copy, because a view would keep the replaced pairs around it alive. */
  pair(): Pair {
    const bytes = Buffer.allocUnsafe(this.#recordEnd - this.#keyStart);
    const start = this.#load(this.#keyStart, bytes.length);
    this.#chunk.copy(bytes, 0, start, start + bytes.length);
    return { key: bytes.subarray(0, this.key.length), value: bytes.subarray(this.key.length) };
  }

  /** Returns the offset in the chunk of these bytes of the run. */
  #load(position: number, length: number): number {
    if (position + length > this.#chunkStart + this.#chunk.length) {
      this.#chunk = this.#run.read(position, Math.min(Math.max(length, this.#readBytes), this.#run.end - position));
      this.#chunkStart = position;
    }
    return position - this.#chunkStart;
  }
}

/**
 * The write-ahead log has one record log (record-log.ts) per memtable. Each record contains:
 *    first sequence number (varint), operation count (varint), encoded write batch
 *
 * The owner replays its writes from the Raft log, so this log holds only the deletions issued by compaction filters,
 * which nothing would repeat once the compaction's inputs are gone.
 *
 * Appends are buffered in memory. `sync` writes and syncs them, and callers that arrive during a sync share the next
 * one. A log is deleted when its memtable has been flushed.
 */
import { assert } from '@tessera/base';
import type { Disk, DiskFile } from '@tessera/env';
import { BatchCursor } from '../../write-batch.ts';
import { ByteReader, ByteWriter, corruption } from '../common/coding.ts';
import { logName, numberOfName, readWholeFile, syncDirectory } from '../common/files.ts';
import { RecordLogWriter, readLog } from './record-log.ts';

interface Segment {
  readonly number: number;
  /** Records not yet passed to the writer. The file is created by the first sync. */
  pending: Uint8Array[];
  lastSequence: number;
  /** Records up to this sequence number are durable. */
  syncedSequence: number;
  writer: RecordLogWriter | undefined;
}

/** Describes what has already been flushed. */
export interface LogStart {
  readonly logNumber: number;
  readonly flushedSequence: number;
}

export interface LoggedBatch {
  readonly firstSequence: number;
  readonly operations: number;
  readonly encoded: Uint8Array;
}

export class WriteAheadLog {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #newFileNumber: () => number;
  #segments: Segment[] = [];
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  /** Whether there may be log files in the directory. */
  #hasFiles = false;

  constructor(disk: Disk, directory: string, newFileNumber: () => number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#newFileNumber = newFileNumber;
  }

  get hasFiles(): boolean {
    return this.#hasFiles;
  }

  /** Starts the log of a new memtable; returns its number. */
  begin(): number {
    const number = this.#newFileNumber();
    this.#segments.push({ number, pending: [], lastSequence: 0, syncedSequence: 0, writer: undefined });
    return number;
  }

  append(logNumber: number, firstSequence: number, encoded: Uint8Array): void {
    const segment = this.#segments.at(-1);
    assert(segment !== undefined && segment.number === logNumber, 'writes go to the newest log');
    const operations = countOperations(encoded);
    const record = new ByteWriter(encoded.length + 16);
    record.varint(firstSequence);
    record.varint(operations);
    record.append(encoded);
    segment.pending.push(record.view());
    segment.lastSequence = firstSequence + operations - 1;
  }

  sync(): Promise<void> {
    if (this.#running === undefined) return this.#start();
    this.#next ??= this.#running.then(
      () => this.#start(),
      () => this.#start(),
    );
    return this.#next;
  }

  #start(): Promise<void> {
    this.#next = undefined;
    this.#running = this.#syncAll().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #syncAll(): Promise<void> {
    for (const segment of [...this.#segments]) {
      const { lastSequence } = segment;
      if (lastSequence === segment.syncedSequence) continue;
      segment.writer ??= await this.#create(segment.number);
      for (const record of segment.pending.splice(0)) segment.writer.append(record);
      await segment.writer.sync();
      segment.syncedSequence = lastSequence;
    }
  }

  async #create(number: number): Promise<RecordLogWriter> {
    this.#hasFiles = true;
    const file: DiskFile = await this.#disk.open(`${this.#directory}/${logName(number)}`, 'create');
    await syncDirectory(this.#disk, this.#directory);
    return new RecordLogWriter(file, number);
  }

  /** Removes the logs below `number`, whose memtables have been flushed. */
  async removeBelow(number: number): Promise<void> {
    while (this.#running !== undefined) await this.#running.catch(() => {});
    const gone = this.#segments.filter((item) => item.number < number);
    // Drop the segments before any await, so that a sync that starts meanwhile does not write to them.
    this.#segments = this.#segments.filter((item) => item.number >= number);
    for (const segment of gone) await segment.writer?.file.close();
    if (!this.#hasFiles) return;
    this.#hasFiles = this.#segments.some((item) => item.writer !== undefined);
    for (const name of await this.#disk.list(this.#directory)) {
      const found = numberOfName(name);
      if (found?.kind === 'log' && found.number < number) await this.#disk.remove(`${this.#directory}/${name}`);
    }
  }

  /**
   * Returns the batches after `flushedSequence` in all logs from `logNumber` on, in order. Only the newest log may have
   * a torn tail.
   */
  async recover({ logNumber, flushedSequence }: LogStart): Promise<LoggedBatch[]> {
    const numbers: number[] = [];
    for (const name of await this.#disk.list(this.#directory)) {
      const found = numberOfName(name);
      if (found?.kind !== 'log') continue;
      this.#hasFiles = true;
      if (found.number >= logNumber) numbers.push(found.number);
    }
    numbers.sort((a, b) => a - b);
    const batches: LoggedBatch[] = [];
    for (const number of numbers) {
      const path = `${this.#directory}/${logName(number)}`;
      const bytes = await readWholeFile(this.#disk, path);
      const { records, tornBytes } = readLog(bytes, path, number);
      if (tornBytes > 0 && number !== numbers.at(-1)) {
        throw corruption(path, bytes.length - tornBytes, 'corrupt record in a log that is not the newest');
      }
      for (const record of records) batches.push(decodeBatch(record, path, record.byteOffset - bytes.byteOffset));
    }
    return batches.filter((batch) => batch.firstSequence > flushedSequence);
  }

  async close(): Promise<void> {
    await this.#next?.catch(() => {});
    await this.#running?.catch(() => {});
    for (const segment of this.#segments) await segment.writer?.file.close();
  }
}

function countOperations(encoded: Uint8Array): number {
  const cursor = new BatchCursor(encoded);
  let count = 0;
  while (cursor.next()) count++;
  return count;
}

function decodeBatch(record: Uint8Array, path: string, offset: number): LoggedBatch {
  const reader = new ByteReader(record, path, offset);
  const firstSequence = reader.varint();
  const operations = reader.varint();
  const encoded = record.subarray(reader.position);
  if (countOperations(encoded) !== operations) throw corruption(path, offset, 'batch operation count mismatch');
  return { firstSequence, operations, encoded };
}

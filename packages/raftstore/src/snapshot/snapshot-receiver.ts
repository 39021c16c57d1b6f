/**
 * Writes an incoming snapshot stream to files, and verifies their sizes and checksums. The snapshot is usable only
 * after `finish` resolves. After any earlier failure, the sender generates a new one.
 */
import { assert, compareBytes, crc32, ignoreFault } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import { CF, EngineError, externalTableBounds, readExternalTable, WriteBatch } from '@tessera/engine';
import { type Disk, DiskError, type DiskFile, makeDurableDirectory } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { plainRowsToTable } from './plain-rows.ts';
import {
  encodeReceivedFiles,
  metaName,
  removeFiles,
  type SnapshotFile,
  type SnapshotKey,
  sealSnapshotData,
  snapshotError,
} from './snapshot.ts';

export interface ReceiverOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** The common prefix of the file names. */
  readonly name: string;
  readonly region: Region;
  readonly key: SnapshotKey;
  readonly files: readonly SnapshotFile[];
  /** A smaller snapshot is loaded into memory and written in one batch. */
  readonly ingestBytesMin: number;
  /** Whether the store has stopped. Another store may then be using the directory. */
  readonly stopped: () => boolean;
  /** Called when the snapshot is complete or aborted. */
  readonly ended: (receiver: SnapshotReceiver) => void;
  /** Called with every disk operation, so that shutdown can wait for it. */
  readonly underWay: (work: Promise<unknown>) => void;
}

type State = 'receiving' | 'complete' | 'abandoned';

export class SnapshotReceiver {
  readonly region: Region;
  readonly index: number;
  readonly term: number;
  files: readonly SnapshotFile[];
  readonly #options: ReceiverOptions;
  readonly #sizeBytes: number;
  #state: State = 'receiving';
  /** Serializes the writes in stream order. */
  #tail: Promise<void>;
  /** The number of calls of `chunk` and `finish` that have not settled. */
  #pending = 0;
  #idleTicks = 0;
  /** The index of the file being written. */
  #at = 0;
  #file: DiskFile | undefined;
  #position = 0;
  #checksum = 0;
  #data: WriteBatch | undefined;

  constructor(options: ReceiverOptions) {
    this.#options = options;
    this.region = options.region;
    this.index = options.key.index;
    this.term = options.key.term;
    this.files = options.files;
    this.#sizeBytes = options.files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.#tail = this.#needsSpace();
    // The next step, or `finish`, reports the failure.
    this.#tail.catch(() => {});
    options.underWay(this.#tail);
  }

  get complete(): boolean {
    return this.#state === 'complete';
  }

  /** The contents of a small snapshot. Undefined for a large one, whose files are on disk. */
  get data(): WriteBatch | undefined {
    assert(this.complete, 'a snapshot is used when it is complete');
    return this.#data;
  }

  /** Takes ownership of `bytes`. Rejects with {@link SnapshotError} if the stream is invalid. */
  chunk(bytes: Uint8Array): Promise<void> {
    return this.#next(() => this.#take(bytes));
  }

  /** Resolves when the snapshot is complete, intact, within the region's range and, unless it is small, durable. */
  finish(): Promise<void> {
    return this.#next(() => this.#finish());
  }

  /**
   * Counts a tick, and returns for how many ticks the receiver has waited for the sender. Its own work does not count,
   * because every retry of the snapshot would take as long.
   */
  countIdleTick(): number {
    return this.#pending > 0 ? 0 : ++this.#idleTicks;
  }

  #next(work: () => Promise<void>): Promise<void> {
    this.#idleTicks = 0;
    this.#pending++;
    const next = this.#tail.then(async () => {
      this.#mustReceive();
      await work().catch((error) => this.#failed(error));
    });
    const settled = (): void => {
      this.#pending--;
    };
    // The caller reports the failure.
    next.then(settled, settled);
    this.#tail = next;
    this.#options.underWay(next);
    return next;
  }

  /** The snapshot may be aborted during a disk operation. It must not open another file or complete after that. */
  #mustReceive(): void {
    if (this.#state !== 'receiving') throw this.#error('the transfer was aborted');
  }

  async #needsSpace(): Promise<void> {
    const { disk, directory } = this.#options;
    const { freeBytes } = await disk.space(directory).catch((error) => this.#failed(error));
    if (freeBytes < this.#sizeBytes) await this.#failed(this.#error(`${this.#sizeBytes} bytes do not fit on the disk`));
  }

  async #take(bytes: Uint8Array): Promise<void> {
    for (let taken = 0; taken < bytes.length;) {
      const expected = this.files[this.#at];
      if (expected === undefined) throw this.#error('received more bytes than the header specifies');
      this.#mustReceive();
      this.#file ??= await this.#options.disk.open(expected.path, 'create');
      const part = bytes.subarray(taken, taken + expected.sizeBytes - this.#position);
      await this.#file.write(part, this.#position);
      this.#checksum = crc32(part, this.#checksum);
      this.#position += part.length;
      taken += part.length;
      if (this.#position === expected.sizeBytes) await this.#endFile(this.#file, expected);
    }
  }

  async #endFile(file: DiskFile, expected: SnapshotFile): Promise<void> {
    if (this.#checksum !== expected.checksum) throw this.#error(`checksum mismatch in ${expected.path}`);
    // A failed sync is harmless here. The file has not been acknowledged and is removed.
    if (!this.#isSmall) await file.sync();
    this.#file = undefined;
    await file.close();
    this.#at++;
    this.#position = 0;
    this.#checksum = 0;
  }

  get #isSmall(): boolean {
    return this.#sizeBytes < this.#options.ingestBytesMin;
  }

  async #finish(): Promise<void> {
    const { disk } = this.#options;
    if (this.#at !== this.files.length) throw this.#error('bytes are missing');
    await this.#convertLocks();
    const lower = dataKey(this.region.startKey);
    const upper = dataEndKey(this.region.endKey);
    for (const file of this.files) {
      const { smallest, largest } = await externalTableBounds(disk, file);
      if (compareBytes(smallest, lower) < 0 || compareBytes(largest, upper) >= 0)
        throw this.#error('a file contains keys outside the region');
    }
    if (this.#isSmall) await this.#load();
    else await this.#keep();
    // If the snapshot was aborted meanwhile, `abandon` waits for this operation and then removes the files.
    this.#mustReceive();
    this.#state = 'complete';
    this.#options.ended(this);
  }

  /** Converts the plain lock file, so that all files are SST files that the engine can ingest. */
  async #convertLocks(): Promise<void> {
    const { disk } = this.#options;
    const files: SnapshotFile[] = [];
    for (const file of this.files) {
      if (file.cf !== CF.lock) files.push(file);
      else files.push({ ...file, sizeBytes: await plainRowsToTable(disk, file.path, file.sizeBytes, file.cf) });
    }
    this.files = files;
  }

  async #load(): Promise<void> {
    const { disk } = this.#options;
    const data = new WriteBatch(1024);
    for (const file of this.files) {
      await readExternalTable(disk, file, this.#options.ingestBytesMin, async (batch) => data.append(batch));
    }
    this.#data = data;
    await this.remove();
  }

  async #keep(): Promise<void> {
    const { disk, directory } = this.#options;
    const meta = await disk.open(this.metaPath, 'create');
    try {
      await meta.write(sealSnapshotData(encodeReceivedFiles(this.region, this.files)), 0);
      await meta.sync();
    } finally {
      await meta.close();
    }
    await disk.syncDirectory(directory);
    await makeDurableDirectory(disk, directory);
  }

  get metaPath(): string {
    return `${this.#options.directory}/${metaName(this.#options.name)}`;
  }

  /** Aborts the snapshot: closes the open file and removes all files. */
  abandon(): Promise<void> {
    const work = this.#abandon();
    this.#options.underWay(work);
    return work;
  }

  async #abandon(): Promise<void> {
    if (this.#state === 'abandoned') return;
    const wasReceiving = this.#state === 'receiving';
    this.#state = 'abandoned';
    if (wasReceiving) this.#options.ended(this);
    // Wait for any write in flight before closing its file.
    await this.#tail.catch(() => {});
    await this.#clean();
  }

  async #clean(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close().catch(ignoreFault);
    await this.remove();
  }

  /** Removes the snapshot's files. */
  async remove(): Promise<void> {
    if (this.#options.stopped()) return;
    await removeFiles(this.#options.disk, [this.metaPath, ...this.files.map(({ path }) => path)]);
  }

  /** Called from within the failed operation, so no other operation is in flight. */
  async #failed(error: unknown): Promise<never> {
    if (this.#state === 'receiving') {
      this.#state = 'abandoned';
      this.#options.ended(this);
    }
    await this.#clean();
    if (error instanceof DiskError || error instanceof EngineError) throw this.#error(error.message);
    throw error;
  }

  #error(what: string): Error {
    return snapshotError(this.region.id, this.index, what);
  }
}

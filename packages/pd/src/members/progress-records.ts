/**
 * Evidence of how far each member has come, kept outside the journal. A *progress record* holds the member's latest
 * start and a committed index that the member had on disk. Members attach all records that they know to their raft
 * messages, so a member with a truncated journal is contradicted by its own record, and one with an empty or older
 * directory by the copies that the other members hold.
 *
 * Two files in the data directory hold a `pdpeer.StoredMarks` after its CRC-32C and length (u32, little endian):
 *
 * - `member-start` has this member's own start, and the evidence of data loss once there is some. It is replaced
 *   atomically, and is durable before the start is announced.
 * - `member-marks` has the records of all members. It is overwritten in the background, and ignored if it is torn. A
 *   stale record only weakens the evidence, so no request waits for this file.
 */
import { crc32c, describeError, type Logger, reportUnexpected, TesseraError } from '@tessera/base';
import { type Clock, type Disk, type DiskFile, salvageFile, type Timer } from '@tessera/env';
import { type MemberMark, StoredMarks, type StoredMarksInit } from '@tessera/proto/pdpeer';

export type ProgressRecord = Pick<MemberMark, 'node' | 'start' | 'index'>;

export interface ProgressOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Logger;
  /** The data directory. If it is undefined, records are kept in memory only. */
  readonly directory: string | undefined;
}

const START_FILE = 'member-start';
const PROGRESS_FILE = 'member-marks';
const HEADER_BYTES = 8;
/** A start is a counter times this number, plus a nonce that distinguishes starts from two copies of one directory. */
const NONCES = 65_536;
/** After a power loss the records of the other members are at most this old. The own record is synced at once. */
const SYNC_DELAY_MS = 1000;
/** Far more than the members of a cluster. Records of further members are ignored. */
const RECORDS_MAX = 256;

export class ProgressRecords {
  readonly #options: ProgressOptions;
  readonly #node: number;
  readonly #records = new Map<number, ProgressRecord>();
  /** The start that the data directory recorded before this one; 0 if there was none. */
  #previousStart = 0;
  #start = 0;
  #dataLoss: string | undefined;
  #file: DiskFile | undefined;
  #isDirty = false;
  #writing: Promise<void> | undefined;
  #syncTimer: Timer | undefined;
  #isSyncDue = false;

  private constructor(options: ProgressOptions, node: number) {
    this.#options = options;
    this.#node = node;
  }

  /** Reads the records of the member with the raft id `node`. */
  static async load(options: ProgressOptions, node: number): Promise<ProgressRecords> {
    const records = new ProgressRecords(options, node);
    const stored = await records.#read(START_FILE);
    const own = stored?.marks.find((record) => record.node === node);
    records.#previousStart = own?.start ?? 0;
    records.#start = records.#previousStart;
    if (own !== undefined) records.#dataLoss = stored?.dataLoss || undefined;
    for (const record of (await records.#read(PROGRESS_FILE))?.marks ?? []) records.#merge(record);
    return records;
  }

  /** Whether the data directory has records of more than one member. */
  static async knowsOthers(options: ProgressOptions): Promise<boolean> {
    return ((await new ProgressRecords(options, 0).#read(PROGRESS_FILE))?.marks.length ?? 0) > 1;
  }

  /** The evidence with which this member was rejected at an earlier start, if it was. */
  get dataLoss(): string | undefined {
    return this.#dataLoss;
  }

  /** The highest committed index that this member is known to have had on disk. */
  get ownIndex(): number {
    return this.#records.get(this.#node)?.index ?? 0;
  }

  /** The highest index that is known to be committed. */
  get highestIndex(): number {
    return Math.max(0, ...this.all().map(({ index }) => index));
  }

  all(): ProgressRecord[] {
    return [...this.#records.values()];
  }

  /** Whether `start` is a start of this member that its data directory does not know. */
  isUnknownStart(start: number): boolean {
    return start > this.#previousStart && start !== this.#start;
  }

  /** Discards all evidence, because the operator has accepted the loss with `--force-new-cluster`. */
  reset(): void {
    this.#records.clear();
    this.#dataLoss = undefined;
  }

  /** Records this start. On a full disk the member runs under its previous start, and its records are not saved. */
  async begin(): Promise<void> {
    const { clock, directory, disk, log } = this.#options;
    if (directory === undefined) return;
    const start = (Math.floor(this.#previousStart / NONCES) + 1) * NONCES + (Math.floor(clock.wallMs()) % NONCES);
    try {
      this.#file = await disk.open(`${directory}/${PROGRESS_FILE}`, 'open-or-create');
      await overwrite(this.#file, { marks: this.all() });
      await this.#file.sync();
      await this.#writeStart(start);
      this.#start = start;
    } catch (error) {
      log.warn?.('failed to record the start of this member', { directory, error: describeError(error) });
    }
  }

  /** Records that this member has the log on disk up to the committed `index`. */
  advance(index: number): void {
    if (!this.#merge({ node: this.#node, start: this.#start, index })) return;
    this.#save();
    this.#sync();
  }

  /** Takes over the records that another member knows, except the record of this member. */
  learn(records: readonly ProgressRecord[]): void {
    for (const record of records) if (record.node !== this.#node && this.#merge(record)) this.#save();
  }

  /** Drops the records of removed members. */
  forget(nodes: readonly number[]): void {
    for (const node of nodes) this.#records.delete(node);
  }

  /** Saves the evidence, so that later starts are rejected even if no other member is reachable. Never rejects. */
  async recordDataLoss(evidence: string): Promise<void> {
    this.#dataLoss = evidence;
    await this.#writeStart(this.#start).catch((error: unknown) => {
      this.#options.log.warn?.('failed to record that this member has lost data', { error: describeError(error) });
    });
  }

  async close(): Promise<void> {
    if (this.#syncTimer !== undefined || this.#writing !== undefined) this.#sync();
    while (this.#writing !== undefined) await this.#writing;
    const file = this.#file;
    this.#file = undefined;
    this.#syncTimer?.cancel();
    await file?.close();
  }

  /** Returns whether anything was new. */
  #merge({ node, start, index }: ProgressRecord): boolean {
    const known = this.#records.get(node);
    if (known === undefined ? this.#records.size >= RECORDS_MAX : start <= known.start && index <= known.index)
      return false;
    this.#records.set(node, {
      node,
      start: Math.max(start, known?.start ?? 0),
      index: Math.max(index, known?.index ?? 0),
    });
    return true;
  }

  #save(): void {
    if (this.#file === undefined) return;
    this.#isDirty = true;
    this.#writing ??= this.#flush(this.#file);
    this.#syncTimer ??= this.#options.clock.setTimer(SYNC_DELAY_MS, () => this.#sync());
  }

  #sync(): void {
    this.#syncTimer?.cancel();
    this.#syncTimer = undefined;
    if (this.#file === undefined) return;
    this.#isSyncDue = true;
    this.#writing ??= this.#flush(this.#file);
  }

  async #flush(file: DiskFile): Promise<void> {
    try {
      while (this.#isDirty || this.#isSyncDue) {
        if (this.#isDirty) {
          this.#isDirty = false;
          await overwrite(file, { marks: this.all() });
        }
        if (this.#isSyncDue) {
          this.#isSyncDue = false;
          await file.sync();
        }
      }
    } catch (error) {
      reportUnexpected(this.#options.log, error, TesseraError);
      // The journal is on the same disk and reports its faults. The next change rewrites the whole file.
      this.#options.log.debug?.('failed to save the progress records of the members', { error: describeError(error) });
    }
    this.#writing = undefined;
  }

  async #writeStart(start: number): Promise<void> {
    const { directory, disk } = this.#options;
    if (directory === undefined) return;
    const path = `${directory}/${START_FILE}`;
    const file = await disk.open(`${path}.tmp`, 'open-or-create');
    try {
      await overwrite(file, { marks: [{ node: this.#node, start }], dataLoss: this.#dataLoss ?? '' });
      await file.sync();
    } finally {
      await file.close();
    }
    await disk.rename(`${path}.tmp`, path);
    await disk.syncDirectory(directory);
  }

  async #read(name: string): Promise<StoredMarks | undefined> {
    const { directory, disk } = this.#options;
    const path = `${directory}/${name}`;
    if (directory === undefined || (await disk.stat(path)) === undefined) return undefined;
    const bytes = Buffer.from((await salvageFile(disk, path)).bytes);
    if (bytes.length < HEADER_BYTES) return undefined;
    const content = bytes.subarray(HEADER_BYTES, HEADER_BYTES + bytes.readUInt32LE(4));
    return bytes.readUInt32LE(0) === crc32c(content) ? StoredMarks.decode(content) : undefined;
  }
}

function overwrite(file: DiskFile, stored: StoredMarksInit): Promise<void> {
  const content = StoredMarks.encode(stored);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(crc32c(content), 0);
  header.writeUInt32LE(content.length, 4);
  return file.write(Buffer.concat([header, content]), 0);
}

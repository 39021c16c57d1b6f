/**
 * The journal of one member: a directory with snapshots and an append-only log of Raft entries and hard state.
 *
 * - `append` resolves when its frame is durable (write and fdatasync). Nothing may be acknowledged before that.
 * - `startFile` starts a new log file. `writeSnapshot` supersedes the earlier files and removes them.
 * - `begin` resets the directory to a given member and snapshot, regardless of its previous content.
 * - If the disk is full, no part of the frame remains in the file, and the journal stays usable.
 * - Any other failed write or sync leaves the file in an unknown state. The journal then rejects all further calls, and
 *   its owner must stop.
 *
 * Calls must not overlap, except that `writeSnapshot` may run concurrently with `append`. LogWriter ensures this.
 */

import { dirname } from 'node:path';
import { type Logger, must, TesseraError } from '@tessera/base';
import { type Disk, type DiskFile, isNoSpace, LostAndFound, makeOwnDirectory } from '@tessera/env';
import type { Entry, HardState } from '@tessera/proto/eraftpb';
import {
  encodeFrame,
  encodeLogHeader,
  encodeSnapshotHead,
  fileName,
  LOG_HEADER_BYTES,
  parseFileName,
  type StoredSnapshot,
} from './journal-format.ts';
import { type Position, type Recovered, recover, type TornTail } from './journal-recovery.ts';

/**
 * Snapshots are written in chunks of this size: large enough to be efficient, small enough not to block other writes.
 */
const SNAPSHOT_WRITE_BYTES = 1 << 20; // DRAWN: 512

/** Every power loss can leave a torn tail, so `lost+found` keeps only the newest ones. */
const TORN_TAILS_MAX = 8;

export class Journal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #log: Logger;
  #memberId: bigint;
  /** Undefined if the directory has no log yet, until `begin` creates one. */
  #file: DiskFile | undefined;
  #fileSizeBytes: number;
  #lastIndex: number;
  /** What a crash has left behind stays until the first write, so a start that is rejected changes nothing. */
  #cleanup: { readonly torn: TornTail | undefined } | undefined;
  #failure: Error | undefined;

  private constructor(disk: Disk, directory: string, log: Logger, start: { position: Position; file?: DiskFile }) {
    this.#disk = disk;
    this.#directory = directory;
    this.#log = log;
    this.#file = start.file;
    this.#cleanup = { torn: start.position.torn };
    this.#memberId = start.position.memberId ?? 0n;
    this.#fileSizeBytes = start.position.fileSizeBytes;
    this.#lastIndex = start.position.lastIndex;
  }

  /**
   * Recovers the journal in `directory`, which is created if necessary. If `recovered.isOpen` is false, call `begin`
   * before appending.
   */
  static async open(
    disk: Disk,
    directory: string,
    log: Logger,
    isEmbedded = false,
  ): Promise<{ journal: Journal; recovered: Recovered }> {
    await makeOwnDirectory(disk, directory);
    const { position, recovered } = await recover(disk, directory, log);
    if (position.file === undefined) return { journal: new Journal(disk, directory, log, { position }), recovered };
    const file = await disk.open(join(directory, position.file), 'read-write');
    // After a process crash, the last frame and the directory entry may be only in the page cache. Sync them before
    // this member acknowledges them. An embedded database, which starts often, relies on a second frame being appended
    // only after the entry is durable. The files that a later snapshot supersedes are removed only after another sync.
    await file.sync();
    if (!isEmbedded || (position.frames ?? 0) < 2) await disk.syncDirectory(directory);
    return { journal: new Journal(disk, directory, log, { position, file }), recovered };
  }

  /** The size of the current log file. */
  get fileSizeBytes(): number {
    return this.#fileSizeBytes;
  }

  /**
   * Starts the log of `memberId` after `snapshot`, which is durable when this resolves. Without a snapshot argument,
   * the log starts after the existing snapshot, or is empty. Older files are removed. Returns false if the disk is
   * full; nothing may then be appended until a call succeeds.
   */
  async begin(memberId: bigint, hardState: HardState, snapshot?: StoredSnapshot): Promise<boolean> {
    this.#checkUsable();
    this.#memberId = memberId;
    const base = snapshot?.index ?? this.#lastIndex;
    const begun = await this.#guard(async () => {
      // The snapshot includes the hard state, in case of a crash before the log file is created.
      if (snapshot !== undefined && !(await this.#hasStored(snapshot))) return false;
      const file = await unlessDiskFull(this.#createLogFile(base, encodeFrame(hardState, base + 1, [])));
      if (file === undefined) return false;
      await this.#file?.close();
      this.#file = file;
      await this.#removeBefore(base);
      return true;
    });
    if (begun) this.#lastIndex = base;
    return begun;
  }

  /** Persists the entries and the hard state as one frame. Returns false, with nothing written, if the disk is full. */
  async append(hardState: HardState, entries: readonly Entry[]): Promise<boolean> {
    this.#checkUsable();
    const file = must(this.#file, 'the journal was begun');
    const frame = encodeFrame(hardState, entries[0]?.index ?? this.#lastIndex + 1, entries);
    const hasSpace = await this.#guard(async () => {
      const isWritten = await unlessDiskFull(file.write(frame, this.#fileSizeBytes).then(() => true));
      if (isWritten === undefined) await file.truncate(this.#fileSizeBytes);
      await file.sync();
      return isWritten === true;
    });
    if (!hasSpace) return false;
    this.#fileSizeBytes += frame.length;
    this.#lastIndex = entries.at(-1)?.index ?? this.#lastIndex;
    return true;
  }

  /**
   * Switches to a new log file in preparation for a snapshot at `base`. `tail` holds the entries after `base`. Returns
   * false if the disk is full, in which case the old file remains in use.
   */
  async startFile(base: number, hardState: HardState, tail: readonly Entry[]): Promise<boolean> {
    this.#checkUsable();
    const old = this.#file;
    const frame = encodeFrame(hardState, base + 1, tail);
    const file = await this.#guard(() => unlessDiskFull(this.#createLogFile(base, frame)));
    if (file === undefined) return false;
    this.#file = file;
    await this.#guard(async () => old?.close());
    return true;
  }

  /**
   * Stores a snapshot and removes the files that it supersedes. Its index must be the base of a log file. It may run
   * concurrently with `append`. Returns false, and keeps the old files, if the disk is full.
   */
  async writeSnapshot(snapshot: StoredSnapshot): Promise<boolean> {
    if (!(await this.#hasStored(snapshot))) return false;
    await this.#removeBefore(snapshot.index);
    this.#log.info?.('snapshot written', { index: snapshot.index, sizeBytes: snapshot.content.length });
    return true;
  }

  async #hasStored(snapshot: StoredSnapshot): Promise<boolean> {
    const isStored = (await unlessDiskFull(this.#storeSnapshot(snapshot).then(() => true))) === true;
    if (!isStored) await this.#removeTemporary(snapshot.index);
    return isStored;
  }

  async #storeSnapshot(snapshot: StoredSnapshot): Promise<void> {
    const path = this.#snapshotPath(snapshot.index);
    await this.#removeTemporary(snapshot.index);
    const file = await this.#disk.open(`${path}.tmp`, 'create');
    try {
      const { content } = snapshot;
      const head = encodeSnapshotHead(snapshot);
      await file.write(head, 0);
      for (let start = 0; start < content.length; start += SNAPSHOT_WRITE_BYTES) {
        await file.write(content.subarray(start, start + SNAPSHOT_WRITE_BYTES), head.length + start);
      }
      await file.sync();
    } finally {
      await file.close();
    }
    await this.#disk.rename(`${path}.tmp`, path);
    await this.#disk.syncDirectory(this.#directory);
  }

  #snapshotPath(index: number): string {
    return join(this.#directory, fileName(index, 'snap'));
  }

  async #removeTemporary(index: number): Promise<void> {
    const path = `${this.#snapshotPath(index)}.tmp`;
    if ((await this.#disk.stat(path)) !== undefined) await this.#disk.remove(path);
  }

  /** Removes the new file on failure. Otherwise it would invalidate later appends to the previous file. */
  async #createLogFile(base: number, frame: Uint8Array): Promise<DiskFile> {
    const path = join(this.#directory, fileName(base, 'log'));
    // Recovery has verified that an existing file with this name has no frames.
    const file = await this.#disk.open(path, 'open-or-create');
    try {
      await file.truncate(0);
      await file.write(Buffer.concat([encodeLogHeader(base, this.#memberId), frame]), 0);
      await file.sync();
      await this.#disk.syncDirectory(this.#directory);
      this.#fileSizeBytes = LOG_HEADER_BYTES + frame.length;
      return file;
    } catch (error) {
      await file.close();
      await this.#disk.remove(path);
      await this.#disk.syncDirectory(this.#directory);
      throw error;
    }
  }

  async #removeBefore(index: number): Promise<void> {
    for (const name of await this.#disk.list(this.#directory)) {
      const base = parseFileName(name, 'log') ?? parseFileName(name, 'snap');
      if (base !== undefined && base < index) await this.#disk.remove(join(this.#directory, name));
    }
    await this.#disk.syncDirectory(this.#directory);
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #cleanUp(torn: TornTail | undefined): Promise<void> {
    const disk = this.#disk;
    this.#cleanup = undefined;
    for (const name of await disk.list(this.#directory)) {
      if (name.endsWith('.tmp')) await disk.remove(join(this.#directory, name));
    }
    if (torn === undefined) return;
    // A corrupt last frame looks the same as a torn one.
    const kept = new LostAndFound(disk, dirname(this.#directory), this.#log);
    const earlier = (await kept.paths()).filter((path) => /\.torn-at-[\d.]+$/.test(path));
    for (const path of earlier.slice(0, 1 - TORN_TAILS_MAX)) await disk.remove(path);
    const name = `${torn.file}.torn-at-${String(torn.offset).padStart(10, '0')}`;
    await unlessDiskFull(kept.write(name, torn.bytes, 'it is the unreadable end of the journal'));
    // A later recovery must not find the tail after new frames.
    await this.#file?.truncate(torn.offset);
    await this.#file?.sync();
  }

  async #guard<T>(work: () => Promise<T>): Promise<T> {
    try {
      if (this.#cleanup !== undefined) await this.#cleanUp(this.#cleanup.torn);
      return await work();
    } catch (cause) {
      this.#failure = new TesseraError('PD:storage:ErrJournalWrite', 'the journal could not be written', { cause });
      throw this.#failure;
    }
  }

  #checkUsable(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}

function join(directory: string, name: string): string {
  return `${directory}/${name}`;
}

/** Resolves with undefined if the disk is full. */
async function unlessDiskFull<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (isNoSpace(error)) return undefined;
    throw error;
  }
}

/**
 * Maintains the manifest, which lists the engine's live files as a log of version edits that starts with a full
 * version.
 *    CURRENT          points to the manifest: "MANIFEST-000007 1a2b3c4d\n", with the CRC-32C of the name
 *    MANIFEST-NNNNNN  a record log (record-log.ts) with one edit per record, and its copy (manifest-files.ts)
 * See docs/internals/formats/engine-manifest.md for the format.
 *
 * Edits are written one at a time, and each is synced before its version is used. After a failed write, the next edit
 * starts a new manifest. CURRENT is replaced by a rename followed by a directory sync.
 */
import { assert, crc32c, fromUtf8, ignoreFault, SerialQueue, TesseraError, utf8 } from '@tessera/base';
import { type Disk, LostAndFound } from '@tessera/env';
import { EngineError } from '../../kv-engine.ts';
import { corruption } from '../common/coding.ts';
import {
  manifestName,
  numberOfName,
  originalName,
  readWholeFile,
  syncDirectory,
  syncFile,
  tableName,
} from '../common/files.ts';
import { RecordLogWriter } from '../log/record-log.ts';
import { wrongSizes } from './file-sizes.ts';
import { decodeEdit, encodeEdit, type ManifestState, wholeVersion } from './manifest-edit.ts';
import { createManifest, manifestPaths, readManifest } from './manifest-files.ts';
import { type OnObsolete, Version, type VersionEdit } from './version.ts';

/**
 * The manifest is rewritten when it exceeds both this size and three times its first record, because startup reads all
 * of it.
 */
const MANIFEST_ROTATE_BYTES = 1024 * 1024; // DRAWN: 2048, 16_384
const FIRST_FILE_NUMBER = 1; // DRAWN: 999_990, 4_294_967_280
const INITIAL_SEQUENCE = 0; // DRAWN: 2_147_483_400, 4_294_967_000

export class VersionSet {
  readonly #disk: Disk;
  readonly #directory: string;
  #current: Version;
  #nextFileNumber = FIRST_FILE_NUMBER;
  /** The highest sequence number in any SST file. */
  lastSequence: number = INITIAL_SEQUENCE;
  flushedSequence = 0;
  logNumber = 0;
  /** A corruption that recovery has worked around. */
  damage: EngineError | undefined;
  /**
   * Whether the recovered manifest would survive a power loss. Its records are sealed, and CURRENT is durable, because the
   * previous manifest is removed and the first SST file is added only afterwards.
   */
  wasDurable = false;
  #manifestNumber = 0;
  #writer: RecordLogWriter | undefined;
  /** The size of the manifest's first record. */
  #snapshotBytes = 0;
  readonly #queue = new SerialQueue();
  /** Versions whose edit failed to write and may or may not be in the current manifest. */
  #maybeDurable: Version[] = [];

  private constructor(disk: Disk, directory: string, onObsolete: OnObsolete) {
    this.#disk = disk;
    this.#directory = directory;
    this.#current = Version.empty(onObsolete).retain();
  }

  get current(): Version {
    return this.#current;
  }

  get manifestNumber(): number {
    return this.#manifestNumber;
  }

  newFileNumber(): number {
    return this.#nextFileNumber++;
  }

  /** Recovers the manifest that CURRENT points to. Without CURRENT, the engine is empty. */
  static async open(disk: Disk, directory: string, onObsolete: OnObsolete): Promise<VersionSet> {
    const set = new VersionSet(disk, directory, onObsolete);
    const names = await disk.list(directory);
    if (names.includes('CURRENT')) await set.#recover(names);
    else if (names.some((name) => ['table', 'blob'].includes(numberOfName(name)?.kind ?? ''))) {
      // A crash during the first startup leaves no SST files. If there are any, CURRENT has been lost.
      throw new EngineError('KV:Engine:Corruption', `${directory}: found SST files but no CURRENT file`);
    }
    // Never reuse the number of a file that a crash left behind, or that recovery has kept.
    for (const name of [...names, ...(await new LostAndFound(disk, directory).paths())]) {
      set.#nextFileNumber = Math.max(set.#nextFileNumber, (numberOfName(originalName(name))?.number ?? 0) + 1);
    }
    return set;
  }

  /**
   * Makes an edit durable and installs its version. Calls are queued. `makeEdit` receives the version that it will
   * change, and returns undefined if there is nothing left to do.
   */
  commit(makeEdit: (current: Version) => VersionEdit | undefined, installed: () => void): Promise<void> {
    return this.#queue.run(() => this.#commit(makeEdit, installed));
  }

  async #commit(makeEdit: (current: Version) => VersionEdit | undefined, installed: () => void): Promise<void> {
    const previous = this.#current;
    const edit = makeEdit(previous);
    if (edit === undefined) return;
    const next = previous.apply(edit).retain();
    const flushedSequence = Math.max(this.flushedSequence, edit.flushedSequence ?? 0);
    const logNumber = Math.max(this.logNumber, edit.logNumber ?? 0);
    let lastSequence = Math.max(this.lastSequence, flushedSequence);
    for (const { file } of edit.added) lastSequence = Math.max(lastSequence, file.largestSequence);
    const state = { flushedSequence, logNumber, lastSequence };
    try {
      const big = (this.#writer?.sizeBytes ?? 0) > Math.max(MANIFEST_ROTATE_BYTES, this.#snapshotBytes * 3);
      // A new manifest after the last repair has no record of lost ranges, so earlier releases can read it again.
      const isRepaired = edit.lost?.length === 0;
      if (this.#writer === undefined || big || isRepaired) await this.#startManifest(next, state);
      else {
        assert(this.#maybeDurable.length === 0, 'a manifest is not appended to after a failed write');
        this.#writer.append(encodeEdit(edit, { ...state, nextFileNumber: this.#nextFileNumber }));
        await this.#writer.sync();
        // The edit is durable with or without the seal, but nothing may be appended after a partially written seal.
        await this.#writer.seal().catch(() => this.#dropWriter());
      }
    } catch (cause) {
      // It is unknown what reached the file. Never append to it again, and keep the edit's files until a new manifest
      // is in place.
      await this.#dropWriter();
      this.#maybeDurable.push(next);
      if (cause instanceof EngineError || !(cause instanceof TesseraError)) throw cause;
      throw new EngineError('KV:Engine:Io', `cannot write the manifest in ${this.#directory}`, { cause });
    }
    this.flushedSequence = flushedSequence;
    this.logNumber = logNumber;
    this.lastSequence = lastSequence;
    assert(this.#current === previous, 'manifest edits are written one at a time');
    this.#current = next;
    installed();
    previous.release();
  }

  /** Starts a new manifest with only the current version. Otherwise the first edit after opening does so. */
  restart(installed = (): void => {}): Promise<void> {
    void this.#queue.run(() => this.#dropWriter());
    return this.commit(() => ({ added: [], removed: [] }), installed);
  }

  async close(): Promise<void> {
    await this.#queue.idle();
    await this.#dropWriter();
  }

  async #dropWriter(): Promise<void> {
    const writer = this.#writer;
    this.#writer = undefined;
    // The data is either synced or abandoned, so a failed close does not matter.
    await writer?.file.close().catch(ignoreFault);
  }

  async #startManifest(version: Version, state: ManifestState): Promise<void> {
    const number = this.newFileNumber();
    const file = await createManifest(this.#disk, this.#directory, number);
    const writer = new RecordLogWriter(file, number);
    try {
      const record = encodeEdit(wholeVersion(version), { ...state, nextFileNumber: this.#nextFileNumber });
      writer.append(record);
      await writer.sync();
      await writer.seal();
      await this.#pointTo(number);
      this.#snapshotBytes = record.length;
    } catch (error) {
      await file.close().catch(ignoreFault);
      throw error;
    }
    const old = this.#manifestNumber;
    await this.#dropWriter();
    this.#writer = writer;
    this.#manifestNumber = number;
    for (const maybeDurable of this.#maybeDurable.splice(0)) maybeDurable.release();
    // If this fails, the old manifest is removed at the next startup.
    if (old === 0) return;
    for (const path of manifestPaths(this.#directory, old)) await this.#disk.remove(path).catch(ignoreFault);
  }

  async #pointTo(number: number): Promise<void> {
    const directory = this.#directory;
    const name = manifestName(number);
    const text = utf8(`${name} ${crc32c(utf8(name)).toString(16).padStart(8, '0')}\n`);
    const temporary = `${directory}/CURRENT.tmp`;
    const file = await this.#disk.open(temporary, 'open-or-create');
    try {
      await file.truncate(0);
      await file.write(text, 0);
      await syncFile(file);
    } finally {
      await file.close();
    }
    // The manifest's directory entry must be durable before CURRENT points to it.
    await syncDirectory(this.#disk, directory);
    await this.#disk.rename(temporary, `${directory}/CURRENT`);
    await syncDirectory(this.#disk, directory);
  }

  async #recover(names: readonly string[]): Promise<void> {
    const currentPath = `${this.#directory}/CURRENT`;
    const text = fromUtf8(await readWholeFile(this.#disk, currentPath));
    const match = /^(MANIFEST-(\d{6,})) ([0-9a-f]{8})\n$/.exec(text);
    if (match === null || Number.parseInt(match[3] as string, 16) !== crc32c(utf8(match[1] as string))) {
      throw corruption(currentPath, 0, 'CURRENT is corrupt');
    }
    const named = Number(match[2]);
    const present = names.map(numberOfName).flatMap((found) => (found?.kind === 'manifest' ? [found.number] : []));
    // CURRENT may be an older copy. A later manifest includes all edits of the one that it has replaced.
    this.#manifestNumber = present.includes(named) ? named : Math.max(named, ...present);
    const { path, records, damage, isSealed } = await readManifest(this.#disk, this.#directory, this.#manifestNumber);
    this.damage = this.#manifestNumber === named ? damage : corruption(currentPath, 0, `${match[1]} is missing`);
    let version = this.#current;
    for (const [i, { bytes: record, offset }] of records.entries()) {
      const place = { disk: this.#disk, directory: this.#directory };
      const { edit, nextFileNumber, ...state } = decodeEdit(record, path, offset, version, place);
      this.#nextFileNumber = Math.max(this.#nextFileNumber, nextFileNumber);
      this.lastSequence = state.lastSequence;
      this.flushedSequence = state.flushedSequence;
      this.logNumber = state.logNumber;
      const next = version.apply(edit).retain();
      if (i === records.length - 1 && (await this.#canUndo(edit, version, next, names))) {
        next.release();
        break;
      }
      version.release();
      version = next;
    }
    this.#current = version;
    this.wasDurable = isSealed && this.flushedSequence > 0 && present.every((number) => number === named);
  }

  /**
   * Whether `edit` is a compaction whose outputs are incomplete, while its inputs, which hold the same data, are all
   * present. A directory that was copied during the compaction can be in this state.
   */
  async #canUndo(edit: VersionEdit, before: Version, after: Version, names: readonly string[]): Promise<boolean> {
    const isCompaction = edit.removed.length > 0 && edit.added.length > 0 && edit.lost === undefined;
    if (!isCompaction || !edit.removed.every(({ file }) => names.includes(tableName(file.number)))) return false;
    const [error] = await wrongSizes(this.#disk, after);
    if (error === undefined || (await wrongSizes(this.#disk, before)).length > 0) return false;
    this.damage ??= error;
    return true;
  }
}

/**
 * Confines corruption to the key ranges that it affects. Whichever read, compaction or scrub reports a corrupt file,
 * two steps follow:
 *
 *   1. Assess: scan the file, and record its lost ranges in the manifest. Reads of them fail from then on.
 *   2. Rewrite: replace the file with a copy of its intact entries. This waits for the running compaction. The edit
 *      records the lost ranges again, because more of the file may have become unreadable.
 *
 * No version therefore lacks entries without listing their range as lost. After a crash between the steps, the next
 * read of the corrupt block starts again. While any range is lost, the original files are kept as `*.corrupt`.
 */
import { describeError } from '@tessera/base';
import type { KeySpan } from '../../key-spans.ts';
import {
  type ColumnFamily,
  type DamageCounts,
  type EngineDamage,
  EngineError,
  type EngineFile,
  type LostRange,
} from '../../kv-engine.ts';
import type { BlobFile } from '../blob/blob-file.ts';
import { CORRUPT_SUFFIX, syncDirectory, tableName } from '../files.ts';
import type { Health } from '../health.ts';
import { type ResolvedOptions, tableOptionsAt } from '../options.ts';
import type { View } from '../read/view.ts';
import { wrongSizes } from '../startup.ts';
import { SEQUENCE_MAX } from '../table/coding.ts';
import { Table } from '../table/table.ts';
import { SstBuilder } from '../table/table-builder.ts';
import { lossDetails, undeleted, withoutSpans, withRanges } from '../version/lost-ranges.ts';
import type { TableFile, Version, VersionEdit } from '../version/version.ts';
import { type ScanContext, scanBlobFile, TableScan } from './file-scan.ts';
import { Mirror } from './mirror.ts';
import { type Salvaged, salvage } from './salvage.ts';

export interface DamageOwner {
  readonly options: ResolvedOptions;
  readonly health: Health;
  view(): View;
  newFileNumber(): number;
  commit(makeEdit: (current: Version) => VersionEdit | undefined): Promise<void>;
  /** Runs `work` while no compaction is running, and then resumes compactions. */
  exclusively(work: () => Promise<void>): Promise<void>;
  /** Registers work that the engine waits for when it closes. */
  during<T>(work: Promise<T>): Promise<T>;
}

interface Handling {
  /** Neither promise rejects. */
  readonly assessed: Promise<void>;
  readonly finished: Promise<void>;
}

export class Damage implements EngineDamage {
  readonly counts: DamageCounts = { corruptFiles: 0, replacedFiles: 0 };
  explain: EngineDamage['explain'];
  readonly mirror: Mirror;
  readonly #owner: DamageOwner;
  readonly #context: ScanContext;
  /** The files that are being assessed or rewritten, by path. */
  readonly #handling = new Map<string, Handling>();
  /** Whether the directory may have `*.corrupt` files. */
  #keepsOriginals = true;

  constructor(owner: DamageOwner) {
    const { disk, tasks, directory, mirroredFamily } = owner.options;
    this.#owner = owner;
    this.#context = {
      disk,
      pause: async () => {
        await new Promise<void>((resolve) => tasks.defer(resolve));
        owner.health.check();
      },
    };
    this.mirror = new Mirror(this.#context, directory, mirroredFamily);
  }

  /** Must precede the first edit, after which a corrupt file would be copied over its intact copy. */
  async restoreMirrored(): Promise<void> {
    for (const file of this.mirror.filesOf(this.#owner.view().version)) await this.#checkMirrored(file);
  }

  /** Handles the files that are missing or have the wrong size. */
  async checkSizes(): Promise<void> {
    const errors = await wrongSizes(this.#context.disk, this.#owner.view().version);
    for (const error of errors) await this.#handle(error)?.finished;
    await this.versionChanged();
  }

  /** Copies new mirrored files, and removes the originals of corrupt files once nothing is lost. Never rejects. */
  async versionChanged(): Promise<void> {
    const { options, health } = this.#owner;
    const { disk, directory } = options;
    const { version } = this.#owner.view();
    try {
      await this.mirror.update(version).catch((error) => health.rethrow(error));
      if (!this.#keepsOriginals || version.lost.length > 0 || this.#handling.size > 0) return;
      this.#keepsOriginals = false;
      for (const name of await disk.list(directory)) {
        if (name.endsWith(CORRUPT_SUFFIX) && !health.closed) await disk.remove(`${directory}/${name}`);
      }
    } catch (error) {
      health.backgroundFailed('maintenance of file copies', error);
    }
  }

  lostRanges(): readonly LostRange[] {
    return this.#owner.view().lostAt(SEQUENCE_MAX);
  }

  async acceptLoss(cf: ColumnFamily, spans: readonly KeySpan[]): Promise<void> {
    await this.#owner.exclusively(() =>
      this.#owner.commit(({ lost }) => ({ added: [], removed: [], lost: withoutSpans(lost, cf, spans) })),
    );
  }

  files(): EngineFile[] {
    const { version } = this.#owner.view();
    const files = [...version.files(), ...[...version.blobs.values()].map(({ file }) => file)];
    return files.map(({ number, sizeBytes }) => ({ number, sizeBytes })).sort((a, b) => a.number - b.number);
  }

  async verify(number: number, throttle: (bytes: number) => Promise<void>): Promise<boolean> {
    const { health } = this.#owner;
    health.check();
    const pause = async (bytes: number): Promise<void> => {
      await throttle(bytes);
      await this.#context.pause(bytes);
    };
    const context = { disk: this.#context.disk, pause };
    const version = this.#owner.view().version.retain();
    const scan = async (): Promise<boolean> => {
      const blob = version.blobs.get(number)?.file;
      const file = [...version.files()].find((one) => one.number === number);
      if (file !== undefined && file.cf === this.#owner.options.mirroredFamily) {
        const isIntact = await this.#checkMirrored(file).catch((error) => health.rethrow(error));
        await this.versionChanged();
        return isIntact;
      }
      const error = blob ? await scanBlobFile(context, blob) : file && (await new TableScan(context, file).run()).error;
      if (error !== undefined) await this.#handle(error)?.assessed;
      return error === undefined;
    };
    return await this.#owner.during(scan().finally(() => version.release()));
  }

  /** Starts to handle the file that `error` names. Resolves with the error to report, which includes what is lost. */
  async report(error: EngineError): Promise<Error> {
    await this.#handle(error)?.assessed;
    const { file, startKey, cf } = error.details;
    const ranges = this.lostRanges().filter((range) => range.file === file);
    const range = ranges.find((one) => startKey === lossDetails(one).startKey && cf === lossDetails(one).cf);
    if (startKey !== undefined) return (range && this.explain?.(range)) ?? error;
    const [first] = ranges;
    if (first === undefined) return error;
    const lost = lossDetails({ ...first, end: (ranges.at(-1) as LostRange).end });
    const keys = `keys from ${lost.startKey} to ${lost.endKey} (hex) of column family ${lost.cf} are unreadable`;
    return new EngineError(error.code, `${error.message}; ${keys}`, { details: { ...error.details, ...lost } });
  }

  /** Returns undefined if `error` does not name a file of the current version. */
  #handle(error: EngineError): Handling | undefined {
    const { file, startKey } = error.details;
    const path = String(file);
    const { health } = this.#owner;
    if (health.closed || startKey !== undefined) return undefined;
    const known = this.#handling.get(path);
    if (known !== undefined || affected(this.#owner.view().version, path).tables.length === 0) return known;
    const assessment = this.#assess(path).catch((failure) => health.rethrow(failure));
    const finished = assessment
      .then((isCorrupt) => (isCorrupt ? this.#owner.exclusively(() => this.#rewriteAll(path)) : undefined))
      // The next read of the corrupt data, or the next compaction or scrub, tries again.
      .catch((failure) => health.backgroundFailed(`salvage of ${path}`, failure))
      .finally(() => this.#handling.delete(path))
      // The repair may have finished before the rewrite.
      .then(() => (health.closed ? undefined : this.versionChanged()));
    const handling = { assessed: assessment.then(ignore, ignore), finished: this.#owner.during(finished) };
    this.#handling.set(path, handling);
    return handling;
  }

  /** Returns whether the file is intact. */
  async #checkMirrored(file: TableFile): Promise<boolean> {
    const error = await this.mirror.check(file);
    if (error === undefined) return true;
    this.counts.corruptFiles++;
    this.counts.replacedFiles++;
    this.#owner.options.log?.error?.('restored a corrupt file from its local copy', { error: describeError(error) });
    return false;
  }

  /** Returns whether the file has to be rewritten. */
  async #assess(path: string): Promise<boolean> {
    const { log, mirroredFamily } = this.#owner.options;
    const version = this.#owner.view().version.retain();
    try {
      const { tables, blob } = affected(version, path);
      let error = blob && (await scanBlobFile(this.#context, blob));
      if (blob !== undefined && error === undefined) return false;
      for (const { file } of tables) {
        if (file.cf === mirroredFamily) {
          await this.#checkMirrored(file);
          return false;
        }
        const found = await salvage(this.#context, file, blob);
        error ??= found.error;
        if (found.lost.length > 0) await this.#commit(file, path, found, { added: [], removed: [] });
      }
      // A fault in memory or in the disk controller can corrupt a single read.
      if (error === undefined) log?.warn?.('a read failed its checksum, but the file is intact', { file: path });
      if (error === undefined) return false;
      this.counts.corruptFiles++;
      const lost = this.lostRanges().filter((range) => range.file === path);
      log?.error?.('found a corrupt file', { error: describeError(error), lostRanges: lost.length });
      for (const range of lost) log?.warn?.('a key range is unreadable', { file: path, ...lossDetails(range) });
      return true;
    } finally {
      version.release();
    }
  }

  /** No compaction runs concurrently, so the files stay in the current version. */
  async #rewriteAll(path: string): Promise<void> {
    const { disk, log } = this.#owner.options;
    const { tables, blob } = affected(this.#owner.view().version, path);
    if (tables.length === 0) return;
    if (this.lostRanges().some((range) => range.file === path)) {
      this.#keepsOriginals = true;
      // The file may be missing, or the file system may have no hard links.
      await disk.link(path, path + CORRUPT_SUFFIX).catch(ignore);
    }
    for (const placed of tables) await this.#rewrite(placed, path, blob);
    this.counts.replacedFiles++;
    log?.info?.('replaced a corrupt file with its intact entries', { file: path });
  }

  async #rewrite(placed: Placed, corruptPath: string, blob: BlobFile | undefined): Promise<void> {
    const { options } = this.#owner;
    const { disk, directory } = options;
    const { level, file } = placed;
    const number = this.#owner.newFileNumber();
    const path = `${directory}/${tableName(number)}`;
    const builder = new SstBuilder(file.cf, tableOptionsAt(options, file.cf, level));
    const output = await disk.open(path, 'create');
    let found: Salvaged | undefined;
    try {
      found = await salvage(this.#context, file, blob, { builder, file: output });
    } finally {
      await output.close();
      if (found?.summary === undefined) await disk.remove(path);
    }
    const { summary } = found;
    const added: Placed[] = [];
    if (summary !== undefined) {
      await syncDirectory(disk, directory);
      const table = new Table(disk, path, summary.sizeBytes);
      added.push({ level, file: { ...summary, number, cf: file.cf, globalSequence: 0, table, references: 0 } });
    }
    await this.#commit(file, corruptPath, found, { added, removed: [placed] });
  }

  /** Commits `edit` together with the lost ranges of `file`, except those that a newer range deletion covers. */
  async #commit(file: TableFile, path: string, { lost }: Salvaged, edit: VersionEdit): Promise<void> {
    const { cf, largestSequence } = file;
    const version = this.#owner.view().version.retain();
    for (const { table } of version.filesWithTombstones(cf)) {
      // Overlooking a range deletion only makes the lost range larger than necessary.
      if (table.tombstones === undefined) await table.loadProperties().catch(ignore);
    }
    version.release();
    await this.#owner.commit((current) => {
      if (![...current.files()].includes(file)) return undefined;
      const tombstones = current.filesWithTombstones(cf).flatMap(({ table }) => table.tombstones ?? []);
      const ranges = lost.flatMap((span) =>
        undeleted({ ...span, cf, file: path }, tombstones, largestSequence, SEQUENCE_MAX),
      );
      return ranges.length === 0 ? edit : { ...edit, lost: withRanges(current.lost, ranges) };
    });
  }
}

interface Placed {
  readonly level: number;
  readonly file: TableFile;
}

function ignore(): void {}

/** Returns the SST file at `path`, or the blob file at `path` with the SST files that reference it. */
function affected(version: Version, path: string): { tables: Placed[]; blob: BlobFile | undefined } {
  const blob = [...version.blobs.values()].find(({ file }) => file.path === path)?.file;
  const isAffected = (file: TableFile): boolean =>
    blob === undefined ? file.table.path === path : file.blobs.some(({ number }) => number === blob.number);
  const tables = version.levels.flatMap((levels) =>
    levels.flatMap((files, level) => files.filter(isAffected).map((file) => ({ level, file }))),
  );
  return { tables, blob };
}

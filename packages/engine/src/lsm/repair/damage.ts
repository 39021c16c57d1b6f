/**
 * Confines corruption to the key ranges that it affects. Whichever read, compaction or scrub reports a corrupt file,
 * two steps follow:
 *
 *   1. Assess: scan the file, and record its lost ranges in the manifest. Reads of them fail from then on.
 *   2. Rewrite: replace the file with a copy of its intact entries. This waits for the running compaction. The edit
 *      records the lost ranges again, because more of the file may have become unreadable.
 *
 * No version therefore lacks entries without listing their range as lost. After a crash between the steps, the next
 * read of the corrupt block starts again. The original files are kept (`kept-files.ts`), so that the loss can be
 * undone (`restoration.ts`).
 */
import { describeError, ignoreFault, type KeySpan } from '@tessera/base';
import type { FoundFile } from '@tessera/env';
import { spansWithin } from '../../key-spans.ts';
import {
  type ColumnFamily,
  type DamageCounts,
  type EngineDamage,
  EngineError,
  type EngineFile,
  type LostFile,
  type LostRange,
} from '../../kv-engine.ts';
import type { BlobFile } from '../blob/blob-file.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { Health } from '../common/health.ts';
import { depthOf } from '../options.ts';
import { wrongSizes } from '../version/file-sizes.ts';
import { lossDetails, sourcesOf, undeleted, withoutSpans, withRanges } from '../version/lost-ranges.ts';
import type { TableFile, Version, VersionEdit } from '../version/version.ts';
import { type ScanContext, scanBlobFile, TableScan } from './file-scan.ts';
import { Mirror } from './mirror.ts';
import { type RestorationOwner, restoreLostRanges } from './restoration.ts';
import { type Salvaged, type SalvageInput, salvage, salvageToFile } from './salvage.ts';

export interface DamageOwner extends RestorationOwner {
  readonly health: Health;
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
  /** Until `checkSizes` has seen every file, an empty list of lost ranges does not mean that nothing is lost. */
  #hasCheckedSizes = false;

  constructor(owner: DamageOwner) {
    const { disk, tasks, directory, mirroredFamily } = owner.options;
    this.#owner = owner;
    this.#context = {
      disk,
      pause: async () => {
        await tasks.background.yield();
        owner.health.check();
      },
    };
    this.mirror = new Mirror(this.#context, directory, mirroredFamily);
  }

  /** Must precede the first edit, after which a corrupt file would be copied over its intact copy. */
  async restoreMirrored(): Promise<void> {
    for (const file of this.mirror.filesOf(this.#owner.view().version)) await this.#checkMirrored(file);
  }

  /** Handles the files that are missing or have the wrong size, and those that are back. */
  async checkSizes(): Promise<void> {
    const errors = await wrongSizes(this.#context.disk, this.#owner.view().version);
    for (const error of errors) await this.#handle(error)?.finished;
    this.#hasCheckedSizes = true;
    await this.restore().catch((error) => this.#owner.health.backgroundFailed('restoration of lost keys', error));
    await this.versionChanged();
  }

  async restore(): Promise<void> {
    if (this.#owner.view().version.lost.length === 0) return;
    await this.#owner.exclusively(() => restoreLostRanges(this.#owner, this.#context));
  }

  async clearLeftovers(isDamaged: boolean): Promise<void> {
    const { kept } = this.#owner;
    if (kept.hasLeftovers)
      await this.#owner.exclusively(() => kept.clearLeftovers(isDamaged || this.counts.corruptFiles > 0));
  }

  keptFiles(): Promise<FoundFile[]> {
    return this.#owner.kept.lostAndFound.files();
  }

  lostFiles(ranges: readonly LostRange[]): LostFile[] {
    const { lost } = this.#owner.view().version;
    const overlapping = ranges.flatMap((range) => spansWithin(lost, range).filter(({ cf }) => cf === range.cf));
    const byPath = Map.groupBy(sourcesOf(overlapping), ({ corruptPath }) => corruptPath);
    return [...byPath].map(([path, sources]) => ({
      path,
      entriesMax: sources.reduce((sum, { file }) => sum + file.entries, 0),
    }));
  }

  /** Copies new mirrored files, and removes the originals of corrupt files once nothing is lost. Never rejects. */
  async versionChanged(): Promise<void> {
    const { kept, health } = this.#owner;
    const { version } = this.#owner.view();
    try {
      await this.mirror.update(version).catch((error) => health.rethrow(error));
      const isWhole = this.#owner.view().version.lost.length === 0 && this.#handling.size === 0;
      if (isWhole && this.#hasCheckedSizes && !health.closed) await kept.discardSources();
    } catch (error) {
      health.backgroundFailed('maintenance of file copies', error);
    }
  }

  lostRanges(): readonly LostRange[] {
    return this.#owner.view().lostAt(SEQUENCE_MAX);
  }

  async acceptLoss(cf: ColumnFamily, spans: readonly KeySpan<string>[]): Promise<void> {
    const owner = this.#owner;
    await owner.exclusively(async () => {
      const ranges = owner.view().version.lost.filter((range) => range.cf === cf);
      await owner.kept.recordAcceptance(spans.flatMap((span) => spansWithin(ranges, span)));
      await owner.commit(({ lost }) => ({ added: [], removed: [], lost: withoutSpans(lost, cf, spans) }));
    });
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
        const found = await salvage(this.#context, inputOf(file, blob));
        error ??= found.error;
        if (found.lost.length > 0) await this.#commit(file, path, found, { added: [], removed: [] });
      }
      // A fault in memory or in the disk controller can corrupt a single read.
      if (error === undefined) log?.warn?.('a read failed, but the file is intact', { file: path });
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
    const { log } = this.#owner.options;
    const { tables, blob } = affected(this.#owner.view().version, path);
    if (tables.length === 0) return;
    for (const placed of tables) await this.#rewrite(placed, path, blob);
    this.counts.replacedFiles++;
    log?.info?.('replaced a corrupt file with its intact entries', { file: path });
  }

  async #rewrite(placed: Placed, corruptPath: string, blob: BlobFile | undefined): Promise<void> {
    const { options } = this.#owner;
    const { level, file } = placed;
    const number = this.#owner.newFileNumber();
    const depth = depthOf(options, this.#owner.view().version, file.cf, level);
    const found = await salvageToFile(this.#context, inputOf(file, blob), { options, number, depth });
    const added = found.copy === undefined ? [] : [{ level, file: found.copy }];
    await this.#commit(file, corruptPath, found, { added, removed: [placed] });
  }

  /** Commits `edit` together with the lost ranges of `file`, except those that a newer range deletion covers. */
  async #commit(file: TableFile, path: string, { lost }: Salvaged, edit: VersionEdit): Promise<void> {
    const { cf, largestSequence } = file;
    const version = this.#owner.view().version.retain();
    for (const { table } of version.filesWithTombstones(cf)) {
      // Overlooking a range deletion only makes the lost range larger than necessary.
      if (table.tombstones === undefined) await table.loadProperties().catch(ignoreFault);
    }
    const blobs = file.blobs.flatMap(({ number }) => version.blobs.get(number)?.file ?? []);
    const source = { file, blobs, corruptPath: path };
    version.release();
    await this.#owner.kept.keepSource(source);
    await this.#owner.commit((current) => {
      if (![...current.files()].includes(file)) return undefined;
      const tombstones = current.filesWithTombstones(cf).flatMap(({ table }) => table.tombstones ?? []);
      const ranges = lost.flatMap((span) =>
        undeleted({ ...span, cf, file: path, sources: [source] }, tombstones, largestSequence, SEQUENCE_MAX),
      );
      return ranges.length === 0 ? edit : { ...edit, lost: withRanges(current.lost, ranges) };
    });
  }
}

interface Placed {
  readonly level: number;
  readonly file: TableFile;
}

function inputOf(file: TableFile, blob: BlobFile | undefined): SalvageInput {
  return { file, blobs: new Map(blob && [[blob.number, [blob]]]) };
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

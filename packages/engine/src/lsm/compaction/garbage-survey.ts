/**
 * Estimates how many bytes of each SST file, including its blob values, a compaction would free. Entries are sampled by
 * their disk space, and each is checked against the other files and by the owner's policy. The estimate therefore needs
 * no properties, and treats overwrites, deletions, old versions and expiry alike.
 *
 * A survey reads a bounded number of files, which it draws by size. An estimate is kept until the files that overlap it
 * change, or until the time or safe point arrives that its judge awaits, so an idle engine soon stops reading.
 */
import { latin1, Prng } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { Health } from '../common/health.ts';
import { VERSION_BYTES } from '../common/key-schema.ts';
import { depthOf, type ResolvedOptions, tableOptionsAt } from '../options.ts';
import type { GarbageJudge, Remedy } from '../table/policy.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { fileAtOrAfter, LEVELS, overlaps, type PlacedFile, type TableFile, type Version } from '../version/version.ts';
import { bytesWithBlobs } from './compaction-picker.ts';
import { compressedShare, EntrySampler, type Sample } from './entry-sampler.ts';

/** The files that one survey draws. It reads at most twice as many more, next to files that are mostly garbage. */
const DRAWN_FILES = 24; // DRAWN: 2
/** Samples are shared among the files by size. The standard error of a small engine's garbage share is then 0.03. */
const SAMPLES = 256; // DRAWN: 16
const FILE_SAMPLES_MIN = 16;
/** The files whose estimates are validated between two yields. */
const STEP_FILES = 128; // DRAWN: 1

/**
 * Regular compactions free two kinds of bytes while writes continue: `overwritten` values, which need a merge, and what
 * compression would save in an `uncompressed` file that has moved to a compressed level without a rewrite.
 */
type Kind = Remedy | 'overwritten' | 'uncompressed';

export interface FileGarbage extends PlacedFile {
  readonly bytes: Readonly<Record<Kind, number>>;
  readonly totalBytes: number;
  readonly entries: number;
}

interface Estimate extends FileGarbage {
  readonly judge: GarbageJudge | undefined;
  /** Identifies the files on which the estimate depends. */
  readonly basis: number;
}

export interface Survey {
  /** The files that are known to have garbage. */
  readonly files: readonly FileGarbage[];
  /** The garbage of all SST files and of the blob values that they reference. */
  readonly garbageBytes: number;
}

/** Returns the files of a level that may hold any version of a key of `file`. */
export function filesAround(version: Version, cf: ColumnFamily, level: number, file: TableFile): TableFile[] {
  const files = version.level(cf, level);
  const found = version.overlapping(cf, level, file.smallest, `${file.largest}\0`);
  const at = level === 0 ? 0 : fileAtOrAfter(files, file.smallest);
  const [before, after] =
    level === 0
      ? [files, files]
      : [files.slice(Math.max(0, at - 1), at), files.slice(at + found.length, at + found.length + 1)];
  return [
    ...before.filter((other) => !found.includes(other) && areVersions(other.largest, file.smallest)),
    ...found,
    ...after.filter((other) => !found.includes(other) && areVersions(file.largest, other.smallest)),
  ];
}

function areVersions(a: string, b: string): boolean {
  return a.length > VERSION_BYTES && a.slice(0, -VERSION_BYTES) === b.slice(0, -VERSION_BYTES);
}

/** Returns the column family whose compaction filter deletes entries of `cf`. */
export function referrerOf({ policy }: ResolvedOptions, cf: ColumnFamily): ColumnFamily | undefined {
  return COLUMN_FAMILIES.find((other) => policy?.module.mayDelete?.(other, cf));
}

export class GarbageSurvey {
  readonly #context: { readonly options: ResolvedOptions; readonly health: Health };
  readonly #estimates = new WeakMap<TableFile, Estimate>();
  readonly #random = new Prng(1);

  constructor(context: { readonly options: ResolvedOptions; readonly health: Health }) {
    this.#context = context;
  }

  /** `suspects` are measured in addition to the drawn files. */
  async run(version: Version, suspects: ReadonlySet<TableFile> = new Set()): Promise<Survey> {
    using sampler = new EntrySampler(version, this.#context);
    const { known, unknown } = await this.#validate(version);
    const storedBytes = bytesWithBlobs([...version.files()]);
    const further = [...unknown.values()].filter(({ file }) => suspects.has(file));
    const measure = async ({ file, level }: PlacedFile): Promise<number> => {
      const sizeBytes = bytesWithBlobs([file]);
      const count = Math.max(FILE_SAMPLES_MIN, Math.ceil((SAMPLES * sizeBytes) / storedBytes));
      const estimate = await this.#measure(sampler, { file, level }, count);
      this.#estimates.set(file, estimate);
      unknown.delete(file);
      known.push(estimate);
      if (estimate.totalBytes > sizeBytes / 2) {
        const files = version.level(file.cf, level);
        const at = files.indexOf(file);
        for (const next of files.slice(Math.max(0, at - 1), at + 2)) further.push({ file: next, level });
      }
      return estimate.totalBytes / sizeBytes;
    };
    let meanShare = 0;
    for (const placed of this.#draw([...unknown.values()])) meanShare += (await measure(placed)) / DRAWN_FILES;
    const knownMax = known.length + 2 * DRAWN_FILES;
    for (const placed of further) if (known.length < knownMax && unknown.has(placed.file)) await measure(placed);
    return {
      files: known.filter(({ totalBytes }) => totalBytes > 0),
      garbageBytes: known.reduce((sum, one) => sum + one.totalBytes, meanShare * bytesWithBlobs([...unknown.keys()])),
    };
  }

  async #validate(version: Version): Promise<{ known: FileGarbage[]; unknown: Map<TableFile, PlacedFile> }> {
    const { policy, tasks } = this.#context.options;
    const settings = policy?.settings();
    const known: FileGarbage[] = [];
    const unknown = new Map<TableFile, PlacedFile>();
    for (const placed of version.placedFiles()) {
      const { file } = placed;
      if (file.rangeDeletions > 0) await file.table.loadProperties();
      // The compaction filter does not run in a lost range.
      if (version.lost.some(({ start, end }) => overlaps(file, start, end))) continue;
      const estimate = this.#estimates.get(file);
      if (
        estimate &&
        estimate.judge?.holdsUnder(settings) !== false &&
        estimate.basis === this.#basisOf(version, placed)
      )
        known.push(estimate);
      else unknown.set(file, placed);
      if ((known.length + unknown.size) % STEP_FILES === 0) await tasks.background.yield();
    }
    return { known, unknown };
  }

  /** Draws files without replacement, each with a probability in proportion to its size. */
  #draw(files: readonly PlacedFile[]): PlacedFile[] {
    const ranks = Float64Array.from(
      files,
      ({ file }) => -Math.log(this.#random.int(1, 2 ** 30) / 2 ** 30) / bytesWithBlobs([file]),
    );
    const limit = ranks.toSorted()[DRAWN_FILES] ?? Number.POSITIVE_INFINITY;
    return files.filter((_, i) => (ranks[i] as number) < limit);
  }

  #basisOf(version: Version, { file, level }: PlacedFile): number {
    const { options } = this.#context;
    let hash = level * LEVELS + depthOf(options, version, file.cf, level);
    for (const cf of new Set([file.cf, referrerOf(options, file.cf) ?? file.cf])) {
      for (let other = 0; other < LEVELS; other++) {
        for (const { number } of filesAround(version, cf, other, file)) hash = Math.imul(hash ^ number, 0x01000193);
      }
    }
    return hash;
  }

  async #measure(sampler: EntrySampler, placed: PlacedFile, count: number): Promise<Estimate> {
    const { options } = this.#context;
    const { version } = sampler;
    const { file, level } = placed;
    const judge = options.policy?.module.create(options.policy.settings()).judge?.();
    const compression = (await file.table.loadProperties()).get('rocksdb.compression');
    const wanted = tableOptionsAt(options, file.cf, depthOf(options, version, file.cf, level)).compression;
    const isUncompressed = wanted !== 'none' && compression !== undefined && latin1(compression) === 'NoCompression';
    const bytes = { rewrite: 0, merge: 0, referrer: 0, overwritten: 0, uncompressed: 0 };
    let entries = 0;
    for await (const sample of sampler.sample(file, count, this.#random)) {
      const kind = await kindOf(sample, sampler, judge);
      if (kind !== undefined) {
        bytes[kind] += sample.weightBytes;
        entries += sample.weightBytes / sample.sizeBytes;
      } else if (isUncompressed && sample.value !== undefined) {
        bytes.uncompressed += sample.weightBytes * (1 - compressedShare(sample.block.bytes));
      }
    }
    const totalBytes = Object.values(bytes).reduce((sum, part) => sum + part);
    return {
      file,
      level,
      bytes,
      totalBytes,
      entries: Math.min(entries, file.entries),
      judge,
      basis: this.#basisOf(version, placed),
    };
  }
}

async function kindOf(
  sample: Sample,
  sampler: EntrySampler,
  judge: GarbageJudge | undefined,
): Promise<Kind | undefined> {
  const { file, key, value, sequence } = sample;
  const { cf } = file;
  if ((sampler.version.tombstones(cf) as RangeTombstones).cover(latin1(key), SEQUENCE_MAX) > sequence) return 'rewrite';
  const newest = sample.isTombstone ? sample : await sampler.newest(cf, key);
  if (newest?.isTombstone) return 'merge';
  if (newest !== undefined && newest.sequence > sequence) return 'overwritten';
  return await judge?.remedyFor({
    cf,
    key,
    value,
    versionsFrom: (family, from) => sampler.versionsFrom(family, from, file),
  });
}

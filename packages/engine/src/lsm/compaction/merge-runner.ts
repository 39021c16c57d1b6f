/**
 * The main thread's side of flushes and compactions. It describes a merge as plain data, runs it in a helper, serves
 * the helper's requests, and wraps the output files. Errors are rethrown as engine errors, whichever thread they come
 * from.
 */
import { TesseraError } from '@tessera/base';
import { Cancellation, DiskError, type JobCall, RateLimiter } from '@tessera/env';
import { EngineError } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { BlobFile } from '../blob/blob-file.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { depthOf, type ResolvedOptions, tableOptionsAt } from '../options.ts';
import { runJob } from '../run-job.ts';
import { Statistics } from '../statistics.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import { RangeTombstones, type Tombstone } from '../table/range-tombstones.ts';
import { Table } from '../table/table.ts';
import { fileAtOrAfter, LEVELS, overlaps, type TableFile, type Version } from '../version/version.ts';
import { blobRuleFor } from './blob-settings.ts';
import { hullOf } from './compaction-picker.ts';
import { job, type MergeOutcome, type MergeTask, type Question, type TableReference } from './merge-task.ts';
import { removeOutputs } from './table-writer.ts';

/** A merge gets the quota of this time at once, because a round trip from its thread takes as long as merging 100 KiB. */
const PORTION_MS = 1;
/** Maximum quota that a merge can still hold after the rate has been lowered. */
const PORTION_BYTES_MAX = 8 * 1024 * 1024; // DRAWN: 2000

/** The result of a merge. No version references its files yet. */
export interface Merged extends Omit<MergeOutcome, 'tables' | 'blobs'> {
  readonly files: readonly TableFile[];
  readonly blobs: readonly BlobFile[];
}

export interface MergeOwner {
  readonly options: ResolvedOptions;
  newFileNumber(): number;
  /** Applies and logs a compaction filter's deletions. Throws KV:Engine:Busy if the memtables are full. */
  applyFiltered(batch: WriteBatch): void;
  /** Resolves when a memtable has been flushed. */
  waitForFlush(): Promise<void>;
}

type Placement = Pick<JobCall, 'hasOwnThread' | 'isSmall'>;

export class MergeRunner {
  readonly #owner: MergeOwner;
  readonly #cancellation = new Cancellation();
  readonly rate: RateLimiter;
  readonly statistics = new Statistics();

  constructor(owner: MergeOwner) {
    this.#owner = owner;
    this.rate = new RateLimiter(owner.options.clock, owner.options.rateBytesPerSec);
  }

  /** Runs the tasks and syncs their outputs, but not the directory. After a failure, all outputs are removed. */
  async run(tasks: readonly MergeTask[], urgent: boolean, placement: Placement = {}): Promise<Merged[]> {
    const { options } = this.#owner;
    const { disk } = options;
    const startMs = options.clock?.monotonicMs() ?? 0;
    const running = urgent ? 'runningFlushes' : 'runningCompactions';
    if (!urgent && this.statistics.runningCompactions > 0) this.statistics.concurrentCompactions++;
    this.statistics[running]++;
    try {
      const outcomes = await this.#runJob(tasks, urgent, placement);
      this.#count(tasks, outcomes, urgent, (options.clock?.monotonicMs() ?? 0) - startMs);
      return outcomes.map((outcome, i) => ({
        ...outcome,
        files: this.#files(outcome, tasks[i] as MergeTask),
        blobs: outcome.blobs.map((blob) => new BlobFile(disk, blob.path, blob)),
      }));
    } catch (error) {
      this.statistics.failures++;
      if (error instanceof EngineError || !(error instanceof TesseraError)) throw error;
      const ours = error.code.startsWith('KV:Engine:');
      throw new EngineError(ours ? error.code : 'KV:Engine:Io', error.message, {
        cause: error,
        details: error.details,
      });
    } finally {
      this.statistics[running]--;
    }
  }

  #runJob(tasks: readonly MergeTask[], urgent: boolean, placement: Placement): Promise<readonly MergeOutcome[]> {
    const { disk, directory, policy } = this.#owner.options;
    const reference = policy && { module: policy.module.module, settings: policy.settings() };
    return runJob(
      this.#owner.options,
      job,
      { directory, policy: reference, tasks },
      {
        disk,
        cancellation: this.#cancellation,
        urgent,
        ...placement,
        answer: (question) => this.#answer(question as Question, urgent),
      },
    );
  }

  #count(tasks: readonly MergeTask[], outcomes: readonly MergeOutcome[], isFlush: boolean, ms: number): void {
    const { statistics } = this;
    let written = 0;
    for (const { tables, blobs, dropped, filtered, filterCounts, moved, movedBytes } of outcomes) {
      for (const { summary } of tables) written += summary.sizeBytes;
      for (const { sizeBytes, entries, valueBytes } of blobs) {
        written += sizeBytes;
        statistics.blobValues += entries;
        statistics.blobValueBytes += valueBytes;
      }
      statistics.blobValuesMoved += moved;
      statistics.blobBytesMoved += movedBytes;
      statistics.entriesDropped += dropped;
      statistics.entriesFiltered += filtered;
      statistics.addFilterCounts(filterCounts);
    }
    if (isFlush) {
      statistics.flushes++;
      statistics.flushedBytes += written;
      statistics.flushMs += ms;
    } else {
      statistics.compactions++;
      for (const { runs } of tasks)
        for (const { sizeBytes } of runs.flat()) statistics.compactionReadBytes += sizeBytes;
      statistics.compactionWrittenBytes += written;
      statistics.compactionMs += ms;
    }
    const { log } = this.#owner.options;
    log?.debug?.(isFlush ? 'flush job finished' : 'compaction job finished', { ms: Math.round(ms), written });
  }

  /** Cancels running merges at their next step. */
  cancel(): void {
    this.#cancellation.cancel();
    this.rate.close();
  }

  /** Removes outputs that will not be installed. */
  async discard(merged: readonly Merged[]): Promise<void> {
    const { disk } = this.#owner.options;
    for (const { files, blobs } of merged) await removeOutputs(disk, [...files.map((file) => file.table), ...blobs]);
  }

  #files({ tables }: MergeOutcome, { cf }: MergeTask): TableFile[] {
    const { disk } = this.#owner.options;
    return tables.map(({ number, path, summary }) => ({
      ...summary,
      number,
      cf,
      globalSequence: 0,
      table: new Table(disk, path, summary.sizeBytes),
      references: 0,
    }));
  }

  #answer(question: Question, urgent: boolean): unknown {
    switch (question.kind) {
      case 'file number':
        return this.#owner.newFileNumber();
      case 'write':
        return this.#allow(question.bytes, urgent);
      case 'apply':
        return this.#apply(WriteBatch.from(question.batch));
    }
  }

  /** Returns the number of bytes that a merge may write, which is at least `asked`. */
  async #allow(asked: number, urgent: boolean): Promise<number> {
    const isTight = !urgent && this.#owner.options.freeBytesMin > 0;
    if (isTight) await this.#checkFreeSpace(asked);
    const portionBytes = Math.min(PORTION_BYTES_MAX, Math.floor((this.rate.bytesPerSecond * PORTION_MS) / 1000));
    const bytes = isTight ? asked : Math.max(asked, portionBytes);
    await this.rate.borrow(bytes, urgent);
    return bytes;
  }

  async #checkFreeSpace(bytes: number): Promise<void> {
    const { disk, directory, freeBytesMin } = this.#owner.options;
    const { freeBytes } = await disk.space(directory);
    if (freeBytes - bytes < freeBytesMin) throw new DiskError('compaction', directory, 'ENOSPC');
  }

  /** Applies a compaction filter's deletions, waiting for a flush if the memtables are full. */
  async #apply(batch: WriteBatch): Promise<void> {
    for (;;) {
      try {
        this.#owner.applyFiltered(batch);
        return;
      } catch (error) {
        if (!(error instanceof EngineError) || error.code !== 'KV:Engine:Busy') throw error;
        await this.#owner.waitForFlush();
      }
    }
  }
}

/** Describes the flush of one column family to level 0. Returns undefined if the memtables have no data for it. */
export function flushTask(
  cf: MergeTask['cf'],
  memtables: readonly Memtable[],
  snapshots: readonly number[],
  options: ResolvedOptions,
): MergeTask | undefined {
  const tombstones: Tombstone[] = [];
  for (const memtable of memtables) {
    (memtable.tombstones[cf] as RangeTombstones).each('', undefined, (start, end, sequences) => {
      for (const sequence of sequences) tombstones.push([start, end, sequence]);
    });
  }
  const filled = memtables.filter((memtable) => (memtable.entries[cf] as number) > 0);
  if (tombstones.length === 0 && filled.length === 0) return undefined;
  return {
    cf,
    snapshots,
    tombstones,
    covering: [],
    runs: [],
    deeper: [],
    others: [],
    mayDropDeletions: false,
    filtered: false,
    memtables: filled.map((memtable) => ({ buffer: memtable.buffer })),
    table: tableOptionsAt(options, cf, 0),
    tableBytes: Number.POSITIVE_INFINITY,
    blobs: blobRuleFor(undefined, cf, [], options),
  };
}

/**
 * Describes the compaction of `runs` into `outputLevel`. It keeps nothing for live snapshots, because each of them holds
 * on to its own version and never reads the output. Otherwise, the filter of a store that is always being read would
 * never remove anything.
 */
export function compactionTask(
  version: Version,
  cf: MergeTask['cf'],
  runs: readonly (readonly TableFile[])[],
  outputLevel: number,
  options: ResolvedOptions,
  relocated?: ReadonlySet<number>,
): MergeTask {
  const inputs = new Set(runs.flat());
  const hull = hullOf([...inputs]);
  const others: KeyBounds[] = [];
  const deeper: KeyBounds[][] = [];
  for (let level = 0; level < LEVELS; level++) {
    const near = neighbours(version, cf, level, hull).filter((file) => !inputs.has(file));
    others.push(...near.map(boundsOf));
    if (level > outputLevel && near.length > 0) deeper.push(near.map(boundsOf));
  }
  // The entries of a lost range may be restored, so it keeps its tombstones as if a deeper file covered it.
  const lost = version.lost
    .filter((range) => range.cf === cf)
    .map(({ start, end }) => ({ smallest: start, largest: end, largestExclusive: true }));
  if (lost.length > 0) deeper.push(lost);
  others.push(...lost);
  return {
    cf,
    snapshots: [],
    deeper,
    others,
    memtables: [],
    tombstones: [],
    // A filter would judge versions in a lost range by neighbors that are missing or outdated.
    filtered: !lost.some(({ smallest, largest }) => overlaps(hull, smallest, largest)),
    covering: coveringOf(version, cf, hull),
    // Older level 0 files may hold keys that a tombstone in level 0 deletes.
    mayDropDeletions: outputLevel > 0,
    runs: runs.map((files) => files.map(referenceTo)),
    table: tableOptionsAt(options, cf, depthOf(options, version, cf, outputLevel)),
    // Level 0 files must have disjoint sequence ranges, so a level 0 output cannot be split.
    tableBytes: outputLevel > 0 ? options.tableBytes : Number.POSITIVE_INFINITY,
    blobs: blobRuleFor(version, cf, [...inputs], options, relocated),
  };
}

/**
 * Returns the range deletions that are already loaded. Missing one only delays reclaiming space until a later
 * compaction.
 */
function coveringOf(version: Version, cf: MergeTask['cf'], hull: KeyBounds): readonly Tombstone[] {
  const known = version.tombstones(cf);
  const covering: Tombstone[] = [];
  if (!(known instanceof RangeTombstones)) return covering;
  known.each(hull.smallest, undefined, (start, end, sequences) => {
    if (start <= hull.largest) for (const sequence of sequences) covering.push([start, end, sequence]);
  });
  return covering;
}

/**
 * Returns the files of a level that overlap `hull`. In a sorted level it adds the next file, because a filter may query
 * keys just past the range.
 */
function neighbours(version: Version, cf: MergeTask['cf'], level: number, hull: KeyBounds): readonly TableFile[] {
  const files = version.level(cf, level);
  if (level === 0) return files;
  const from = fileAtOrAfter(files, hull.smallest);
  let to = from;
  while (to < files.length && (files[to] as TableFile).smallest <= hull.largest) to++;
  return files.slice(from, to + 1);
}

function boundsOf({ smallest, largest, largestExclusive }: TableFile): KeyBounds {
  return { smallest, largest, largestExclusive };
}

function referenceTo(file: TableFile): TableReference {
  const { sizeBytes, globalSequence, rangeDeletions, table } = file;
  return { ...boundsOf(file), sizeBytes, globalSequence, rangeDeletions, path: table.path };
}

/**
 * A flush or compaction as plain data. `merge-runner.ts` builds it on the main thread, and {@link job} runs it in a
 * helper thread or inline. The inputs are files and shared memtable arenas. The outputs are files, which are invisible
 * until a manifest edit adds them. The job calls the main thread to get file numbers and write quota, and to apply a
 * filter's deletions.
 */

import { borrowLongXxh3Scratch, ignoreFault, latin1, returnLongXxh3Scratch } from '@tessera/base';
import type { Job, JobContext } from '@tessera/env';
import { type ColumnFamily, EngineError } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { BlobFile } from '../blob/blob-file.ts';
import { BlobOutput, type BlobRule, type OutputBlob } from '../blob/blob-output.ts';
import { ByteWriter } from '../common/coding.ts';
import { Memtable } from '../memtable/memtable.ts';
import { MemtableIterator } from '../memtable/memtable-iterator.ts';
import { RunIterator } from '../read/run-iterator.ts';
import { FileCache } from '../table/file-cache.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import type { OutputTable, SstWriter } from '../table/merge-output.ts';
import {
  type CompactionFilter,
  createPolicy,
  type FilterJob,
  type MergePolicy,
  type PolicyReference,
} from '../table/policy.ts';
import type { Tombstone } from '../table/range-tombstones.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import { Table } from '../table/table.ts';
import type { TableOptions } from '../table/table-builder.ts';
import { overlaps } from '../version/version.ts';
import { LoserTree } from './loser-tree.ts';
import { MergeJob } from './merge-job.ts';
import { JobSource, removeOutputs, writeTables } from './table-writer.ts';

/** An input SST file. */
export interface TableReference extends KeyBounds {
  readonly path: string;
  readonly sizeBytes: number;
  readonly globalSequence: number;
  readonly rangeDeletions: number;
}

/** An immutable input memtable. */
export interface MemtableReference {
  readonly buffer: SharedArrayBuffer;
}

/** The merge of one column family. */
export interface MergeTask {
  readonly cf: ColumnFamily;
  /** Newest first. */
  readonly memtables: readonly MemtableReference[];
  /** Range deletions of the memtables. Those of SST files are read from the files. */
  readonly tombstones: readonly Tombstone[];
  /**
   * Range deletions in files that are not inputs. They are not rewritten, but the entries that they cover are dropped.
   */
  readonly covering: readonly Tombstone[];
  /** Sorted runs of disjoint SST files. */
  readonly runs: readonly (readonly TableReference[])[];
  /** The distinct sequence numbers of live snapshots, in ascending order. Empty for a compaction. */
  readonly snapshots: readonly number[];
  /** The files of the levels below the output, sorted and disjoint within each level. */
  readonly deeper: readonly (readonly KeyBounds[])[];
  /** All files in any level that are not inputs but may hold keys in or next to the input range. */
  readonly others: readonly KeyBounds[];
  /** False if files outside `deeper` may hold older versions, so that tombstones must be kept. */
  readonly mayDropDeletions: boolean;
  readonly filtered: boolean;
  readonly table: Omit<TableOptions, 'collectors'>;
  /** An output file ends at the first new user key after it reaches this size. */
  readonly tableBytes: number;
  readonly blobs: BlobRule | undefined;
}

/** Merges whose outputs are installed together. If one fails, all outputs are removed. */
export interface MergeInput {
  readonly directory: string;
  readonly policy: PolicyReference | undefined;
  readonly tasks: readonly MergeTask[];
}

export interface MergeOutcome {
  readonly tables: readonly OutputTable[];
  readonly blobs: readonly OutputBlob[];
  /** The number and size of the values that were moved out of blob files. */
  readonly moved: number;
  readonly movedBytes: number;
  /** Entries read, entries dropped because no reader can see them, and entries removed by the filter. */
  readonly read: number;
  readonly dropped: number;
  readonly filtered: number;
  readonly filterCounts: Readonly<Record<string, number>>;
}

export type Question =
  | { readonly kind: 'file number' }
  /** Requests write quota. The response is the number of bytes granted, which is at least `bytes`. */
  | { readonly kind: 'write'; readonly bytes: number }
  /** An encoded batch to apply. */
  | { readonly kind: 'apply'; readonly batch: Uint8Array };

/** Maximum number of open input files. A merge reads one file per run at a time, sequentially. */
const INPUT_FILES_MAX = 32; // DRAWN: 8

/** Initial size of the output buffer. */
const OUT_BYTES = 64 * 1024; // DRAWN: 256

/** A filter's deletions are applied when their batch reaches this size. */
const DELETES_BYTES = 256 * 1024; // DRAWN: 100

export const job: Job<MergeInput, readonly MergeOutcome[]> = {
  module: import.meta.url,
  async run({ directory, policy, tasks }, context) {
    const made = await createPolicy(policy);
    const outcomes: MergeOutcome[] = [];
    try {
      for (const task of tasks) outcomes.push(await new MergeRun(task, made, directory, context).run());
      // On the event loop, the context would keep the engine alive.
      if (context.hasThread === true) await keepEmptyMerges(tasks, made, context);
      return outcomes;
    } catch (error) {
      for (const { tables, blobs } of outcomes) await removeOutputs(context.disk, [...tables, ...blobs]);
      throw error;
    }
  },
};

interface OpenMerge {
  readonly writer: SstWriter;
  readonly merge: MergeJob;
  readonly source: JobSource;
  readonly blobs: BlobOutput | undefined;
  readonly filter: CompactionFilter | undefined;
}

/** An empty merge for each column family, with and without a filter. */
const kept = new Map<string, OpenMerge>();

/**
 * V8 discards the compiled loop of a merge when it collects the last instance of a class that the loop uses (see
 * `keepCompiled`), so a thread that alternates between flushes and compactions would compile it again for each. The real
 * objects refer to whole memtables, and these have the same classes without any data.
 */
async function keepEmptyMerges(tasks: readonly MergeTask[], policy: MergePolicy, context: JobContext): Promise<void> {
  const memtables = [{ buffer: Memtable.create(0).buffer }];
  for (const task of tasks) {
    const empty = { ...task, memtables, runs: [[]], tombstones: [], covering: [], deeper: [], others: [] };
    kept.set(`${task.cf} ${task.filtered}`, await new MergeRun(empty, policy, '', context).open(new ByteWriter(0)));
  }
}

class MergeRun implements FilterJob {
  readonly cf: ColumnFamily;
  readonly #task: MergeTask;
  readonly #policy: MergePolicy;
  readonly #directory: string;
  readonly #context: JobContext;
  readonly #inputs: FileCache;
  readonly #deletes = new WriteBatch();
  /** Every opened input file, so that it can be closed. */
  readonly #tables: Table[] = [];
  readonly #blobs = new Map<number, BlobFile>();
  /** The write quota that has been granted but not yet used. */
  #allowedBytes = 0;

  constructor(task: MergeTask, policy: MergePolicy, directory: string, context: JobContext) {
    this.cf = task.cf;
    this.#task = task;
    this.#policy = policy;
    this.#directory = directory;
    this.#context = context;
    this.#inputs = new FileCache(context.disk, INPUT_FILES_MAX);
  }

  async run(): Promise<MergeOutcome> {
    // Build blocks directly in the XXH3 buffer, so that checksumming needs no copy.
    const buffer = borrowLongXxh3Scratch();
    const out = new ByteWriter(buffer === undefined ? OUT_BYTES : 0);
    if (buffer !== undefined) out.bytes = buffer;
    try {
      return await this.#run(out);
    } finally {
      if (buffer !== undefined) returnLongXxh3Scratch();
      for (const table of this.#tables) await table.close().catch(ignoreFault);
      for (const blob of this.#blobs.values()) await blob.close().catch(ignoreFault);
    }
  }

  /** Creates the objects of the merge. */
  async open(out: ByteWriter): Promise<OpenMerge> {
    const { cf, snapshots, deeper, mayDropDeletions, table, tableBytes, filtered } = this.#task;
    const writer = this.#writer();
    for (const file of this.#task.blobs?.files ?? []) {
      this.#blobs.set(file.number, new BlobFile(this.#inputs, file.path, file));
    }
    const source = new JobSource(table.blockBytes, this.#blobs);
    const blobs = this.#task.blobs && new BlobOutput(this.#task.blobs, cf, writer, source);
    const tombstones = new RangeTombstones();
    for (const [start, end, sequence] of this.#task.tombstones) tombstones.add(start, end, sequence);
    const inputs = [
      ...this.#task.memtables.map(({ buffer }) => new MemtableIterator(Memtable.attach(buffer), cf)),
      ...(await this.#openRuns(source, tombstones)),
    ];
    const covering = new RangeTombstones();
    for (const [start, end, sequence] of this.#task.covering) covering.add(start, end, sequence);
    covering.addAll(tombstones);
    const filter = filtered ? this.#policy.filter?.(this) : undefined;
    const merge = new MergeJob({
      cf,
      merge: new LoserTree(inputs),
      tombstones,
      covering,
      snapshots,
      deeper,
      mayDropDeletions,
      filter,
      tableBytes,
      blobs,
      out,
      table: () => ({ ...table, collectors: this.#policy.collectors?.(cf, filtered) }),
    });
    return { writer, merge, source, blobs, filter };
  }

  async #run(out: ByteWriter): Promise<MergeOutcome> {
    const { writer, merge, source, blobs, filter } = await this.open(out);
    const tables = await writeTables(writer, merge, source, blobs);
    const blobFiles = blobs?.files ?? [];
    try {
      return {
        ...(await this.#finishFilter(filter)),
        moved: blobs?.moved ?? 0,
        movedBytes: blobs?.movedBytes ?? 0,
        tables,
        blobs: blobFiles,
        read: merge.read,
        dropped: merge.dropped,
        filtered: merge.filtered,
      };
    } catch (error) {
      await removeOutputs(this.#context.disk, [...tables, ...blobFiles]);
      throw error;
    }
  }

  async #openRuns(source: JobSource, tombstones: RangeTombstones): Promise<RunIterator[]> {
    const runs: RunIterator[] = [];
    for (const references of this.#task.runs) {
      const files = references.map((reference) => ({
        ...reference,
        table: new Table(this.#inputs, reference.path, reference.sizeBytes, reference.globalSequence),
      }));
      for (const { table, rangeDeletions } of files) {
        this.#tables.push(table);
        if (rangeDeletions === 0) continue;
        await table.loadMeta();
        tombstones.addAll(table.tombstones as RangeTombstones);
      }
      source.addRun(files.map(({ table }) => table));
      runs.push(new RunIterator(files, source));
    }
    return runs;
  }

  #writer(): SstWriter {
    const context = this.#context;
    const ask = (question: Question): Promise<unknown> => context.ask(question);
    return {
      disk: context.disk,
      directory: this.#directory,
      newFileNumber: async () => (await ask({ kind: 'file number' })) as number,
      mayWrite: async (bytes) => {
        if (bytes > this.#allowedBytes) {
          this.#allowedBytes += (await ask({ kind: 'write', bytes: bytes - this.#allowedBytes })) as number;
        }
        this.#allowedBytes -= bytes;
      },
      betweenSteps: async () => {
        if (this.#deletes.sizeBytes >= DELETES_BYTES) await this.#applyDeletes();
        await context.pause();
        if (context.cancelled) throw new EngineError('KV:Engine:Closed', 'the engine is closed');
      },
    };
  }

  async #finishFilter(filter: CompactionFilter | undefined): Promise<Pick<MergeOutcome, 'filterCounts'>> {
    filter?.finish?.();
    await this.#applyDeletes();
    return { filterCounts: filter?.counts?.() ?? {} };
  }

  async #applyDeletes(): Promise<void> {
    if (this.#deletes.count === 0) return;
    const question: Question = { kind: 'apply', batch: this.#deletes.encoded().slice() };
    this.#deletes.clear();
    await this.#context.ask(question);
  }

  heldElsewhere(start: Uint8Array, end: Uint8Array): boolean {
    const [from, to] = [latin1(start), latin1(end)];
    return this.#task.others.some((other) => overlaps(other, from, to));
  }

  delete(cf: ColumnFamily, key: Uint8Array): void {
    this.#deletes.delete(cf, key);
  }
}

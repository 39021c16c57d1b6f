/**
 * Ingests external SST files. Each file is first verified completely (checksums, structure and strictly ascending
 * keys), so the manifest never lists a corrupt file. A caller that has the file in memory can verify it with
 * `checkTable`, and the file is then not read again. The manifest assigns one global sequence number to all entries of
 * an ingested file.
 */
import { assert, ignoreFault } from '@tessera/base';
import { type Disk, DiskError, type Tasks } from '@tessera/env';
import { COLUMN_FAMILIES, type ColumnFamily, EngineError, type ExternalSst } from '../kv-engine.ts';
import type { SstSummary } from '../table-summary.ts';
import { syncDirectory, syncFile, tableName } from './common/files.ts';
import type { Health } from './common/health.ts';
import { type Compaction, rangeOf } from './compaction/compaction-picker.ts';
import type { ResolvedOptions } from './options.ts';
import { Table } from './table/table.ts';
import { type EntryVisitor, TableCheck } from './table/table-check.ts';
import { filesOverlap, LEVELS, type TableFile, type Version, type VersionEdit } from './version/version.ts';

export type { ExternalSst };

export interface IngestionContext {
  readonly options: ResolvedOptions;
  newFileNumber(): number;
  /** Checked between chunks, so that verification is aborted when the engine closes. */
  readonly health: Health;
}

/** Bytes verified before yielding to the event loop, which takes a fraction of a millisecond. */
const READ_CHUNK_BYTES = 256 * 1024; // DRAWN: 1024
const BLOCKS_PER_READ = 64; // DRAWN: 1
const COPY_CHUNK_BYTES = 1024 * 1024; // DRAWN: 512
/**
 * An ingestion and its flush add files to level 0. Once the next compaction has this multiple of the files that trigger
 * one, an ingestion waits for the running compaction, so that it does not cause a write stall.
 */
const LEVEL0_TRIGGERS_MAX = 3; // DRAWN: 1

interface Prepared {
  readonly cf: ColumnFamily;
  readonly number: number;
  readonly path: string;
  readonly summary: SstSummary;
}

export class SstIngestion {
  readonly #context: IngestionContext;
  readonly #tables: readonly ExternalSst[];
  readonly #prepared: Prepared[] = [];

  constructor(context: IngestionContext, tables: readonly ExternalSst[]) {
    this.#context = context;
    this.#tables = tables;
  }

  /** Verifies the files and links or copies them into the engine's directory under new file numbers. */
  async prepare(): Promise<void> {
    const { options } = this.#context;
    try {
      for (const { cf, path, checked } of this.#tables) {
        const summary = await this.#examine(path, checked);
        const number = this.#context.newFileNumber();
        const target = `${options.directory}/${tableName(number)}`;
        this.#prepared.push({ cf, number, path: target, summary });
        await bringIn(options, path, target);
      }
      await syncDirectory(options.disk, options.directory);
    } catch (error) {
      await this.abandon(error);
    }
  }

  /** Whether the files can be installed while the merges of these compactions are running. */
  mayRunDuring(merging: readonly Compaction[], current: Version): boolean {
    const { policy, level0CompactionTrigger } = this.#context.options;
    // A filter's deletions get new sequence numbers, so they would also delete what is ingested before them.
    const mayBeDeleted = ({ cf }: Prepared): boolean =>
      policy !== undefined && merging.some((one) => policy.module.mayDelete?.(one.cf, cf) ?? true);
    const hasRoom = (cf: ColumnFamily): boolean =>
      current.level(cf, 0).filter((file) => !merging.some(({ inputs }) => inputs.includes(file))).length <
      LEVEL0_TRIGGERS_MAX * level0CompactionTrigger;
    return !this.#prepared.some(mayBeDeleted) && COLUMN_FAMILIES.every(hasRoom);
  }

  /** Returns the edit that adds all files. File `i` gets sequence number `firstSequence + i`, so later files win. */
  edit(current: Version, firstSequence: number, merging: readonly Compaction[]): VersionEdit {
    const { options } = this.#context;
    const added: { level: number; file: TableFile }[] = [];
    this.#prepared.forEach(({ cf, number, path, summary }, i) => {
      const sequence = firstSequence + i;
      const file: TableFile = {
        ...summary,
        cf,
        number,
        globalSequence: sequence,
        smallestSequence: sequence,
        largestSequence: sequence,
        table: new Table(options.disk, path, summary.sizeBytes, sequence),
        references: 0,
      };
      added.push({
        level: Math.min(deepestFree(current, file, added), ...merging.map((one) => deepestAbove(one, file))),
        file,
      });
    });
    // The caller has flushed all earlier writes.
    return { added, removed: [], flushedSequence: firstSequence + added.length - 1 };
  }

  /** Removes the prepared files and rethrows the error. */
  async abandon(error: unknown): Promise<never> {
    for (const { path } of this.#prepared) await this.#context.options.disk.remove(path).catch(ignoreFault);
    throw error;
  }

  async #examine(path: string, checked: SstSummary | undefined): Promise<SstSummary> {
    const { options } = this.#context;
    const stat = await options.disk.stat(path);
    if (stat === undefined)
      throw new EngineError('KV:Engine:Invalid', `${path}: the SST file to ingest does not exist`);
    if (checked?.sizeBytes === stat.sizeBytes) return checked;
    return await scanFile(new Table(options.disk, path, stat.sizeBytes), async () => {
      await options.tasks.background.yield();
      this.#context.health.check();
    });
  }
}

/** Verifies every block of `table` and closes it. `pause` is awaited after each chunk. */
async function scanFile(table: Table, pause: () => Promise<void>, visit?: EntryVisitor): Promise<SstSummary> {
  try {
    const { index } = await table.loadMeta();
    const check = new TableCheck(table, index.separators, visit);
    let buffer: Uint8Array = new Uint8Array(0);
    for (let first = 0; first < index.separators.count;) {
      const last = table.lastWithin(first, first + BLOCKS_PER_READ - 1, READ_CHUNK_BYTES);
      const read = await table.loadRun(first, last, buffer);
      first += read.blocks.length;
      for (const block of read.blocks) check.add(block);
      buffer = read.buffer;
      await pause();
    }
    return summaryOf(table, check);
  } finally {
    await table.close();
  }
}

/** Like {@link checkTable}, for an SST file on disk. */
export async function checkTableFile(
  disk: Disk,
  path: string,
  tasks: Tasks,
  visit?: EntryVisitor,
): Promise<SstSummary> {
  const stat = await disk.stat(path);
  if (stat === undefined) throw new EngineError('KV:Engine:Invalid', `${path}: the SST file to ingest does not exist`);
  const pause = (): Promise<void> => tasks.background.yield();
  return await scanFile(new Table(disk, path, stat.sizeBytes), pause, visit);
}

/**
 * Verifies the SST file in `bytes`, which must not change meanwhile, and summarizes it. `path` is for error messages.
 * Rejects a file that an ingestion would reject: a corrupt one, one with keys out of order, or an unsupported format.
 */
export async function checkTable(
  bytes: Uint8Array,
  path: string,
  tasks: Tasks,
  visit?: EntryVisitor,
): Promise<SstSummary> {
  const read = async (target: Uint8Array, position: number): Promise<number> => {
    const found = bytes.subarray(position, position + target.length);
    target.set(found);
    return found.length;
  };
  const table = new Table({ open: async () => ({ path, read, close: async () => {} }) }, path, bytes.length);
  const { index } = await table.loadMeta();
  const check = new TableCheck(table, index.separators, visit);
  let slice = READ_CHUNK_BYTES;
  for (let i = 0; i < index.separators.count; i++) {
    for (const block of table.blocksOf(bytes, i, i)) check.add(block);
    if (table.offsetOf(i) < slice) continue;
    slice += READ_CHUNK_BYTES;
    await tasks.background.yield();
  }
  return summaryOf(table, check);
}

function summaryOf({ path, sizeBytes, tombstones }: Table, check: TableCheck): SstSummary {
  const { entries, deletions, samples } = check;
  let { smallest, largest } = check;
  let largestExclusive = false;
  let rangeDeletions = 0;
  tombstones?.each('', undefined, (start, end) => {
    if ((entries === 0 && rangeDeletions === 0) || start < smallest) smallest = start;
    if (end > largest) {
      largest = end;
      largestExclusive = true;
    }
    rangeDeletions++;
  });
  if (entries === 0 && rangeDeletions === 0)
    throw new EngineError('KV:Engine:Invalid', `${path}: the SST file is empty`);
  return {
    sizeBytes,
    entries,
    deletions,
    rangeDeletions,
    smallest,
    largest,
    largestExclusive,
    samples,
    smallestSequence: 0,
    largestSequence: 0,
    blobs: [],
  };
}

/** Wraps an SST file in just enough metadata to iterate over all of it. */
export function wholeTable(table: Table, cf: ColumnFamily): TableFile {
  return {
    number: 0,
    cf,
    globalSequence: 0,
    table,
    references: 0,
    sizeBytes: table.sizeBytes,
    entries: 0,
    deletions: 0,
    rangeDeletions: 0,
    smallest: '',
    largest: '',
    largestExclusive: false,
    smallestSequence: 0,
    largestSequence: 0,
    samples: [],
    blobs: [],
  };
}

/** Returns the deepest level such that neither it nor any level above it overlaps the file, or else level 0. */
function deepestFree(
  version: Version,
  file: TableFile,
  added: readonly { readonly level: number; readonly file: TableFile }[],
): number {
  const isFree = (level: number): boolean =>
    !version
      .overlapping(file.cf, level, file.smallest, `${file.largest}\0`)
      .some((other) => filesOverlap(other, file)) &&
    !added.some((other) => other.level === level && other.file.cf === file.cf && filesOverlap(other.file, file));
  let level = 0;
  if (!isFree(0)) return 0;
  while (level + 1 < LEVELS && isFree(level + 1)) level++;
  assert(level < LEVELS, 'the level exists');
  return level;
}

/** Returns the deepest level at which the file cannot collide with the outputs of a compaction, which are older. */
function deepestAbove(merging: Compaction, file: TableFile): number {
  const collides = merging.cf === file.cf && filesOverlap(file, rangeOf(merging));
  return collides ? Math.max(0, merging.outputLevel - 1) : LEVELS - 1;
}

/** Makes a durable hard link to the file, or a copy if linking fails. */
async function bringIn({ disk }: ResolvedOptions, path: string, target: string): Promise<void> {
  const source = await disk.open(path, 'read-write');
  try {
    await syncFile(source);
    try {
      await disk.link(path, target);
      return;
    } catch (error) {
      // The file is on another file system, or on one without hard links.
      if (!(error instanceof DiskError)) throw error;
    }
    const copy = await disk.open(target, 'create');
    try {
      const chunk = new Uint8Array(COPY_CHUNK_BYTES);
      for (let position = 0; ;) {
        const read = await source.read(chunk, position);
        if (read === 0) break;
        await copy.write(chunk.subarray(0, read), position);
        position += read;
      }
      await syncFile(copy);
    } finally {
      await copy.close();
    }
  } finally {
    await source.close();
  }
}

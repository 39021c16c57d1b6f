/** Samples the entries of SST files in proportion to their disk space, and looks up the entries that may supersede them. */
import { compareBytes, compressZstd, EMPTY_BYTES, fromLatin1, latin1, type Prng } from '@tessera/base';
import { Reservation } from '@tessera/env';
import type { ColumnFamily } from '../../kv-engine.ts';
import { KIND_BLOB, KIND_DELETE, SEQUENCE_MAX } from '../common/coding.ts';
import type { Health } from '../common/health.ts';
import { VERSION_BYTES } from '../common/key-schema.ts';
import type { ResolvedOptions } from '../options.ts';
import { LookupKey } from '../read/lookup-key.ts';
import { decodeBlobIndex } from '../table/blob-format.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { StoredVersion } from '../table/policy.ts';
import type { DataBlock, Table, TableMeta } from '../table/table.ts';
import { LEVELS, type TableFile, type Version } from '../version/version.ts';
import { bytesWithBlobs } from './compaction-picker.ts';

export interface StoredEntry extends StoredVersion {
  readonly file: TableFile;
  readonly sequence: number;
  readonly isTombstone: boolean;
}

export interface Sample extends StoredEntry {
  /** The disk space of this entry. */
  readonly sizeBytes: number;
  /** The disk space that the sample stands for. */
  readonly weightBytes: number;
  readonly block: DataBlock;
}

/** The last block and the index of each file are kept up to this total, because samples come in key order. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024; // DRAWN: 2000
const VERSIONS_MAX = 32; // DRAWN: 2
/** Shorter values hardly compress on their own, so their lengths are the best measure of their share of a block. */
const TRIAL_BYTES_MIN = 256;
const TRIAL_BYTES_MAX = 16 * 1024;

/** Estimates the compressed size of `bytes`, as a fraction, from their beginning. */
export function compressedShare(bytes: Uint8Array): number {
  const trial = bytes.subarray(0, TRIAL_BYTES_MAX);
  return trial.length < TRIAL_BYTES_MIN ? 1 : Math.min(1, compressZstd(trial, 1).length / trial.length);
}

/** It bypasses the block cache, and does not see memtables. */
export class EntrySampler implements Disposable {
  readonly version: Version;
  readonly #context: { readonly options: ResolvedOptions; readonly health: Health };
  readonly #metas = new Map<Table, TableMeta>();
  readonly #blocks = new Map<Table, DataBlock>();
  readonly #cursor = new BlockCursor();
  readonly #memory: Reservation | undefined;
  #keptBytes = 0;

  constructor(version: Version, context: { readonly options: ResolvedOptions; readonly health: Health }) {
    this.version = version.retain();
    this.#context = context;
    this.#memory = context.options.shares && new Reservation(context.options.shares.compactions);
  }

  [Symbol.dispose](): void {
    this.#memory?.[Symbol.dispose]();
    this.version.release();
  }

  /** Divides the file's disk space into `count` equal parts, and yields the entry at a random byte of each. */
  async *sample(file: TableFile, count: number, random: Prng): AsyncGenerator<Sample> {
    const { table } = file;
    await this.#meta(table);
    const fileBytes = bytesWithBlobs([file]);
    // Only a block shows the size of its blob values, so all blocks are read unless those values are negligible.
    const weighsBlobs = fileBytes > 1.05 * file.sizeBytes;
    let totalBytes = weighsBlobs ? fileBytes - file.sizeBytes : 0;
    for (let i = 0; i < table.blockCount; i++) totalBytes += table.storedBytes(i);
    const points = Array.from({ length: count }, (_, i) => ((i + random.int(0, 1024) / 1024) * totalBytes) / count);
    const hasPointBefore = (end: number): boolean => (points[0] ?? end) < end;
    const cursor = new BlockCursor();
    for (let ordinal = 0, end = 0; ordinal < table.blockCount && points.length > 0; ordinal++) {
      let position = end;
      end += table.storedBytes(ordinal);
      if (weighsBlobs) end += sum(this.#map(await this.#block(table, ordinal), (entry) => blobBytesAt(entry, table)));
      if (!hasPointBefore(end)) continue;
      const block = await this.#block(table, ordinal);
      const sizes = this.#storedSizes(block);
      cursor.enter(block);
      for (let i = 0, isValid = cursor.firstInBlock(); isValid; i++, isValid = cursor.nextInBlock()) {
        const sizeBytes = (sizes[i] as number) + (weighsBlobs ? blobBytesAt(cursor, table) : 0);
        position += sizeBytes;
        let weightBytes = 0;
        for (; hasPointBefore(position); points.shift()) weightBytes += fileBytes / count;
        if (weightBytes > 0) yield { ...entryAt(cursor, file), sizeBytes, weightBytes, block };
      }
    }
  }

  /** Returns the newest entry of `key` in any SST file. */
  newest(cf: ColumnFamily, key: Uint8Array): Promise<StoredEntry | undefined> {
    const sought = new LookupKey();
    sought.set(key, 0, key.length);
    return this.#first(cf, latin1(key), `${latin1(key)}\0`, (meta) => meta.mayContain(sought));
  }

  /** See `SampledEntry.versionsFrom`. */
  async *versionsFrom(
    cf: ColumnFamily,
    key: Uint8Array,
    sampled: TableFile,
  ): AsyncGenerator<StoredVersion & { isInSameFile: boolean }> {
    const sought = new LookupKey();
    sought.set(key, 0, key.length);
    const end = latin1(key, 0, key.length - VERSION_BYTES) + '\xff'.repeat(VERSION_BYTES + 1);
    for (let i = 0, start = latin1(key); i < VERSIONS_MAX; i++) {
      const entry = await this.#first(cf, start, end, (meta) => !meta.isVersioned || meta.mayContain(sought));
      if (entry === undefined) return;
      if (!entry.isTombstone && entry.key.length === key.length)
        yield { ...entry, isInSameFile: entry.file === sampled };
      start = `${latin1(entry.key)}\0`;
    }
  }

  /** Returns the newest entry of the first key in `[start, end)`. */
  async #first(
    cf: ColumnFamily,
    start: string,
    end: string,
    mayHold: (meta: TableMeta) => boolean,
  ): Promise<StoredEntry | undefined> {
    const key = fromLatin1(start);
    let limit: Uint8Array = fromLatin1(end);
    let first: StoredEntry | undefined;
    for (let level = 0; level < LEVELS; level++) {
      for (const file of this.version.overlapping(cf, level, start, end)) {
        const meta = await this.#meta(file.table);
        const entry = mayHold(meta) ? await this.#seek(file, meta, key) : undefined;
        if (entry === undefined) continue;
        if (compareBytes(entry.key, key) === 0) return entry;
        if (compareBytes(entry.key, limit) < 0) [first, limit] = [entry, entry.key];
        if (level > 0) break;
      }
    }
    return first;
  }

  async #seek(file: TableFile, meta: TableMeta, key: Uint8Array): Promise<StoredEntry | undefined> {
    for (let ordinal = meta.find(key); ordinal < file.table.blockCount; ordinal++) {
      this.#cursor.enter(await this.#block(file.table, ordinal));
      if (this.#cursor.seekInBlock(key, SEQUENCE_MAX)) return entryAt(this.#cursor, file);
    }
    return undefined;
  }

  /** Divides the stored size of a block among its entries. If it is well compressed, they may differ widely. */
  #storedSizes(block: DataBlock): number[] {
    const storedBytes = block.table.storedBytes(block.ordinal);
    const isCompressed = block.restartsAt > 1.5 * storedBytes;
    const sizes = this.#map(block, ({ keyStart, keyEnd, valueBytes, valueStart, valueEnd }) => {
      const share = isCompressed ? compressedShare(valueBytes.subarray(valueStart, valueEnd)) : 1;
      return 1 + keyEnd - keyStart + share * (valueEnd - valueStart);
    });
    const scale = storedBytes / sum(sizes);
    return sizes.map((size) => size * scale);
  }

  #map(block: DataBlock, measure: (entry: BlockCursor) => number): number[] {
    const cursor = this.#cursor;
    const sizes: number[] = [];
    cursor.enter(block);
    for (let isValid = cursor.firstInBlock(); isValid; isValid = cursor.nextInBlock()) sizes.push(measure(cursor));
    return sizes;
  }

  async #meta(table: Table): Promise<TableMeta> {
    let meta = table.meta ?? this.#metas.get(table);
    if (meta !== undefined) return meta;
    meta = await table.loadMeta();
    await this.#keep(meta.index.separators.sizeBytes + (meta.filter?.bits.length ?? 0));
    this.#metas.set(table, meta);
    return meta;
  }

  async #block(table: Table, ordinal: number): Promise<DataBlock> {
    const last = this.#blocks.get(table);
    if (last?.ordinal === ordinal) return last;
    const block = (await table.loadRun(ordinal, ordinal, EMPTY_BYTES)).blocks[0] as DataBlock;
    this.#keptBytes -= last?.bytes.length ?? 0;
    await this.#keep(block.bytes.length);
    this.#blocks.set(table, block);
    return block;
  }

  async #keep(bytes: number): Promise<void> {
    if (this.#keptBytes > KEPT_BYTES_MAX) {
      this.#metas.clear();
      this.#blocks.clear();
      this.#keptBytes = 0;
    }
    this.#keptBytes += bytes;
    this.#memory?.resize(Math.min(this.#keptBytes, this.#memory.share.capBytes));
    await this.#context.options.tasks.background.yield();
    this.#context.health.check();
  }
}

function entryAt(cursor: BlockCursor, file: TableFile): StoredEntry {
  const { keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd, kind, sequence } = cursor;
  const value = kind === KIND_BLOB ? undefined : valueBytes.subarray(valueStart, valueEnd);
  const key = new Uint8Array(keyBytes.subarray(keyStart, keyEnd));
  return { file, key, value, sequence, isTombstone: kind === KIND_DELETE };
}

function blobBytesAt({ kind, valueBytes, valueStart, valueEnd }: BlockCursor, { path }: Table): number {
  return kind === KIND_BLOB ? decodeBlobIndex(valueBytes, valueStart, valueEnd, path).size : 0;
}

function sum(sizes: readonly number[]): number {
  return sizes.reduce((total, size) => total + size, 0);
}

/**
 * One bloom filter over all SST files of the transient column family (see `KeySchema`) in a version.
 *
 * These files hold few live keys, namely the locks that were held during a flush. But every transactional read and
 * write looks up a lock, and would otherwise have to check each file. Tombstones are omitted, because a key that has
 * only tombstones is absent.
 *
 * The filter is built in the background whenever the files change. A version has no filter until then, or while a large
 * transaction fills the files.
 */
import { EMPTY_BYTES } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import { KIND_DELETE } from '../common/coding.ts';
import type { Health } from '../common/health.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import { buildFilter, hashKey, mayContain } from '../table/bloom.ts';
import type { HashedKey, Table } from '../table/table.ts';
import type { TableFile, Version } from '../version/version.ts';

/** A filter for this many keys takes 32 KiB. Building it blocks the event loop for a few milliseconds. */
const KEYS_MAX = 16_384; // DRAWN: 16
/**
 * Maximum total file size, which takes 0.1 s to read. Larger files hold the tombstones of a large transaction, which a
 * compaction is about to drop.
 */
const TABLE_BYTES_MAX = 16 * 1024 * 1024;
/** The false positive rate is about 0.1%. */
const BITS_PER_KEY = 16;
/** Bytes scanned before yielding to the event loop, which takes a fraction of a millisecond. */
const READ_BYTES = 64 * 1024; // DRAWN: 1024

// HOT
/** Returns false only if no SST file of the version holds a value for the key. */
export function mayHoldKey(version: Version, cf: ColumnFamily, key: HashedKey): boolean {
  if (cf !== version.filteredFamily) return true;
  const filter = version.transientFilter;
  return filter.length > 0 && mayContain(filter, key.hash(key.length));
}

/** Tracks the reads that the engine waits for when it closes. */
interface Readings {
  during<T>(reading: Promise<T>): Promise<T>;
}

export class TransientFilters {
  readonly #cf: ColumnFamily | undefined;
  readonly #current: () => Version;
  readonly #loads: Readings;
  readonly #health: Health;
  /** The hashes of the live keys in each file that has been read. */
  readonly #hashes = new WeakMap<Table, Uint32Array>();
  /** Most versions have the same files in this column family as their predecessor. */
  #last: { readonly parts: readonly Uint32Array[]; readonly filter: Uint8Array } = { parts: [], filter: EMPTY_BYTES };
  #isReading = false;

  constructor(cf: ColumnFamily | undefined, current: () => Version, loads: Readings, health: Health) {
    this.#cf = cf;
    this.#current = current;
    this.#loads = loads;
    this.#health = health;
  }

  /** Builds the filter of the current version. This is synchronous if all of its files have been read before. */
  renew(): void {
    const version = this.#current();
    const cf = this.#cf;
    if (cf === undefined || version.filteredFamily === cf || this.#health.closed) return;
    // The keys of a lost range may be restored, so their deletions need tombstones.
    if (version.lost.some((range) => range.cf === cf)) return;
    const files = (version.levels[cf] as readonly (readonly TableFile[])[]).flat();
    const keys = files.reduce((sum, file) => sum + file.entries - file.deletions, 0);
    if (keys > KEYS_MAX || files.reduce((sum, file) => sum + file.sizeBytes, 0) > TABLE_BYTES_MAX) return;
    const unread = files.find(({ table }) => !this.#hashes.has(table));
    if (unread === undefined) {
      version.transientFilter = this.#filterOf(files.map(({ table }) => this.#hashes.get(table) as Uint32Array));
      version.filteredFamily = cf;
    } else if (!this.#isReading) {
      // The next read of the file will hit the same error and report it. The next version retries the filter.
      this.#loads.during(this.#read(version.retain(), unread.table)).then(
        () => this.renew(),
        (error) => this.#health.reportIfBug(error),
      );
    }
  }

  #filterOf(parts: readonly Uint32Array[]): Uint8Array {
    const last = this.#last;
    if (parts.length === last.parts.length && parts.every((part, i) => part === last.parts[i])) return last.filter;
    const hashes = new Uint32Array(parts.reduce((sum, { length }) => sum + length, 0));
    let offset = 0;
    for (const part of parts) {
      hashes.set(part, offset);
      offset += part.length;
    }
    this.#last = { parts, filter: offset === 0 ? EMPTY_BYTES : buildFilter(hashes, BITS_PER_KEY) };
    return this.#last.filter;
  }

  /** Hashes the keys of a file, and then releases `version`, which keeps the file alive meanwhile. */
  async #read(version: Version, table: Table): Promise<void> {
    this.#isReading = true;
    try {
      this.#hashes.set(table, new Uint32Array(await this.#hashesOf(table)));
    } finally {
      this.#isReading = false;
      version.release();
    }
  }

  async #hashesOf(table: Table): Promise<number[]> {
    await table.loadMeta();
    const hashes: number[] = [];
    const cursor = new BlockCursor();
    let buffer = EMPTY_BYTES;
    for (let first = 0; first < table.blockCount;) {
      this.#health.check();
      const run = await table.loadRun(first, table.lastWithin(first, table.blockCount, READ_BYTES), buffer);
      for (const block of run.blocks) {
        cursor.enter(block);
        for (let at = cursor.firstInBlock(); at; at = cursor.nextInBlock()) {
          if (cursor.kind !== KIND_DELETE) hashes.push(hashKey(cursor.keyBytes, cursor.keyStart, cursor.keyEnd));
        }
      }
      first += run.blocks.length;
      buffer = run.buffer;
    }
    return hashes;
  }
}

/**
 * One filter over the locks in all tables of a version. These are few, the locks that were held at a flush, but every transactional read and
 * write asks for a lock, and each table would have to be asked by itself. Deletions are left out: a key that has only those has no lock.
 *
 * It is made in the background whenever the tables change. Until then, and while a large transaction fills the tables, a version has none.
 */
import { EMPTY_BYTES } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { Health } from '../health.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import { buildFilter, hashKey, mayContain } from '../table/bloom.ts';
import { KIND_DELETE } from '../table/coding.ts';
import type { HashedKey, Table } from '../table/table.ts';
import type { TableFile, Version } from '../version/version.ts';

/** Their filter takes 128 KiB, and milliseconds to build for each version. */
const KEYS_MAX = 65_536;
/** Of all tables: read in a tenth of a second. More are deletions of a large transaction, which a compaction is about to drop. */
const TABLE_BYTES_MAX = 16 * 1024 * 1024;
/** One absent key in a thousand passes. */
const BITS_PER_KEY = 16;
/** Looked through before others run: a fraction of a millisecond. */
const READ_BYTES = 64 * 1024;

// HOT
/** False: no table of the version has a lock on the key. */
export function mayHoldKey(version: Version, cf: ColumnFamily, key: HashedKey): boolean {
  if (cf !== version.filteredFamily) return true;
  const filter = version.transientFilter;
  return filter.length > 0 && mayContain(filter, key.hash(key.length));
}

/** The end of the engine waits for these. */
interface Readings {
  during<T>(reading: Promise<T>): Promise<T>;
}

export class TransientFilters {
  readonly #cf: ColumnFamily | undefined;
  readonly #current: () => Version;
  readonly #loads: Readings;
  readonly #health: Health;
  /** Of the locks in each table that was read. */
  readonly #hashes = new WeakMap<Table, readonly number[]>();
  #isReading = false;

  constructor(cf: ColumnFamily | undefined, current: () => Version, loads: Readings, health: Health) {
    this.#cf = cf;
    this.#current = current;
    this.#loads = loads;
    this.#health = health;
  }

  /** Gives the current version its filter: at once where its tables have been read. */
  renew(): void {
    const version = this.#current();
    const cf = this.#cf;
    if (cf === undefined || version.filteredFamily === cf || this.#health.closed) return;
    const files = (version.levels[cf] as readonly (readonly TableFile[])[]).flat();
    const keys = files.reduce((sum, file) => sum + file.entries - file.deletions, 0);
    if (keys > KEYS_MAX || files.reduce((sum, file) => sum + file.sizeBytes, 0) > TABLE_BYTES_MAX) return;
    const unread = files.find(({ table }) => !this.#hashes.has(table));
    if (unread === undefined) {
      const hashes = Uint32Array.from(files.flatMap(({ table }) => this.#hashes.get(table) ?? []));
      version.transientFilter = hashes.length === 0 ? EMPTY_BYTES : buildFilter(hashes, BITS_PER_KEY);
      version.filteredFamily = cf;
    } else if (!this.#isReading) {
      // Who reads the table next meets the same failure, and says so. The next version tries again.
      this.#loads.during(this.#read(version.retain(), unread.table)).then(
        () => this.renew(),
        () => {},
      );
    }
  }

  /** Releases the version, which keeps the table meanwhile. */
  async #read(version: Version, table: Table): Promise<void> {
    this.#isReading = true;
    try {
      this.#hashes.set(table, await this.#hashesOf(table));
    } finally {
      this.#isReading = false;
      version.release();
    }
  }

  async #hashesOf(table: Table): Promise<number[]> {
    await table.loadMeta();
    const hashes: number[] = [];
    const cursor = new BlockCursor();
    let room = EMPTY_BYTES;
    for (let first = 0; first < table.blockCount; ) {
      this.#health.check();
      const run = await table.loadRun(first, table.lastWithin(first, table.blockCount, READ_BYTES), room);
      for (const block of run.blocks) {
        cursor.enter(block);
        for (let at = cursor.firstInBlock(); at; at = cursor.nextInBlock()) {
          if (cursor.kind !== KIND_DELETE) hashes.push(hashKey(cursor.keyBytes, cursor.keyStart, cursor.keyEnd));
        }
      }
      first += run.blocks.length;
      room = run.room;
    }
    return hashes;
  }
}

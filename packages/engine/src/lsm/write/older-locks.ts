/**
 * Tells the newest memtable whether older data may hold a lock. Nearly every lock is deleted milliseconds after it was written. Where nothing
 * older holds its key, the deletion has nothing to hide, and the memtable forgets the key. So the lock family holds little more than the
 * locks that are held, and searches, flushes and compactions do not pay for the others.
 *
 * The answer never waits for the disk. A table whose filter is not in memory may hold any key; its filter is loaded for later deletions.
 */
import type { Tasks } from '@tessera/env';
import { BlockMiss, CF, type EngineSnapshot } from '../../kv-engine.ts';
import type { Flusher } from '../compaction/flusher.ts';
import type { Memtable, OlderKeys } from '../memtable/memtable.ts';
import type { LiveView } from '../read/live-view.ts';
import { SoughtKey } from '../read/sought-key.ts';
import type { MissingBlocks, Table } from '../table/table.ts';
import type { TableFile } from '../version/version.ts';

/** What it needs of its engine. */
interface LoadingEngine {
  readonly options: { readonly tasks: Tasks };
  snapshot(): EngineSnapshot;
  load(miss: BlockMiss): Promise<void>;
}

// HOT: each deletion of a lock asks it.
export class OlderLocks implements OlderKeys {
  readonly #engine: LoadingEngine;
  readonly #view: LiveView;
  readonly #flusher: Flusher;
  readonly #key = new SoughtKey();
  /** The memtable, by its first sequence, for which a filter was last loaded: a cache that cannot keep it is not made to load it for each deletion. */
  readonly #askedIn = new WeakMap<Table, number>();

  constructor(engine: LoadingEngine, view: LiveView, flusher: Flusher) {
    this.#engine = engine;
    this.#view = view;
    this.#flusher = flusher;
  }

  mayHold(bytes: Uint8Array, start: number, end: number): boolean {
    // The tables of an ingestion under way are older than this write, and not in the view yet.
    if (this.#flusher.barrier !== Number.POSITIVE_INFINITY) return true;
    const { memtables, version } = this.#view.current;
    for (let i = 1; i < memtables.length; i++) {
      if ((memtables[i] as Memtable).locate(CF.lock, bytes, start, end)) return true;
    }
    const key = this.#key;
    key.set(bytes, start, end);
    const levels = version.levels[CF.lock] as readonly (readonly TableFile[])[];
    for (const file of levels[0] as readonly TableFile[]) if (this.#mayHold(file)) return true;
    for (let level = 1; level < levels.length; level++) {
      const files = levels[level] as readonly TableFile[];
      const at = key.firstOf(files);
      if (at < files.length && this.#mayHold(files[at] as TableFile)) return true;
    }
    return false;
  }

  #mayHold(file: TableFile): boolean {
    const { meta } = file.table;
    if (meta !== undefined) {
      meta.touched = true;
      return meta.mayContain(this.#key) && this.#key.isWithin(file);
    }
    if (!this.#key.isWithin(file)) return false;
    const { firstSequence } = this.#view.current.memtables[0] as Memtable;
    if (this.#askedIn.get(file.table) !== firstSequence) {
      this.#askedIn.set(file.table, firstSequence);
      this.#loadLater(file);
    }
    return true;
  }

  /** Not within the write, where no snapshot may be taken. */
  #loadLater(file: TableFile): void {
    // Who reads the table next meets the same failure, and says so. Or the engine is closed.
    this.#engine.options.tasks.defer(() => void this.#load(file).catch(() => {}));
  }

  async #load(file: TableFile): Promise<void> {
    using snapshot = this.#engine.snapshot();
    const levels = this.#view.current.version.levels[CF.lock] as readonly (readonly TableFile[])[];
    if (!levels.some((files) => files.includes(file))) return;
    const missing: MissingBlocks = { table: file.table, first: -1, last: -1 };
    await this.#engine.load(new BlockMiss(snapshot, [missing]));
  }
}

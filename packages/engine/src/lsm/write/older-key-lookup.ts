/**
 * Tells the newest memtable whether older data may hold a lock. Nearly every lock is deleted milliseconds after it was written. Where nothing
 * older has a lock on its key, the deletion has nothing to hide, and the memtable forgets the key. So the lock family holds little more than
 * the locks that are held, and searches, flushes and compactions do not pay for the others.
 */
import type { ColumnFamily } from '../../kv-engine.ts';
import type { Flusher } from '../compaction/flusher.ts';
import type { Memtable, OlderKeys } from '../memtable/memtable.ts';
import type { LiveView } from '../read/live-view.ts';
import { SoughtKey } from '../read/sought-key.ts';
import { mayHoldKey } from '../read/transient-filter.ts';

// HOT: each deletion of a lock asks it.
export class OlderKeyLookup implements OlderKeys {
  readonly #view: LiveView;
  readonly #flusher: Flusher;
  readonly #key = new SoughtKey();

  constructor(view: LiveView, flusher: Flusher) {
    this.#view = view;
    this.#flusher = flusher;
  }

  mayHold(cf: ColumnFamily, bytes: Uint8Array, start: number, end: number): boolean {
    // The tables of an ingestion under way are older than this write, and not in the view yet.
    if (this.#flusher.barrier !== Number.POSITIVE_INFINITY) return true;
    const { memtables, version } = this.#view.current;
    for (let i = 1; i < memtables.length; i++) {
      if ((memtables[i] as Memtable).tree.locate(cf, bytes, start, end)) return true;
    }
    this.#key.set(bytes, start, end);
    return mayHoldKey(version, cf, this.#key);
  }
}

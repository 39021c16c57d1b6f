/**
 * Finds runs of point tombstones in the background, so that the first scan after a bulk delete does not have to iterate
 * over all of them.
 *
 * After every `gapKeysMin * SAMPLE_EVERY` deletes in a column family, the scanner seeks backward and forward from a
 * recently deleted key (a sample) to the nearest live key. The iterator records the empty range in `Gaps`, and later
 * scans skip it.
 *
 * A contiguous run of tombstones is read once. Scattered deletes cost two short seeks per sample.
 */
import { fromLatin1, latin1 } from '@tessera/base';
import type { Tasks } from '@tessera/env';
import { BlockMiss, COLUMN_FAMILIES, type ColumnFamily, type EngineIterator } from '../../kv-engine.ts';
import type { Gaps } from '../common/gaps.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { keyEndOf } from '../memtable/memtable-entries.ts';
import { PAUSE_EVERY } from './dead-keys.ts';
import { PAUSE, type SnapshotOwner } from './lsm-snapshot.ts';
import { SequentialSnapshot } from './sequential-snapshot.ts';
import type { SnapshotList } from './snapshot-list.ts';
import type { View } from './view.ts';

/**
 * Deletes per sample, as a multiple of `gapKeysMin`. A lower value causes more background reads, and a higher value
 * leaves more work to the first reader.
 */
const SAMPLE_EVERY = 16; // DRAWN: 1
/**
 * A seek is abandoned after skipping this many times the number of keys deleted since the last sample, because the
 * deletes are then mixed with other dead keys.
 */
const PASSED_MAX = 4; // DRAWN: 1
/**
 * Maximum queued samples, which corresponds to a million deletes. Tombstones between two samples are found from either one.
 */
const SAMPLES_MAX = 256; // DRAWN: 2

interface Sample {
  readonly cf: ColumnFamily;
  readonly key: Uint8Array;
  /** The approximate maximum number of keys to skip in each direction. */
  readonly passes: number;
}

/** The parts of the engine that the scanner needs. */
interface ScannedEngine extends SnapshotOwner {
  readonly options: { readonly gapKeysMin: number; readonly tasks: Tasks };
  readonly sequence: number;
  load(miss: BlockMiss): Promise<void>;
}

// HOT: called for each write.
export class TombstoneScanner {
  readonly #engine: ScannedEngine;
  readonly #view: { readonly current: View };
  readonly #snapshots: SnapshotList;
  readonly #every: number;
  #samples: Sample[] = [];
  #running = false;
  /** Identifies the memtable of the last write. A reference would keep its arena in memory after the flush. */
  #firstSequence = -1;
  /** That memtable's delete count per column family at the last sample. */
  #seen: number[] = [];
  /** The last sample of each column family. Sequential deletes continue from there. */
  readonly #last: (Uint8Array | undefined)[] = [];
  #renewed = 0;

  constructor(engine: ScannedEngine, view: { readonly current: View }, snapshots: SnapshotList) {
    this.#engine = engine;
    this.#view = view;
    this.#snapshots = snapshots;
    this.#every = engine.options.gapKeysMin * SAMPLE_EVERY;
  }

  /** Called after a batch has been applied to `memtable`. */
  written(memtable: Memtable): void {
    if (memtable.firstSequence !== this.#firstSequence) {
      this.#firstSequence = memtable.firstSequence;
      this.#seen = COLUMN_FAMILIES.map(() => 0);
    }
    const { deletions } = memtable;
    for (let cf = 0; cf < deletions.length; cf++) {
      if ((deletions[cf] as number) - (this.#seen[cf] as number) >= this.#every)
        this.#takeSample(memtable, cf as ColumnFamily);
    }
  }

  /** Renews the gaps after a memtable rotation, so that they cover all entries of the immutable memtable. */
  renew(): void {
    if (this.#view.current.gaps.renewBefore <= this.#renewed || this.#view.current.gaps.isEmpty) return;
    this.#start();
  }

  #takeSample(memtable: Memtable, cf: ColumnFamily): void {
    const passes = ((memtable.deletions[cf] as number) - (this.#seen[cf] as number)) * PASSED_MAX;
    this.#seen[cf] = memtable.deletions[cf] as number;
    const entry = memtable.lastDeleted[cf] as number;
    const key = memtable.bytes.slice(entry, keyEndOf(memtable.words, entry));
    // Start at the previous sample, because iterating forward is cheaper.
    this.#add({ cf, key: this.#last[cf] ?? key, passes });
    this.#last[cf] = key;
  }

  #add(sample: Sample): void {
    if (this.#samples.length >= SAMPLES_MAX) this.#samples.shift();
    this.#samples.push(sample);
    this.#start();
  }

  #start(): void {
    if (this.#running) return;
    this.#running = true;
    this.#run().then(
      () => {
        this.#running = false;
      },
      () => {
        // Either the engine is closed, or the next read will hit the same error and report it.
        this.#running = false;
        this.#samples = [];
      },
    );
  }

  async #run(): Promise<void> {
    await this.#yield();
    for (;;) {
      const { gaps } = this.#view.current;
      if (gaps.renewBefore > this.#renewed) await this.#renewAll(gaps);
      const sample = this.#samples.shift();
      if (sample === undefined) return;
      const known = gaps.find(sample.cf, latin1(sample.key), Number.MAX_SAFE_INTEGER);
      // An earlier scan has passed this sample, and a later sample will continue from there.
      if (known !== undefined && this.#samples.some(({ cf }) => cf === sample.cf)) continue;
      await this.#read(sample, known === undefined);
    }
  }

  /** Rescans all outdated gaps. A scan from the first of several adjacent gaps merges them. */
  async #renewAll(gaps: Gaps): Promise<void> {
    const before = gaps.renewBefore;
    this.#renewed = before;
    for (const cf of COLUMN_FAMILIES) {
      for (let from = ''; ;) {
        const gap = gaps.of(cf).find(({ first, sequence }) => first >= from && sequence < before);
        if (gap === undefined) break;
        await this.#read({ cf, key: fromLatin1(gap.first), passes: this.#every * PASSED_MAX }, false);
        from = gap.end;
      }
    }
  }

  async #read(sample: Sample, isBothWays: boolean): Promise<void> {
    if (isBothWays) await this.#look(sample, (iterator) => iterator.seekForPrev(sample.key));
    await this.#look(sample, (iterator) => iterator.seek(sample.key));
  }

  #yield(): Promise<void> {
    return this.#engine.options.tasks.background.yield();
  }

  /** Like `runRead`, but resumes after a miss instead of restarting, and gives up after skipping `passes` keys. */
  async #look({ cf, passes }: Sample, begin: (iterator: EngineIterator) => void): Promise<void> {
    await this.#yield();
    this.#engine.health.check();
    using snapshot = this.#snapshots.take(this.#engine, this.#view.current, this.#engine.sequence, SequentialSnapshot);
    using iterator = snapshot.iterator(cf);
    let move = begin;
    for (let passed = 0; passed <= passes;) {
      try {
        move(iterator);
        // The resumed move may have finished or never started. Seeking again costs only one skip over the known gap.
        if (move === begin || iterator.valid) break;
        move = begin;
      } catch (thrown) {
        if (!(thrown instanceof BlockMiss)) throw thrown;
        move = resume;
        if (thrown.blocks.includes(PAUSE)) passed += PAUSE_EVERY;
        await this.#engine.load(thrown);
      }
    }
    snapshot.unpin();
  }
}

/** Resumes an interrupted move by resetting the iterator's horizon. */
function resume(iterator: EngineIterator): void {
  iterator.setHorizon(undefined);
}

/**
 * Finds the gaps that deletions of single keys make, soon after they were written: else the first read would have to pass all of them. Each time that so
 * many keys of a family were deleted, it reads from the last one of them both ways to the next row, as others would; what it passes, the walk tells later
 * reads (`gaps.ts`). Deletions that lie together are so passed once, and those that do not cost two short reads.
 */
import { fromLatin1, latin1 } from '@tessera/base';
import type { Tasks } from '@tessera/env';
import {
  BlockMiss,
  COLUMN_FAMILIES,
  type ColumnFamily,
  type EngineIterator,
  type EngineSnapshot,
} from '../../kv-engine.ts';
import { PAUSE_EVERY } from '../compaction/dead-keys.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { keyEndOf } from '../memtable/memtable-entries.ts';
import type { Gaps } from './gaps.ts';
import { PAUSE, type SnapshotOwner } from './lsm-snapshot.ts';
import { SequentialSnapshot } from './sequential-snapshot.ts';
import type { SnapshotList } from './snapshot-list.ts';
import type { View } from './view.ts';

/** Of the keys that make a gap worth remembering. Fewer: more reads. More: the first reader finds more that is unknown. */
const MARK_EVERY = 16;
/** A read that passes more than so many times the keys that were deleted since the last one is given up: they lie among others. */
const PASSED_MAX = 4;
/** Marks that wait: a million deletions. Those between two marks are found from either. */
const MARKS_MAX = 256;
/** Pauses of a walk that it passes over when it is far behind: two milliseconds. */
const PAUSES_MAX = 8;

interface Mark {
  readonly cf: ColumnFamily;
  readonly key: Uint8Array;
  /** So many keys are passed each way, about. */
  readonly passes: number;
}

/** What it needs of its engine. */
interface ScoutedEngine extends SnapshotOwner {
  readonly options: { readonly gapKeysMin: number; readonly tasks: Tasks };
  readonly sequence: number;
  load(miss: BlockMiss): Promise<void>;
}

// HOT: each write asks it.
export class TombstoneScanner {
  readonly #engine: ScoutedEngine;
  readonly #view: { readonly current: View };
  readonly #snapshots: SnapshotList;
  readonly #every: number;
  #marks: Mark[] = [];
  #pauses = 0;
  #running = false;
  /** The memtable that took the last write, and its deletions of each family when the last mark was set. */
  #memtable: Memtable | undefined;
  #seen: number[] = [];
  /** The last mark of each family: deletions in order go on from there. */
  readonly #last: (Uint8Array | undefined)[] = [];
  #renewed = 0;

  constructor(engine: ScoutedEngine, view: { readonly current: View }, snapshots: SnapshotList) {
    this.#engine = engine;
    this.#view = view;
    this.#snapshots = snapshots;
    this.#every = engine.options.gapKeysMin * MARK_EVERY;
  }

  /** A batch went to this memtable. */
  written(memtable: Memtable): void {
    if (memtable !== this.#memtable) {
      this.#memtable = memtable;
      this.#seen = COLUMN_FAMILIES.map(() => 0);
    }
    const { deletions } = memtable;
    for (let cf = 0; cf < deletions.length; cf++) {
      if ((deletions[cf] as number) - (this.#seen[cf] as number) >= this.#every)
        this.#mark(memtable, cf as ColumnFamily);
    }
  }

  /** A memtable is full: what is known of the gaps has to hold for all that is in it. */
  renew(): void {
    if (this.#view.current.gaps.renewBefore <= this.#renewed || this.#view.current.gaps.isEmpty) return;
    this.#start();
  }

  #mark(memtable: Memtable, cf: ColumnFamily): void {
    const passes = ((memtable.deletions[cf] as number) - (this.#seen[cf] as number)) * PASSED_MAX;
    this.#seen[cf] = memtable.deletions[cf] as number;
    const entry = memtable.lastDeleted[cf] as number;
    const key = memtable.bytes.slice(entry, keyEndOf(memtable.words, entry));
    // From the mark before it the way leads forward, which costs less.
    this.#add({ cf, key: this.#last[cf] ?? key, passes });
    this.#last[cf] = key;
  }

  #add(mark: Mark): void {
    if (this.#marks.length >= MARKS_MAX) this.#marks.shift();
    this.#marks.push(mark);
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
        // Who reads next meets the same failure, and says so. Or the engine is closed.
        this.#running = false;
        this.#marks = [];
      },
    );
  }

  async #run(): Promise<void> {
    await this.#turn();
    for (;;) {
      const { gaps } = this.#view.current;
      if (gaps.renewBefore > this.#renewed) await this.#renewAll(gaps);
      const mark = this.#marks.shift();
      if (mark === undefined) return;
      const known = gaps.find(mark.cf, latin1(mark.key), Number.MAX_SAFE_INTEGER);
      // One before it has led past this mark, and one behind it leads on.
      if (known !== undefined && this.#marks.some(({ cf }) => cf === mark.cf)) continue;
      await this.#read(mark, known === undefined);
      await this.#turn();
    }
  }

  /** A read from the first of several gaps that lie together makes one of them. */
  async #renewAll(gaps: Gaps): Promise<void> {
    const before = gaps.renewBefore;
    this.#renewed = before;
    for (const cf of COLUMN_FAMILIES) {
      for (let from = ''; ; ) {
        const gap = gaps.of(cf).find(({ first, sequence }) => first >= from && sequence < before);
        if (gap === undefined) break;
        await this.#read({ cf, key: fromLatin1(gap.first), passes: this.#every * PASSED_MAX }, false);
        from = gap.end;
      }
    }
  }

  async #read(mark: Mark, isBothWays: boolean): Promise<void> {
    this.#engine.health.check();
    const { current } = this.#view;
    using snapshot = this.#snapshots.take(this.#engine, current, this.#engine.sequence, SequentialSnapshot);
    if (isBothWays) await this.#look(snapshot, mark, (iterator) => iterator.seekForPrev(mark.key));
    await this.#look(snapshot, mark, (iterator) => iterator.seek(mark.key));
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#engine.options.tasks.defer(resolve));
  }

  /** As `runRead`, but the walk goes on where it missed something, and may be given up. */
  async #look(
    snapshot: EngineSnapshot,
    { cf, passes }: Mark,
    begin: (iterator: EngineIterator) => void,
  ): Promise<void> {
    using iterator = snapshot.iterator(cf);
    let move = begin;
    for (let passed = 0; passed <= passes; ) {
      try {
        move(iterator);
        // It may have ended, or not have begun: to begin again costs a leap.
        if (move === begin || iterator.valid) break;
        move = begin;
      } catch (thrown) {
        if (!(thrown instanceof BlockMiss)) throw thrown;
        move = goOn;
        if (thrown.blocks.includes(PAUSE)) {
          passed += PAUSE_EVERY;
          // Behind writers that never stop it takes longer turns than others.
          if (++this.#pauses % Math.min(PAUSES_MAX, 1 + this.#marks.length) > 0) continue;
        }
        await this.#engine.load(thrown);
      }
    }
    snapshot.unpin();
  }
}

/** An interrupted walk does when it is told how far it may look. */
function goOn(iterator: EngineIterator): void {
  iterator.lookTo(undefined);
}

/**
 * A view is the set of memtables and the version that make up the engine's state at one point in time. It is immutable,
 * except that the active memtable receives writes with higher sequence numbers. Rotations, flushes and compactions
 * create a new view, and snapshots keep the one they started with.
 */
import type { ColumnFamily, LostRange } from '../../kv-engine.ts';
import { Gaps } from '../common/gaps.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { stillLost } from '../version/lost-ranges.ts';
import type { Version } from '../version/version.ts';
import type { Tallies } from './tallies.ts';

export class View {
  /** The memtables, newest first. The first one is the active memtable. */
  readonly memtables: readonly Memtable[];
  readonly version: Version;
  /** Ranges of deleted keys that earlier reads have found. */
  readonly gaps: Gaps;
  /** Ranges that MVCC reads have reported through `reportGap`. */
  readonly versionGaps: Gaps;
  /** Absent in the views of other threads. */
  readonly tallies: Tallies | undefined;
  references = 0;
  /** The result of {@link lostAt}, and the sequence number of the newest range deletion that it accounts for. */
  #lost: { readonly deletedAt: number; readonly ranges: readonly LostRange[] } | undefined;

  constructor(
    memtables: readonly Memtable[],
    version: Version,
    gaps = new Gaps(),
    versionGaps = new Gaps(),
    tallies?: Tallies,
  ) {
    this.tallies = tallies;
    this.gaps = gaps;
    this.versionGaps = versionGaps;
    this.memtables = memtables;
    this.version = version.retain();
    for (const memtable of memtables) memtable.retain();
  }

  retain(): this {
    this.references++;
    return this;
  }

  release(): void {
    if (--this.references > 0) return;
    this.version.release();
    for (const memtable of this.memtables) memtable.release();
  }

  /** Returns the ranges that are lost for a reader at `sequence`. */
  lostAt(sequence: number): readonly LostRange[] {
    const { version, memtables } = this;
    if (version.lost.length === 0) return version.lost;
    const deletedAt = Math.max(...memtables.flatMap(({ tombstones }) => tombstones.map(({ newest }) => newest)));
    if (deletedAt > sequence) return stillLost(version.lost, memtables, sequence).map(plainRange);
    if (this.#lost?.deletedAt !== deletedAt) {
      this.#lost = { deletedAt, ranges: stillLost(version.lost, memtables, sequence).map(plainRange) };
    }
    return this.#lost.ranges;
  }

  /** Range deletions of the memtables that have any. */
  memtableTombstones(cf: ColumnFamily): RangeTombstones[] {
    const found: RangeTombstones[] = [];
    for (const memtable of this.memtables) {
      const tombstones = memtable.tombstones[cf] as RangeTombstones;
      if (!tombstones.empty) found.push(tombstones);
    }
    return found;
  }
}

/** Omits the sources, which cannot be sent to a helper thread. */
function plainRange({ cf, start, end, file }: LostRange): LostRange {
  return { cf, start, end, file };
}

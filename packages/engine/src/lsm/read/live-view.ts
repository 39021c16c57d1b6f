/**
 * Holds the engine's current view, and replaces it when a memtable is rotated or flushed or a new version is installed.
 */
import { EngineError } from '../../kv-engine.ts';
import { Gaps } from '../common/gaps.ts';
import type { WriteAheadLog } from '../log/write-ahead-log.ts';
import { Memtable } from '../memtable/memtable.ts';
import type { ResolvedOptions } from '../options.ts';
import type { VersionSet } from '../version/version-set.ts';
import { Tallies } from './tallies.ts';
import { View } from './view.ts';

/**
 * A memtable whose keys are overwritten in place is flushed after this many times its size has been written. This
 * bounds the Raft log that must be kept and replayed at startup.
 */
const OVERWRITES_MAX = 4; // DRAWN: 1
const REFUSALS_PER_LINE = 1000;

export class LiveView {
  readonly #options: ResolvedOptions;
  readonly #versions: VersionSet;
  readonly #wal: WriteAheadLog;
  /** Called after the view is replaced, when files may have become obsolete. */
  readonly #changed: () => void;
  #current: View;
  #tallies = new Tallies();
  /** Memory used by the immutable memtables. */
  #waitingBytes = 0;
  /** The number of writes rejected because all memtables were full. */
  refused = 0;

  constructor(options: ResolvedOptions, versions: VersionSet, wal: WriteAheadLog, changed: () => void) {
    this.#options = options;
    this.#versions = versions;
    this.#wal = wal;
    this.#changed = changed;
    const memtable = this.#newMemtable(options.memtableBytes);
    this.#current = this.#viewOf([memtable], new Gaps(options.gapKeysMin), new Gaps());
  }

  get current(): View {
    return this.#current;
  }

  /** The memtables, newest first. The first one is the active memtable. */
  get memtables(): readonly Memtable[] {
    return this.#current.memtables;
  }

  /** Whether a batch needs a new memtable. */
  isFullFor(encodedBytes: number, operations: number): boolean {
    const newest = this.memtables[0] as Memtable;
    const isFull = !newest.fits(encodedBytes, operations);
    return isFull || newest.writtenBytes > this.#options.memtableBytes * OVERWRITES_MAX || this.#tooMuch(newest);
  }

  /**
   * Whether the memory limit requires a rotation. Rotating a small memtable would not help, so that case is left to the
   * running flush.
   */
  #tooMuch(newest: Memtable): boolean {
    const { memtablesBytesMax } = this.#options;
    if (memtablesBytesMax === 0 || newest.empty) return false;
    const bytes = newest.memoryBytes;
    return bytes * 2 >= memtablesBytesMax && bytes + this.#waitingBytes >= memtablesBytesMax;
  }

  /**
   * Whether a memtable uses so much of the memory limit that it should be flushed without waiting for more memtables.
   */
  isShort(memtable: Memtable): boolean {
    const { memtablesBytesMax } = this.#options;
    return memtablesBytesMax > 0 && memtable.memoryBytes * 4 >= memtablesBytesMax;
  }

  /**
   * Starts a memtable with space for a batch of this size. Throws KV:Engine:Busy if too many are waiting to be flushed.
   */
  rotateFor(encodedBytes: number, operations: number): void {
    const { memtablesMax } = this.#options;
    if (this.memtables.length > memtablesMax) {
      // Log only a sample of the rejected writes.
      if (this.refused++ % REFUSALS_PER_LINE === 0)
        this.#options.log?.warn?.('rejecting writes because memtable flushes cannot keep up', { memtablesMax });
      throw new EngineError('KV:Engine:Busy', `${memtablesMax} memtables are waiting to be flushed; retry later`);
    }
    this.rotate(Memtable.bytesFor(encodedBytes, operations));
  }

  rotate(bytesNeeded = 0): void {
    const memtable = this.#newMemtable(Math.max(this.#options.memtableBytes, bytesNeeded));
    const [current, ...full] = this.memtables as [Memtable, ...Memtable[]];
    // Discard an empty memtable, which was too small for its first batch, instead of flushing it.
    this.install(current.empty ? [memtable, ...full] : [memtable, current, ...full]);
  }

  /** Switches to the current version and drops the oldest `flushed` memtables. */
  drop(flushed: number, revealing: boolean): void {
    this.install(this.memtables.slice(0, this.memtables.length - flushed), revealing);
  }

  /**
   * Installs a view of `memtables` and the current version. `revealing` means that rows may appear at sequence numbers
   * that reads have already seen, which invalidates all gaps and tallies.
   */
  install(memtables: readonly Memtable[], revealing = false): void {
    const old = this.#current;
    const gaps = revealing ? new Gaps(this.#options.gapKeysMin) : old.gaps;
    const versionGaps = revealing ? new Gaps() : old.versionGaps;
    if (revealing) {
      this.#tallies.close();
      this.#tallies = new Tallies();
    }
    this.#current = this.#viewOf(memtables, gaps, versionGaps);
    if (memtables.length > 1) gaps.renewBefore = (memtables[1] as Memtable).lastSequence;
    this.#waitingBytes = memtables.slice(1).reduce((sum, memtable) => sum + memtable.memoryBytes, 0);
    old.release();
    this.#changed();
  }

  #viewOf(memtables: readonly Memtable[], gaps: Gaps, versionGaps: Gaps): View {
    this.#tallies.follow(memtables);
    return new View(memtables, this.#versions.current, gaps, versionGaps, this.#tallies).retain();
  }

  #newMemtable(capacityBytes: number): Memtable {
    const memtable = Memtable.create(capacityBytes, this.#options.arenas, this.#options.transientFamily);
    memtable.logNumber = this.#wal.begin();
    return memtable;
  }
}

/**
 * Merges sorted runs into new SST files, for both flushes and compactions. It drops entries that no reader can see,
 * applies the compaction filter, and splits the output. It runs in synchronous steps, and `table-writer.ts` does the
 * I/O.
 *
 * In a flush, live snapshots divide sequence numbers into stripes. No reader can distinguish two versions of a key in one stripe,
 * so only the newest is kept. Likewise, an entry is dropped if a range deletion in the same stripe covers it. A
 * tombstone is dropped if it is in the oldest stripe and no deeper level can hold its key.
 */
import { LastView, latin1 } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { BlobOutput } from '../blob/blob-output.ts';
import { type ByteWriter, KIND_BLOB, KIND_DELETE, KIND_PUT } from '../common/coding.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import type { CompactionFilter } from '../table/policy.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { SstBuilder, type TableOptions } from '../table/table-builder.ts';
import type { LoserTree } from './loser-tree.ts';

export interface MergeJobOptions {
  readonly cf: ColumnFamily;
  readonly merge: LoserTree;
  /** Range deletions of all inputs. */
  readonly tombstones: RangeTombstones;
  /** Those range deletions plus other known ones. The entries that they cover are dropped. */
  readonly covering: RangeTombstones;
  /** The distinct sequence numbers of live snapshots, in ascending order. */
  readonly snapshots: readonly number[];
  /** The files of the levels below the output, sorted and disjoint within each level. */
  readonly deeper: readonly (readonly KeyBounds[])[];
  /** False if files outside `deeper` may hold older versions, so that tombstones must be kept. */
  readonly mayDropDeletions: boolean;
  readonly filter: CompactionFilter | undefined;
  /** Called for each output file. */
  readonly table: () => TableOptions;
  /** An output file ends at the first new user key after it reaches this size. */
  readonly tableBytes: number;
  /** Decides where large values go; undefined leaves them as they are. */
  readonly blobs: BlobOutput | undefined;
  /** The buffer for blocks that have not been written yet. */
  readonly out: ByteWriter;
}

/** A step ends early when this much output is pending, so that large values do not accumulate in memory. */
const STEP_OUTPUT_BYTES = 512 * 1024; // DRAWN: 200, 2000
/** A step also ends after values of this size. If they compress well, they leave much garbage and almost no output. */
const STEP_VALUE_BYTES = 2 * 1024 * 1024;

const NO_STRIPE = -1;
/** Longer than any key. It must be a V8 small integer, or every length and offset derived from it becomes a float. */
const WHOLE_KEY = 2 ** 30;

/** `cut` means that the current output file is complete and another follows. */
export type StepResult = 'more' | 'cut' | 'done';

export class MergeJob {
  readonly #options: MergeJobOptions;
  readonly #deeperAt: number[];
  readonly #blobView = new LastView();
  builder: SstBuilder;
  #started = false;
  /** Whether the merge's current entry has already been processed. */
  #advance = false;
  /** The length of the prefix that the current key shares with the last written key. */
  #common = 0;
  /**
   * The stripe of the previous (newer) version of the same key. It is a sequence number, or Infinity for the newest
   * stripe.
   */
  #stripe = NO_STRIPE;
  /** The lower bound of the current output file. */
  #outputStart = '';
  /** The bytes of values that count toward `STEP_VALUE_BYTES`, including those read from blob files. */
  #valueBytes = 0;
  /** Entry counters. */
  read = 0;
  dropped = 0;
  filtered = 0;

  constructor(options: MergeJobOptions) {
    this.#options = options;
    this.#deeperAt = options.deeper.map(() => 0);
    this.builder = new SstBuilder(options.cf, options.table(), options.out);
  }

  /**
   * Processes up to `entries` entries. If the source throws a miss, call it again after the load. After `cut`, the
   * caller takes the builder and calls `nextOutput`.
   */
  step(entries: number): StepResult {
    const { merge } = this.#options;
    if (!this.#started) {
      merge.seekToFirst();
      this.#started = true;
    }
    for (let i = 0; i < entries; i++) {
      if (this.#advance) {
        merge.next();
        this.#advance = false;
        this.#common = Math.min(this.#common, merge.common);
      }
      const { top } = merge;
      if (top === undefined) {
        this.#addTombstones(undefined);
        return 'done';
      }
      const newKey = this.read === 0 || merge.common !== top.keyEnd - top.keyStart;
      if (newKey && this.builder.sizeBytes >= this.#options.tableBytes) {
        const cutAt = latin1(top.keyBytes, top.keyStart, top.keyEnd);
        this.#addTombstones(cutAt);
        this.#outputStart = cutAt;
        return 'cut';
      }
      // Stop before the next block is started, because its bytes would have to be moved when the output is drained.
      if (newKey && this.builder.closeFullBlock() && this.builder.readyBytes >= STEP_OUTPUT_BYTES) break;
      this.#take(top, newKey);
      this.read++;
      this.#advance = true;
      this.#valueBytes += top.valueEnd - top.valueStart;
      if (this.#valueBytes >= STEP_VALUE_BYTES) {
        this.#valueBytes = 0;
        break;
      }
      if (this.builder.readyBytes + (this.#options.blobs?.pendingBytes ?? 0) >= STEP_OUTPUT_BYTES) break;
    }
    return 'more';
  }

  nextOutput(): void {
    this.builder = new SstBuilder(this.#options.cf, this.#options.table(), this.#options.out);
  }

  /**
   * Processes one entry. It may throw a miss for a blob value, but only before any side effect, so it can be retried.
   */
  #take(top: MergeInput, newKey: boolean): void {
    if (newKey) this.#stripe = NO_STRIPE;
    const stripe = this.#stripeOf(top.sequence);
    if (this.#stripe === stripe || this.#isCovered(top, stripe)) {
      this.#stripe = stripe;
      this.dropped++;
      return;
    }
    const { blobs } = this.#options;
    blobs?.resolve(top.kind, top.valueBytes, top.valueStart, top.valueEnd);
    this.#stripe = stripe;
    let { kind } = top;
    if (kind === KIND_BLOB && blobs !== undefined) this.#valueBytes += blobs.valueEnd - blobs.valueStart;
    if (kind === KIND_PUT && this.#filters(top)) {
      kind = KIND_DELETE;
      this.filtered++;
    }
    if (kind === KIND_DELETE) {
      if (this.#inOldestStripe(top.sequence) && this.#nothingDeeper(top)) this.dropped++;
      else this.#add(top, kind, top.valueView, top.valueStart, top.valueStart);
    } else if (blobs === undefined) this.#add(top, kind, top.valueView, top.valueStart, top.valueEnd);
    else {
      blobs.separate(top.keyBytes, top.keyStart, top.keyEnd);
      const view = blobs.valueBytes === top.valueBytes ? top.valueView : this.#blobView.of(blobs.valueBytes);
      this.#add(top, blobs.kind, view, blobs.valueStart, blobs.valueEnd);
      this.builder.countReferred(blobs.referredBytes);
    }
  }

  #add(top: MergeInput, kind: number, valueView: DataView, valueStart: number, valueEnd: number): void {
    const { keyView, keyStart, keyEnd, sequence } = top;
    this.builder.append(keyView, keyStart, keyEnd, this.#common, sequence, kind, valueView, valueStart, valueEnd);
    this.#common = WHOLE_KEY;
  }

  #filters({ keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd }: MergeInput): boolean {
    return this.#options.filter?.remove(keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd) === true;
  }

  /** Returns the oldest snapshot that sees `sequence`, or Infinity if only future readers see it. */
  #stripeOf(sequence: number): number {
    const { snapshots } = this.#options;
    if (snapshots.length === 0 || (snapshots[snapshots.length - 1] as number) < sequence)
      return Number.POSITIVE_INFINITY;
    let low = 0;
    let high = snapshots.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((snapshots[middle] as number) < sequence) low = middle + 1;
      else high = middle;
    }
    return snapshots[low] as number;
  }

  #inOldestStripe(sequence: number): boolean {
    const oldest = this.#options.snapshots[0];
    return oldest === undefined || sequence <= oldest;
  }

  #isCovered({ keyBytes, keyStart, keyEnd, sequence }: MergeInput, stripe: number): boolean {
    const { covering } = this.#options;
    return !covering.empty && covering.cover(latin1(keyBytes, keyStart, keyEnd), stripe) > sequence;
  }

  /** Whether no deeper level can hold the current key. Keys arrive in order, so each level is scanned once. */
  #nothingDeeper({ keyBytes, keyStart, keyEnd }: MergeInput): boolean {
    const { deeper, mayDropDeletions } = this.#options;
    if (!mayDropDeletions) return false;
    if (deeper.length === 0) return true;
    const key = latin1(keyBytes, keyStart, keyEnd);
    for (let i = 0; i < deeper.length; i++) {
      const files = deeper[i] as readonly KeyBounds[];
      let at = this.#deeperAt[i] as number;
      // An exclusive end that equals the key counts as holding it, because keeping a tombstone longer is harmless.
      while (at < files.length && (files[at] as KeyBounds).largest < key) at++;
      this.#deeperAt[i] = at;
      const file = files[at];
      if (file !== undefined && file.smallest <= key) return false;
    }
    return true;
  }

  /** Writes the newest range deletion of each stripe to the current output, clipped at `end`. */
  #addTombstones(end: string | undefined): void {
    const { tombstones, deeper, mayDropDeletions } = this.#options;
    if (tombstones.empty) return;
    tombstones.each(this.#outputStart, end, (from, to, sequences) => {
      const overlapsDeeper = deeper.some((files) => files.some((file) => file.largest >= from && file.smallest < to));
      for (let i = sequences.length - 1, last = -1; i >= 0; i--) {
        const sequence = sequences[i] as number;
        const stripe = this.#stripeOf(sequence);
        if (stripe === last) continue;
        last = stripe;
        if (mayDropDeletions && !overlapsDeeper && this.#inOldestStripe(sequence)) continue;
        this.builder.addTombstone(from, to, sequence);
      }
    });
  }
}

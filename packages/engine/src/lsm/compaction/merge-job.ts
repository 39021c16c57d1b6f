/**
 * Merges runs into new tables, the common part of flush and compaction: drops what no reader can see any more, applies the
 * compaction filter, splits the output. Synchronous and in steps; the driver (table-writer.ts) does the disk.
 *
 * Which entries go. Live snapshots cut sequences into stripes: two versions of a key in one stripe are told apart by no reader, so
 * only the newest stays. The same holds for an entry and a range deletion of its key in one stripe. A deletion goes when it is in the oldest
 * stripe and nothing deeper holds its key.
 */
import { LastView, latin1 } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { BlobOutput } from '../blob/blob-output.ts';
import { type ByteWriter, KIND_DELETE, KIND_PUT } from '../table/coding.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { TableBuilder, type TableOptions } from '../table/table-builder.ts';
import type { LoserTree, MergeInput } from './loser-tree.ts';
import type { CompactionFilter } from './policy.ts';

export interface MergeJobOptions {
  readonly cf: ColumnFamily;
  readonly merge: LoserTree;
  /** Range deletions of all inputs. */
  readonly tombstones: RangeTombstones;
  /** Those, and others that are known: what they cover goes. */
  readonly covering: RangeTombstones;
  /** Sequences of live snapshots, ascending, no duplicates. */
  readonly snapshots: readonly number[];
  /** Tables of the levels below the output: sorted and disjoint within each level. */
  readonly deeper: readonly (readonly KeyBounds[])[];
  /** False: something not among `deeper` may hold older versions too, so deletions stay. */
  readonly mayDropDeletions: boolean;
  readonly filter: CompactionFilter | undefined;
  /** Called for each output table. */
  readonly table: () => TableOptions;
  /** Output tables are cut at the first new key after this size. */
  readonly tableBytes: number;
  /** Decides where large values go; undefined leaves them as they are. */
  readonly blobs: BlobOutput | undefined;
  /** Memory for blocks that are not written yet. */
  readonly out: ByteWriter;
}

/** A step ends early with so much to write: large values would pile up. */
const STEP_OUTPUT_BYTES = 512 * 1024;

const NO_STRIPE = -1;
/** More bytes than any key has. It must be a small integer to V8: else every length and offset that follows from it, down to the copies, is a float. */
const WHOLE_KEY = 2 ** 30;

/** `cut`: the builder is complete and another follows. */
export type StepResult = 'more' | 'cut' | 'done';

export class MergeJob {
  readonly #options: MergeJobOptions;
  readonly #deeperAt: number[];
  readonly #blobView = new LastView();
  builder: TableBuilder;
  #started = false;
  /** The merge stands on an entry that is already dealt with. */
  #advance = false;
  /** What the current key has in common with the last one that was written. */
  #common = 0;
  /** Stripe of the newer version of the same key that was seen last; a sequence, or Infinity for the newest stripe. */
  #stripe = NO_STRIPE;
  /** Output tables hold keys from here on. */
  #outputStart = '';
  /** Entries read, entries dropped. */
  read = 0;
  dropped = 0;
  filtered = 0;

  constructor(options: MergeJobOptions) {
    this.#options = options;
    this.#deeperAt = options.deeper.map(() => 0);
    this.builder = new TableBuilder(options.cf, options.table(), options.out);
  }

  /** Deals with up to `entries` entries. May throw a miss of its source and is then called again. After `cut` the driver takes the builder and calls `nextOutput`. */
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
      // Before the next block has anything, which would have to be moved when these are written.
      if (newKey && this.builder.closeFullBlock() && this.builder.readyBytes >= STEP_OUTPUT_BYTES) break;
      this.#take(top, newKey);
      this.read++;
      this.#advance = true;
      if (this.builder.readyBytes + (this.#options.blobs?.pendingBytes ?? 0) >= STEP_OUTPUT_BYTES) break;
    }
    return 'more';
  }

  nextOutput(): void {
    this.builder = new TableBuilder(this.#options.cf, this.#options.table(), this.#options.out);
  }

  /** May throw a miss for a separated value: nothing that a second call would do again has happened then. */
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
    }
  }

  #add(top: MergeInput, kind: number, valueView: DataView, valueStart: number, valueEnd: number): void {
    const { keyView, keyStart, keyEnd, sequence } = top;
    this.builder.append(keyView, keyStart, keyEnd, this.#common, sequence, kind, valueView, valueStart, valueEnd);
    this.#common = WHOLE_KEY;
  }

  #filters(top: MergeInput): boolean {
    const { filter, snapshots } = this.#options;
    if (filter === undefined) return false;
    const newest = snapshots.length > 0 ? (snapshots[snapshots.length - 1] as number) : -1;
    const removable = filter.ignoreSnapshots || newest < top.sequence;
    const { keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd } = top;
    return filter.remove(keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd, removable) && removable;
  }

  /** The oldest snapshot that sees `sequence`, Infinity when only readers to come do. */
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

  /** Whether no deeper level can hold the current key. Keys come in order, so each level is walked once. */
  #nothingDeeper({ keyBytes, keyStart, keyEnd }: MergeInput): boolean {
    const { deeper, mayDropDeletions } = this.#options;
    if (!mayDropDeletions) return false;
    if (deeper.length === 0) return true;
    const key = latin1(keyBytes, keyStart, keyEnd);
    for (let i = 0; i < deeper.length; i++) {
      const files = deeper[i] as readonly KeyBounds[];
      let at = this.#deeperAt[i] as number;
      // An exclusive end that equals the key counts as holding it: a deletion kept too long harms nobody.
      while (at < files.length && (files[at] as KeyBounds).largest < key) at++;
      this.#deeperAt[i] = at;
      const file = files[at];
      if (file !== undefined && file.smallest <= key) return false;
    }
    return true;
  }

  /** Writes the range deletions of the current output, up to `end`: of each stripe the newest. */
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

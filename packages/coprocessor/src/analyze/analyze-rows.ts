/** ANALYZE with whole rows as samples, which TiDB has used since version 5.3. */

import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { CollationKey, collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag, decodeDatum } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import * as tipb from '@tessera/proto/tipb';
import { decodeString } from '../columns/decode.ts';
import { Vector } from '../columns/vector.ts';
import type { Executor } from '../executors/executor.ts';
import type { Batch } from '../expression/batch.ts';
import { bytesOfDatums } from './datums.ts';
import { HASH_PART_BYTES, HASH_UNITS, murmur3, murmur3Short } from './murmur3.ts';
import { FmSketch } from './sketches.ts';

const STEP_ROWS = 1024;
/** The string that is being hashed, and its sort key. */
const TEXT = new Vector('Bytes', 1);
const KEY = new CollationKey();

interface Sample {
  readonly weight: number;
  readonly row: readonly Uint8Array[];
}

/** A uniform sample of a fixed size. It keeps the rows with the largest random weights. */
class Reservoir {
  readonly #sizeMax: number;
  /** A min-heap ordered by weight. */
  readonly #samples: Sample[] = [];

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  accepts(weight: number): boolean {
    return this.#samples.length < this.#sizeMax || (this.#samples[0] as Sample).weight < weight;
  }

  /** Adds a sample that the reservoir accepts. Returns the sample that it replaces. */
  add(sample: Sample): Sample | undefined {
    const heap = this.#samples;
    if (heap.length < this.#sizeMax) {
      heap.push(sample);
      this.#rise(heap.length - 1);
      return undefined;
    }
    const lightest = heap[0] as Sample;

    heap[0] = sample;
    this.#sink();
    return lightest;
  }

  #swap(a: number, b: number): void {
    const heap = this.#samples;
    [heap[a], heap[b]] = [heap[b] as Sample, heap[a] as Sample];
  }

  #isLess(a: number, b: number): boolean {
    return (this.#samples[a] as Sample).weight < (this.#samples[b] as Sample).weight;
  }

  #rise(from: number): void {
    for (let at = from; at > 0; ) {
      const parent = (at - 1) >>> 1;
      if (!this.#isLess(at, parent)) return;
      this.#swap(at, parent);
      at = parent;
    }
  }

  #sink(): void {
    const { length } = this.#samples;
    for (let at = 0; ; ) {
      let child = 2 * at + 1;
      if (child >= length) return;
      if (child + 1 < length && this.#isLess(child + 1, child)) child++;
      if (!this.#isLess(child, at)) return;
      this.#swap(at, child);
      at = child;
    }
  }

  get samples(): readonly Sample[] {
    return this.#samples;
  }
}

/** The counters of one column or column group. */
interface Totals {
  nulls: number;
  bytes: number;
  readonly distinct: FmSketch;
}

export class AnalyzeRows {
  readonly #source: Executor;
  readonly #context: EvalContext;
  readonly #sampleRate: number;
  readonly #reservoir: Reservoir | undefined;
  readonly #chosen: Sample[] = [];
  readonly #columns: readonly Totals[];
  readonly #groups: readonly { readonly offsets: readonly number[]; readonly totals: Totals }[];
  #count = 0;
  /** The datums and the hashed keys of the current row. Column `i` is between the entries `i` and `i + 1` of `#ends`. */
  readonly #datums = new ByteSink();
  readonly #keys = new ByteSink();
  readonly #ends: { readonly bytes: Int32Array; readonly keys: Int32Array };
  readonly #joined = new ByteSink();

  constructor(request: tipb.AnalyzeColumnsReq, source: Executor, context: EvalContext) {
    const { sampleSize = 0, sampleRate = 0, sketchSize = 0, columnsInfo, columnGroups } = request;
    this.#source = source;
    this.#context = context;
    this.#sampleRate = sampleRate;
    this.#reservoir = sampleSize > 0 ? new Reservoir(sampleSize) : undefined;
    const none = (): Totals => ({ nulls: 0, bytes: 0, distinct: new FmSketch(sketchSize, context.budget) });
    const columns = columnsInfo.map(none);
    this.#columns = columns;
    this.#ends = { bytes: new Int32Array(columns.length + 1), keys: new Int32Array(columns.length + 1) };
    this.#groups = columnGroups.map(({ columnOffsets }) => {
      const offsets = columnOffsets.map(Number);
      const invalid = offsets.find((offset) => columns[offset] === undefined);
      if (invalid !== undefined) {
        throw new QueryError(
          `a column group refers to column ${invalid}, but the request has ${columns.length} columns`,
        );
      }
      // A group of one column shares the counters of that column.
      const totals = offsets.length === 1 ? columns[offsets[0] as number] : undefined;
      return { offsets, totals: totals ?? none() };
    });
  }

  /** Processes one batch. Returns the encoded response after the last batch, and otherwise undefined. */
  *step(): Work<Uint8Array | undefined> {
    const batch = yield* this.#source.nextBatch(STEP_ROWS);
    for (let i = 0; i < batch.rows.length; i++) yield* this.#add(batch, batch.rows[i] as number);
    batch.release();
    return batch.isLast ? this.#finish() : undefined;
  }

  // HOT
  *#add(batch: Batch, row: number): Work<void> {
    const { budget } = this.#context;
    const { bytes: datumEnds, keys: keyEnds } = this.#ends;
    const keys = this.#keys;
    const joined = this.#joined;
    this.#count++;
    this.#datums.clear();
    keys.clear();
    budget.scratchBytes = 0;
    for (let i = 0; i < this.#columns.length; i++) {
      const totals = this.#columns[i] as Totals;
      const isNull = this.#addColumn(batch, i, row);
      const start = keyEnds[i] as number;
      const size = (datumEnds[i + 1] as number) - (datumEnds[i] as number);
      budget.allocate(size + keys.length - start);
      if (isNull) totals.nulls++;
      else if (keys.length - start <= HASH_PART_BYTES)
        totals.distinct.insert(murmur3Short(keys.bytes, start, keys.length));
      else totals.distinct.insert(yield* murmur3(keys.bytes.subarray(start, keys.length), budget));
      totals.bytes += size - 1;
      if (budget.spend(HASH_UNITS + size)) yield;
    }
    for (const { offsets, totals } of this.#groups) {
      if (offsets.length === 1) continue;
      let size = 0;
      for (const i of offsets) size += (keyEnds[i + 1] as number) - (keyEnds[i] as number);
      budget.allocateValue(size);
      joined.clear();
      for (const i of offsets) {
        totals.bytes += (datumEnds[i + 1] as number) - (datumEnds[i] as number) - 1;
        joined.raw(keys.bytes, keyEnds[i], keyEnds[i + 1]);
      }
      if (size <= HASH_PART_BYTES) totals.distinct.insert(murmur3Short(joined.bytes, 0, size));
      else totals.distinct.insert(yield* murmur3(joined.bytes.subarray(0, size), budget));
      budget.scratchBytes -= size;
      if (budget.spend(HASH_UNITS + offsets.length + size)) yield;
    }
    this.#sample();
  }

  /** Appends the datum of a column, and what sketches hash for it: the sort key of a string, or else the datum. */
  #addColumn(batch: Batch, offset: number, row: number): boolean {
    const datums = this.#datums;
    const start = datums.length;
    batch.writeDatum(offset, row, this.#context, datums);
    const { bytes, length: end } = datums;
    const flag = bytes[start] as number;
    const type = batch.schema[offset] as FieldType;
    if (flag === DatumFlag.nil || !type.isString) this.#keys.raw(bytes, start, end);
    else {
      if (!decodeString(TEXT, 0, flag, bytes, start + 1, end)) {
        const text = decodeDatum(bytes.subarray(0, end), start, end, type, 'Bytes', this.#context) as Uint8Array;
        TEXT.setBytes(0, text, 0, text.length);
      }
      collationOf(type).buildKey(
        TEXT.sources[0] as Uint8Array,
        TEXT.starts[0] as number,
        TEXT.ends[0] as number,
        KEY,
        true,
      );
      this.#keys.raw(KEY.bytes, KEY.start, KEY.end);
    }
    this.#ends.bytes[offset + 1] = end;
    this.#ends.keys[offset + 1] = this.#keys.length;
    return flag === DatumFlag.nil;
  }

  #sample(): void {
    const { randomU32, budget } = this.#context.config;
    const reservoir = this.#reservoir;
    const weight = reservoir === undefined ? 0 : (randomU32() >>> 11) * 2 ** 32 + randomU32();
    if (reservoir === undefined ? !(randomU32() / 2 ** 32 < this.#sampleRate) : !reservoir.accepts(weight)) return;
    const ends = this.#ends.bytes;
    const row = this.#columns.map((_, i) => this.#datums.bytes.slice(ends[i], ends[i + 1]));
    const discarded = reservoir?.add({ weight, row });
    if (reservoir === undefined) this.#chosen.push({ weight, row });
    budget.hold(bytesOfDatums(row) - (discarded === undefined ? 0 : bytesOfDatums(discarded.row)));
    budget.spend(ITEM_UNITS * row.length);
  }

  #finish(): Uint8Array {
    const all = [...this.#columns, ...this.#groups.map(({ totals }) => totals)];
    // Groups of one column repeat that column's sketch, so the response can be much larger than the state.
    checkLimit(
      'analyzeCounters',
      all.reduce((entries, { distinct }) => entries + distinct.size, 0),
    );
    const samples = this.#reservoir?.samples ?? this.#chosen;
    return tipb.AnalyzeColumnsResp.encode({
      rowCollector: {
        count: this.#count,
        nullCounts: all.map(({ nulls }) => nulls),
        totalSize: all.map(({ bytes }) => bytes),
        fmSketch: all.map(({ distinct }) => distinct.toMessage()),
        samples: samples.map(({ weight, row }) => ({ row, weight: weight === 0 ? undefined : weight })),
      },
    });
  }
}

/** ANALYZE with whole rows as samples, which TiDB has used since version 5.3. */

import { Heap } from '@tessera/base';
import { ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { type Collation, CollationKey, collationOf } from '@tessera/datum/collation';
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
import { HASH_PART_BYTES, HASH_UNITS, murmur3, murmur3Short } from './murmur3.ts';
import { FmSketch } from './sketches.ts';

const STEP_ROWS = 1024;
/** The string that is being hashed, and its sort key. */
const TEXT = new Vector('Bytes', 1);
const KEY = new CollationKey();
/** The tags of `AnalyzeColumnsResp.row_collector` and of both `RowSampleCollector.samples` and `RowSample.row`. */
const COLLECTOR_TAG = (3 << 3) | 2;
const FIRST_TAG = (1 << 3) | 2;
const SAMPLE_HEADER_BYTES = 6;

interface Sample {
  readonly weight: number;
  /** A `RowSample`. A datum with an array of its own would cost the garbage collector more than reading its row. */
  readonly encoded: Uint8Array;
}

/** A uniform sample of a fixed size. It keeps the rows with the largest random weights. */
class Reservoir {
  readonly #sizeMax: number;
  readonly #heap = new Heap<Sample>((a, b) => a.weight < b.weight);

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  accepts(weight: number): boolean {
    return this.#heap.size < this.#sizeMax || (this.#heap.peek() as Sample).weight < weight;
  }

  /** Adds a sample that the reservoir accepts. Returns the sample that it replaces. */
  add(sample: Sample): Sample | undefined {
    const lightest = this.#heap.size < this.#sizeMax ? undefined : this.#heap.pop();
    this.#heap.push(sample);
    return lightest;
  }

  get samples(): readonly Sample[] {
    return this.#heap.items;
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
  /** The encoded samples. Without a reservoir, a row is final as soon as it is chosen. */
  readonly #samples = new ByteSink();
  readonly #columns: readonly Totals[];
  readonly #groups: readonly { readonly offsets: readonly number[]; readonly totals: Totals }[];
  /** By column: the collation of a string once it is known, and whether a group of several columns needs the key. */
  readonly #collations: (Collation | undefined)[];
  readonly #isString: readonly boolean[];
  readonly #isJoined: boolean[];
  #count = 0;
  /** The datums of the current row, and the keys of joined columns. Column `i` is between the entries `i` and `i + 1` of `#ends`. */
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
    this.#collations = columns.map(() => undefined);
    this.#isString = source.schema.map(({ isString }) => isString);
    this.#isJoined = columns.map(() => false);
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
      if (totals === undefined) for (const offset of offsets) this.#isJoined[offset] = true;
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
      const { bytes, start, end } = KEY;
      const size = (datumEnds[i + 1] as number) - (datumEnds[i] as number);
      budget.allocate(size + end - start);
      if (this.#isJoined[i] === true) keys.raw(bytes, start, end);
      keyEnds[i + 1] = keys.length;
      if (isNull) totals.nulls++;
      else if (end - start <= HASH_PART_BYTES) totals.distinct.insert(murmur3Short(bytes, start, end));
      // Other requests use the shared key while this one yields.
      else totals.distinct.insert(yield* murmur3(bytes.slice(start, end), budget));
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

  /**
   * Appends the datum of a column, and sets {@link KEY} to what sketches hash for it: the sort key of a string, or else the
   * datum. Returns whether it is NULL.
   */
  #addColumn(batch: Batch, offset: number, row: number): boolean {
    const datums = this.#datums;
    const start = datums.length;
    batch.writeDatum(offset, row, this.#context, datums);
    const { bytes, length: end } = datums;
    const flag = bytes[start] as number;
    this.#ends.bytes[offset + 1] = end;
    if (flag === DatumFlag.nil || this.#isString[offset] !== true) {
      KEY.view(bytes, start, end);
      return flag === DatumFlag.nil;
    }
    const type = batch.schema[offset] as FieldType;
    if (!decodeString(TEXT, 0, flag, bytes, start + 1, end)) {
      const text = decodeDatum(bytes.subarray(0, end), start, end, type, 'Bytes', this.#context) as Uint8Array;
      TEXT.setBytes(0, text, 0, text.length);
    }
    const collation = (this.#collations[offset] ??= collationOf(type));
    collation.buildKey(TEXT.sources[0] as Uint8Array, TEXT.starts[0] as number, TEXT.ends[0] as number, KEY, true);
    return false;
  }

  #sample(): void {
    const { randomU32, budget } = this.#context.config;
    const reservoir = this.#reservoir;
    const weight = reservoir === undefined ? 0 : (randomU32() >>> 11) * 2 ** 32 + randomU32();
    if (reservoir === undefined ? !(randomU32() / 2 ** 32 < this.#sampleRate) : !reservoir.accepts(weight)) return;
    const ends = this.#ends.bytes;
    const row = this.#joined.clear();
    for (let i = 0; i < this.#columns.length; i++)
      writeField(row, this.#datums.bytes, ends[i] as number, ends[i + 1] as number);
    budget.spend(ITEM_UNITS * this.#columns.length);
    if (reservoir === undefined) {
      // The sink doubles its capacity, and is copied into the response.
      budget.hold(3 * (SAMPLE_HEADER_BYTES + row.length));
      writeField(this.#samples, row.bytes, 0, row.length);
      return;
    }
    if (weight !== 0) row.raw(tipb.RowSample.encode({ weight }));
    const encoded = row.take();
    const discarded = reservoir.add({ weight, encoded });
    budget.hold(bytesOf(encoded) - (discarded === undefined ? 0 : bytesOf(discarded.encoded)));
  }

  #finish(): Uint8Array {
    const all = [...this.#columns, ...this.#groups.map(({ totals }) => totals)];
    // Groups of one column repeat that column's sketch, so the response can be much larger than the state.
    checkLimit(
      'analyzeCounters',
      all.reduce((entries, { distinct }) => entries + distinct.size, 0),
    );
    const out = this.#samples;
    for (const { encoded } of this.#reservoir?.samples ?? []) writeField(out, encoded, 0, encoded.length);
    const counters = {
      count: this.#count,
      nullCounts: all.map(({ nulls }) => nulls),
      totalSize: all.map(({ bytes }) => bytes),
      fmSketch: all.map(({ distinct }) => distinct.toMessage()),
    };
    const rest = tipb.RowSampleCollector.encode(counters);
    const response = new ByteSink(SAMPLE_HEADER_BYTES + out.length + rest.length);
    response.u8(COLLECTOR_TAG);
    response.varU32(out.length + rest.length);
    response.raw(out.bytes, 0, out.length);
    response.raw(rest);
    return response.bytes.subarray(0, response.length);
  }
}

function writeField(out: ByteSink, bytes: Uint8Array, start: number, end: number): void {
  out.u8(FIRST_TAG);
  out.varU32(end - start);
  out.raw(bytes, start, end);
}

/** The memory of a sample, which is copied into the response. */
const bytesOf = (encoded: Uint8Array): number => 2 * OBJECT_BYTES + 4 * encoded.length;

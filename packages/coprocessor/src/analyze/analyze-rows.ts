/** ANALYZE with whole rows as samples, which TiDB has used since version 5.3. */

import type { Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { joinBytes } from '@tessera/datum/value-writer';
import * as tipb from '@tessera/proto/tipb';
import type { Executor } from '../executors/executor.ts';
import { bytesOfDatums, datumsOf, isNull, sortKeyOf } from './datums.ts';
import { murmur3 } from './murmur3.ts';
import { FmSketch } from './sketches.ts';

const STEP_ROWS = 1024;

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

  /** Returns the sample that is discarded, which may be the new one. */
  add(sample: Sample): Sample | undefined {
    const heap = this.#samples;
    if (heap.length < this.#sizeMax) {
      heap.push(sample);
      this.#rise(heap.length - 1);
      return undefined;
    }
    const lightest = heap[0] as Sample;
    if (lightest.weight >= sample.weight) return sample;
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

  constructor(request: tipb.AnalyzeColumnsReq, source: Executor, context: EvalContext) {
    const { sampleSize = 0, sampleRate = 0, sketchSize = 0, columnsInfo, columnGroups } = request;
    this.#source = source;
    this.#context = context;
    this.#sampleRate = sampleRate;
    this.#reservoir = sampleSize > 0 ? new Reservoir(sampleSize) : undefined;
    const none = (): Totals => ({ nulls: 0, bytes: 0, distinct: new FmSketch(sketchSize, context.budget) });
    const columns = columnsInfo.map(none);
    this.#columns = columns;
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
    for (const row of batch.rows) {
      this.#context.budget.scratchBytes = 0;
      yield* this.#add(yield* datumsOf(batch, row, this.#context), batch.schema);
    }
    return batch.isLast ? this.#finish() : undefined;
  }

  *#add(row: readonly Uint8Array[], schema: readonly FieldType[]): Work<void> {
    const { budget } = this.#context;
    this.#count++;
    const keys: Uint8Array[] = [];
    for (const [i, datum] of row.entries()) {
      const key = sortKeyOf(datum, schema[i] as FieldType, this.#context) ?? datum;
      keys.push(key);
      budget.allocate(key.length);
      if (budget.spend(datum.length)) yield;
    }
    for (const { offsets, totals } of this.#groups) {
      if (offsets.length === 1) continue;
      for (const i of offsets) totals.bytes += (row[i] as Uint8Array).length - 1;
      const joined = joinBytes(
        offsets.map((i) => keys[i] as Uint8Array),
        budget,
      );
      totals.distinct.insert(yield* murmur3(joined, budget));
      budget.scratchBytes -= joined.length;
    }
    for (const [i, totals] of this.#columns.entries()) {
      if (isNull(row[i] as Uint8Array)) {
        totals.nulls++;
        continue;
      }
      totals.distinct.insert(yield* murmur3(keys[i] as Uint8Array, budget));
      totals.bytes += (row[i] as Uint8Array).length - 1;
    }
    this.#sample(row);
  }

  #sample(row: readonly Uint8Array[]): void {
    const { randomU32, budget } = this.#context.config;
    if (this.#reservoir === undefined) {
      if (!(randomU32() / 2 ** 32 < this.#sampleRate)) return;
      budget.hold(bytesOfDatums(row));
      this.#chosen.push({ weight: 0, row });
      return;
    }
    const weight = (randomU32() >>> 11) * 2 ** 32 + randomU32();
    const discarded = this.#reservoir.add({ weight, row });
    budget.hold(bytesOfDatums(row) - (discarded === undefined ? 0 : bytesOfDatums(discarded.row)));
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

/** ANALYZE for columns: a sample of each column's values, and sketches of all its values. */

import { must } from '@tessera/base';
import { type Budget, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import type { Executor } from '../executors/executor.ts';
import { HandleStatistics } from './analyze-index.ts';
import { datumsOf, isNull, sketchedDatum } from './datums.ts';
import { Histogram } from './histogram.ts';
import { murmur3 } from './murmur3.ts';
import { CmSketch, FmSketch } from './sketches.ts';

const STEP_ROWS = 1024;

/** Returns a uniformly distributed integer in [0, count). */
function below(count: number, { config: { randomU32 } }: EvalContext): number {
  return Math.floor((randomU32() / 2 ** 32) * count);
}

class ColumnSample {
  readonly #sizeMax: number;
  readonly #distinct: FmSketch;
  readonly #counts: CmSketch | undefined;
  readonly #samples: Uint8Array[] = [];
  #nulls = 0;
  #count = 0;
  #bytes = 0;

  constructor(request: tipb.AnalyzeColumnsReq, budget: Budget) {
    this.#sizeMax = request.sampleSize ?? 0;
    this.#distinct = new FmSketch(request.sketchSize ?? 0, budget);
    this.#counts = CmSketch.of(request, budget);
  }

  *add(datum: Uint8Array, context: EvalContext): Work<void> {
    const { budget } = context;
    if (isNull(datum)) {
      this.#nulls++;
      return;
    }
    this.#count++;
    const hash = yield* murmur3(datum, budget);
    this.#distinct.insert(hash);
    this.#counts?.insert(hash);
    this.#bytes += datum.length - 1;
    if (this.#samples.length < this.#sizeMax) {
      budget.hold(OBJECT_BYTES + datum.length);
      this.#samples.push(datum);
    } else if (below(this.#count, context) < this.#sizeMax) {
      const replaced = below(this.#sizeMax, context);
      budget.hold(datum.length - (this.#samples[replaced] as Uint8Array).length);
      this.#samples[replaced] = datum;
    }
  }

  toMessage(): tipb.SampleCollectorInit {
    return {
      nullCount: this.#nulls,
      count: this.#count,
      totalSize: this.#bytes,
      samples: this.#samples,
      fmSketch: this.#distinct.toMessage(),
      cmSketch: this.#counts?.toMessage(),
    };
  }
}

/** Collects statistics for columns and for the primary key, which is either an integer first column or clustered. */
export class AnalyzeColumns {
  readonly #source: Executor;
  readonly #context: EvalContext;
  readonly #columns: readonly ColumnSample[];
  readonly #handle: Histogram;
  readonly #hasIntHandle: boolean;
  readonly #primaryColumns: number;
  readonly #primary: HandleStatistics | undefined;

  constructor(request: tipb.AnalyzeColumnsReq, isMixed: boolean, source: Executor, context: EvalContext) {
    this.#source = source;
    this.#context = context;
    this.#hasIntHandle = must(request.columnsInfo[0], 'a scan has columns').pkHandle === true;
    const columns = request.columnsInfo.slice(this.#hasIntHandle ? 1 : 0);
    this.#columns = columns.map(() => new ColumnSample(request, context.budget));
    this.#handle = new Histogram(request.bucketSize ?? 0, context.budget);
    this.#primaryColumns = request.primaryColumnIds.length;
    this.#primary = isMixed ? new HandleStatistics(request, context) : undefined;
  }

  /** Processes one batch. Returns the encoded response after the last batch, and otherwise undefined. */
  *step(): Work<Uint8Array | undefined> {
    const batch = yield* this.#source.nextBatch(STEP_ROWS);
    const types = batch.schema.slice(this.#hasIntHandle ? 1 : 0);
    for (const row of batch.rows) {
      this.#context.budget.scratchBytes = 0;
      const datums = yield* datumsOf(batch, row, this.#context);
      if (this.#hasIntHandle) this.#handle.append(must(datums.shift(), 'the handle'));
      if (this.#primary !== undefined) yield* this.#primary.add(datums.slice(0, this.#primaryColumns));
      for (const [i, column] of this.#columns.entries()) {
        const datum = sketchedDatum(datums[i] as Uint8Array, types[i] as FieldType, this.#context);
        yield* column.add(datum, this.#context);
      }
    }
    batch.release();
    return batch.isLast ? yield* this.#finish() : undefined;
  }

  *#finish(): Work<Uint8Array> {
    const collectors: tipb.SampleCollectorInit[] = [];
    for (const column of this.#columns) {
      collectors.push(column.toMessage());
      if (this.#context.budget.spend(0)) yield;
    }
    const columnsResp = { collectors, pkHist: this.#handle.toMessage() };
    if (this.#primary === undefined) return tipb.AnalyzeColumnsResp.encode(columnsResp);
    return tipb.AnalyzeMixedResp.encode({ columnsResp, indexResp: this.#primary.result() });
  }
}

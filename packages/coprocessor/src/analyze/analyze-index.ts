/** ANALYZE for an index or a clustered primary key. It reads the keys in order. */

import { compareBytes, equalBytes, Heap } from '@tessera/base';
import { type Budget, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { copyRange } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { datumEnd } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import { joinBytes } from '@tessera/datum/value-writer';
import * as tipb from '@tessera/proto/tipb';
import type { RowReader } from '../executors/range-scanner.ts';
import { handleStart, indexColumnsStart } from '../executors/table-keys.ts';
import type { RowTask } from '../row-task.ts';
import { Histogram } from './histogram.ts';
import { type Hash128, murmur3 } from './murmur3.ts';
import { CmSketch, FmSketch } from './sketches.ts';

interface Frequent {
  readonly data: Uint8Array;
  readonly hash: Hash128;
  count: number;
}

export class AnalyzeIndex implements RowTask {
  readonly #request: tipb.AnalyzeIndexReq;
  readonly #isHandle: boolean;
  readonly #hasTopN: boolean;
  readonly #histogram: Histogram;
  readonly #counts: CmSketch | undefined;
  readonly #distinct: FmSketch;
  #current: Frequent | undefined;
  /** The top of the heap is the least frequent value. */
  readonly #frequent = new Heap<Frequent>((a, b) => (a.count - b.count || compareBytes(a.data, b.data)) < 0);
  readonly #budget: Budget;

  constructor(request: tipb.AnalyzeIndexReq, isHandle: boolean, budget: Budget) {
    const { version = 1, bucketSize = 0, sketchSize = 0 } = request;
    this.#budget = budget;
    if (version !== 1 && version !== 2) throw new QueryError(`Unknown analyze version: ${version}`);
    this.#request = request;
    this.#isHandle = isHandle;
    this.#hasTopN = version === 2;
    this.#histogram = new Histogram(bucketSize, budget, version === 2);
    this.#counts = CmSketch.of(request, budget);
    this.#distinct = new FmSketch(sketchSize, budget);
  }

  *add({ key }: RowReader): Work<void> {
    const budget = this.#budget;
    const start = this.#isHandle ? handleStart(key) : indexColumnsStart(key);
    const ends: number[] = [];
    let end = start;
    for (let i = 0; i < (this.#request.numColumns ?? 0); i++) {
      if (end === key.length) throw new QueryError(`${i}th column is missing in datum buffer`);
      end = datumEnd(key, end);
      ends.push(end - start);
    }
    const data = new Uint8Array(end - start);
    copyRange(key, start, end, data, 0);
    const hash = yield* murmur3(data, budget);
    for (const length of ends)
      this.#counts?.insert(length === data.length ? hash : yield* murmur3(data, budget, length));
    this.#distinct.insert(hash);
    this.#histogram.append(data);
    if (!this.#hasTopN) return;
    if (this.#current !== undefined && equalBytes(this.#current.data, data)) this.#current.count++;
    else {
      this.#finishValue();
      this.#current = { data, hash, count: 1 };
    }
  }

  #finishValue(): void {
    if (this.#current === undefined) return;
    this.#frequent.push(this.#current);
    const evicted = this.#frequent.size > (this.#request.topNSize ?? 0) ? this.#frequent.pop() : undefined;
    this.#budget.hold(this.#current.data.length + (evicted === undefined ? 3 * OBJECT_BYTES : -evicted.data.length));
  }

  finish(): Uint8Array {
    return tipb.AnalyzeIndexResp.encode(this.result());
  }

  result(): tipb.AnalyzeIndexRespInit {
    this.#finishValue();
    const frequent = Array.from({ length: this.#frequent.size }, () => this.#frequent.pop() as Frequent);
    for (const { data, hash, count } of frequent.reverse()) this.#counts?.moveToTopN(data, hash, count);
    return {
      hist: this.#histogram.toMessage(),
      cms: this.#counts?.toMessage(),
      collector: { fmSketch: this.#distinct.toMessage() },
    };
  }
}

/** Collects index statistics for a clustered primary key whose columns are read from rows. */
export class HandleStatistics {
  readonly #histogram: Histogram;
  readonly #counts: CmSketch | undefined;
  readonly #distinct: FmSketch;

  readonly #context: EvalContext;

  constructor(request: tipb.AnalyzeColumnsReq, context: EvalContext) {
    const { bucketSize = 0, sketchSize = 0 } = request;
    const { budget } = context;
    this.#context = context;
    this.#histogram = new Histogram(bucketSize, budget);
    this.#counts = CmSketch.of(request, budget);
    this.#distinct = new FmSketch(sketchSize, budget);
  }

  *add(datums: readonly Uint8Array[]): Work<void> {
    const { budget } = this.#context;
    const data = joinBytes(datums, budget);
    let end = 0;
    for (const { length } of datums) {
      end += length;
      this.#counts?.insert(yield* murmur3(data, budget, end));
    }
    const hash = yield* murmur3(data, budget);
    this.#distinct.insert(hash);
    this.#histogram.append(data);
  }

  result(): tipb.AnalyzeIndexRespInit {
    return {
      hist: this.#histogram.toMessage(),
      cms: this.#counts?.toMessage(),
      collector: { fmSketch: this.#distinct.toMessage() },
    };
  }
}

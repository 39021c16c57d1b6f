/**
 * Runs a plan for `CoprocessorStream`. The result is a sequence of messages that the caller sends as they are produced.
 */

import { sliced, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { EvaluationError, QueryError } from '@tessera/datum/eval-error';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { type DagOptions, openDag, shownWarnings } from './dag.ts';

/** TiKV's `server.end-point-stream-batch-row-limit`. */
const MESSAGE_ROWS = 128;

export interface StreamMessage {
  /** An encoded `StreamResponse`. */
  readonly data: Uint8Array;
  /** The key range that this message covers. */
  readonly range: KeyRange | undefined;
}

export interface StreamStep {
  readonly message?: StreamMessage | undefined;
  readonly isLast: boolean;
}

export class DagStream {
  readonly #open: ReturnType<typeof openDag>;
  readonly #rowsData = new ByteSink();
  readonly #slice: () => StreamStep | undefined;
  #rows = 0;

  /** Throws {@link QueryError} if the request is invalid. */
  constructor(data: Uint8Array, options: DagOptions) {
    this.#open = openDag(data, options);
    this.#slice = sliced(this.#open.context.budget, () => this.#batch());
    if (this.#open.plan.lookUps.size > 0) {
      throw new QueryError('Intermediate result is not supported in streaming request');
    }
  }

  /** Runs one time slice. If the reader throws a cache miss, the caller loads the data and calls this again. */
  step(): StreamStep {
    try {
      return this.#slice() ?? { isLast: false };
    } catch (thrown) {
      if (!(thrown instanceof EvaluationError)) throw thrown;
      const error = { code: thrown.number, msg: thrown.reason };
      return { message: { data: tipb.StreamResponse.encode({ error }), range: undefined }, isLast: true };
    }
  }

  *#batch(): Work<StreamStep> {
    const { plan, request, encoding } = this.#open;
    const batch = yield* plan.root.nextBatch(MESSAGE_ROWS - this.#rows);
    if (batch.rows.length > 0) yield* batch.writeDatums(request.outputOffsets, encoding, this.#rowsData);
    this.#rows += batch.rows.length;
    batch.release();
    const { isLast } = batch;
    if (!isLast && this.#rows < MESSAGE_ROWS) return { isLast };
    return { message: this.#rows > 0 || !isLast ? this.#message() : undefined, isLast };
  }

  #message(): StreamMessage {
    const { plan, context } = this.#open;
    const response: tipb.StreamResponseInit = {
      data: tipb.Chunk.encode({ rowsData: this.#rowsData.take() }),
      outputCounts: plan.scanner.takeRowCounts(),
      warnings: shownWarnings(context),
      warningCount: context.warningCount,
    };
    context.takeWarnings();
    context.warningCount = 0;
    context.budget.hold(-this.#rowsData.length);
    this.#rowsData.clear();
    this.#rows = 0;
    return { data: tipb.StreamResponse.encode(response), range: plan.scanner.takeRange() };
  }
}

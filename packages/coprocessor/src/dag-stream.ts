/** Runs a plan and answers in messages of some rows each, which the caller sends as they come: `CoprocessorStream`. */

import * as tipb from '@tessera/proto/tipb';
import { sliced, type Work } from './budget.ts';
import { type DagOptions, openDag, shownWarnings } from './dag.ts';
import { ByteSink } from './data/byte-sink.ts';
import { EvaluationError, QueryError } from './eval-error.ts';
import type { KeyRange } from './executors/range-scanner.ts';

/** TiKV's `server.end-point-stream-batch-row-limit`. */
const MESSAGE_ROWS = 128;

export interface StreamMessage {
  /** A `StreamResponse`. */
  readonly data: Uint8Array;
  /** What it has covered. */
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

  /** Throws {@link QueryError} when the request is none that can run. */
  constructor(data: Uint8Array, options: DagOptions) {
    this.#open = openDag(data, options);
    this.#slice = sliced(this.#open.context.budget, () => this.#batch());
    if (this.#open.plan.lookUps.size > 0) {
      throw new QueryError('Intermediate result is not supported in streaming request');
    }
  }

  /** Runs a batch. A miss of the reader passes through, and the step is then repeated. */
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

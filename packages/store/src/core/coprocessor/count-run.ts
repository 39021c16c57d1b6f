/** Serves a request that has `counts_up_to`, with the response that its plan or checksum would have. */
import { type CoprocessorResult, type CoprocessorRun, countResponse, RequestType } from '@tessera/coprocessor';
import type { EngineSnapshot } from '@tessera/engine';
import type * as coprocessor from '@tessera/proto/coprocessor';
import { mvcc } from '@tessera/storage';

export class CountRun implements CoprocessorRun {
  readonly alsoReads = [];
  readonly counter: mvcc.RowCounter;
  readonly #type: number;

  constructor({ tp, ranges, countsUpTo }: coprocessor.Request, data: EngineSnapshot, view: mvcc.ReadView) {
    this.counter = new mvcc.RowCounter(data, view, ranges, countsUpTo, tp === RequestType.checksum);
    this.#type = tp;
  }

  step(): CoprocessorResult | undefined {
    return this.counter.step() ? { data: countResponse(this.#type, this.counter) } : undefined;
  }
}

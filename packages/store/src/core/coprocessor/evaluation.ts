/** Evaluates one coprocessor request over a snapshot, a time slice at a time. The event loop and the readers both use it. */
import { encodeBytes } from '@tessera/codec';
import {
  type CoprocessorResult,
  type CoprocessorRun,
  LimitError,
  openRequest,
  openStream,
  QueryError,
  type StreamStep,
} from '@tessera/coprocessor';
import type { EngineSnapshot } from '@tessera/engine';
import type { Clock, Random } from '@tessera/env';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import { keyInRegion, mvcc } from '@tessera/storage';
import { CountRun } from './count-run.ts';
import { quotaExceeded } from './memory-quota.ts';

type Response = coprocessor.ResponseInit;

/** The fixed memory charge of an open plan, which covers small allocations. */
const PLAN_BYTES = 64 * 1024;
const END: CoprocessorResult = { data: new Uint8Array(0) };

/** Other requests hold the memory that this one needs. The client retries later. */
class QuotaBusy extends Error {}

export function failed(error: KeyErrorInit): Response {
  return error.locked === undefined
    ? { otherError: error.abort ?? error.retryable ?? 'the coprocessor could not read the region' }
    : { locked: error.locked };
}

export const requestBytes = ({ data }: coprocessor.Request): number => PLAN_BYTES + data.length;

/** Converts an expected exception to a response. Any other exception is rethrown. */
export function rejection(thrown: unknown): Response {
  if (thrown instanceof QuotaBusy) return quotaExceeded();
  if (thrown instanceof QueryError) return { otherError: thrown.message };
  throw thrown;
}

/** Returns the exception that ends a request whose reservation of `bytes` was denied. */
export function denial(bytes: number, quotaBytes: number): Error {
  if (bytes <= quotaBytes) return new QuotaBusy();
  return new LimitError(
    `coprocessor limit exceeded: the request needs at least ${bytes} bytes, which exceeds the memory quota of ${quotaBytes} bytes (server.end-point-memory-quota); use paging, process fewer rows, or raise the quota`,
  );
}

/** Receives the messages of a stream. */
export interface StreamSink {
  send(response: Response): void;
  /** Whether the client has closed the stream. */
  readonly closed: boolean;
  /** Resolves when the client has consumed the sent messages. It is undefined if the stream is writable. */
  readonly drained: Promise<void> | undefined;
}

/** Sends messages as they are produced. Its result marks the end of the stream. */
class StreamRun implements CoprocessorRun {
  readonly alsoReads = [];
  readonly #sink: StreamSink;
  readonly #stream: { step(): StreamStep };
  #message: StreamStep['message'];

  constructor(sink: StreamSink, stream: { step(): StreamStep }) {
    this.#sink = sink;
    this.#stream = stream;
  }

  step(): CoprocessorResult | undefined {
    if (this.#sink.closed) return END;
    const { message, isLast } = this.#stream.step();
    this.#message = message;
    return isLast ? END : undefined;
  }

  /** Call this after the read statistics have been updated, because the message includes them. */
  send(): void {
    if (this.#message !== undefined) this.#sink.send(this.#message);
    this.#message = undefined;
  }
}

export interface EvaluationPorts {
  readonly clock: Clock;
  readonly random: Random;
  /** Called with the name of each executor of a plan that is opened. */
  readonly runs?: ((step: string) => void) | undefined;
}

export type Outcome =
  | { readonly kind: 'failure'; readonly response: Response }
  | { readonly kind: 'result'; readonly result: CoprocessorResult; readonly canBeCached: boolean };

export class Evaluation {
  readonly rows: mvcc.MvccRows;
  readonly run: CoprocessorRun;

  /** `reserve` sets the memory of the request, or throws a {@link denial}. With a `sink`, the response is streamed to it. */
  constructor(
    request: coprocessor.Request,
    { data: snapshot, region }: { readonly data: EngineSnapshot; readonly region: Region },
    { clock, random, runs }: EvaluationPorts,
    reserve: (bytes: number) => void,
    sink?: StreamSink,
  ) {
    const view = mvcc.readViewOf(request.context, request.startTs);
    if (request.countsUpTo > 0 && request.maxKeysRead === 0 && sink === undefined) {
      const run = new CountRun(request, snapshot, view);
      [this.rows, this.run] = [run.counter.cursor, run];
      return;
    }
    this.rows = new mvcc.MvccRows(snapshot, view);
    if (request.isCacheEnabled) this.rows.needHoldsForLater();
    // A replica or stale read has checked only the request's ranges for locks, so it must not look up other rows.
    const looksUp = request.context?.replicaRead !== true && request.context?.staleRead !== true;
    const options = {
      reserve: (usedBytes: number) => reserve(requestBytes(request) + usedBytes),
      holds: looksUp ? (key: Uint8Array) => keyInRegion(encodeBytes(key), region) : undefined,
      ranges: request.ranges,
      reader: this.rows,
      pagingSize: sink === undefined ? request.pagingSize : 0,
      pageBytes: request.pagingSizeBytes,
      maxKeysRead: request.maxKeysRead,
      ports: {
        nowMs: () => clock.wallMs(),
        randomU32: () => random.u32(),
        monotonicMs: () => clock.monotonicMs(),
        runs,
      },
    };
    const { tp, data } = request;
    this.run = sink === undefined ? openRequest(tp, data, options) : new StreamRun(sink, openStream(tp, data, options));
  }

  /** Runs one time slice, and returns undefined if more work remains. After a `BlockMiss`, call it again. */
  step(): Outcome | undefined {
    try {
      const result = this.run.step();
      if (result === undefined) return undefined;
      // A row that was looked up can change without a change to the index.
      const canBeCached = this.rows.holdsForLater && this.run.alsoReads.length === 0 && result.hasReadTooMany !== true;
      return { kind: 'result', result, canBeCached };
    } catch (thrown) {
      const response = thrown instanceof mvcc.BlockedRead ? failed(mvcc.keyErrorOf(thrown.failure)) : rejection(thrown);
      return { kind: 'failure', response };
    }
  }

  /** Sends the message that the last step of a stream has produced. */
  send(): void {
    if (this.run instanceof StreamRun) this.run.send();
  }
}

/**
 * The two observers of a handle's calls: the `tessera-kv` channel of `node:diagnostics_channel`, and the tracer of the option
 * `tracing`, which `opentelemetry.ts` implements. Without either, a call pays two comparisons.
 */

import { tracingChannel } from 'node:diagnostics_channel';
import type { Claimed, KeyPart } from '@tessera/kv-format';

/** The context of the events on the `tessera-kv` tracing channel of `node:diagnostics_channel`. */
export interface Span {
  /** The name of the operation, such as `get`, `transaction` or `queue.enqueue`. */
  readonly operation: string;
  /** The key, prefix, lock name or queue name, if the operation has exactly one. */
  readonly key?: readonly KeyPart[] | undefined;
}

/** Ends a span. `failure` is present if the call has failed. */
export type EndSpan = (failure?: { readonly error: unknown }) => void;

export interface Tracer {
  /** Runs `work` in a new span. The span of a delivered `job` continues the trace of its producer. */
  run<T>(span: Span, work: () => Promise<T>, job?: Claimed): Promise<T>;
  /** Called when the transaction of a running span begins an attempt. */
  noteAttempt(span: Span): void;
  /** Returns the headers that continue the trace of a running span in a consumer, or undefined if there are none. */
  headersOf(span: Span): Record<string, string> | undefined;
  /** Adds the ID of a job to a running span. For a delivery, it also links the span of the producer. */
  noteJob(span: Span, job: string | Claimed): void;
  /** Starts the span of a call on a table at an earlier result of `nowMs`. */
  startTableCall(table: string, method: string, startMs: number): EndSpan;
  nowMs(): number;
}

const channel = tracingChannel<Span>('tessera-kv');

/** HOT */
export function traced<T>(tracer: Tracer | undefined, span: Span, work: () => Promise<T>, job?: Claimed): Promise<T> {
  if (tracer !== undefined) return tracer.run(span, () => traced(undefined, span, work), job);
  return channel.hasSubscribers ? channel.tracePromise(work, span) : work();
}

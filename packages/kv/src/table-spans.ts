/**
 * Gives the calls of a table their spans, without the table's knowledge. The mark of a table passes to the views, queries and
 * iterators that its methods return. A method that returns a promise gets a span, and so does an iteration as a whole.
 */

import { types } from 'node:util';
import { must } from '@tessera/base';
import type { EndSpan, Tracer } from './tracing.ts';

interface Mark {
  readonly tracer: Tracer;
  readonly table: string;
  /** Present on an iterator. `end` is set when the iteration begins. */
  readonly iteration?: { readonly method: string; end?: EndSpan };
}

/** It is created for the first table that is traced, so that other programs look nothing up. */
let marks: WeakMap<object, Mark> | undefined;
/** Whether a traced method is running. The calls that it makes are its own business. */
let isInCall = false;

export function traceTable(handle: object, tracer: Tracer, table: string): void {
  (marks ??= new WeakMap()).set(handle, { tracer, table });
}

/** HOT */
export function isTraced(self: unknown): self is object {
  return marks !== undefined && !isInCall && marks.has(self as object);
}

export function callTraced(self: object, name: string | symbol, call: () => unknown): unknown {
  const { tracer, table, iteration } = must(marks?.get(self), 'the object is traced');
  const method = typeof name === 'string' ? name : 'iterate';
  const startMs = tracer.nowMs();
  let result: unknown;
  try {
    isInCall = true;
    result = call();
  } finally {
    isInCall = false;
  }
  if (!types.isPromise(result)) {
    // A watch has no end.
    if (typeof result !== 'object' || result === null || result === self || method === 'watch') return result;
    marks?.set(result, { tracer, table, ...('next' in result && { iteration: { method } }) });
    return result;
  }
  const end =
    iteration === undefined
      ? tracer.startTableCall(table, method, startMs)
      : (iteration.end ??= tracer.startTableCall(table, iteration.method, startMs));
  const finish: EndSpan = (failure) => {
    if (iteration === undefined || marks?.delete(self)) end(failure);
  };
  const onValue = (value: unknown): void => {
    if (iteration === undefined || (value as IteratorResult<unknown> | undefined)?.done !== false) finish();
  };
  // The `then` of a write in a transaction would count this as the application's handling of its error.
  void Promise.prototype.then.call(result, onValue, (error: unknown) => finish({ error }));
  return result;
}

// biome-ignore-all lint/style/noRestrictedGlobals: spans are timed by the clock that the SDK uses
/**
 * Reports the calls of a handle as OpenTelemetry spans, with the semantic conventions for database clients and for messaging
 * (https://opentelemetry.io/docs/specs/semconv/). The application's SDK samples and exports them.
 *
 * A span gets only names that the program has chosen, and IDs of jobs. Keys, groups and the messages of errors can contain the
 * data of its users.
 */

import { createRequire } from 'node:module';
import type * as Api from '@opentelemetry/api';
import { isError } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import type { Claimed } from '@tessera/kv-format';
import { RetryJobError } from './errors.ts';
import type { EndSpan, Span, Tracer } from './tracing.ts';

const SYSTEM = 'tessera';
/** Timers cause these calls, so their spans would attach to whatever trace has started the timer. */
const PERIODIC = new Set(['removeExpired', 'lock.renew', 'job.renew']);
/** The calls that move a job. The other calls of a queue are database calls. */
const MESSAGING = new Map<string, readonly [name: string, type: string, kind: keyof typeof Api.SpanKind]>([
  ['queue.enqueue', ['enqueue', 'send', 'PRODUCER']],
  ['queue.take', ['take', 'receive', 'CLIENT']],
  ['queue.handle', ['process', 'process', 'CONSUMER']],
  ['job.ack', ['ack', 'settle', 'CLIENT']],
  ['job.fail', ['fail', 'settle', 'CLIENT']],
  ['job.release', ['release', 'settle', 'CLIENT']],
]);

interface Running {
  readonly own: Api.Span;
  readonly context: Api.Context;
  attempts: number;
}

export class OpenTelemetryTracer implements Tracer {
  readonly #api = loadApi('@opentelemetry/api');
  readonly #tracer = this.#api.trace.getTracer('tessera-kv');
  readonly #namespace: string;
  readonly #server: Api.Attributes;
  readonly #running = new WeakMap<Span, Running>();

  /** `endpoint` is the first PD of a cluster. */
  constructor(namespace: string, endpoint: string | undefined) {
    const [, host, port] = /^(?:\w+:\/\/)?\[?(.*?)\]?:(\d+)$/.exec(endpoint ?? '') ?? [];
    this.#namespace = namespace;
    this.#server = host === undefined ? {} : { 'server.address': host, 'server.port': Number(port) };
  }

  run<T>(span: Span, work: () => Promise<T>, job?: Claimed): Promise<T> {
    if (PERIODIC.has(span.operation)) return work();
    const { context: contexts, trace, propagation, ROOT_CONTEXT } = this.#api;
    const producer = job && propagation.extract(ROOT_CONTEXT, job.state.trace ?? {});
    const parent = producer !== undefined && span.operation === 'queue.handle' ? producer : contexts.active();
    const own = this.#start(span, parent);
    const context = trace.setSpan(parent, own);
    this.#running.set(span, { own, context, attempts: 0 });
    if (job !== undefined) this.noteJob(span, job);
    const end = this.#ending(own);
    const result = contexts.with(context, work);
    return result.then(
      (value) => {
        end();
        return value;
      },
      (error: unknown) => {
        end(error instanceof RetryJobError && !error.usesAttempt ? undefined : { error });
        throw error;
      },
    );
  }

  #start({ operation, key }: Span, parent: Api.Context): Api.Span {
    const queue = /^(queue|job)\./.test(operation) ? String(key?.[0]) : undefined;
    const [name, type, kind] = MESSAGING.get(operation) ?? [];
    if (kind === undefined) return this.#startDatabaseCall(operation, queue, parent);
    const attributes = {
      'messaging.system': SYSTEM,
      'messaging.operation.name': name,
      'messaging.operation.type': type,
      'messaging.destination.name': queue,
      'db.namespace': this.#namespace,
      ...this.#server,
    };
    return this.#tracer.startSpan(`${name} ${queue}`, { kind: this.#api.SpanKind[kind], attributes }, parent);
  }

  #startDatabaseCall(
    operation: string,
    collection: string | undefined,
    parent: Api.Context,
    startTime?: number,
  ): Api.Span {
    const attributes = {
      'db.system.name': SYSTEM,
      'db.namespace': this.#namespace,
      'db.operation.name': operation,
      ...(collection !== undefined && { 'db.collection.name': collection }),
      ...this.#server,
    };
    const options = { kind: this.#api.SpanKind.CLIENT, attributes, ...(startTime !== undefined && { startTime }) };
    return this.#tracer.startSpan(`${operation} ${collection ?? this.#namespace}`, options, parent);
  }

  #ending(span: Api.Span): EndSpan {
    return (failure) => {
      if (failure !== undefined) {
        span.setAttribute('error.type', isError(failure.error) ? failure.error.name : '_OTHER');
        span.setStatus({ code: this.#api.SpanStatusCode.ERROR });
      }
      span.end();
    };
  }

  noteAttempt(span: Span): void {
    const running = this.#running.get(span);
    if (running === undefined) return;
    running.own.setAttribute('tessera.transaction.attempts', ++running.attempts);
    if (running.attempts > 1) running.own.addEvent('tessera.transaction.retry');
  }

  headersOf(span: Span): Record<string, string> | undefined {
    const [running, headers] = [this.#running.get(span), {}];
    if (running !== undefined) this.#api.propagation.inject(running.context, headers);
    return Object.keys(headers).length > 0 ? headers : undefined;
  }

  noteJob(span: Span, job: string | Claimed): void {
    const own = this.#running.get(span)?.own;
    own?.setAttribute('messaging.message.id', typeof job === 'string' ? job : job.id);
    if (typeof job === 'string') return;
    const { trace, propagation, ROOT_CONTEXT } = this.#api;
    const context = trace.getSpanContext(propagation.extract(ROOT_CONTEXT, job.state.trace ?? {}));
    own?.setAttribute('tessera.job.attempt', job.state.attempts);
    if (context !== undefined) own?.addLink({ context });
  }

  startTableCall(table: string, method: string, startMs: number): EndSpan {
    return this.#ending(this.#startDatabaseCall(method, table, this.#api.context.active(), startMs));
  }

  nowMs(): number {
    return performance.now();
  }
}

/** The name is a parameter, so that no bundler includes the package. Our own build has only a stub of it, for prom-client. */
function loadApi(name: string): typeof Api {
  try {
    return createRequire(import.meta.url)(name);
  } catch (cause) {
    const advice = `run npm install ${name}`;
    throw new InvalidArgumentError(`open: the option tracing needs a package that cannot be loaded; ${advice}`, {
      cause,
    });
  }
}

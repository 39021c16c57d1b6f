/**
 * The transport of an embedded database: it hands requests to the store in the same process as objects. A read whose
 * data is in memory is answered before `submit` returns. Watches, and requests that the store declines to take
 * directly, use an ordinary connection over the in-memory network.
 *
 * Three rules keep the application and the store from disturbing each other:
 *
 * - An application that awaits one synchronous read after another would never let timers, I/O or Raft run. After
 *   {@link CALLS_PER_ITERATION} calls, further ones therefore wait for the next event-loop iteration.
 * - A write starts in a microtask, so that it cannot enter the store from one of its own callbacks, such as a logger.
 * - A failure reaches the router in a later task, because the router may retry at once, and the store may be in the
 *   middle of applying entries.
 *
 * HOT: one object per call.
 */
import { IterationQuota, type Tasks } from '@tessera/env';
import type { ClientReceiver, ClientStream, DirectReceiver, DirectStore, GrpcError, Metadata } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import type { AnyCall, RegionResponse } from './call.ts';
import type { CallSink, StoreTransport } from './store-transport.ts';

/** About a millisecond of point reads. An event-loop iteration costs as much as three of them. */
const CALLS_PER_ITERATION = 256; // DRAWN: 1, 3

class Attempt implements DirectReceiver {
  readonly #call: AnyCall;
  readonly #sink: CallSink;
  readonly #tasks: Tasks;

  constructor(call: AnyCall, sink: CallSink, tasks: Tasks) {
    this.#call = call;
    this.#sink = sink;
    this.#tasks = tasks;
  }

  waits(cancel: (() => void) | undefined): void {
    this.#call.cancelWait = cancel;
    // A request that waits for memory can still be withdrawn.
    this.#call.isSent = cancel === undefined;
  }

  responded(response: object): void {
    this.#call.endAttempt();
    if (this.#call.settled) return;
    if ((response as RegionResponse).regionError === undefined) {
      this.#sink.answered(this.#call, response as RegionResponse);
    } else this.#rejected(response as RegionResponse);
  }

  failed(error: GrpcError): void {
    this.#call.endAttempt();
    this.#later(() => this.#sink.failed(this.#call, error));
  }

  #rejected(response: RegionResponse): void {
    this.#later(() => this.#sink.answered(this.#call, response));
  }

  #later(report: () => void): void {
    this.#tasks.defer(() => {
      if (!this.#call.settled) report();
    });
  }
}

export class DirectConnection implements StoreTransport {
  readonly #store: DirectStore;
  readonly #sink: CallSink;
  readonly #tasks: Tasks;
  readonly #openGrpc: () => StoreTransport;
  #grpc: StoreTransport | undefined;
  /** Calls that have not started yet, in order. `maxInFlight` bounds the length. */
  #queue: AnyCall[] = [];
  readonly #quota: IterationQuota;
  #nextIteration: PromiseWithResolvers<void> | undefined;

  constructor(tasks: Tasks, store: DirectStore, sink: CallSink, openGrpc: () => StoreTransport) {
    this.#tasks = tasks;
    this.#store = store;
    this.#quota = new IterationQuota(tasks, CALLS_PER_ITERATION, this.#endIteration);
    this.#sink = sink;
    this.#openGrpc = openGrpc;
  }

  submit(call: AnyCall): void {
    call.connection = this;
    if (!this.#quota.take(1)) this.#queue.push(call);
    else if (call.command.effect === 'read') this.#start(call);
    else if (this.#queue.push(call) === 1) void Promise.resolve().then(this.#startQueued);
  }

  immediate(cost: number): DirectStore | undefined {
    return this.#quota.take(cost) ? this.#store : undefined;
  }

  nextIteration(): Promise<void> | undefined {
    if (!this.#quota.isExceeded) return undefined;
    this.#nextIteration ??= Promise.withResolvers();
    return this.#nextIteration.promise;
  }

  readonly #endIteration = (): void => {
    this.#nextIteration?.resolve();
    this.#nextIteration = undefined;
    this.#startQueued();
  };

  readonly #startQueued = (): void => {
    if (this.#queue.length === 0) return;
    const queue = this.#queue;
    this.#queue = [];
    for (const call of queue) if (!call.settled) this.#start(call);
  };

  #start(call: AnyCall): void {
    const attempt = new Attempt(call, this.#sink, this.#tasks);
    call.isSent = true;
    if (this.#store.call(call.command.method, call.request, attempt, call.sizeBytes)) return;
    call.isSent = false;
    this.#fallback.submit(call);
  }

  get #fallback(): StoreTransport {
    this.#grpc ??= this.#openGrpc();
    return this.#grpc;
  }

  /** Nothing is registered for a call. Its attempt drops a late response. */
  forget(): void {}

  stream<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    metadata: Metadata | undefined,
  ): ClientStream<QI> {
    return this.#fallback.stream(method, receiver, metadata);
  }

  get isOpen(): boolean {
    return this.#grpc?.isOpen ?? false;
  }

  retire(): void {
    this.#grpc?.retire();
  }

  close(): void {
    this.#grpc?.close();
  }
}

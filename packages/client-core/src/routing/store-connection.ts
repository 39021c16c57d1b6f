/**
 * The connection to one store: a gRPC channel with one BatchCommands stream that carries most calls.
 *
 * Calls made in the same event-loop iteration are sent in frames of up to 128. Responses arrive in any order and are
 * matched by request ID. If the stream breaks, all its calls are returned to the router, and the next call opens a new
 * stream. Unary calls are used if the store does not support BatchCommands, or a particular command in it.
 *
 * A stream delivers its messages in order, and so does TCP. Large calls therefore use a second connection, which is opened
 * when it is first needed, so that small calls overtake them. Calls on one key are ordered above the router
 * (`common/latches.ts`).
 *
 * HOT: per call, one map entry and no closure.
 */

import { TransientMap } from '@tessera/base';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import type { Env } from '@tessera/env';
import {
  type ClientReceiver,
  type ClientStream,
  type Credentials,
  GrpcClient,
  GrpcError,
  type Metadata,
  Status,
} from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as tikvpb from '@tessera/proto/tikvpb';
import { UNANSWERED_MS_MAX } from '../common/unanswered.ts';
import type { AnyCall, CallHolder, RegionResponse } from './call.ts';
import { listenToTraces, type RequestTrace } from './request-trace.ts';
import { StallWatch } from './stall-watch.ts';
import type { CallSink, StoreTransport } from './store-transport.ts';
import { StreamPool } from './stream-pool.ts';

/** client-go's max-batch-size. It limits how long decoding a frame delays the first request in it. */
const MAX_BATCH = 128; // DRAWN: 1, 3
/** No more calls are added to a frame of this size, so that it fits the message limits of servers and proxies. */
const MAX_FRAME_BYTES = 1024 * 1024; // DRAWN: 100, 2000

export type ConnectionEnv = Pick<Env, 'clock' | 'network' | 'tasks' | 'log'>;

export interface StoreAddress extends Credentials {
  readonly host: string;
  readonly port: number;
  readonly addressee?: string;
}

type Stream = ClientStream<tikvpb.BatchCommandsRequestInit>;

export class StoreConnection implements StoreTransport {
  readonly #small: BatchChannel;
  readonly #large: BatchChannel;
  readonly #streams: StreamPool;

  constructor(
    env: ConnectionEnv,
    address: StoreAddress,
    sink: CallSink,
    traces?: { readonly traceId: bigint; readonly onTrace: (trace: RequestTrace) => void },
  ) {
    this.#small = new BatchChannel(env, address, sink);
    this.#large = new BatchChannel(env, address, sink);
    this.#streams = new StreamPool(env.clock, this.#small.channel, () => newChannel(env, address));
    if (traces === undefined) return;
    listenToTraces(this.#small.channel, `${address.host}:${address.port}`, traces.traceId, traces.onTrace);
  }

  /** Sends the call at the end of this event-loop iteration. */
  submit(call: AnyCall): void {
    // A lock request is never overtaken, because a rollback that arrived before it would leave its locks behind.
    (call.isLarge && call.command.kind !== 'pessimisticLock' ? this.#large : this.#small).submit(call);
  }

  call<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI, timeoutMs: number): Promise<R> {
    return this.#small.channel.unary(method, request, { timeoutMs });
  }

  stream<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    metadata: Metadata | undefined,
  ): ClientStream<QI> {
    return this.#streams.open(method, receiver, metadata);
  }

  get isOpen(): boolean {
    return this.#small.channel.state !== 'closed' || this.#large.channel.state !== 'closed';
  }

  retire(): void {
    this.#small.retire();
    this.#large.retire();
    this.#streams.close();
  }

  close(): void {
    this.#small.close();
    this.#large.close();
    this.#streams.close();
  }
}

function newChannel({ clock, network, tasks, log }: ConnectionEnv, address: StoreAddress): GrpcClient {
  // The router paces retries. A long reconnect backoff would only delay the detection of a restarted store.
  const pacing = { connectTimeoutMs: 5000, backoffMinMs: 1, backoffMaxMs: 100 };
  return new GrpcClient({ clock, network, tasks, log, ...address, ...pacing });
}

class BatchChannel implements CallHolder {
  readonly #env: ConnectionEnv;
  readonly channel: GrpcClient;
  readonly #sink: CallSink;
  readonly #pending = new TransientMap<number, AnyCall>();
  /** Calls that wait for the next flush or for the stream to become writable. `maxInFlight` bounds the length. */
  #queue: AnyCall[] = [];
  readonly #stalls: StallWatch;
  #flushDue = false;
  #stream: Stream | undefined;
  /** The receiver of the current stream. Events of older streams are ignored. */
  #receiver: ClientReceiver<tikvpb.BatchCommandsResponse> | undefined;
  #nextId = 1;
  #unaryCalls = 0;
  #unaryOnly = false;
  /** Set by StoreNotMatch, with which TiKV responds. The calls in flight get their responses first. */
  #isWrongStore = false;
  #retired = false;
  #isClosed = false;

  constructor(env: ConnectionEnv, address: StoreAddress, sink: CallSink) {
    this.#env = env;
    this.#sink = sink;
    const isWaiting = (): boolean => this.#pending.size + this.#queue.length > 0;
    this.#stalls = new StallWatch(env.clock, isWaiting, () => sink.stalled(this.#batchedCalls()));
    this.channel = newChannel(env, address);
  }

  get inFlight(): number {
    return this.#pending.size + this.#queue.length + this.#unaryCalls;
  }

  submit(call: AnyCall): void {
    call.connection = this;
    if (call.command.kind === undefined || this.#unaryOnly) {
      this.#unary(call);
      return;
    }
    this.#queue.push(call);
    if (this.#flushDue) return;
    this.#flushDue = true;
    this.#env.tasks.defer(() => {
      this.#flushDue = false;
      this.#flush();
    });
  }

  /** Unregisters a call that was settled without a response, unless later calls wait for that response. */
  forget(call: AnyCall): void {
    if (call.onAttemptEnded !== undefined) return;
    call.endAttempt();
    if (call.requestId !== 0) this.#pending.delete(call.requestId);
    // A call that is retried elsewhere must not be sent from this queue later.
    else if (!call.settled) this.#queue = this.#queue.filter((queued) => queued !== call);
    call.requestId = 0;
    this.#closeIfDone();
  }

  /** Closes the connection after the last pending response. No new calls may be submitted. */
  retire(): void {
    this.#retired = true;
    this.#closeIfDone();
  }

  close(): void {
    this.#isClosed = true;
    this.#stalls.close();
    this.channel.close();
  }

  #closeIfDone(): void {
    if (this.#retired && this.inFlight === 0) this.close();
  }

  #flush(): void {
    const queue = this.#queue;
    this.#queue = [];
    if (queue.length > 0 && !this.#isClosed) this.#stalls.sent();
    for (let from = 0; from < queue.length;) {
      const stream = this.#stream ?? this.#open();
      if (!stream.writable) {
        this.#queue = queue.slice(from);
        return;
      }
      from = this.#sendFrame(stream, queue, from);
    }
    this.#closeIfDone();
  }

  /** Sends one frame of calls, starting at index `from`. Returns the index of the first call that was not sent. */
  #sendFrame(stream: Stream, queue: readonly AnyCall[], from: number): number {
    const requests: AnyCall[] = [];
    const requestIds: number[] = [];
    let bytes = 0;
    let i = from;
    for (; i < queue.length && requests.length < MAX_BATCH && bytes < MAX_FRAME_BYTES; i++) {
      const call = queue[i] as AnyCall;
      if (call.settled) continue;
      call.requestId = this.#nextId++;
      call.isSent = true;
      this.#pending.set(call.requestId, call);
      requests.push(call);
      requestIds.push(call.requestId);
      bytes += call.sizeBytes;
    }
    if (requests.length > 0) stream.send({ requests, requestIds });
    return i;
  }

  #open(): Stream {
    const receiver: ClientReceiver<tikvpb.BatchCommandsResponse> = {
      message: (frame) => {
        if (this.#receiver === receiver) this.#answered(frame);
      },
      end: (error) => {
        if (this.#receiver === receiver)
          this.#broken(error ?? new GrpcError(Status.UNAVAILABLE, 'the store closed the stream'));
      },
      drained: () => {
        if (this.#receiver === receiver) this.#flush();
      },
    };
    this.#receiver = receiver;
    this.#stream = this.channel.stream(tikvpb.Tikv.BatchCommands, receiver);
    return this.#stream;
  }

  #answered({ responses, requestIds }: tikvpb.BatchCommandsResponse): void {
    this.#stalls.heard();
    for (let i = 0; i < requestIds.length; i++) {
      const id = requestIds[i] as number;
      const call = this.#pending.get(id);
      if (call === undefined) continue;
      this.#pending.delete(id);
      call.requestId = 0;
      call.endAttempt();
      if (call.settled) continue;
      const cmd = responses[i]?.cmd;
      if (cmd === undefined) {
        // An empty response means that the store does not support this command in BatchCommands.
        this.#unary(call);
      } else if (cmd.kind !== call.command.kind) {
        this.#sink.failed(
          call,
          new GrpcError(Status.INTERNAL, `${call.command.name} got a response of type ${cmd.kind}`),
        );
      } else {
        const response = cmd.value as RegionResponse;
        this.#isWrongStore ||= response.regionError?.storeNotMatch !== undefined;
        this.#sink.answered(call, response);
      }
    }
    if (this.#isWrongStore && this.inFlight === this.#queue.length) {
      this.#isWrongStore = false;
      this.channel.reconnect();
    }
    this.#closeIfDone();
  }

  #broken(error: GrpcError): void {
    this.#stream = undefined;
    this.#receiver = undefined;
    this.#unaryOnly = error.status === Status.UNIMPLEMENTED;
    // A stopping store closes the stream only when it has responded to every command that it has received.
    const isDrained = error.status === Status.UNAVAILABLE && error.message === STORE_IS_STOPPING.text;
    this.#giveBack(isDrained ? new GrpcError(error.status, error.message, { unprocessed: true }) : error);
    this.#closeIfDone();
  }

  #batchedCalls(): AnyCall[] {
    return [...Array.from(this.#pending, ([, call]) => call), ...this.#queue];
  }

  /** Returns all pending calls to the router, or resends them as unary calls if the store lacks BatchCommands. */
  #giveBack(error: GrpcError): void {
    const calls = this.#batchedCalls();
    this.#pending.clear();
    this.#queue = [];
    for (const call of calls) {
      call.requestId = 0;
      call.endAttempt();
      if (call.settled) continue;
      if (this.#unaryOnly) this.#unary(call);
      else this.#sink.failed(call, error);
    }
  }

  #unary(call: AnyCall): void {
    if (call.settled) return;
    // Cancelling a write would hide its response, but not prevent its effect. The router enforces the call's deadline.
    const isRead = call.command.effect === 'read';
    const timeoutMs = Math.max(1, call.deadlineMs - this.#env.clock.monotonicMs()) + (isRead ? 0 : UNANSWERED_MS_MAX);
    call.isSent = true;
    this.#unaryCalls++;
    let ended = false;
    const unary = this.channel.call(call.command.method, call.request, { timeoutMs }, (error, response) => {
      ended = true;
      this.#unaryCalls--;
      call.cancelWait = undefined;
      call.endAttempt();
      if (!call.settled) {
        if (error !== undefined) this.#sink.failed(call, error);
        else this.#sink.answered(call, response as RegionResponse);
      }
      this.#closeIfDone();
    });
    // The callback may have run already, in which case the call may now be waiting for something else.
    if (!ended && isRead) call.cancelWait = () => unary.cancel();
  }
}

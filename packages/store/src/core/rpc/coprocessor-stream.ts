/** Serves `CoprocessorStream`: one request whose results are streamed while its plan runs, with backpressure. */
import type { ServerCall, StreamReceiver } from '@tessera/grpc';
import { Status } from '@tessera/grpc';
import * as coprocessor from '@tessera/proto/coprocessor';
import { Tikv } from '@tessera/proto/tikvpb';
import { continueRequest } from '@tessera/storage';
import type { StreamSink } from '../coprocessor/evaluation.ts';
import { type Command, command } from './command.ts';
import { CommandReply } from './command-reply.ts';
import type { ServiceContext } from './service-context.ts';

const COMMAND: Command = command('coprocessor_stream', Tikv.CoprocessorStream, () => undefined);

export class CoprocessorStream implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #context: ServiceContext;
  #reply: StreamReply | undefined;

  constructor(call: ServerCall, context: ServiceContext) {
    this.#call = call;
    this.#context = context;
  }

  message(bytes: Uint8Array): void {
    if (this.#reply !== undefined) return;
    const { clusterId, metrics, txn, coprocessor: plans } = this.#context;
    metrics.begin(this.#call.receivedMs);
    const request = coprocessor.Request.decode(bytes);
    const named = request.context?.clusterId ?? 0n;
    if (named !== 0n && named !== clusterId) {
      this.#call.finish(Status.INVALID_ARGUMENT, 'the cluster id of the request does not match the TiKV cluster');
      return;
    }
    this.#context.queried(COMMAND, request);
    const reply = new StreamReply(this.#call, request, this.#context);
    this.#reply = reply;
    reply.meter = this.#context.metering.current?.meter(COMMAND, request);
    continueRequest(reply, () => plans.stream(txn, request, reply, reply));
    reply.meter?.suspend();
  }

  halfClosed(): void {}

  cancelled(): void {
    this.#reply?.resume();
  }

  drained(): void {
    this.#reply?.resume();
  }
}

class StreamReply extends CommandReply implements StreamSink {
  readonly #call: ServerCall;
  #drained: PromiseWithResolvers<void> | undefined;

  constructor(call: ServerCall, request: coprocessor.Request, context: ServiceContext) {
    super(COMMAND, request, context);
    this.#call = call;
  }

  override get receivedMs(): number {
    return this.#call.receivedMs;
  }

  protected override get isBacklogged(): boolean {
    return !this.#call.writable;
  }

  override get isAbandoned(): boolean {
    return this.#call.closed;
  }

  /** The request of a stream has no reservation once it runs. */
  protected override setBlocked(): void {}

  /** A stream cannot start over, because its client has received part of it. Its plan has a reservation of its own. */
  override reserveCursors(): boolean {
    return true;
  }

  get closed(): boolean {
    return this.#call.closed;
  }

  get drained(): Promise<void> | undefined {
    if (this.#call.writable || this.#call.closed) return undefined;
    this.#drained ??= Promise.withResolvers();
    return this.#drained.promise;
  }

  /** Called when the client has consumed the sent messages or has disconnected. */
  resume(): void {
    this.#drained?.resolve();
    this.#drained = undefined;
  }

  /** Each message reports only its own cost. */
  send(response: coprocessor.ResponseInit): void {
    if (this.closed) return;
    this.#call.send(this, response);
    this.meter?.addReads(this);
    this.totalVersions = 0;
    this.processedVersions = 0;
    this.processedBytes = 0;
  }

  /** An error is sent as the last message. */
  protected override respond(response: object): void {
    if (Object.keys(response).length > 0) this.send(response);
    this.#call.finish();
    this.answered(this.metrics.done(this.command.type, this.receivedMs));
  }

  protected override respondFailed(message: string): void {
    this.respond({ otherError: message });
  }

  protected override doneLarge(): void {
    this.doneEncoded();
  }

  override doneEncoded(): void {
    this.#call.finish(Status.INTERNAL, 'CoprocessorStream does not support pre-encoded responses');
  }
}

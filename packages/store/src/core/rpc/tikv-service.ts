/**
 * Registers the methods of tikvpb.Tikv that this store implements. The server returns UNIMPLEMENTED for all other
 * methods.
 *
 * HOT: the path from the decoded request to the encoded response is synchronous, and allocates one object per call
 * here.
 */
import { EMPTY_BYTES } from '@tessera/base';
import type { MemoryAccount, WorkClass } from '@tessera/env';
import { type GrpcServerApi, releaseCopies, type ServerCall, Status } from '@tessera/grpc';
import {
  BroadcastTxnStatusResponse,
  GetHealthFeedbackResponse,
  GetLockWaitInfoResponse,
  StoreSafeTSRequest,
  StoreSafeTSResponse,
} from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { REQUEST_TYPES } from '../metrics/request-metrics.ts';
import { BatchStream } from './batch-stream.ts';
import type { Command, ContextRequest } from './command.ts';
import { BACKLOG_BYTES, CommandReply } from './command-reply.ts';
import { CoprocessorStream } from './coprocessor-stream.ts';
import { RAW_COMMANDS } from './raw-commands.ts';
import { serve } from './serve.ts';
import type { ServiceContext } from './service-context.ts';
import { TXN_COMMANDS } from './txn-commands.ts';

const CLUSTER_MISMATCH = 'the cluster id of the request does not match the TiKV cluster';
const LOCK_WAIT_INFO = REQUEST_TYPES.indexOf('get_lock_wait_info');
const HEALTH_FEEDBACK = REQUEST_TYPES.indexOf('get_health_feedback');

/** Returns the class in which the calls of a connection wait. */
type QueueOf = (call: ServerCall) => WorkClass;

class UnaryReply extends CommandReply {
  readonly #call: ServerCall;
  readonly #queueOf: QueueOf;
  /** The size of the request while its reservation includes copies of it, and 0 afterwards. */
  #copiedBytes: number;

  constructor(
    call: ServerCall,
    command: Command,
    request: ContextRequest,
    context: ServiceContext,
    sizeBytes: number,
    queueOf: QueueOf,
  ) {
    super(command, request, context);
    this.#call = call;
    this.#queueOf = queueOf;
    this.#copiedBytes = sizeBytes;
  }

  parked(): void {
    releaseCopies(this.#call.memory, this.#copiedBytes);
    this.#copiedBytes = 0;
  }

  protected override get responseAccount(): MemoryAccount | undefined {
    return this.#call.responseAccount;
  }

  override get queue(): WorkClass {
    return this.#queueOf(this.#call);
  }

  override get receivedMs(): number {
    return this.#call.receivedMs;
  }

  protected override get isBacklogged(): boolean {
    return this.#call.bufferedBytes > BACKLOG_BYTES;
  }

  override get isAbandoned(): boolean {
    return this.#call.closed;
  }

  protected override setBlocked(isBlocked: boolean): void {
    this.#call.memory?.setBlocked(isBlocked);
  }

  protected override respondFailed(message: string): void {
    this.#call.finish(Status.INTERNAL, message);
    this.metrics.failed(this.command.type);
  }

  protected override respond(response: object): void {
    if (this.respondsLarge(response)) return;
    this.#call.reply(this, response);
    this.answered(this.metrics.done(this.command.type, this.#call.receivedMs, this.isReported));
  }

  protected override doneLarge(pieces: readonly Uint8Array[]): void {
    this.#call.sendLarge(pieces);
    this.#call.finish();
    this.answered(this.metrics.done(this.command.type, this.#call.receivedMs));
  }
}

export function registerTikvService(server: GrpcServerApi, context: ServiceContext): void {
  const { metrics, clusterId, storeId, forwarder } = context;
  const queues = new WeakMap<object, WorkClass>();
  const queueOf: QueueOf = ({ connection }) =>
    queues.getOrInsertComputed(connection, () => context.tasks.short.subclass(1));
  for (const command of [...RAW_COMMANDS, ...TXN_COMMANDS]) {
    server.unary(command.method, (call, bytes) => {
      metrics.begin(call.receivedMs);
      const request = command.method.request.decode(bytes);
      const named = request.context?.clusterId ?? 0n;
      if (named !== 0n && named !== clusterId) {
        call.finish(Status.INVALID_ARGUMENT, CLUSTER_MISMATCH);
        metrics.failed(command.type);
        return;
      }
      // Reading headers is expensive, so check for forwarding only if the request's context names another store.
      if (request.context?.peer?.storeId !== storeId && forwarder.unary(call, bytes)) return;
      serve(context, command, request, new UnaryReply(call, command, request, context, bytes.length, queueOf));
      if (command.reads) releaseCopies(call.memory, bytes.length);
    });
  }
  server.unary(Tikv.GetHealthFeedback, (call, bytes) => {
    if (forwarder.unary(call, bytes)) return;
    metrics.begin(call.receivedMs);
    call.reply(GetHealthFeedbackResponse, { healthFeedback: context.health.feedback() });
    metrics.done(HEALTH_FEEDBACK, call.receivedMs);
  });
  server.unary(Tikv.GetStoreSafeTS, (call, bytes) => {
    if (forwarder.unary(call, bytes)) return;
    const range = StoreSafeTSRequest.decode(bytes).keyRange;
    const safeTs = context.safeTsOfRange.current?.(range?.startKey ?? EMPTY_BYTES, range?.endKey ?? EMPTY_BYTES) ?? 0n;
    call.reply(StoreSafeTSResponse, { safeTs });
  });
  server.unary(Tikv.GetLockWaitInfo, (call, bytes) => {
    if (forwarder.unary(call, bytes)) return;
    metrics.begin(call.receivedMs);
    call.reply(GetLockWaitInfoResponse, { entries: context.txn.waits.entries() });
    metrics.done(LOCK_WAIT_INFO, call.receivedMs);
  });
  // A hint for a cache that this store does not need.
  server.unary(Tikv.BroadcastTxnStatus, (call, bytes) => {
    if (!forwarder.unary(call, bytes)) call.reply(BroadcastTxnStatusResponse, {});
  });
  server.stream(Tikv.BatchCommands, (call) => forwarder.stream(call, context.gate) ?? new BatchStream(call, context));
  metrics.traces.register(server, context.streams);
  server.stream(
    Tikv.CoprocessorStream,
    (call) => forwarder.stream(call, context.gate) ?? new CoprocessorStream(call, context),
  );
  server.onBatchEnd(() => metrics.endEvent());
}

/**
 * One BatchCommands stream. Commands arrive in frames, and responses are sent in separate frames, in any order.
 *
 * Commands that complete while a request frame is being served share one response frame. Responses that complete later
 * are collected until the end of the event-loop iteration. Each response is encoded into the frame immediately, so that
 * no response object is retained:
 *
 *   frame = responses (1, repeated), request_ids (2, packed), transport_layer_load (3), health_feedback (4)
 *
 * HOT: this file allocates one object per command.
 */

import type { Guard, Verdict } from '@tessera/access';
import { assert, describeError, isLargeRequest } from '@tessera/base';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import type { MemoryAccount, Reservation, WorkClass } from '@tessera/env';
import { releaseCopies, type ServerCall, Status, type StreamReceiver, WORKING_BYTES_MAX } from '@tessera/grpc';
import { type DecodeError, UnsupportedFieldError, Writer } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as tikvpb from '@tessera/proto/tikvpb';
import { REQUEST_TYPES } from '../metrics/request-metrics.ts';
import { type DecodedBatch, decodeBatch, decodeInSteps } from './batch-decoding.ts';
import type { BatchCommand, ContextRequest } from './command.ts';
import { BACKLOG_BYTES, CommandReply } from './command-reply.ts';
import { type CommandKind, denial, failure } from './denial.ts';
import { notServed } from './not-served.ts';
import { RAW_BATCH_COMMANDS } from './raw-commands.ts';
import { serve } from './serve.ts';
import type { ServiceContext } from './service-context.ts';
import { TXN_BATCH_COMMANDS } from './txn-commands.ts';

/** Keyed by the field name in the oneof. */
const BATCH_COMMANDS: Readonly<Record<string, BatchCommand | undefined>> = {
  ...RAW_BATCH_COMMANDS,
  ...TXN_BATCH_COMMANDS,
};

/** TiKV's limit. */
const FRAME_RESPONSES_MAX = 128; // DRAWN: 1, 2
/** Scan responses reach this size before they reach the count limit. */
const FRAME_BYTES_MAX = 64 * 1024; // DRAWN: 200
/** A writer that grew beyond this is not kept between frames. It fits a full frame, so that scans do not regrow it. */
const KEPT_WRITER_BYTES = 4 * FRAME_BYTES_MAX;
/** The memory budget does not record the kept writers, so the streams divide this part of its size among them. */
const KEPT_WRITERS_SHARE = 1 / 32;
/** The maximum number of in-flight commands per stream. Clients have at most a few thousand. */
const IN_FLIGHT_MAX = 65_536; // DRAWN: 16
/** Empty commands with a shorter delay complete immediately, without a timer. */
const EMPTY_DELAY_MS_MIN = 10;
const EMPTY_DELAY_MS_MAX = 60_000;

const RESPONSE_TAG = (1 << 3) | 2;
const IDS_TAG = (2 << 3) | 2;
const LOAD_TAG = 3 << 3;
const FEEDBACK_TAG = (4 << 3) | 2;

const HEALTH_FEEDBACK = REQUEST_TYPES.indexOf('get_health_feedback');

/** The decoded request and the reply of a command. */
const COMMAND_BYTES = 512;

interface UndecodedMessage {
  readonly steps: Generator<void, DecodedBatch>;
  readonly sizeBytes: number;
  readonly memory: Reservation | undefined;
}

interface ReceivedBatch {
  readonly batch: DecodedBatch;
  readonly count: number;
  /** The number of commands that run concurrently. */
  readonly groupSize: number;
  readonly sizeBytes: number;
  readonly memory: Reservation | undefined;
}

function changesRawKeys({ cmd }: tikvpb.BatchCommandsRequest_Request): boolean {
  return cmd !== undefined && RAW_BATCH_COMMANDS[cmd.kind]?.reads === false;
}

/** Commands that arrived in one message, and share its reservation. */
class CommandGroup {
  /** The commands without a response, plus one until all have started. */
  #pending = 1;
  /** The commands that wait for the memory of their responses. */
  #blocked = 0;
  /** The commands that may still copy their requests into the raft log, plus one until all have started. */
  #writing = 1;
  readonly #sizeBytes: number;
  readonly #memory: Reservation | undefined;
  readonly #next: (() => void) | undefined;

  /** When all commands have their responses, the group calls `next` or, without one, releases the memory. */
  constructor({ memory, sizeBytes }: ReceivedBatch, next: (() => void) | undefined) {
    this.#sizeBytes = sizeBytes;
    this.#memory = memory;
    this.#next = next;
  }

  add(isWriting: boolean): void {
    this.#pending++;
    if (isWriting) this.#writing++;
  }

  /** Long reads and lock waits keep the message alive, but need no copies of it. */
  endWriting(): void {
    if (--this.#writing === 0 && this.#next === undefined) releaseCopies(this.#memory, this.#sizeBytes);
  }

  addBlocked(change: 1 | -1): void {
    this.#blocked += change;
    this.#memory?.setBlocked(this.#blocked === this.#pending);
  }

  done(wasWriting: boolean): void {
    if (--this.#pending > 0) {
      if (wasWriting) this.endWriting();
      if (this.#blocked === this.#pending) this.#memory?.setBlocked(true);
      return;
    }
    if (this.#next === undefined) this.#memory?.release();
    else this.#next();
  }
}

class BatchReply extends CommandReply {
  readonly receivedMs: number;
  readonly #stream: BatchStream;
  readonly #kind: CommandKind;
  readonly #tag: number;
  readonly #id: number;
  readonly #group: CommandGroup;
  #isWriting: boolean;

  constructor(
    stream: BatchStream,
    kind: CommandKind,
    command: BatchCommand,
    id: number,
    receivedMs: number,
    request: ContextRequest,
    context: ServiceContext,
    group: CommandGroup,
  ) {
    super(command, request, context);
    this.#group = group;
    this.#isWriting = !command.reads;
    group.add(this.#isWriting);
    this.#kind = kind;
    this.#stream = stream;
    this.#tag = command.tag;
    this.#id = id;
    this.receivedMs = receivedMs;
  }

  parked(): void {
    if (this.#isWriting) this.#group.endWriting();
    this.#isWriting = false;
  }

  protected override get responseAccount(): MemoryAccount | undefined {
    return this.#stream.call.responseAccount;
  }

  protected override get isBacklogged(): boolean {
    return this.#stream.call.bufferedBytes > BACKLOG_BYTES;
  }

  override get queue(): WorkClass {
    return this.#stream.queue;
  }

  override get isAbandoned(): boolean {
    return this.#stream.call.closed;
  }

  protected override setBlocked(isBlocked: boolean): void {
    this.#group.addBlocked(isBlocked ? 1 : -1);
  }

  protected override answered(elapsedMs: number): void {
    super.answered(elapsedMs);
    this.#group.done(this.#isWriting);
  }

  protected override respondFailed(message: string): void {
    this.respond(failure(this.#kind, this.command.reads, message));
  }

  protected override respond(response: object): void {
    if (this.respondsLarge(response)) return;
    const writer = this.#stream.writer;
    const start = writer.position;
    writer.tag(RESPONSE_TAG);
    const outer = writer.beginLong();
    writer.tag(this.#tag);
    const inner = writer.beginLong();
    try {
      this.write(response, writer);
    } catch (thrown) {
      writer.position = start;
      throw thrown;
    }
    writer.endLong(inner);
    writer.endLong(outer);
    this.answered(this.#stream.answered(this.#id, this.command.type, this.receivedMs, this.isReported));
  }

  protected override doneLarge(pieces: readonly Uint8Array[]): void {
    const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const inner = new Writer(16);
    inner.tag(this.#tag);
    inner.unsigned(bytes);
    const outer = new Writer(16);
    outer.tag(RESPONSE_TAG);
    outer.unsigned(inner.position + bytes);
    this.#stream.pushLarge([outer.view(), inner.view(), ...pieces]);
    this.answered(this.#stream.answered(this.#id, this.command.type, this.receivedMs, this.isReported));
  }
}

export class BatchStream implements StreamReceiver {
  writer = new Writer(256);
  readonly call: ServerCall;
  readonly queue: WorkClass;
  readonly #context: ServiceContext;
  /** Undefined if authorization is disabled. */
  readonly #guard: Guard | undefined;
  /** The request ids in the order of the responses, which is how clients match them. */
  #ids: number[] = [];
  /** The beginning of the frame, if it contains a large response. The writer holds the rest. */
  #large: Uint8Array[] = [];
  /** A large message that is being decoded, and those that have arrived after it. */
  readonly #undecoded: UndecodedMessage[] = [];
  /** A message with raw writes that is served in groups, and the messages with raw writes that must not overtake it. */
  readonly #ordered: ReceivedBatch[] = [];
  #inFlight = 0;
  #receiving = false;
  #flushDeferred = false;
  #halfClosed = false;
  #stopping = false;
  #feedbackAtMs = Number.NEGATIVE_INFINITY;
  /** Set if a client requested health feedback. The next frame then carries it regardless of the interval. */
  #feedback: kvrpcpb.HealthFeedbackInit | undefined;

  constructor(call: ServerCall, context: ServiceContext) {
    this.call = call;
    this.queue = context.tasks.short.subclass(1);
    this.#context = context;
    this.#guard = context.gate?.guardOf(call);
    context.streams.add(this);
  }

  /** Called when the store is stopping. The stream is closed after the in-flight commands have completed. */
  stop(): void {
    this.#stopping = true;
    this.#endWhenAnswered();
  }

  /** Closes the stream if it has commands in flight, so that the client retries them on another store. */
  abortPending(reason: string): void {
    this.#flush(this.#context.clock.monotonicMs());
    if (this.#inFlight > 0) this.#end(Status.UNAVAILABLE, reason);
  }

  cancelled(): void {
    this.#context.streams.delete(this);
  }

  message(bytes: Uint8Array): void {
    const nowMs = this.#context.clock.monotonicMs();
    if (!isLargeRequest(bytes.length) && this.#undecoded.length === 0) {
      this.#context.metrics.begin(nowMs);
      this.#serveBatch(decodeBatch(bytes), bytes.length, this.call.takeMemory(), nowMs);
      return;
    }
    // The message keeps a closing stream open.
    this.#inFlight++;
    const steps = decodeInSteps(bytes);
    const message = { steps, sizeBytes: bytes.length, memory: this.call.takeMemory() };
    if (this.#undecoded.push(message) === 1) this.#decodeNext();
  }

  /** Decodes the first waiting message until the time slice ends, and serves it when it is complete. */
  #decodeNext(): void {
    const { steps, sizeBytes, memory } = this.#undecoded[0] as UndecodedMessage;
    const { metrics, clock, requestLog } = this.#context;
    try {
      let step = steps.next();
      while (!step.done && this.queue.mayRun()) step = steps.next();
      if (step.done) {
        const nowMs = clock.monotonicMs();
        this.#undecoded.shift();
        this.#inFlight--;
        metrics.begin(nowMs);
        this.#serveBatch(step.value, sizeBytes, memory, nowMs);
        metrics.endEvent();
      }
    } catch (thrown) {
      const error = describeError(thrown);
      requestLog.warn?.('malformed request', { peer: this.call.peerAddress, error });
      memory?.release();
      for (const waiting of this.#undecoded.splice(0)) waiting.memory?.release();
      this.#end(Status.INTERNAL, `malformed request: ${error}`);
    }
    if (this.#undecoded.length > 0) this.queue.enqueue(() => this.#decodeNext());
  }

  #serveBatch(batch: DecodedBatch, sizeBytes: number, memory: Reservation | undefined, nowMs: number): void {
    this.#context.metrics.requestBatch(batch.requests.length);
    const count = Math.min(batch.requests.length, batch.requestIds.length);
    memory?.resize(memory.bytes + count * COMMAND_BYTES);
    // The reservation of a very large message covers the work on only a part of it at a time.
    const groupSize = sizeBytes <= WORKING_BYTES_MAX ? count : Math.ceil((count * WORKING_BYTES_MAX) / sizeBytes);
    const message = { batch, count, groupSize, sizeBytes, memory };
    const isOrdered = (groupSize < count || this.#ordered.length > 0) && batch.requests.some(changesRawKeys);
    if (!isOrdered || this.#ordered.push(message) === 1) this.#serveGroup(message, 0, nowMs);
  }

  #serveLater(message: ReceivedBatch, from: number): () => void {
    // The remaining commands keep a closing stream open.
    this.#inFlight++;
    return () =>
      this.#context.tasks.defer(() => {
        const nowMs = this.#context.clock.monotonicMs();
        this.#inFlight--;
        this.#context.metrics.begin(nowMs);
        this.#serveGroup(message, from, nowMs);
        this.#context.metrics.endEvent();
      });
  }

  #serveGroup(message: ReceivedBatch, from: number, nowMs: number): void {
    const { batch, count, groupSize } = message;
    const { requests, requestIds, errors } = batch;
    const end = Math.min(count, from + groupSize);
    const group = new CommandGroup(message, end < count ? this.#serveLater(message, end) : undefined);
    this.#receiving = true;
    for (let i = from; i < end && !this.call.closed; i++) {
      const { cmd } = requests[i] as tikvpb.BatchCommandsRequest_Request;
      this.#serve(cmd, requestIds[i] as number, nowMs, group, errors?.get(i));
    }
    group.done(true);
    if (end === count && this.#ordered.length > 0 && this.#ordered[0] === message) {
      this.#ordered.shift();
      if (this.#ordered[0] !== undefined) this.#serveLater(this.#ordered[0], 0)();
    }
    this.#receiving = false;
    this.#flush(nowMs);
    if (!this.call.writable) this.call.pause();
  }

  drained(): void {
    this.call.resume();
  }

  halfClosed(): void {
    this.#halfClosed = true;
    this.#endWhenAnswered();
  }

  #endWhenAnswered(): void {
    if (this.#inFlight > 0 || this.#ids.length > 0) return;
    if (this.#halfClosed) this.#end(Status.OK, '');
    // From this message, the TypeScript client concludes that its remaining commands were not executed.
    else if (this.#stopping) this.#end(Status.UNAVAILABLE, STORE_IS_STOPPING.text);
  }

  #end(status: Status, message: string): void {
    this.#context.streams.delete(this);
    this.call.finish(status, message);
  }

  #serve(
    cmd: tikvpb.BatchCommandsRequest_Request['cmd'],
    id: number,
    nowMs: number,
    group: CommandGroup,
    malformed?: DecodeError,
  ): void {
    this.#inFlight++;
    if (cmd === undefined) {
      this.#answer(undefined, id, nowMs);
      return;
    }
    const command = BATCH_COMMANDS[cmd.kind];
    if (command === undefined) {
      this.#serveOther(cmd, id, nowMs);
      return;
    }
    const request = cmd.value as ContextRequest;
    const named = request.context?.clusterId ?? 0n;
    if (named !== 0n && named !== this.#context.clusterId) {
      const text = `cluster of request=${named} does not match TiKV cluster id=${this.#context.clusterId}`;
      this.#end(Status.INVALID_ARGUMENT, text);
      this.#context.metrics.failed(command.type);
      return;
    }
    const reply = new BatchReply(this, cmd.kind, command, id, nowMs, request, this.#context, group);
    if (malformed !== undefined) {
      const fields = { path: command.method.path, peer: this.call.peerAddress, error: malformed.message };
      const isUnsupported = malformed instanceof UnsupportedFieldError;
      this.#context.requestLog.warn?.(isUnsupported ? 'request rejected' : 'malformed request', fields);
      reply.done(denial(cmd.kind, isUnsupported ? malformed.message : `malformed request: ${malformed.message}`));
    } else if (this.#inFlight > IN_FLIGHT_MAX) {
      reply.done({ regionError: { message: 'scheduler is too busy', serverIsBusy: { reason: 'scheduler is busy' } } });
    } else if (this.#guard === undefined) {
      serve(this.#context, command, request, reply);
    } else {
      this.#serveIfPermitted(this.#guard, cmd.kind, command, request, reply);
    }
  }

  /** The guard may decode a nested payload, and so may throw. It may also have to query other servers first. */
  #serveIfPermitted(
    guard: Guard,
    kind: CommandKind,
    command: BatchCommand,
    request: ContextRequest,
    reply: BatchReply,
  ): void {
    const apply = (verdict: Verdict): void => {
      if (verdict === undefined) serve(this.#context, command, request, reply);
      else reply.done(typeof verdict === 'string' ? denial(kind, verdict) : verdict.response);
    };
    try {
      const verdict = guard(command.method.path, request);
      if (verdict instanceof Promise) verdict.then(apply).catch((thrown: unknown) => reply.fail(thrown));
      else apply(verdict);
    } catch (thrown) {
      reply.fail(thrown);
    }
  }

  #serveOther(cmd: NonNullable<tikvpb.BatchCommandsRequest_Request['cmd']>, id: number, nowMs: number): void {
    if (cmd.kind === 'empty') {
      const { testId, delayTime } = cmd.value;
      const answer = { kind: 'empty', value: { testId } } as const;
      if (delayTime < EMPTY_DELAY_MS_MIN || this.#inFlight > IN_FLIGHT_MAX) {
        this.#answer(answer, id, nowMs);
      } else {
        const delayMs = Math.min(delayTime, EMPTY_DELAY_MS_MAX);
        this.#context.clock.setTimer(delayMs, () => this.#answer(answer, id, nowMs));
      }
    } else if (cmd.kind === 'getHealthFeedback') {
      this.#feedback ??= this.#context.health.feedback();
      this.#answer(
        { kind: 'getHealthFeedback', value: { healthFeedback: this.#feedback } },
        id,
        nowMs,
        HEALTH_FEEDBACK,
      );
    } else {
      this.#answer(notServed(cmd.kind), id, nowMs);
    }
  }

  #answer(cmd: tikvpb.BatchCommandsResponse_ResponseInit['cmd'], id: number, receivedMs: number, type?: number): void {
    this.writer.tag(RESPONSE_TAG);
    const at = this.writer.begin();
    tikvpb.BatchCommandsResponse_Response.write({ cmd }, this.writer);
    this.writer.end(at);
    this.answered(id, type, receivedMs);
  }

  /** Appends a response that consists of several chunks, after the responses in the writer. */
  pushLarge(response: readonly Uint8Array[]): void {
    this.#large.push(this.writer.finish(), ...response);
    this.writer.position = 0;
  }

  /** Called when the response to `id` has been written. Returns its latency; see `RequestMetrics.done`. */
  answered(id: number, type: number | undefined, receivedMs: number, isReported = false): number {
    assert(this.#inFlight > 0, 'a command of a batch gets one response');
    this.#inFlight--;
    this.#ids.push(id);
    const elapsedMs = type === undefined ? 0 : this.#context.metrics.done(type, receivedMs, isReported);
    if (this.#ids.length >= FRAME_RESPONSES_MAX || this.writer.position >= FRAME_BYTES_MAX || this.#large.length > 0) {
      this.#flush(this.#receiving ? receivedMs : this.#context.clock.monotonicMs());
    } else if (!this.#receiving && !this.#flushDeferred) {
      this.#flushDeferred = true;
      this.#context.tasks.defer(() => {
        this.#flushDeferred = false;
        this.#flush(this.#context.clock.monotonicMs());
      });
    }
    return elapsedMs;
  }

  /** Sends the collected frame, if any, and closes a finishing stream that has no pending responses. */
  #flush(nowMs: number): void {
    const { writer } = this;
    const ids = this.#ids;
    if (ids.length > 0) {
      writer.tag(IDS_TAG);
      const at = writer.begin();
      for (let i = 0; i < ids.length; i++) writer.unsigned(ids[i] as number);
      writer.end(at);
      const load = this.#context.metrics.loadPercent(nowMs);
      if (load > 0) {
        writer.tag(LOAD_TAG);
        writer.unsigned(load);
      }
      this.#attachFeedback(nowMs);
      this.#context.metrics.responseBatch(ids.length);
      if (this.#large.length === 0) this.call.sendBytes(writer.view());
      else {
        this.call.sendLarge([...this.#large, writer.finish()]);
        this.#large = [];
      }
      this.#ids = [];
      writer.position = 0;
      if (writer.buffer.length > this.#keptBytesMax()) this.writer = new Writer(256);
    }
    this.#endWhenAnswered();
  }

  #keptBytesMax(): number {
    const budgetBytes = this.call.responseAccount?.share.budget.limitBytes ?? Number.POSITIVE_INFINITY;
    return Math.min(KEPT_WRITER_BYTES, (budgetBytes * KEPT_WRITERS_SHARE) / this.#context.streams.size);
  }

  #attachFeedback(nowMs: number): void {
    const intervalMs = this.#context.feedbackIntervalMs;
    const due = intervalMs > 0 && nowMs - this.#feedbackAtMs >= intervalMs;
    if (this.#feedback === undefined && !due) return;
    this.writer.tag(FEEDBACK_TAG);
    const at = this.writer.begin();
    kvrpcpb.HealthFeedback.write(this.#feedback ?? this.#context.health.feedback(), this.writer);
    this.writer.end(at);
    this.#feedback = undefined;
    this.#feedbackAtMs = nowMs;
  }
}

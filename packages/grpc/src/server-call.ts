/**
 * The server side of a call: an HTTP/2 stream whose messages go to a handler and whose responses are framed in place.
 * There is one object for each call. The headers, message and trailers of a unary response are adjacent in the output.
 *
 * This is the service boundary. A request message is checked against its budget before a handler sees it, and an
 * exception from a handler, including a failed assertion, fails this call only. Code that owns durable state stops its
 * server explicitly and does not rely on an exception reaching the event loop.
 */

import { assert, describeError, isError, type Logger, probe } from '@tessera/base';
import { type MemoryAccount, type MemoryShare, Reservation, type Tasks, type WorkClass } from '@tessera/env';
import { BudgetError, checkBudget, DecodeError, ElementCount, UnsupportedFieldError } from '@tessera/proto';
import type { Connection } from './connection.ts';
import { ACCEPTED_ENCODINGS, ENCODING_FIELDS } from './gzip.ts';
import type { HeaderList } from './header-list.ts';
import { ConstantField } from './hpack-encoder.ts';
import { ErrorCode, Flag, FrameType } from './http2.ts';
import { SMALL_MESSAGE_BYTES } from './limits.ts';
import { encodeMessage, encodeMetadata } from './metadata.ts';
import { type AdmittedStream, RequestAdmission } from './request-admission.ts';
import {
  type ConnectionMemory,
  ELEMENT_BYTES,
  ELEMENTS_FACTOR,
  requestBytesMax,
  requestCost,
  type ServerMemory,
} from './server-memory.ts';
import { type MemoryNeeds, Stall } from './stall.ts';
import { GrpcError, type Metadata, Status } from './status.ts';
import { BUFFER_OVERHEAD_BYTES, Stream } from './stream.ts';
import type { Admission, AnyMethod, Encoder, MethodEntry, RequestBudget, ServerCall, StreamReceiver } from './types.ts';

const STATUS_200 = new ConstantField(':status', '200');
const CONTENT_TYPE = new ConstantField('content-type', 'application/grpc');
const GRPC_STATUS_OK = new ConstantField('grpc-status', '0');
const NO_PAIRS: readonly string[] = [];

interface CallEnd {
  readonly status: Status;
  readonly message: string;
  readonly pairs: readonly string[];
}

const END_OK: CallEnd = { status: Status.OK, message: '', pairs: NO_PAIRS };

/** Writes the HEADERS frame that closes a stream. If `open` is false, it is the whole response ("Trailers-Only"). */
export function writeTrailers(
  connection: Connection,
  streamId: number,
  open: boolean,
  status: Status,
  message: string,
  pairs: readonly string[] = NO_PAIRS,
): void {
  const { encoder, output } = connection;
  const start = output.openFrame();
  const writer = output.writer;
  encoder.begin(writer);
  if (!open) {
    encoder.constant(writer, STATUS_200);
    encoder.constant(writer, CONTENT_TYPE);
  }
  if (status === Status.OK) encoder.constant(writer, GRPC_STATUS_OK);
  else encoder.literal(writer, 'grpc-status', String(status));
  if (message !== '') encoder.literal(writer, 'grpc-message', encodeMessage(message));
  if (status === Status.UNIMPLEMENTED) encoder.literal(writer, 'grpc-accept-encoding', ACCEPTED_ENCODINGS);
  for (let i = 0; i < pairs.length; i += 2) encoder.literal(writer, pairs[i] as string, pairs[i + 1] as string);
  output.closeFrame(start, FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, streamId, connection.peerFrameBytes);
}

/** What a call needs from its server. */
export interface CallHost {
  /** A rate-limited log for failures that requests cause. */
  readonly requestLog: Logger;
  readonly tasks: Tasks;
  /** Undefined if the server has no memory budget. */
  readonly shares: ServerMemory | undefined;
  /** The size to which the window of a busy stream may grow. */
  readonly windowBytesMax: number;
  budgetOf(path: string): RequestBudget;
  batchEnd(): void;
}

/** A message that waits to be decompressed, or that arrived after one that does. */
interface HeldMessage {
  readonly bytes: Uint8Array;
  readonly isCompressed: boolean;
  readonly memory: Reservation | undefined;
}

/** The most by which deflate can expand its input. */
const EXPANSION_MAX = 1032;
/** A window grows to this many times the bytes that arrive in a round trip, which are the bandwidth-delay product. */
const WINDOW_GAIN = 4;
/** On a short link, the pauses of both event loops matter more than the round-trip time. */
const SAMPLE_MS_MIN = 25;
/** An upload may exceed the largest window of other streams, as far as this rate needs it. */
const UPLOAD_BYTES_PER_MS = 512 * 1024;
/** Such uploads leave the rest of the memory for windows to other streams. */
const UPLOAD_WINDOWS_SHARE = 3 / 4;

export class ServerStream extends Stream implements ServerCall, AdmittedStream {
  readonly receivedMs: number;
  readonly #server: CallHost;
  readonly #head: HeaderList;
  readonly #method: AnyMethod | undefined;
  /** In order of arrival. The messages before `#heldFrom` have been delivered. */
  #held: (HeldMessage | undefined)[] | undefined = undefined;
  #heldFrom = 0;
  #entry: MethodEntry;
  #receiver: StreamReceiver | undefined = undefined;
  /** The request of a unary call, held until the client half-closes the stream. */
  #request: Uint8Array | undefined = undefined;
  cancelled = false;
  #headersSent = false;
  /** The status to send once the queue is empty. */
  #end: CallEnd | undefined = undefined;
  /** Set for the streams between servers, whose messages never wait for memory. */
  #isUrgent = false;
  /** The reservation of the message that the handler has received. */
  #delivered: Reservation | undefined = undefined;
  /** The large messages that were found to be within the budget when their elements were counted. */
  #checked: WeakSet<Uint8Array> | undefined = undefined;
  #window: Reservation | undefined = undefined;
  /** The bytes that have arrived since `#sampleMs`, and the most that have arrived in any round trip. */
  #sampleMs = 0;
  #sampleBytes = 0;
  #peakBytes = 0;
  /** Set while the call counts as an upload of its connection (see `link-estimate.ts`). */
  #isUpload = false;
  #stall: Stall | undefined = undefined;

  constructor(server: CallHost, entry: MethodEntry, head: HeaderList, receivedMs: number) {
    super();
    this.#server = server;
    this.#method = entry.method;
    this.#entry = entry;
    this.#head = head;
    this.receivedMs = receivedMs;
    this.encoding = head.encoding;
  }

  get path(): string {
    return this.#head.path;
  }

  get budget(): RequestBudget {
    return this.#server.budgetOf(this.path);
  }

  get metadata(): Metadata {
    return this.#head.metadata;
  }

  get authorization(): string {
    return this.#head.authorization;
  }

  get peerAddress(): string {
    return this.connection.socket.peerAddress;
  }

  get peerCommonName(): string | undefined {
    return this.connection.socket.peerCommonName;
  }

  /** Starts the call once its stream is on a connection. `admission` is undefined if there is no access control. */
  start(admission: Admission | undefined, memory: ConnectionMemory | undefined): void {
    const connection = this.connection;
    const timeoutMs = this.#head.timeoutMs;
    if (timeoutMs !== undefined) {
      this.deadlineMs = this.receivedMs + timeoutMs;
      connection.host.wheel.add(this);
    }
    try {
      if (admission !== undefined) this.#entry = admission(this, this.#entry);
      this.#isUrgent = memory !== undefined && this.#entry.kind === 'stream' && this.budget.isUrgent === true;
      if (memory !== undefined && !this.#isUrgent) this.admission = new RequestAdmission(this, memory, this.#work);
      if (this.#entry.kind !== 'stream') return;
      this.#isUpload =
        this.admission !== undefined &&
        !this.closed &&
        this.#method?.clientStreaming === true &&
        !this.#method.serverStreaming;
      if (this.#isUpload && connection.link.uploadBegan()) connection.measureRoundTrip();
      this.#receiver = this.#entry.handler(this);
      if (this.#isUrgent && !this.closed)
        this.enlargeWindow(this.#server.windowBytesMax - connection.host.limits.streamWindowBytes);
    } catch (error) {
      this.#failed(error);
    }
  }

  // ---- events from the client

  protected override sizeFault(length: number): string | undefined {
    const fault = super.sizeFault(length);
    if (fault !== undefined || length <= SMALL_MESSAGE_BYTES) return fault;
    const { shares } = this.#server;
    const fitting = shares === undefined || this.#isUrgent ? length : requestBytesMax(shares);
    return (
      super.sizeFault(length, this.budget.messageBytes) ??
      (length > fitting
        ? `message of ${length} bytes does not fit into the server's memory limit, which allows ${fitting}: send less at a time`
        : undefined)
    );
  }

  expandedBytes(length: number, isCompressed: boolean): number {
    // The reservation shrinks when the message has been decompressed.
    return isCompressed ? Math.max(length, Math.min(length * EXPANSION_MAX, this.#decompressedBytesMax())) : length;
  }

  startCount(message: Uint8Array): ElementCount | undefined {
    return this.#method && new ElementCount(this.#method.request, message, this.budget.elements);
  }

  /** Ten bytes on the wire can become hundreds in memory, so a message also reserves for its elements. */
  withElements(message: Uint8Array, share: MemoryShare, bytes: number, known?: ElementCount): number | undefined {
    // Counting takes time, which is saved while even the worst case would fit.
    const isPlenty = (share.usedBytes + bytes) * ELEMENTS_FACTOR <= share.capBytes;
    const count = known ?? (isPlenty ? undefined : this.startCount(message));
    if (count === undefined) return bytes;
    count.advance(Number.POSITIVE_INFINITY);
    const { elements, error } = count;
    if (error === undefined && message.length > SMALL_MESSAGE_BYTES) (this.#checked ??= new WeakSet()).add(message);
    if (isPlenty) return bytes;
    // A quarter of the estimate is for the decoded request, without which nothing can be done.
    const fitting = Math.floor((4 * share.maxBytes) / ELEMENT_BYTES);
    if (elements <= fitting) return Math.min(bytes + elements * ELEMENT_BYTES, share.maxBytes);
    const text = `message with ${elements} elements does not fit into the server's memory limit, which allows ${fitting}: send fewer keys at a time`;
    this.onReceiveFault(new GrpcError(Status.RESOURCE_EXHAUSTED, text));
    return undefined;
  }

  granted(): void {
    this.readOn();
    this.#server.batchEnd();
  }

  get responseAccount(): MemoryAccount | undefined {
    return this.connection.backlog.account;
  }

  get memory(): Reservation | undefined {
    return this.#delivered;
  }

  takeMemory(): Reservation | undefined {
    const reservation = this.#delivered;
    this.#delivered = undefined;
    return reservation;
  }

  protected override holdsUnreserved(changeBytes: number): void {
    this.#server.shares?.received.add(changeBytes);
  }

  override consumed(count: number): void {
    if (this.#entry.kind === 'stream') {
      const { lastReadMs, link } = this.connection;
      if (lastReadMs - this.#sampleMs >= Math.max(SAMPLE_MS_MIN, link.roundTripMs)) {
        this.#sampleMs = lastReadMs;
        this.#sampleBytes = 0;
      }
      this.#sampleBytes += count;
      this.#peakBytes = Math.max(this.#peakBytes, this.#sampleBytes);
    }
    super.consumed(count);
  }

  protected override windowGrowth(windowBytes: number): number {
    const { shares, windowBytesMax } = this.#server;
    const { link, host } = this.connection;
    const wantedBytes = Math.max(WINDOW_GAIN * this.#sampleBytes, this.#isUpload ? link.uploadWindowBytes : 0);
    // Smaller steps would not be worth their WINDOW_UPDATE frames.
    if (shares === undefined || this.closed || wantedBytes < 1.25 * windowBytes) return 0;
    const { capBytes, usedBytes } = shares.windows;
    const uploadBytes = Math.min(
      host.limits.connectionWindowBytes,
      link.roundTripMs * UPLOAD_BYTES_PER_MS,
      windowBytes + capBytes * UPLOAD_WINDOWS_SHARE - usedBytes,
    );
    const bytes =
      Math.floor(Math.min(wantedBytes, Math.max(windowBytesMax, this.#isUpload ? uploadBytes : 0))) - windowBytes;
    if (bytes <= 0) return 0;
    probe('a busy stream outgrew its window');
    this.#window ??= new Reservation(shares.windows);
    return this.#window.tryResize(this.#window.bytes + bytes) ? bytes : 0;
  }

  /** A client that reads keeps its call, however large its responses are. They were admitted by the memory budget. */
  protected override isOverfull(): boolean {
    if (!super.isOverfull()) return false;
    const responses = this.#server.shares?.responses;
    return responses === undefined || this.#stall?.isStalled === true || this.queuedBytes > responses.maxBytes;
  }

  /** Returns a count that changes while the client makes progress. It may serve its other streams first. */
  #progress(): number {
    const { assembly, output, socket, sendWindow } = this.connection;
    if (this.queuedBytes === 0) return assembly.receivedBytes;
    const waitsForSocket = this.sendWindow > 0 && sendWindow > 0;
    return waitsForSocket ? output.writtenBytes - socket.bufferedBytes : this.sentBytes;
  }

  /** Fails the call if it has stalled with memory that other calls need. Returns whether it depends on its client. */
  evictIfStalled(needs: MemoryNeeds): boolean {
    const isUnread = this.queuedBytes > 0;
    const holdsMemory = isUnread || this.awaitsReservedBytes;
    this.#stall ??= new Stall();
    if (!this.#stall.check(holdsMemory, this.#progress()) || !(isUnread ? needs.responses : needs.requests))
      return holdsMemory;
    const reason = `the client has stopped ${isUnread ? 'reading' : 'sending'}, and other calls need its memory`;
    this.#server.requestLog.warn?.('call stopped', { path: this.path, peer: this.peerAddress, reason });
    if (this.closed) this.connection.resetStream(this.id, ErrorCode.ENHANCE_YOUR_CALM);
    else this.#stop(new GrpcError(Status.UNAVAILABLE, reason), ErrorCode.ENHANCE_YOUR_CALM);
    return false;
  }

  protected onMessage(message: Uint8Array): void {
    this.admitted(message, false, undefined);
  }

  protected override onCompressedMessage(bytes: Uint8Array): void {
    this.admitted(bytes, true, undefined);
  }

  /** A call is paused while its token is being verified, so nothing is decompressed for an unauthenticated caller. */
  admitted(bytes: Uint8Array, isCompressed: boolean, memory: Reservation | undefined): void {
    if (this.holdsMessages || (isCompressed && (this.paused || !this.#work.mayRun())))
      this.#hold(bytes, isCompressed, memory);
    else if (isCompressed) this.#dispatchCompressed(bytes, memory);
    else this.#dispatch(bytes, memory);
  }

  #hold(bytes: Uint8Array, isCompressed: boolean, memory: Reservation | undefined): void {
    if (!this.connection.assembly.reserve(bytes.length + BUFFER_OVERHEAD_BYTES)) {
      memory?.release();
      this.onReceiveFault(
        new GrpcError(Status.RESOURCE_EXHAUSTED, 'too many bytes of messages wait for decompression'),
      );
      return;
    }
    this.#held ??= [];
    this.#held.push({ bytes, isCompressed, memory });
    if (this.holdsMessages) return;
    this.holdsMessages = true;
    if (!this.paused) this.#deliverLater();
  }

  override resume(): void {
    const wasPaused = this.paused;
    super.resume();
    if (wasPaused && this.holdsMessages) this.#deliverLater();
    if (!wasPaused || !this.isWaiting) return;
    this.#server.tasks.defer(() => {
      if (this.isWaiting) this.granted();
    });
  }

  /** Gzip expands by a factor of up to a thousand, so one socket read can hold seconds of work. */
  get #work(): WorkClass {
    return this.#isUrgent ? this.#server.tasks.raft : this.#server.tasks.short;
  }

  #deliverLater(): void {
    this.#work.enqueue(() => this.#deliverHeld());
  }

  #deliverHeld(): void {
    if (!this.holdsMessages) return;
    while (!this.closed && !this.paused) {
      const message = this.#takeHeld();
      if (message === undefined) break;
      if (message.isCompressed) this.#dispatchCompressed(message.bytes, message.memory);
      else this.#dispatch(message.bytes, message.memory);
      if (message.isCompressed && !this.#work.mayRun()) break;
    }
    if (this.#held !== undefined) {
      if (!this.closed && !this.paused) this.#deliverLater();
    } else if (!this.closed) {
      this.holdsMessages = false;
      if (this.remoteEnded) this.remoteEnd();
      else if (!this.paused) super.resume();
    }
    this.#server.batchEnd();
  }

  #takeHeld(): HeldMessage | undefined {
    const held = this.#held;
    if (held === undefined) return undefined;
    const message = held[this.#heldFrom] as HeldMessage;
    held[this.#heldFrom++] = undefined;
    if (this.#heldFrom === held.length) {
      this.#held = undefined;
      this.#heldFrom = 0;
    }
    this.connection.assembly.release(message.bytes.length + BUFFER_OVERHEAD_BYTES);
    return message;
  }

  override release(): void {
    super.release();
    while (this.#held !== undefined) this.#takeHeld()?.memory?.release();
    this.takeMemory()?.release();
    this.#window?.release();
    if (this.#isUpload) this.connection.link.uploadEnded(WINDOW_GAIN * this.#peakBytes);
    this.#isUpload = false;
  }

  #decompressedBytesMax(): number {
    const { shares } = this.#server;
    const { messageBytes, decompressedBytes } = this.budget;
    const fitting = shares === undefined || this.#isUrgent ? messageBytes : requestBytesMax(shares);
    return Math.min(messageBytes, decompressedBytes, fitting, this.connection.host.limits.receiveMessageBytes);
  }

  #dispatchCompressed(bytes: Uint8Array, memory: Reservation | undefined): void {
    const limit = this.#decompressedBytesMax();
    const message = this.decompress(bytes, limit);
    // A rejected message may have been expanded up to the limit.
    this.#work.countSteps((message?.length ?? limit) / SMALL_MESSAGE_BYTES);
    memory?.resize(message === undefined ? 0 : Math.min(memory.bytes, requestCost(message.length)));
    if (message === undefined) return;
    // The decompressed message cannot wait in flow control, so its elements may overdraw the budget.
    memory?.resize(this.withElements(message, memory.share, memory.bytes) ?? 0);
    if (!this.closed) this.#dispatch(message, memory);
    else memory?.release();
  }

  #isWithinBudget(message: Uint8Array): boolean {
    if (this.#method === undefined || this.#checked?.has(message) === true) return true;
    try {
      checkBudget(this.#method.request, message, this.budget.elements);
      return true;
    } catch (error) {
      this.#failed(error);
      return false;
    }
  }

  #dispatch(message: Uint8Array, memory: Reservation | undefined): void {
    this.takeMemory()?.release();
    this.#delivered = memory;
    if (message.length > SMALL_MESSAGE_BYTES && !this.#isWithinBudget(message)) return;
    if (this.#entry.kind === 'unary') {
      if (this.#request === undefined) this.#request = message;
      else this.#stop(new GrpcError(Status.INTERNAL, 'more than one message in a unary call'), ErrorCode.CANCEL);
      return;
    }
    try {
      this.#receiver?.message(message);
    } catch (error) {
      this.#failed(error);
    }
    // The request of a unary method keeps its memory until the call ends, however its handler was registered.
    if (this.#method?.clientStreaming !== false || this.#method.serverStreaming) this.takeMemory()?.release();
  }

  protected onRemoteEnd(): void {
    if (this.holdsMessages) return;
    try {
      if (this.#entry.kind === 'stream') this.#receiver?.halfClosed();
      else if (this.#request === undefined) this.finish(Status.INTERNAL, 'unary call without a message');
      else {
        const request = this.#request;
        // A call that waits must not keep the chunk alive.
        this.#request = undefined;
        this.#entry.handler(this, request);
      }
    } catch (error) {
      this.#failed(error);
    }
  }

  protected onReceiveFault(error: GrpcError): void {
    this.#server.requestLog.warn?.('request rejected', {
      path: this.path,
      peer: this.peerAddress,
      error: error.message,
    });
    this.#stop(error, ErrorCode.CANCEL);
  }

  protected onSendFault(error: GrpcError): void {
    this.#server.requestLog.warn?.('call stopped', { path: this.path, peer: this.peerAddress, reason: error.message });
    this.#stop(error, ErrorCode.ENHANCE_YOUR_CALM);
  }

  onDrained(): void {
    try {
      this.#receiver?.drained?.();
    } catch (error) {
      this.#failed(error);
    }
  }

  onReset(): void {
    this.#gone();
  }

  onLost(): void {
    this.#gone();
  }

  expired(): void {
    this.#stop(new GrpcError(Status.DEADLINE_EXCEEDED, 'deadline exceeded'), ErrorCode.CANCEL);
  }

  /** Handles a reset or a lost connection. A handler that has already finished the call is not notified. */
  #gone(): void {
    if (this.#end !== undefined || this.cancelled) return;
    this.cancelled = true;
    this.#notifyCancelled();
  }

  /** Aborts the call. If a message is partly sent, trailers cannot follow, and the stream is reset with `code`. */
  #stop(error: GrpcError, code: number): void {
    if (this.closed) return;
    this.cancelled = true;
    if (this.dropQueue()) this.connection.resetStream(this.id, code);
    else this.finish(error.status, error.message);
    this.#notifyCancelled();
  }

  #failed(error: unknown): void {
    const log = this.#server.requestLog;
    if (error instanceof BudgetError) {
      this.onReceiveFault(new GrpcError(Status.RESOURCE_EXHAUSTED, error.message));
    } else if (error instanceof UnsupportedFieldError) {
      this.onReceiveFault(new GrpcError(Status.INVALID_ARGUMENT, error.message));
    } else if (error instanceof DecodeError) {
      log.warn?.('malformed request', { path: this.path, peer: this.peerAddress, error: error.message });
      this.#stop(new GrpcError(Status.INTERNAL, `malformed request: ${error.message}`), ErrorCode.CANCEL);
    } else if (error instanceof GrpcError) {
      this.#stop(error, ErrorCode.CANCEL);
    } else {
      const stack = isError(error) ? error.stack : undefined;
      log.error?.('handler failed', { path: this.path, peer: this.peerAddress, error: describeError(error), stack });
      this.#stop(new GrpcError(Status.INTERNAL, describeError(error)), ErrorCode.INTERNAL_ERROR);
    }
  }

  #notifyCancelled(): void {
    const receiver = this.#receiver;
    this.#receiver = undefined;
    try {
      receiver?.cancelled?.();
    } catch (error) {
      this.#server.requestLog.error?.('handler failed', { path: this.path, error: describeError(error) });
    }
  }

  fail(error: unknown): void {
    this.#failed(error);
  }

  // ---- the handler's API

  sendMetadata(metadata: Metadata): void {
    assert(!this.#headersSent, 'response metadata must precede messages and be sent once');
    const pairs = encodeMetadata(metadata);
    if (this.closed) return;
    this.#writeHeaders(pairs);
    this.connection.wrote();
  }

  #writeHeaders(pairs: readonly string[]): void {
    this.#headersSent = true;
    const { encoder, output, peerFrameBytes } = this.connection;
    const start = output.openFrame();
    const writer = output.writer;
    encoder.begin(writer);
    encoder.constant(writer, STATUS_200);
    encoder.constant(writer, CONTENT_TYPE);
    if (this.sentEncoding !== undefined) encoder.constant(writer, ENCODING_FIELDS[this.sentEncoding]);
    for (let i = 0; i < pairs.length; i += 2) encoder.literal(writer, pairs[i] as string, pairs[i + 1] as string);
    output.closeFrame(start, FrameType.HEADERS, Flag.END_HEADERS, this.id, peerFrameBytes);
  }

  send<I>(type: Encoder<I>, message: I): void {
    this.#send(type, message);
  }

  sendBytes(message: Uint8Array): void {
    this.#send(undefined, message);
  }

  sendLarge(pieces: readonly Uint8Array[]): void {
    if (this.closed) return;
    if (!this.#headersSent) this.#writeHeaders(NO_PAIRS);
    if (this.sendPieces(pieces)) this.connection.wrote();
  }

  #send<I>(type: Encoder<I> | undefined, message: I | Uint8Array): void {
    if (this.closed) return;
    if (!this.#headersSent) this.#writeHeaders(NO_PAIRS);
    if (this.#encode(type, message)) this.connection.wrote();
  }

  reply<I>(type: Encoder<I>, message: I): void {
    if (this.closed) return;
    if (!this.#headersSent) this.#writeHeaders(NO_PAIRS);
    if (this.#encode(type, message)) this.finish();
  }

  /** A response that cannot be encoded fails its call. The sender may be code that must not be interrupted. */
  #encode<I>(type: Encoder<I> | undefined, message: I | Uint8Array): boolean {
    try {
      return this.sendMessage(type, message, 0);
    } catch (error) {
      this.#failed(error);
      return false;
    }
  }

  finish(status: Status = Status.OK, message = '', trailers?: Metadata): void {
    if (this.closed) return;
    if (status === Status.OK && message === '' && trailers === undefined) this.#end = END_OK;
    else this.#end = { status, message, pairs: trailers === undefined ? NO_PAIRS : encodeMetadata(trailers) };
    this.closed = true;
    this.connection.host.wheel.remove(this);
    this.admission?.release();
    this.takeMemory()?.release();
    if (this.queuedBytes > 0) this.ending = true;
    else this.writeEnd();
  }

  protected writeEnd(): void {
    const connection = this.connection;
    if (this.#end === undefined) return;
    const { status, message, pairs } = this.#end;
    writeTrailers(connection, this.id, this.#headersSent, status, message, pairs);
    // Notify the client that it need not send the rest of its request.
    if (!this.remoteEnded) connection.writeReset(this.id, ErrorCode.NO_ERROR);
    connection.removeStream(this);
    connection.wrote();
  }
}

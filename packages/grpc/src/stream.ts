/**
 * An HTTP/2 stream that carries gRPC messages. It splits incoming data into messages, frames outgoing messages, and
 * queues the data that flow control blocks. Server and client calls extend it.
 *
 * A message that is contained in one chunk is a view of that chunk. Any other message is assembled in a buffer that
 * grows with the bytes received. It takes the length that the peer announces only if that memory is reserved.
 * HOT: no allocation per message except its view.
 */

import { concatBytes, copyBytes, EMPTY_BYTES, SMALL_REQUEST_BYTES, u32beAt } from '@tessera/base';
import type { WheelEntry } from '@tessera/env';
import type { Connection } from './connection.ts';
import { compress, decompress } from './gzip.ts';
import { FRAME_HEADER_BYTES, FrameType, writeU32 } from './http2.ts';
import type { OpenStream } from './open-stream.ts';
import { grantThreshold } from './receive-windows.ts';
import type { RequestAdmission } from './request-admission.ts';
import { SendQueue } from './send-queue.ts';
import { GrpcError, Status } from './status.ts';
import type { Encoder, MessageEncoding } from './types.ts';

/** Compressed flag and length before each message. */
const PREFIX_BYTES = 5;
const MESSAGE_OFFSET = FRAME_HEADER_BYTES + PREFIX_BYTES;
const FIRST_ASSEMBLY_BYTES = 64 * 1024;
/** The first assembly buffer of a message is at most this many times larger than the bytes received so far. */
const ASSEMBLY_FACTOR = 32;
/** A message of at least this size is not copied into the queue. It keeps the buffer into which it was encoded. */
const LARGE_BYTES = 256 * 1024;
const WRITE_BYTES_MAX = 1024 * 1024;

/** Counted for each buffer that waits in addition to its bytes, so that tiny ones count too. */
export const BUFFER_OVERHEAD_BYTES = 128;

const NOT_READING = 'the peer does not read: too many bytes are waiting for it';

export abstract class Stream implements OpenStream<Connection>, WheelEntry {
  connection!: Connection;
  id = 0;
  /** True once the stream neither delivers nor accepts messages. The queue may still hold bytes. */
  closed = false;
  remoteEnded = false;
  sendWindow = 0;
  receiveWindow = 0;
  /** The encoding of incoming messages, and the size from which outgoing messages are compressed. */
  encoding = 'identity';
  gzipFromBytes = Number.POSITIVE_INFINITY;
  /** The encoding that the headers announce for outgoing messages. */
  sentEncoding: MessageEncoding | undefined = undefined;
  /** The bytes that remain according to content-length, or undefined without that header. */
  bodyLeft: number | undefined = undefined;

  deadlineMs: number | undefined = undefined;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;

  protected paused = false;
  /** Received messages wait to be delivered, so the peer is granted no more window. */
  protected holdsMessages = false;
  /** The window that the peer has used and not got back. It is negative after an advance for a large message. */
  #owedBytes = 0;
  /** The part of the window that exceeds the initial size. */
  #addedWindowBytes = 0;
  /** The bytes that have arrived since a message began to wait for memory. Undefined if none waits. */
  #waiting: Uint8Array[] | undefined = undefined;
  /** The bytes that were sent from the queue. It shows whether the peer makes progress. */
  protected sentBytes = 0;
  /** Set if the buffers of incoming messages are reserved from a memory budget. */
  protected admission: RequestAdmission | undefined = undefined;

  #prefixHave = 0;
  #compressed = 0;
  #length = 0;
  #assembly: Uint8Array | undefined = undefined;
  #assemblyHave = 0;

  /** Created on demand, because most calls never need a queue. */
  #queue: SendQueue | undefined = undefined;
  queuedBytes = 0;
  /** `writeEnd` is due when the queue is empty. */
  ending = false;

  protected abstract onMessage(message: Uint8Array): void;
  protected abstract onRemoteEnd(): void;
  /** Called when an incoming message exceeds a limit, cannot be decompressed, or is truncated. */
  protected abstract onReceiveFault(error: GrpcError): void;
  /** Called when an outgoing message exceeds a limit. */
  protected abstract onSendFault(error: GrpcError): void;
  abstract onDrained(): void;
  abstract onReset(code: number, why: string | undefined): void;
  abstract onLost(error: GrpcError): void;
  abstract expired(): void;
  /** Closes the local side with trailers or an empty DATA frame. */
  protected abstract writeEnd(): void;

  // ---- receiving

  receive(bytes: Uint8Array, start: number, end: number): void {
    let at = start;
    while (at < end && !this.closed) {
      if (this.#waiting !== undefined) {
        this.#keepWaiting(this.#waiting, bytes.subarray(at, end));
        return;
      }
      if (this.#assembly !== undefined) {
        at = this.#assemble(this.#assembly, bytes, at, end);
      } else if (this.#prefixHave === 0 && end - at >= PREFIX_BYTES) {
        this.#compressed = bytes[at] as number;
        this.#length = u32beAt(bytes, at + 1);
        at = this.#startMessage(bytes, at + PREFIX_BYTES, end);
      } else {
        if (this.#prefixHave === 0) this.#compressed = bytes[at] as number;
        else this.#length = ((this.#length << 8) | (bytes[at] as number)) >>> 0;
        at++;
        if (++this.#prefixHave < PREFIX_BYTES) continue;
        this.#prefixHave = 0;
        at = this.#startMessage(bytes, at, end);
      }
    }
  }

  /** Returns the reason if a message of `length` bytes is too large. */
  protected sizeFault(length: number, limit = this.connection.host.limits.receiveMessageBytes): string | undefined {
    return length > limit ? `message of ${length} bytes is larger than the limit of ${limit}` : undefined;
  }

  /** Records a change of the received bytes that have no reservation. */
  protected holdsUnreserved(_changeBytes: number): void {}

  /** Returns the number of bytes by which to enlarge the window now. `messageBytes` is the size of the arriving message. */
  protected windowGrowth(windowBytes: number, messageBytes: number): number {
    // A message is buffered as a whole anyway, so a smaller window would only cost round trips.
    // Consumed bytes are granted with a delay, so consecutive messages need more than their size.
    return Math.max(0, Math.min(2 * messageBytes, this.connection.host.limits.connectionWindowBytes) - windowBytes);
  }

  /** Whether a reserved buffer waits for bytes that the peer is allowed to send. */
  protected get awaitsReservedBytes(): boolean {
    return this.admission !== undefined && this.#assembly !== undefined && !this.isWaiting && this.receiveWindow > 0;
  }

  /** Whether reading has stopped until {@link readOn} is called. */
  protected get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  /** Returns the offset in `bytes` at which to continue. */
  #startMessage(bytes: Uint8Array, at: number, end: number): number {
    const fault = this.sizeFault(this.#length);
    if (fault !== undefined) {
      this.#refuse(Status.RESOURCE_EXHAUSTED, fault);
      return end;
    }
    const { admission } = this;
    const length = this.#length;
    if (admission !== undefined && !admission.mayRead(length, this.#compressed !== 0, this.paused)) {
      this.#waiting = [];
      return at;
    }
    if (end - at < length) {
      this.#assembly = EMPTY_BYTES;
      return this.#assemble(EMPTY_BYTES, bytes, at, end);
    }
    this.#deliver(length === 0 ? EMPTY_BYTES : bytes.subarray(at, at + length));
    return at + length;
  }

  #keepWaiting(waiting: Uint8Array[], bytes: Uint8Array): void {
    if (!this.#reserve(bytes.length + BUFFER_OVERHEAD_BYTES)) return;
    // A view would keep the rest of its chunk alive.
    waiting.push(bytes.length * 2 < bytes.buffer.byteLength ? copyBytes(bytes) : bytes);
  }

  #takeWaiting(): Uint8Array[] {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const { length } of waiting) this.#unreserve(length + BUFFER_OVERHEAD_BYTES);
    return waiting;
  }

  /** Continues with the message that has waited, which may have to wait again. */
  protected readOn(): void {
    if (this.closed) return;
    if (this.#waiting !== undefined) {
      const [first = EMPTY_BYTES, ...rest] = this.#takeWaiting();
      const assembly = this.#assembly;
      const at =
        assembly === undefined
          ? this.#startMessage(first, 0, first.length)
          : this.#assemble(assembly, first, 0, first.length);
      this.receive(first, at, first.length);
      for (const bytes of rest) this.receive(bytes, 0, bytes.length);
    }
    if (this.remoteEnded) this.remoteEnd();
    else if (!this.closed) this.consumed(0);
  }

  #assemble(assembly: Uint8Array, bytes: Uint8Array, at: number, end: number): number {
    const taken = Math.min(this.#length - this.#assemblyHave, end - at);
    const needed = this.#assemblyHave + taken;
    let target = assembly;
    if (needed > assembly.length || assembly.length === 0) {
      const capacity = this.#growAssembly(assembly.length, needed);
      if (capacity === 0) return this.#waiting === undefined ? end : at;
      target = new Uint8Array(capacity);
      target.set(assembly.subarray(0, this.#assemblyHave));
      this.#assembly = target;
    }
    target.set(bytes.subarray(at, at + taken), this.#assemblyHave);
    this.#assemblyHave = needed;
    if (needed === this.#length) {
      this.#dropAssembly();
      this.#deliver(target);
    } else this.connection.assembly.progressed(taken);
    return at + taken;
  }

  /** Reserves a larger buffer and returns its size. Returns 0 if the stream waits or has failed. */
  #growAssembly(capacity: number, needed: number): number {
    const { admission } = this;
    const length = this.#length;
    if (admission === undefined) {
      const grown = capacity === 0 ? Math.max(needed * ASSEMBLY_FACTOR, FIRST_ASSEMBLY_BYTES) : capacity * 2;
      const bytes = Math.min(length, Math.max(needed, grown));
      return this.#reserve(bytes - capacity) ? bytes : 0;
    }
    const wanted = Math.min(length, Math.max(2 * needed, SMALL_REQUEST_BYTES));
    const bytes = admission.growBuffer(wanted, length, this.#compressed !== 0);
    if (bytes === 0) this.#waiting = [];
    else {
      this.#advanceWindow(bytes - needed - this.receiveWindow);
      this.connection.host.dependsOnPeer?.();
    }
    return bytes;
  }

  #reserve(count: number): boolean {
    if (!this.connection.assembly.reserve(count)) {
      this.#refuse(Status.RESOURCE_EXHAUSTED, 'too many bytes of unfinished messages');
      return false;
    }
    this.holdsUnreserved(count);
    return true;
  }

  #unreserve(count: number): void {
    this.connection.assembly.release(count);
    this.holdsUnreserved(-count);
  }

  #dropAssembly(): void {
    if (this.#assembly === undefined) return;
    if (this.admission === undefined) this.#unreserve(this.#assembly.length);
    this.#assembly = undefined;
    this.#assemblyHave = 0;
  }

  #deliver(bytes: Uint8Array): void {
    if (this.#compressed !== 0 && (this.#compressed !== 1 || this.encoding === 'identity')) {
      this.#refuse(Status.INTERNAL, 'compressed message without an encoding');
      return;
    }
    this.connection.delivered();
    if (this.admission !== undefined) this.admission.complete(bytes, this.#compressed !== 0);
    else if (this.#compressed === 0) this.onMessage(bytes);
    else this.onCompressedMessage(bytes);
  }

  protected onCompressedMessage(bytes: Uint8Array): void {
    const message = this.decompress(bytes, this.connection.host.limits.receiveMessageBytes);
    if (message !== undefined) this.onMessage(message);
  }

  /** Returns undefined after failing the call, if the message is corrupt or expands beyond `limitBytes`. */
  protected decompress(bytes: Uint8Array, limitBytes: number): Uint8Array | undefined {
    try {
      return decompress(this.encoding, bytes, limitBytes);
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      this.onReceiveFault(error);
      return undefined;
    }
  }

  #refuse(status: Status, message: string): void {
    this.onReceiveFault(new GrpcError(status, message));
  }

  /** Called when the peer sends END_STREAM. */
  remoteEnd(): void {
    this.remoteEnded = true;
    if (this.closed || this.#waiting !== undefined || this.admission?.hasQueue === true) return;
    if (this.#assembly !== undefined || this.#prefixHave > 0) {
      this.#refuse(Status.INTERNAL, 'the last message is truncated');
    } else {
      this.onRemoteEnd();
    }
  }

  /** Accounts for received DATA bytes, and replenishes the window once enough of it is used. */
  consumed(count: number): void {
    this.#owedBytes += count;
    if (!this.paused && !this.holdsMessages) this.#grant();
  }

  #grant(): void {
    const windowBytes = this.connection.host.limits.streamWindowBytes + this.#addedWindowBytes;
    if (this.remoteEnded || this.#waiting !== undefined) return;
    const growth = this.windowGrowth(windowBytes, this.#assembly === undefined ? 0 : this.#length);
    if (growth > 0 || this.#owedBytes > grantThreshold(windowBytes)) this.enlargeWindow(growth);
  }

  /** Enlarges the window permanently, and replenishes it. */
  protected enlargeWindow(bytes: number): void {
    this.#addedWindowBytes += bytes;
    this.#owedBytes += bytes;
    this.#advanceWindow(this.#owedBytes);
  }

  #advanceWindow(bytes: number): void {
    if (bytes <= 0 || this.remoteEnded) return;
    this.connection.writeWindowUpdate(this.id, bytes);
    this.receiveWindow += bytes;
    this.#owedBytes -= bytes;
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
    if (this.connection === undefined) return;
    if (!this.holdsMessages) this.#grant();
    this.connection.wrote();
  }

  // ---- sending

  get bufferedBytes(): number {
    const connection = this.connection;
    return this.queuedBytes + connection.socketBufferedBytes + connection.output.unsentBytes;
  }

  get writable(): boolean {
    if (this.bufferedBytes < this.connection.host.limits.streamBufferBytes) return true;
    this.connection.backlog.wait(this);
    return false;
  }

  /** Whether so much is unsent that another message must fail the call. */
  protected isOverfull(): boolean {
    return this.connection.bufferedBytes > this.connection.host.limits.connectionBufferBytes;
  }

  /** Frames one message; `flags` are for its last DATA frame. False when a limit stopped the call. */
  protected sendMessage<I>(
    type: Encoder<I> | undefined,
    message: I | Uint8Array,
    flags: number,
    isCompressed = false,
  ): boolean {
    const connection = this.connection;
    const { output, host } = connection;
    if (this.isOverfull()) {
      this.onSendFault(new GrpcError(Status.RESOURCE_EXHAUSTED, NOT_READING));
      return false;
    }
    const start = output.openFrame();
    const writer = output.writer;
    writer.ensure(PREFIX_BYTES);
    writer.position += PREFIX_BYTES;
    if (type === undefined) {
      writer.raw(message as Uint8Array);
    } else {
      try {
        type.write(message as I, writer);
      } catch (error) {
        writer.position = start;
        throw error;
      }
    }
    let size = writer.position - start - MESSAGE_OFFSET;
    if (size > host.limits.sendMessageBytes) {
      writer.position = start;
      const text = `message of ${size} bytes is larger than the limit of ${host.limits.sendMessageBytes}`;
      this.onSendFault(new GrpcError(Status.RESOURCE_EXHAUSTED, text));
      return false;
    }
    let compressed = isCompressed ? 1 : 0;
    if (size >= this.gzipFromBytes && this.sentEncoding !== undefined && !isCompressed) {
      const packed = compress(this.sentEncoding, writer.buffer.subarray(start + MESSAGE_OFFSET, writer.position));
      writer.position = start + MESSAGE_OFFSET;
      writer.raw(packed);
      size = packed.length;
      compressed = 1;
    }
    writer.buffer[start + FRAME_HEADER_BYTES] = compressed;
    writeU32(writer.buffer, start + FRAME_HEADER_BYTES + 1, size);
    const total = size + PREFIX_BYTES;
    const hasWindow = total <= this.sendWindow && total <= connection.sendWindow;
    // The socket reports progress only for whole writes, so a larger one could make a slow reader look stalled.
    if (this.queuedBytes === 0 && hasWindow && (total <= WRITE_BYTES_MAX || host.dependsOnPeer === undefined)) {
      this.sendWindow -= total;
      connection.sendWindow -= total;
      output.closeFrame(start, FrameType.DATA, flags, this.id, connection.peerFrameBytes);
    } else if (host.memory.isExhaustedFor(this.queuedBytes)) {
      // Fail only calls that need a queue, so that peers that read promptly are not affected by peers that do not.
      writer.position = start;
      this.onSendFault(new GrpcError(Status.RESOURCE_EXHAUSTED, NOT_READING));
      return false;
    } else {
      if (total >= LARGE_BYTES) this.#keep([output.take(start).subarray(FRAME_HEADER_BYTES)]);
      else {
        this.enqueue(writer.buffer.subarray(start + FRAME_HEADER_BYTES, writer.position));
        writer.position = start;
      }
      this.ending = flags !== 0;
    }
    return true;
  }

  /**
   * Queues one large message, given as chunks, to be sent over several event-loop iterations. Takes ownership of the
   * chunks.
   */
  protected sendPieces(pieces: readonly Uint8Array[]): boolean {
    const { host } = this.connection;
    const size = pieces.reduce((sum, piece) => sum + piece.length, 0);
    if (size >= this.gzipFromBytes || size > host.limits.sendMessageBytes) {
      return this.sendMessage(undefined, concatBytes(...pieces), 0);
    }
    if (this.isOverfull() || host.memory.isExhaustedFor(this.queuedBytes)) {
      this.onSendFault(new GrpcError(Status.RESOURCE_EXHAUSTED, NOT_READING));
      return false;
    }
    const prefix = new Uint8Array(PREFIX_BYTES);
    writeU32(prefix, 1, size);
    this.#keep([prefix, ...pieces]);
    return true;
  }

  /** Copies `bytes` into the queue. Sending starts at the end of the event-loop iteration, as flow control allows. */
  protected enqueue(bytes: Uint8Array): void {
    this.#queue ??= new SendQueue();
    this.#queue.add(bytes);
    this.#enqueued(bytes.length);
  }

  #keep(pieces: readonly Uint8Array[]): void {
    this.#queue ??= new SendQueue();
    for (const piece of pieces) {
      this.#queue.keep(piece);
      this.#enqueued(piece.length);
    }
  }

  #enqueued(count: number): void {
    this.queuedBytes += count;
    this.connection.backlog.enqueued(this, count);
    this.connection.host.dependsOnPeer?.();
    this.connection.scheduleFlush();
  }

  /** Sends one DATA frame of the queue if the windows allow it. */
  pump(): boolean {
    const queue = this.#queue;
    const { output, peerFrameBytes, sendWindow } = this.connection;
    const most = Math.min(sendWindow, this.sendWindow, peerFrameBytes);
    if (queue === undefined || most <= 0) return false;
    const bytes = queue.first(most);
    const count = bytes.length;
    const frame = output.openFrame();
    output.writer.raw(bytes);
    output.closeFrame(frame, FrameType.DATA, 0, this.id, peerFrameBytes);
    this.sendWindow -= count;
    this.connection.sendWindow -= count;
    queue.passed(count);
    this.sentBytes += count;
    this.#dequeue(count);
    if (this.queuedBytes === 0 && this.ending) this.writeEnd();
    return true;
  }

  #dequeue(count: number): void {
    this.queuedBytes -= count;
    if (this.queuedBytes === 0) this.#queue = undefined;
    this.connection.backlog.dequeued(this, count);
  }

  /** Discards the queue. Returns true if part of it was already sent, in which case no trailers can follow. */
  protected dropQueue(): boolean {
    const cut = this.#queue?.isCut === true;
    this.ending = false;
    if (this.queuedBytes > 0) this.#dequeue(this.queuedBytes);
    return cut;
  }

  /** Releases the stream's share of the connection's memory and cancels its deadline. */
  release(): void {
    this.closed = true;
    this.admission?.release();
    this.#dropAssembly();
    if (this.#waiting !== undefined) this.#takeWaiting();
    this.dropQueue();
    this.connection.host.wheel.remove(this);
  }
}

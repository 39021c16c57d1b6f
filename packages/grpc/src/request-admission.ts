/**
 * Admits the request messages of one stream to a server's memory budget, in two steps:
 *
 *     prefix -> buffer, which grows as bytes arrive -> queue -> working memory -> handler -> release
 *
 * Until it starts, a message holds only its buffer, however slow its client is and however long it waits. The stream gets
 * flow control window for that buffer, so the rest of the message waits at the client.
 *
 * Messages that waited for larger buffers could deadlock. One whose buffer cannot grow waits for its working memory instead,
 * which covers the whole message, and which is granted regardless of the buffers of other messages.
 *
 * Messages start in order. If a method multiplexes requests (`RequestBudget.split`), its stream is read beyond the messages
 * that wait, and the small requests in them overtake.
 */
import { copyBytes, isLargeRequest } from '@tessera/base';
import { FIRST_MS, type MemoryAccount, type MemoryShare, Reservation, type WorkClass } from '@tessera/env';
import type { ElementCount } from '@tessera/proto';
import { type ConnectionMemory, requestCost } from './server-memory.ts';
import type { RequestBudget } from './types.ts';

/** The view, the reservation and the entry of a message in the queue. */
const QUEUED_BYTES = 256;
/** While buffers take less than this part of their cap, a message gets all of its buffer at once. That saves copies and round trips. */
const PLENTY_SHARE = 1 / 4;
/** The elements of a large message are counted in steps of this many fields, while the stream is not read. */
const FIELDS_PER_STEP = 8192;

export interface AdmittedStream {
  readonly closed: boolean;
  readonly budget: RequestBudget;
  /** Returns the largest size that a message can have when it reaches the handler. */
  expandedBytes(length: number, isCompressed: boolean): number;
  /** Returns undefined if the type of the message is unknown. */
  startCount(message: Uint8Array): ElementCount | undefined;
  /** Adds the memory for a message's elements to `bytes`. Fails the call and returns undefined if they can never fit. */
  withElements(message: Uint8Array, share: MemoryShare, bytes: number, known?: ElementCount): number | undefined;
  /** Passes a message on, with its working memory. */
  admitted(message: Uint8Array, isCompressed: boolean, memory: Reservation): void;
  /** Called after a wait, when the stream may be able to read on. */
  granted(): void;
}

interface QueuedMessage {
  readonly bytes: Uint8Array;
  readonly isCompressed: boolean;
  /** It includes the requests that have overtaken. */
  readonly count: ElementCount | undefined;
  readonly buffer: Reservation;
  readonly memory: Reservation;
}

// HOT
export class RequestAdmission {
  readonly #stream: AdmittedStream;
  readonly #accounts: ConnectionMemory;
  readonly #work: WorkClass;
  #isCounting = false;
  /** The buffer of the message that is arriving, and its working memory if that buffer could not grow. */
  #buffer: Reservation | undefined = undefined;
  #whole: Reservation | undefined = undefined;
  /** The complete messages that have not started. The first waits for its working memory. */
  #queue: QueuedMessage[] | undefined = undefined;

  constructor(stream: AdmittedStream, accounts: ConnectionMemory, work: WorkClass) {
    this.#work = work;
    this.#stream = stream;
    this.#accounts = accounts;
  }

  get hasQueue(): boolean {
    return this.#queue !== undefined || this.#isCounting;
  }

  /** Whether the stream may begin to read another message. */
  mayRead(length: number, isCompressed: boolean, isPaused: boolean): boolean {
    if (this.#isCounting) return false;
    if (isPaused && isLargeRequest(this.#stream.expandedBytes(length, isCompressed))) return false;
    if (this.#queue === undefined) return true;
    const { buffered } = this.#accounts;
    return this.#stream.budget.split !== undefined && buffered.share.admits(length + QUEUED_BYTES, undefined, buffered);
  }

  /** Returns the size to which the buffer of the arriving message may grow, at least `wantedBytes`, or 0 if it must wait. */
  growBuffer(wantedBytes: number, length: number, isCompressed: boolean): number {
    if (this.#whole === undefined) {
      this.#buffer ??= new Reservation(this.#accounts.buffered);
      const { usedBytes, capBytes } = this.#buffer.share;
      const bytes = usedBytes + length <= capBytes * PLENTY_SHARE ? length : wantedBytes;
      if (this.#buffer.tryResize(bytes)) return bytes;
      // It must not take the working memory for which earlier messages wait.
      if (this.#queue !== undefined) return 0;
      this.#whole = this.#reserveWhole(this.#stream.expandedBytes(length, isCompressed));
    }
    if (this.#whole.bytes === 0) return 0;
    this.#buffer?.release();
    return length;
  }

  #reserveWhole(messageBytes: number): Reservation {
    const memory = new Reservation(this.#accounts.accountFor(messageBytes));
    const bytes = Math.min(requestCost(messageBytes), memory.share.maxBytes);
    if (!memory.tryResize(bytes)) memory.wait(bytes, () => this.#stream.granted());
    return memory;
  }

  /** Starts a complete message, or queues it. */
  complete(message: Uint8Array, isCompressed: boolean): void {
    const count = isCompressed || !isLargeRequest(message.length) ? undefined : this.#stream.startCount(message);
    if (count === undefined || count.advance(FIELDS_PER_STEP)) this.#startOrQueue(message, isCompressed, count);
    else this.#countLater(message, count);
  }

  #countLater(message: Uint8Array, count: ElementCount): void {
    this.#isCounting = true;
    this.#work.enqueue(() => {
      if (this.#stream.closed) return;
      if (!count.advance(FIELDS_PER_STEP)) {
        this.#countLater(message, count);
        return;
      }
      this.#isCounting = false;
      this.#startOrQueue(message, false, count);
      this.#stream.granted();
    });
  }

  #startOrQueue(message: Uint8Array, isCompressed: boolean, count: ElementCount | undefined): void {
    const whole = this.#whole;
    this.#whole = undefined;
    this.#buffer?.release();
    if (this.#queue === undefined) {
      const memory = whole ?? new Reservation(this.#accountOf(message, isCompressed));
      if (this.#tryStart(message, isCompressed, memory, count)) return;
      memory.release();
    }
    const rest = isCompressed || this.#stream.closed ? message : this.#startOvertaking(message);
    // A message that had no memory for its buffer goes before those that have not been received.
    if (rest !== undefined && !this.#stream.closed) this.#enqueue(rest, isCompressed, whole && FIRST_MS, count);
  }

  #accountOf({ length }: Uint8Array, isCompressed: boolean): MemoryAccount {
    return this.#accounts.accountFor(this.#stream.expandedBytes(length, isCompressed));
  }

  #costOf(message: Uint8Array, isCompressed: boolean, share: MemoryShare, count?: ElementCount): number | undefined {
    const bytes = Math.min(requestCost(this.#stream.expandedBytes(message.length, isCompressed)), share.maxBytes);
    return isCompressed ? bytes : this.#stream.withElements(message, share, bytes, count);
  }

  #tryStart(message: Uint8Array, isCompressed: boolean, memory: Reservation, count?: ElementCount): boolean {
    const bytes = this.#costOf(message, isCompressed, memory.share, count);
    if (bytes === undefined || !memory.tryResize(bytes)) return false;
    this.#stream.admitted(message, isCompressed, memory);
    return true;
  }

  /** Starts the requests of a message that may overtake. Returns a message with the others, if there are any. */
  #startOvertaking(message: Uint8Array): Uint8Array | undefined {
    const { overtaking } = this.#accounts;
    // The rest is a copy.
    if (isLargeRequest(message.length) && message.length > overtaking.share.budget.freeBytes) return message;
    const parts = this.#stream.budget.split?.(message);
    return parts !== undefined && this.#tryStart(parts.overtaking, false, new Reservation(overtaking))
      ? parts.rest()
      : message;
  }

  #enqueue(message: Uint8Array, isCompressed: boolean, sinceMs: number | undefined, count?: ElementCount): void {
    // A view would keep the rest of its chunk alive.
    const bytes = message.length * 2 < message.buffer.byteLength ? copyBytes(message) : message;
    const buffer = new Reservation(this.#accounts.buffered);
    buffer.resize(bytes.length + QUEUED_BYTES);
    const memory = new Reservation(this.#accountOf(bytes, isCompressed), sinceMs);
    this.#queue ??= [];
    if (this.#queue.push({ bytes, isCompressed, count, buffer, memory }) === 1) this.#startQueued();
  }

  #startQueued(): void {
    for (let first = this.#queue?.[0]; first !== undefined; first = this.#queue?.[0]) {
      const bytes = this.#costOf(first.bytes, first.isCompressed, first.memory.share, first.count);
      if (bytes === undefined) return;
      if (!first.memory.tryResize(bytes)) {
        first.memory.wait(bytes, () => {
          this.#startFirst();
          this.#startQueued();
          this.#stream.granted();
        });
        return;
      }
      this.#startFirst();
    }
  }

  #startFirst(): void {
    const queue = this.#queue as QueuedMessage[];
    const { bytes, isCompressed, buffer, memory } = queue.shift() as QueuedMessage;
    if (queue.length === 0) this.#queue = undefined;
    buffer.release();
    this.#stream.admitted(bytes, isCompressed, memory);
  }

  /** Drops the messages that have not started. */
  release(): void {
    this.#buffer?.release();
    this.#whole?.release();
    if (this.#queue === undefined) return;
    for (const { buffer, memory } of this.#queue) {
      buffer.release();
      memory.release();
    }
    this.#queue = undefined;
  }
}

/**
 * Tracks a connection's streams that are blocked by flow control, and the handlers that wait to become writable.
 * `queuedBytes` is the total over the blocked streams and counts toward the host's buffered bytes.
 */
import { MemoryAccount } from '@tessera/env';
import type { BufferedBytes } from './limits.ts';

/** The send side of a stream. */
export interface QueuedStream {
  readonly closed: boolean;
  /** Bytes that are blocked by the peer's flow control windows. */
  readonly queuedBytes: number;
  /** `queuedBytes` plus the bytes that the connection has not sent yet. */
  readonly bufferedBytes: number;
  /** Sends one queued frame. Returns false if flow control does not allow it. */
  pump(): boolean;
  /** Called when the stream is writable again. */
  onDrained(): void;
}

/** The part of a connection that the backlog needs in order to send. */
export interface Outlet {
  /** Whether windows and socket allow any stream to send. */
  readonly open: boolean;
  /** Flushes the output if it exceeds the flush threshold. */
  flushWhenFull(): void;
}

export class Backlog {
  queuedBytes = 0;
  /** The connection's account of unsent bytes, if the host has a memory budget. */
  readonly account: MemoryAccount | undefined;
  readonly #memory: BufferedBytes;
  /** In round-robin order. */
  readonly #blocked = new Set<QueuedStream>();
  /** Streams whose owner found `writable` false and must be notified. */
  readonly #waiting = new Set<QueuedStream>();

  constructor(memory: BufferedBytes) {
    this.#memory = memory;
    this.account = memory.unsent && new MemoryAccount(memory.unsent);
  }

  #add(count: number): void {
    this.queuedBytes += count;
    if (this.account === undefined) this.#memory.usedBytes += count;
    else this.account.add(count);
  }

  enqueued(stream: QueuedStream, count: number): void {
    this.#add(count);
    this.#blocked.add(stream);
  }

  dequeued(stream: QueuedStream, count: number): void {
    this.#add(-count);
    if (stream.queuedBytes === 0) this.#blocked.delete(stream);
  }

  /** Sends one frame of each blocked stream in round-robin order, as long as the windows and the socket allow. */
  pump(outlet: Outlet): void {
    if (this.#blocked.size === 0) return;
    let progress = true;
    while (progress) {
      progress = false;
      for (const stream of [...this.#blocked]) {
        if (!outlet.open) return;
        if (!stream.pump()) continue;
        progress = true;
        if (stream.queuedBytes > 0) {
          // Move the stream to the back of the queue.
          this.#blocked.delete(stream);
          this.#blocked.add(stream);
        }
        outlet.flushWhenFull();
      }
    }
  }

  wait(stream: QueuedStream): void {
    this.#waiting.add(stream);
  }

  forget(stream: QueuedStream): void {
    if (this.#waiting.size > 0) this.#waiting.delete(stream);
  }

  /** Returns true if any waiting stream is writable again. */
  anyWritable(limitBytes: number): boolean {
    if (this.#waiting.size === 0) return false;
    for (const stream of this.#waiting) if (stream.bufferedBytes < limitBytes) return true;
    return false;
  }

  notifyWritable(limitBytes: number): void {
    if (this.#waiting.size === 0) return;
    for (const stream of [...this.#waiting]) {
      if (stream.bufferedBytes >= limitBytes) continue;
      this.#waiting.delete(stream);
      if (!stream.closed) stream.onDrained();
    }
  }
}

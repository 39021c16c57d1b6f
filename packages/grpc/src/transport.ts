/**
 * The socket layer of a connection: read events, one write per read event or event-loop iteration, socket backpressure,
 * and shutdown. connection.ts interprets the bytes.
 *
 * Invariant: nothing is processed after `dead`.
 * HOT: one clock read and one write per read event.
 */
import { AssertionError, describeError, isError } from '@tessera/base';
import type { Socket } from '@tessera/env';
import { Backlog, type Outlet } from './backlog.ts';
import type { ConnectionHost } from './host.ts';
import { ConnectionError, DEFAULT_WINDOW_BYTES, ErrorCode, errorName } from './http2.ts';
import { Output } from './output.ts';
import { GrpcError, Status } from './status.ts';

/** While the socket buffers more than this, queued streams keep their bytes until it drains. */
const SOCKET_BUFFER_BYTES = 1024 * 1024;

/** The most queued bytes that a connection sends at a time, so that large responses do not block the event loop. */
const PUMPED_BYTES = 256 * 1024;

export abstract class Transport implements Outlet {
  readonly host: ConnectionHost;
  readonly socket: Socket;
  readonly output = new Output();
  readonly backlog: Backlog;
  /** True once the socket is closed or closing. Nothing more is processed. */
  dead = false;
  /** Time of the current or last read event. */
  lastReadMs: number;
  /** The connection-level send window. */
  sendWindow = DEFAULT_WINDOW_BYTES;
  /** The socket's buffered bytes at the last flush. */
  socketBufferedBytes = 0;
  #socketPaused = false;
  #reading = false;
  #runQueued = false;
  #delivered = false;
  /** The output offset, counted from the start of the connection, up to which queues may currently write. */
  #pumpTo = 0;

  constructor(host: ConnectionHost, socket: Socket) {
    this.host = host;
    this.socket = socket;
    this.lastReadMs = host.clock.monotonicMs();
    this.backlog = new Backlog(host.memory);
  }

  /** Listens to the socket and sends what was written so far. */
  protected attach(): void {
    this.socket.attach({
      data: (chunk) => this.#onData(chunk),
      drained: () => this.#onDrained(),
      ended: () => this.onRemoteEnd(),
      closed: (error) => {
        this.teardown(new GrpcError(Status.UNAVAILABLE, 'connection closed', { cause: error }));
        this.onSocketClosed();
      },
    });
    this.flush();
  }

  /** Processes the bytes of one read event. */
  protected abstract feed(chunk: Uint8Array): void;
  /** Called at the end of a read event that delivered messages. */
  protected abstract onBatchEnd(): void;
  /** Replenishes the flow control window that a read event has used. */
  protected abstract grantWindow(): void;
  /** Called after the flush at the end of a read event or event-loop iteration. */
  protected abstract afterFlush(): void;
  protected abstract onRemoteEnd(): void;
  protected abstract onSocketClosed(): void;
  /** Called when the connection can no longer start calls. */
  protected abstract onDead(): void;
  /** Fails every call on the connection. */
  protected abstract loseCalls(error: GrpcError): void;
  /** Returns the highest peer-initiated stream id that was accepted. */
  protected abstract lastPeerStreamId(): number;

  // ---- read events and flushing

  #onData(chunk: Uint8Array): void {
    if (this.dead) return;
    this.lastReadMs = this.host.clock.monotonicMs();
    this.#reading = true;
    try {
      this.feed(chunk);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.#fault(error);
    }
    if (this.#delivered) {
      this.#delivered = false;
      this.onBatchEnd();
    }
    this.#reading = false;
    if (this.dead) return;
    this.grantWindow();
    this.#pump();
    this.flush();
    this.afterFlush();
  }

  /** Schedules new output to be sent at the end of the read event or event-loop iteration. */
  wrote(): void {
    if (this.output.full) this.flush();
    this.scheduleFlush();
  }

  /**
   * Schedules a flush of the output and the queues for the end of the read event or event-loop iteration. Code that
   * adds to either must call this, because the peer may never cause another read event.
   */
  scheduleFlush(): void {
    if (!this.#reading) this.#later();
  }

  #later(): void {
    if (this.#runQueued || this.dead) return;
    this.#runQueued = true;
    this.host.runLater(this);
  }

  runDeferred(): void {
    this.#runQueued = false;
    if (this.dead) return;
    this.#pump();
    this.backlog.notifyWritable(this.host.limits.streamBufferBytes);
    this.flush();
    this.afterFlush();
  }

  protected flush(): void {
    if (this.dead) return;
    this.output.flush(this.socket);
    this.#setSocketBytes(this.socket.bufferedBytes);
    const over = this.socketBufferedBytes > this.host.limits.connectionBufferBytes;
    if (over && !this.#socketPaused) {
      // Stop reading from a peer that does not read its responses. The limit is far above what two busy peers buffer
      // for each other, because otherwise they could deadlock.
      this.#socketPaused = true;
      this.socket.pause();
    }
    // Notify writers in the next iteration, or a fast sender would never yield.
    if (this.backlog.anyWritable(this.host.limits.streamBufferBytes)) this.#later();
  }

  #setSocketBytes(bytes: number): void {
    if (bytes === this.socketBufferedBytes) return;
    this.backlog.account?.add(bytes - this.socketBufferedBytes);
    this.socketBufferedBytes = bytes;
    if (bytes > 0) this.host.dependsOnPeer?.();
  }

  #onDrained(): void {
    if (this.dead) return;
    this.#setSocketBytes(0);
    if (this.#socketPaused) {
      this.#socketPaused = false;
      this.socket.resume();
    }
    this.runDeferred();
  }

  /** Records that a message reached its call. */
  delivered(): void {
    this.#delivered = true;
  }

  get bufferedBytes(): number {
    return this.backlog.queuedBytes + this.socketBufferedBytes + this.output.unsentBytes;
  }

  /** Sends up to `PUMPED_BYTES` of queued data, and continues in the next event-loop iteration. */
  #pump(): void {
    if (this.backlog.queuedBytes === 0) return;
    this.#pumpTo = this.#outputBytes + PUMPED_BYTES;
    this.backlog.pump(this);
    if (this.#outputBytes >= this.#pumpTo) this.#later();
  }

  get #outputBytes(): number {
    return this.output.writtenBytes + this.output.unsentBytes;
  }

  /** True if the window, the socket and this iteration's quota allow queued bytes to be sent. */
  get open(): boolean {
    return this.sendWindow > 0 && this.socketBufferedBytes <= SOCKET_BUFFER_BYTES && this.#outputBytes < this.#pumpTo;
  }

  flushWhenFull(): void {
    if (this.output.full) this.flush();
  }

  // ---- shutdown

  /** Sends the pending output and a GOAWAY, then closes the connection. */
  protected goAwayAndClose(code: ErrorCode, lastStreamId: number, message: string): void {
    if (this.dead) return;
    this.output.goAway(lastStreamId, code, message);
    this.flush();
    this.socket.end();
    this.teardown(new GrpcError(Status.UNAVAILABLE, `connection ended: ${message}`));
  }

  #fault(error: unknown): void {
    if (error instanceof ConnectionError) {
      this.host.log.debug?.('connection closed after a protocol error', {
        peer: this.socket.peerAddress,
        code: errorName(error.code),
        reason: error.message,
      });
      this.goAwayAndClose(error.code, this.lastPeerStreamId(), error.message);
      return;
    }
    this.host.log.error?.('connection closed after an unexpected error', {
      peer: this.socket.peerAddress,
      error: describeError(error),
      stack: isError(error) ? error.stack : undefined,
    });
    this.goAwayAndClose(ErrorCode.INTERNAL_ERROR, this.lastPeerStreamId(), 'internal error');
  }

  /** Drops the connection without sending GOAWAY. */
  destroy(error: GrpcError): void {
    this.socket.destroy();
    this.teardown(error);
  }

  protected teardown(error: GrpcError): void {
    if (this.dead) return;
    this.dead = true;
    this.#setSocketBytes(0);
    this.onDead();
    this.loseCalls(error);
  }
}

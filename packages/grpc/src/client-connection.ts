/** The client side of a connection. It opens streams within the server's limit and handles keepalive and GOAWAY. */
import { latin1 } from '@tessera/base';
import { type Socket, setTick, type Timer } from '@tessera/env';
import type { ClientCallStream } from './client-call.ts';
import { Connection } from './connection.ts';
import { HeaderList } from './header-list.ts';
import type { ConnectionHost } from './host.ts';
import { ConnectionError, ErrorCode, errorName, Flag, MAX_STREAM_ID, PREFACE, Setting } from './http2.ts';
import { EMPTY_METADATA, GrpcError, Status } from './status.ts';

export interface ClientHost extends ConnectionHost {
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Called when the server's SETTINGS arrive, which proves that it is alive and speaks HTTP/2. */
  settled(connection: ClientConnection): void;
  /** Called when a stream slot becomes free. */
  room(connection: ClientConnection): void;
  /** Called when the connection is closed or draining and accepts no new calls. */
  leaving(connection: ClientConnection): void;
}

/** The assumed limit on concurrent streams until the server's SETTINGS arrive. */
const UNSETTLED_STREAMS = 100;
const KEEPALIVE_PING = 0x616c_6976;
/** A ping may be sent this fraction of the interval early, which avoids a second timer for the remainder. */
const KEEPALIVE_SLACK = 0.1;
/** The timeout of a ping consists of several timers, so that a pause of this process does not count against the server. */
const KEEPALIVE_CHECKS = 3;
/**
 * How long a closed connection waits for the server to close its side, which a frozen server never does. It covers a
 * round trip between continents, and is the longest time for which the socket keeps the process alive.
 */
const LINGER_MS = 500;

export class ClientConnection extends Connection {
  readonly #client: ClientHost;
  #nextId = 1;
  #leaving = false;
  #keepalive: Timer | undefined = undefined;
  #pingedMs = 0;
  #checksSincePing = 0;
  settled = false;

  constructor(host: ClientHost, socket: Socket) {
    super(host, socket);
    this.#client = host;
    this.start(PREFACE, [
      [Setting.ENABLE_PUSH, 0],
      [Setting.INITIAL_WINDOW_SIZE, host.limits.streamWindowBytes],
      [Setting.MAX_HEADER_LIST_SIZE, host.limits.headerListBytes],
    ]);
  }

  get usable(): boolean {
    return !this.dead && !this.#leaving;
  }

  get hasSpace(): boolean {
    return this.usable && this.streams.size < (this.settled ? this.peerMaxStreams : UNSETTLED_STREAMS);
  }

  get streamsMax(): number | undefined {
    return this.settled ? this.peerMaxStreams : undefined;
  }

  /** Starts a call. Requires `hasSpace`. */
  take(call: ClientCallStream): void {
    this.addStream(call, this.#nextId);
    this.#nextId += 2;
    if (this.#nextId > MAX_STREAM_ID) this.leave();
    if (this.#keepalive === undefined && this.#client.keepaliveMs > 0) this.#watch(this.#client.keepaliveMs);
    call.start();
  }

  protected override feed(chunk: Uint8Array): void {
    if (!this.settled && latin1(chunk.subarray(0, 5)) === 'HTTP/')
      throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'the server speaks only HTTP/1.1, as a status port does');
    super.feed(chunk);
  }

  protected isIdle(streamId: number): boolean {
    return streamId >= this.#nextId || streamId % 2 === 0;
  }

  onHeaders(streamId: number, flags: number, bytes: Uint8Array, start: number, end: number): void {
    const list = new HeaderList(this.host.limits.headerListBytes);
    this.decoder.decode(bytes, start, end, list);
    if (this.isIdle(streamId)) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'HEADERS on an idle stream');
    const call = this.streams.get(streamId) as ClientCallStream | undefined;
    if (call === undefined) return;
    if (call.remoteEnded) {
      this.resetStream(streamId, ErrorCode.STREAM_CLOSED, 'HEADERS after END_STREAM');
    } else if (list.tooLarge) {
      this.resetStream(streamId, ErrorCode.CANCEL);
      const text = `header list larger than ${this.host.limits.headerListBytes} bytes`;
      call.finish(new GrpcError(Status.RESOURCE_EXHAUSTED, text), EMPTY_METADATA);
    } else {
      call.onBlock(list, (flags & Flag.END_STREAM) !== 0);
    }
  }

  protected override onSettings(): void {
    this.settled = true;
    this.#client.settled(this);
    this.#client.room(this);
  }

  protected onStreamReset(): void {}
  protected onBatchEnd(): void {}

  protected override onStreamRemoved(): void {
    if (this.#leaving) {
      if (this.streams.size === 0) this.wrote();
    } else {
      this.#client.room(this);
    }
  }

  // ---- shutdown

  protected onGoAway(lastStreamId: number, code: number, debug: string): void {
    this.leave();
    const text = `the server sent GOAWAY: ${errorName(code)} ${debug}`.trimEnd();
    if (code !== ErrorCode.NO_ERROR) this.host.log.warn?.('connection closed by the server', { reason: text });
    for (const stream of this.streams.all()) {
      if (stream.id <= lastStreamId) continue;
      this.removeStream(stream);
      (stream as ClientCallStream).onUnprocessed(new GrpcError(Status.UNAVAILABLE, text, { unprocessed: true }));
    }
    if (this.streams.size === 0) this.wrote();
  }

  /** Accepts no new calls, and closes after the last open one. */
  leave(): void {
    if (this.#leaving) return;
    this.#leaving = true;
    this.#client.leaving(this);
  }

  protected afterFlush(): void {
    if (this.#leaving && this.streams.size === 0) this.close();
  }

  /** Flushes the output and closes the connection. Open calls fail. */
  close(): void {
    if (this.dead) return;
    this.flush();
    this.socket.end();
    this.teardown(new GrpcError(Status.UNAVAILABLE, 'connection closed'));
  }

  /** Fails all calls with `error`, then closes the connection. */
  cancelAll(error: GrpcError): void {
    for (const stream of this.streams.all()) (stream as ClientCallStream).finish(error, EMPTY_METADATA);
    this.close();
  }

  protected onRemoteEnd(): void {
    this.socket.end();
    const hint = this.settled ? '' : ' without a response, as it does if it requires TLS or a client certificate';
    this.teardown(new GrpcError(Status.UNAVAILABLE, `the server closed the connection${hint}`));
  }

  protected onDead(): void {
    this.#keepalive?.cancel();
    this.socket.linger?.(LINGER_MS);
    this.#leaving = true;
    this.#client.leaving(this);
  }

  protected onSocketClosed(): void {}

  protected lastPeerStreamId(): number {
    return 0;
  }

  // ---- keepalive

  protected onPingAck(): void {}

  #watch(delayMs: number): void {
    this.#keepalive = setTick(this.host.clock, delayMs, () => {
      this.#keepalive = undefined;
      this.#checkAlive(this.host.clock.monotonicMs());
    });
  }

  /** Any received byte shows that the server is alive. Pings are sent only while calls are open. */
  #checkAlive(nowMs: number): void {
    if (this.dead || this.streams.size === 0) return;
    const { keepaliveMs, keepaliveTimeoutMs } = this.#client;
    if (this.#pingedMs > this.lastReadMs) {
      if (++this.#checksSincePing < KEEPALIVE_CHECKS) this.#watch(keepaliveTimeoutMs / KEEPALIVE_CHECKS);
      else this.host.runLater({ runDeferred: () => this.#giveUpUnlessRead() });
    } else if (nowMs - this.lastReadMs >= keepaliveMs * (1 - KEEPALIVE_SLACK)) {
      this.#pingedMs = nowMs;
      this.writePing(KEEPALIVE_PING);
      this.#checksSincePing = 0;
      this.#watch(keepaliveTimeoutMs / KEEPALIVE_CHECKS);
    } else {
      this.#watch(keepaliveMs - (nowMs - this.lastReadMs));
    }
  }

  /** Timers run before sockets are read, so the response may have been waiting. */
  #giveUpUnlessRead(): void {
    if (this.dead) return;
    if (this.#pingedMs > this.lastReadMs)
      this.destroy(new GrpcError(Status.UNAVAILABLE, 'the server did not respond to a keepalive ping'));
    else if (this.#keepalive === undefined) this.#checkAlive(this.host.clock.monotonicMs());
  }
}

/**
 * Request forwarding. A client that cannot reach a store sends its calls to another store, and names the target in the
 * metadata. Messages are forwarded as opaque bytes. The deadline, the user and cancellation are propagated, but other
 * metadata is not. In particular, the forwarded call names no target, so there is at most one hop and no loop.
 *
 * This is a cold path, used only by clients that have lost a network link. Memory, connections and addresses are all
 * bounded.
 */
import type { GrpcGate } from '@tessera/access';
import { copyBytes } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';
import { GrpcError, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { type ChannelOptions, ForwardChannels } from './forward-channels.ts';
import { ForwardedStream } from './forwarded-stream.ts';
import { passThrough } from './pass-through.ts';

export const FORWARD_HEADER = 'tikv-forwarded-host';

/** The maximum size of in-flight unary requests. It equals the limit on unsent data of one connection. */
const REQUEST_BYTES_MAX = 256 * 1024 * 1024;
/** The overhead of a call in addition to its message, so that small calls also count toward the limit. */
const CALL_BYTES = 4096;
/** The interval for detecting cancelled calls. Unary handlers are not notified of cancellation. */
const SWEEP_MS = 200;

/** A unary call that is being forwarded. */
interface Passing {
  readonly call: ServerCall;
  readonly abort: AbortController;
}

export class Forwarder {
  /** The advertised address of this store. Calls that name it are served locally. */
  ownAddress = '';
  readonly #clock: Clock;
  readonly #channels: ForwardChannels;
  readonly #passing = new Set<Passing>();
  readonly #streams = new Set<ForwardedStream>();
  #requestBytes = 0;
  #timer: Timer | undefined;

  constructor(options: ChannelOptions) {
    this.#clock = options.clock;
    this.#channels = new ForwardChannels(options);
  }

  /**
   * Forwards a unary call that names another store, or returns false if the call is for this store. Throws GrpcError if
   * the call cannot be forwarded.
   */
  unary(call: ServerCall, message: Uint8Array): boolean {
    const address = this.#addressOf(call);
    if (address === undefined) return false;
    const costBytes = message.length + CALL_BYTES;
    if (this.#requestBytes + costBytes > REQUEST_BYTES_MAX) {
      throw new GrpcError(Status.RESOURCE_EXHAUSTED, 'too many calls are being forwarded');
    }
    const channel = this.#channels.take(address);
    this.#requestBytes += costBytes;
    const passing: Passing = { call, abort: new AbortController() };
    this.#passing.add(passing);
    const done = (error: GrpcError | undefined, response: Uint8Array | undefined): void => {
      this.#passing.delete(passing);
      this.#requestBytes -= costBytes;
      this.#channels.release(channel);
      if (response !== undefined) call.sendBytes(response);
      call.finish(error?.status, error?.message);
    };
    const options = { timeoutMs: this.#timeLeft(call), signal: passing.abort.signal };
    // Copy the message, because it is a view of a larger chunk that must not be retained for the whole call.
    channel.client.call(passThrough(call.path, false), copyBytes(message), options, done);
    this.#sweepLater();
    return true;
  }

  /**
   * Forwards a stream that names another store, or returns undefined if the stream is for this store. `gate` identifies
   * the user. Throws like {@link unary}.
   */
  stream(call: ServerCall, gate?: GrpcGate): StreamReceiver | undefined {
    const address = this.#addressOf(call);
    if (address === undefined) return undefined;
    const channel = this.#channels.take(address);
    const stream = new ForwardedStream(call, () => {
      this.#streams.delete(stream);
      this.#channels.release(channel);
    });
    this.#streams.add(stream);
    stream.open(channel.client, this.#timeLeft(call), gate?.onBehalfOf(call));
    this.#sweepLater();
    return stream;
  }

  /** Closes each stream once its responses have arrived. Unary calls are drained like any other call. */
  stop(): void {
    for (const stream of [...this.#streams]) stream.stop();
  }

  /** Fails in-flight calls with CANCELLED. Call it after the server has stopped accepting calls. */
  close(): void {
    this.#channels.close();
    this.#timer?.cancel();
  }

  #addressOf(call: ServerCall): string | undefined {
    const address = call.metadata.get(FORWARD_HEADER);
    return typeof address !== 'string' || address === '' || address === this.ownAddress ? undefined : address;
  }

  #timeLeft(call: ServerCall): number | undefined {
    return call.deadlineMs === undefined ? undefined : Math.max(0, call.deadlineMs - this.#clock.monotonicMs());
  }

  #sweepLater(): void {
    this.#timer ??= this.#clock.setTimer(SWEEP_MS, () => {
      this.#timer = undefined;
      for (const { call, abort } of [...this.#passing]) if (call.cancelled) abort.abort();
      this.#channels.closeIdle();
      if (!this.#channels.empty) this.#sweepLater();
    });
  }
}

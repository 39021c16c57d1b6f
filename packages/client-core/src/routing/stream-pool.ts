/**
 * Spreads the long-lived streams to one store over connections. A server limits the concurrent calls of a connection, and
 * further calls wait without an error. Only a few streams therefore share the connection of the ordinary calls.
 */
import type { Clock, Timer } from '@tessera/env';
import {
  type ClientReceiver,
  type ClientStream,
  type GrpcClient,
  GrpcError,
  type Metadata,
  Status,
} from '@tessera/grpc';
import type { Method } from '@tessera/proto';

/** An application with a few watches needs no further connection. */
const SHARED_STREAMS_MAX = 16; // DRAWN: 1
/** The default of `server.grpc-concurrent-stream`. A connection reports a lower limit once it is established. */
const STREAMS_MAX = 1024; // DRAWN: 2
const LIMIT_CHECK_MS = 250;

interface Lane {
  readonly channel: GrpcClient;
  /** A function for each open stream that makes its owner open it again, oldest first. */
  readonly streams: Set<() => void>;
}

export class StreamPool {
  readonly #clock: Clock;
  readonly #shared: Lane;
  readonly #own = new Set<Lane>();
  readonly #newChannel: () => GrpcClient;
  #streamsMax = STREAMS_MAX;
  #check: Timer | undefined;
  #isClosed = false;

  constructor(clock: Clock, shared: GrpcClient, newChannel: () => GrpcClient) {
    this.#clock = clock;
    this.#shared = { channel: shared, streams: new Set() };
    this.#newChannel = newChannel;
  }

  open<Q, QI, R, RI>(
    method: Method<Q, QI, R, RI>,
    receiver: ClientReceiver<R>,
    metadata: Metadata | undefined,
  ): ClientStream<QI> {
    const lane = this.#laneWithRoom();
    const forget = (): void => {
      if (lane.streams.delete(evict) && lane.streams.size === 0 && this.#own.delete(lane)) lane.channel.close();
    };
    let isEvicted = false;
    const evict = (): void => {
      isEvicted = true;
      stream.cancel();
      forget();
      receiver.end(
        new GrpcError(Status.UNAVAILABLE, 'the connection has no free stream', { unprocessed: true }),
        new Map(),
      );
    };
    const end = (error: GrpcError | undefined, trailers: Metadata): void => {
      forget();
      if (!isEvicted) receiver.end(error, trailers);
    };
    lane.streams.add(evict);
    this.#checkLater();
    const stream = lane.channel.stream(method, { message: (message) => receiver.message(message), end }, { metadata });
    return stream;
  }

  close(): void {
    this.#isClosed = true;
    this.#check?.cancel();
    for (const { channel } of [...this.#own]) channel.close();
  }

  #capacityOf(lane: Lane): number {
    return lane === this.#shared ? Math.min(SHARED_STREAMS_MAX, this.#streamsMax >>> 1) : this.#streamsMax;
  }

  #laneWithRoom(): Lane {
    if (this.#isClosed) return this.#shared;
    for (const lane of [this.#shared, ...this.#own]) if (lane.streams.size < this.#capacityOf(lane)) return lane;
    const lane = { channel: this.#newChannel(), streams: new Set<() => void>() };
    this.#own.add(lane);
    return lane;
  }

  /** Moves the streams that were assigned to a connection before its limit was known. */
  #checkLater(): void {
    if (this.#isClosed) return;
    this.#check ??= this.#clock.setTimer(LIMIT_CHECK_MS, () => {
      this.#check = undefined;
      for (const lane of [this.#shared, ...this.#own]) {
        const { streamsMax } = lane.channel;
        if (streamsMax !== undefined) this.#streamsMax = Math.max(1, Math.min(STREAMS_MAX, streamsMax));
        else if (lane.streams.size > 0) this.#checkLater();
        for (const evict of [...lane.streams].slice(this.#capacityOf(lane))) evict();
      }
    });
  }
}

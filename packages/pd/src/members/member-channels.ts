/** Connections to other members, keyed by URL and opened on first use. */
import type { Env } from '@tessera/env';
import { type Credentials, GrpcClient } from '@tessera/grpc';
import { addressOf } from '../port/client-port.ts';
import type { Trust } from '../trust.ts';

export type ChannelEnv = Pick<Env, 'clock' | 'network' | 'tasks' | 'log'>;

/** The timeout is short because Raft and other callers retry. */
const CONNECT_TIMEOUT_MS = 1000;
/** The keepalive interval of a connection in use. It detects a partitioned member within about an election timeout. */
const KEEPALIVE_MS = 1000;
/**
 * The keepalive interval for streams that are not latency-critical. A ping per second would dominate the CPU time of an
 * idle member.
 */
const QUIET_KEEPALIVE_MS = 10_000;
/** Large enough for snapshots and large transactions. */
const MESSAGE_BYTES = 1 << 30;

export class MemberChannels {
  readonly #env: ChannelEnv;
  readonly #credentials: Credentials;
  readonly #channels = new Map<string, GrpcClient>();
  #opened = 0;

  constructor(env: ChannelEnv, { tls, clusterToken }: Pick<Trust, 'tls' | 'clusterToken'>) {
    this.#env = env;
    this.#credentials = { tls: tls?.clientOptions, token: clusterToken };
  }

  /**
   * `isQuiet` selects a separate connection with a longer keepalive interval, for update streams that tolerate delay.
   */
  to(url: string, isQuiet = false): GrpcClient {
    return this.#channel(isQuiet ? `quiet ${url}` : url, url, isQuiet);
  }

  #channel(key: string, url: string, isQuiet: boolean): GrpcClient {
    let channel = this.#channels.get(key);
    if (channel === undefined) {
      channel = new GrpcClient({
        ...this.#env,
        ...addressOf(new URL(url)),
        ...this.#credentials,
        limits: { receiveMessageBytes: MESSAGE_BYTES },
        connectTimeoutMs: CONNECT_TIMEOUT_MS,
        backoffMinMs: 10,
        backoffMaxMs: 200,
        keepaliveMs: isQuiet ? QUIET_KEEPALIVE_MS : KEEPALIVE_MS,
        keepaliveTimeoutMs: KEEPALIVE_MS,
      });
      this.#channels.set(key, channel);
    }
    return channel;
  }

  /** Returns a connection of its own, for a caller that needs it only briefly. */
  open(url: string): Disposable & { readonly client: GrpcClient } {
    const key = `${this.#opened++} ${url}`;
    return { client: this.#channel(key, url, false), [Symbol.dispose]: () => this.end(key) };
  }

  /** Closes the connection to `url` and cancels its calls. */
  end(url: string): void {
    this.#channels.get(url)?.close();
    this.#channels.delete(url);
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }
}

/**
 * A pool of connections to the stores that calls are forwarded to. The number of addresses and of connections per
 * address is limited, and idle connections are closed. Only addresses that PD lists as stores are allowed, so that a
 * client cannot use this store as a proxy to arbitrary hosts.
 */
import { type Logger, must, TesseraError } from '@tessera/base';
import type { Clock, Network, Tasks } from '@tessera/env';
import { type Credentials, GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { parseAddress } from '../../config/config.ts';

/** More than the number of stores that a client is likely to be cut off from at once. */
const ADDRESSES_MAX = 64;
/** A client keeps forwarding until its direct connection recovers, which can take minutes. */
const IDLE_MS = 60_000;

export interface ChannelOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly credentials: Credentials;
  /** `server.forward-max-connections-per-address`. */
  readonly connectionsMax: number;
  /** Returns the addresses of the stores in this cluster. No other address is allowed. */
  readonly storeAddresses: () => Promise<readonly string[]>;
}

export interface ForwardChannel {
  readonly client: GrpcClient;
  openCalls: number;
  /** The monotonic time at which the last call ended. */
  usedMs: number;
}

export class ForwardChannels {
  readonly #options: ChannelOptions;
  readonly #byAddress = new Map<string, ForwardChannel[]>();

  constructor(options: ChannelOptions) {
    this.#options = options;
  }

  get empty(): boolean {
    return this.#byAddress.size === 0;
  }

  /** Returns the least busy channel to `address`, which the caller must pass to {@link release}. Throws GrpcError. */
  take(address: string): ForwardChannel {
    let channels = this.#byAddress.get(address);
    if (channels === undefined) {
      this.#evictIfFull();
      this.#byAddress.set(address, (channels = [this.#connect(address)]));
    }
    let best = must(channels[0], 'a known address has a channel');
    for (const channel of channels) if (channel.openCalls < best.openCalls) best = channel;
    if (best.openCalls > 0 && channels.length < this.#options.connectionsMax) {
      best = this.#connect(address);
      channels.push(best);
    }
    best.openCalls++;
    return best;
  }

  release(channel: ForwardChannel): void {
    channel.openCalls--;
    channel.usedMs = this.#options.clock.monotonicMs();
  }

  #evictIfFull(): void {
    if (this.#byAddress.size < ADDRESSES_MAX) return;
    for (const [address, channels] of this.#byAddress) {
      if (channels.some((channel) => channel.openCalls > 0)) continue;
      for (const { client } of channels) client.close();
      this.#byAddress.delete(address);
      return;
    }
    throw new GrpcError(Status.RESOURCE_EXHAUSTED, `calls are forwarded to ${ADDRESSES_MAX} stores already`);
  }

  #connect(address: string): ForwardChannel {
    const target = parseAddress(address);
    if (target === undefined)
      throw new GrpcError(Status.INVALID_ARGUMENT, `cannot forward to ${address}: the address must be host:port`);
    const { clock, tasks, log, credentials } = this.#options;
    const network = this.#storesOnly(address);
    const client = new GrpcClient({ network, clock, tasks, log, ...target, ...credentials });
    return { client, openCalls: 0, usedMs: clock.monotonicMs() };
  }

  /** Queries PD for each new connection, because the set of stores changes and connections are rare. */
  #storesOnly(address: string): Network {
    const { network, storeAddresses } = this.#options;
    return {
      listen: (options) => network.listen(options),
      request: (url, init) => network.request(url, init),
      connect: async (options) => {
        const known = await storeAddresses();
        if (!known.includes(address)) {
          throw new TesseraError('KV:Server:Forward', 'this cluster has no store at that address');
        }
        return await network.connect(options);
      },
    };
  }

  closeIdle(): void {
    const sinceMs = this.#options.clock.monotonicMs() - IDLE_MS;
    for (const [address, channels] of this.#byAddress) {
      const kept = channels.filter((channel) => channel.openCalls > 0 || channel.usedMs > sinceMs);
      if (kept.length === channels.length) continue;
      for (const channel of channels) if (!kept.includes(channel)) channel.client.close();
      if (kept.length > 0) this.#byAddress.set(address, kept);
      else this.#byAddress.delete(address);
    }
  }

  close(): void {
    for (const channels of this.#byAddress.values()) for (const { client } of channels) client.close();
    this.#byAddress.clear();
  }
}

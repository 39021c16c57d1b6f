/**
 * The connection to the deadlock detector leader: one stream, opened when the first request waits for a lock. A message
 * that cannot be sent is dropped, and its waiter times out and retries.
 */
import { describeError, EMPTY_BYTES, type Logger } from '@tessera/base';
import type { Clock, Network, Tasks } from '@tessera/env';
import { type ClientStream, type Credentials, GrpcClient, storeIdentity } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import { Deadlock, type DeadlockRequestInit, type DeadlockResponse } from '@tessera/proto/deadlock';
import type { DetectorLink } from '@tessera/storage';
import { parseAddress } from '../../config/config.ts';

/** The maximum number of requests that wait for the leader's address. */
const WAITING_MAX = 4096;
/**
 * Messages are dropped above this many unsent bytes, because they would be obsolete by the time the leader reads them.
 */
const BUFFER_BYTES_MAX = 4 * 1024 * 1024;
/** After a failure, PD is not queried for this long. It is half of a typical lock wait. */
const RETRY_MS = 500;

export interface DeadlockLinkOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly credentials: Credentials;
  readonly pd: PdClient;
  readonly storeId: number;
  found(response: DeadlockResponse): void;
}

export class DeadlockLink implements DetectorLink {
  readonly #options: DeadlockLinkOptions;
  #client: GrpcClient | undefined;
  #stream: ClientStream<DeadlockRequestInit> | undefined;
  #waiting: DeadlockRequestInit[] = [];
  #opening = false;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(options: DeadlockLinkOptions) {
    this.#options = options;
  }

  send(request: DeadlockRequestInit): void {
    const stream = this.#stream;
    if (stream !== undefined && !stream.closed) {
      if (stream.bufferedBytes < BUFFER_BYTES_MAX) stream.send(request);
      return;
    }
    const mayTry = this.#opening || this.#options.clock.monotonicMs() >= this.#retryAtMs;
    if (this.#closed || !mayTry || this.#waiting.length >= WAITING_MAX) return;
    this.#waiting.push(request);
    if (!this.#opening) void this.#open();
  }

  async #open(): Promise<void> {
    const { network, clock, tasks, log, credentials, found } = this.#options;
    this.#opening = true;
    try {
      const address = await this.#leaderAddress();
      if (address === undefined || this.#closed) return;
      const client = new GrpcClient({
        network,
        clock,
        tasks,
        log,
        ...address,
        ...credentials,
      });
      this.#client = client;
      this.#stream = client.stream(Deadlock.Detect, { message: found, end: (error) => this.#ended(client, error) });
      for (const request of this.#waiting) this.#stream.send(request);
    } catch (error) {
      log.warn?.('failed to find the deadlock detector leader', { error: describeError(error) });
    } finally {
      this.#opening = false;
      this.#waiting = [];
      this.#retryAtMs = clock.monotonicMs() + RETRY_MS;
    }
  }

  /**
   * Returns the address of the store that leads the first region, or undefined if that is this store or there is no
   * leader.
   */
  async #leaderAddress(): Promise<{ host: string; port: number; addressee: string } | undefined> {
    const { pd, storeId } = this.#options;
    const first = await pd.getRegion(EMPTY_BYTES, { timeoutMs: 2000 });
    const leader = first?.leader?.storeId ?? 0;
    if (leader === 0 || leader === storeId) return undefined;
    const { store } = await pd.getStore(leader, { timeoutMs: 2000 });
    const address = parseAddress(store.address);
    return address && { ...address, addressee: storeIdentity(leader) };
  }

  #ended(client: GrpcClient, error: unknown): void {
    client.close();
    if (this.#client !== client) return;
    this.#client = undefined;
    this.#stream = undefined;
    this.#retryAtMs = this.#options.clock.monotonicMs() + RETRY_MS;
    if (!this.#closed && error !== undefined) {
      this.#options.log.warn?.('lost the connection to the deadlock detector leader', { error: describeError(error) });
    }
  }

  close(): void {
    this.#closed = true;
    this.#stream?.cancel();
    this.#client?.close();
  }
}

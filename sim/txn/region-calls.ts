/** Sends bare transactional requests to region leaders, which it looks up in PD. It retries after region errors. */

import { equalBytes, Prng } from '@tessera/base';
import type { Client, ClientEnv, DeadlockError } from '@tessera/client';
import { decodeBytes, encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { type CallOptions, GrpcClient } from '@tessera/grpc';
import type { MessageType, Method } from '@tessera/proto';
import type * as errorpb from '@tessera/proto/errorpb';
import type { ContextInit, GetResponse } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BatchViolation, MixedBatch } from './mixed-batch.ts';

/** The operation certainly had no effect. */
export class TxnAborted extends Error {
  override name = 'TxnAborted';
}

/** The operation may have taken effect, or still may. */
export class TxnUnknown extends Error {
  override name = 'TxnUnknown';
}

/** The request had no effect, because its keys now span several regions. */
export class KeysApart extends TxnAborted {}

/** The store reported a deadlock. */
export class TxnDeadlock extends TxnAborted {
  readonly deadlock: DeadlockError;

  constructor(deadlock: DeadlockError) {
    super(deadlock.message);
    this.deadlock = deadlock;
  }
}

const ATTEMPT_MS = 700;
/** Together, the attempts last as long as a region may be without a leader. */
const ATTEMPTS_MAX = 10;
export const WAIT_MS = 60;

type Response = { readonly regionError: errorpb.Error | undefined };
export type WithoutContext<QI> = Omit<QI, 'context'>;

/** `again` is true if an earlier attempt may have taken effect. */
interface Sent<R> {
  readonly response: R;
  readonly again: boolean;
}

export class RegionCalls {
  readonly env: ClientEnv;
  readonly #client: Client;
  readonly #token: string | undefined;
  readonly #addresses = new Map<GrpcClient, string>();
  readonly #stores = new Map<number, GrpcClient>();
  readonly #closing = new AbortController();

  constructor(env: ClientEnv, client: Client, token: string | undefined) {
    this.#token = token;
    this.env = env;
    this.#client = client;
  }

  close(): void {
    this.#closing.abort();
    for (const store of this.#stores.values()) store.close();
    this.#stores.clear();
  }

  async timestamp(): Promise<bigint> {
    try {
      return await this.#client.pd.getTimestamp({ timeoutMs: ATTEMPT_MS });
    } catch {
      throw new TxnAborted('no timestamp');
    }
  }

  async call<Q, QI extends object, RI, R extends Response>(
    method: Method<Q, QI, R, RI>,
    key: Uint8Array,
    request: WithoutContext<QI>,
    more: ContextInit = {},
  ): Promise<R> {
    return (await this.send(method, key, request, more)).response;
  }

  /**
   * Sends a request to a region's leader, and retries after region errors. Throws TxnUnknown if an attempt may have
   * taken effect, KeysApart if the request must be split, and TxnAborted otherwise.
   */
  async send<Q, QI extends object, RI, R extends Response>(
    method: Method<Q, QI, R, RI>,
    key: Uint8Array,
    request: WithoutContext<QI>,
    more: ContextInit = {},
  ): Promise<Sent<R>> {
    let again = false;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      // `sleep` rejects only when it is aborted.
      if (attempt > 0) await sleep(this.env.clock, WAIT_MS * attempt, this.#closing.signal).catch(() => {});
      if (this.#closing.signal.aborted) break;
      const route = await this.#route(key).catch(() => undefined);
      if (route === undefined) continue;
      const context = { ...route.context, ...more, isRetryRequest: again };
      const init = { ...request, context } as unknown as QI;
      try {
        const { store, options } = this.#path(route.store);
        const response = await (method === (Tikv.KvGet as unknown) && this.chance(0.5)
          ? (getInBatch(
              store,
              new MixedBatch(new Prng(this.env.random.u32()), init),
              options,
            ) as Promise<unknown> as Promise<R>)
          : store.unary(method, init, options));
        if (response.regionError === undefined) return { response, again };
        const { keyNotInRegion, storeNotMatch } = response.regionError;
        if (storeNotMatch !== undefined && store === route.store) this.#disconnect(store);
        const isApart = keyNotInRegion !== undefined && !equalBytes(keyNotInRegion.key, encodeBytes(key));
        if (isApart && !again) throw new KeysApart(`${method.path}: keys lie apart`);
        again ||= !isRefusal(response.regionError);
      } catch (error) {
        if (error instanceof KeysApart || error instanceof BatchViolation) throw error;
        // Retry, because every command of the protocol may be repeated.
        again = true;
      }
    }
    throw again ? new TxnUnknown(`${method.path} has no answer`) : new TxnAborted(`${method.path} was not sent`);
  }

  /** Sends a request with a streamed response once. Also returns where the region ends. */
  async stream<Q, QI extends object, RI, R>(
    method: Method<Q, QI, R, RI>,
    key: Uint8Array,
    request: (end: Uint8Array) => WithoutContext<QI>,
  ): Promise<{ readonly responses: R[]; readonly end: Uint8Array }> {
    const route = await this.#route(key).catch(() => undefined);
    if (route === undefined) throw new TxnAborted('the region has no leader');
    const end = route.endKey.length === 0 ? route.endKey : decodeBytes(route.endKey);
    const init = { ...request(end), context: route.context } as unknown as QI;
    return { responses: await exchange(route.store, method, init, { timeoutMs: ATTEMPT_MS }), end };
  }

  chance(probability: number): boolean {
    return this.env.random.u32() < probability * 2 ** 32;
  }

  /** A stale name has led this connection to another store. The next call resolves the name again. */
  #disconnect(store: GrpcClient): void {
    for (const [id, known] of this.#stores) if (known === store) this.#stores.delete(id);
    this.#addresses.delete(store);
    store.close();
  }

  /** Sometimes has another store forward the call, as client-go does when it cannot reach the leader. */
  #path(target: GrpcClient): { readonly store: GrpcClient; readonly options: CallOptions } {
    const proxy = [...this.#stores.values()].find((store) => store !== target && this.chance(0.15));
    const metadata = proxy && new Map([['tikv-forwarded-host', this.#addresses.get(target) ?? '']]);
    return { store: proxy ?? target, options: { timeoutMs: ATTEMPT_MS, metadata } };
  }

  async #route(key: Uint8Array) {
    const { pd } = this.#client;
    const found = await pd.getRegion(encodeBytes(key), { timeoutMs: ATTEMPT_MS });
    if (found?.leader === undefined) return undefined;
    const { region, leader } = found;
    let store = this.#stores.get(leader.storeId);
    if (store === undefined) {
      const { address } = (await pd.getStore(leader.storeId, { timeoutMs: ATTEMPT_MS })).store;
      const [host = '', port] = address.split(':');
      const { network, clock, tasks, log } = this.env;
      // Another call may have connected in the meantime.
      store =
        this.#stores.get(leader.storeId) ??
        new GrpcClient({ network, clock, tasks, log, host, port: Number(port), token: this.#token });
      this.#stores.set(leader.storeId, store);
      this.#addresses.set(store, address);
    }
    return {
      store,
      endKey: region.endKey,
      context: { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader },
    };
  }

  async inOneRegion(keys: readonly Uint8Array[]): Promise<boolean> {
    const routes = await Promise.all(keys.map((key) => this.#route(key).catch(() => undefined)));
    return routes.every((route) => route !== undefined && route.context.regionId === routes[0]?.context.regionId);
  }
}

/** Sends one message on a new stream, and collects the responses. */
export function exchange<Q, QI, RI, R>(
  store: GrpcClient,
  method: Method<Q, QI, R, RI>,
  request: QI,
  options: CallOptions,
): Promise<R[]> {
  return new Promise((resolve, reject) => {
    const responses: R[] = [];
    const end = (error: Error | undefined): void =>
      error ? reject(new TxnAborted(error.message)) : resolve(responses);
    const stream = store.stream(method, { message: (response) => void responses.push(response), end }, options);
    stream.send(request);
    stream.halfClose();
  });
}

const ENCODED: MessageType<Uint8Array, Uint8Array> = {
  typeName: 'bytes',
  read: (reader) => reader.buffer.subarray(reader.position, reader.limit),
  decode: (bytes) => bytes,
  write: (message, writer) => writer.raw(message),
  encode: (message) => message,
};

async function getInBatch(store: GrpcClient, batch: MixedBatch, options: CallOptions): Promise<GetResponse> {
  const method = { ...Tikv.BatchCommands, request: ENCODED };
  return batch.read(await exchange(store, method, batch.encoded, options));
}

/** Returns true for errors that occur before anything is proposed. */
function isRefusal({ notLeader, epochNotMatch, regionNotFound, keyNotInRegion }: errorpb.Error): boolean {
  return [notLeader, epochNotMatch, regionNotFound, keyNotInRegion].some((one) => one !== undefined);
}

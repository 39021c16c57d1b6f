/**
 * A transaction that is sent step by step, so that it can pause between any two steps or stop there as a crashed client
 * would. It has one key in each of three regions, and its primary key is outside the prefix that readers may read.
 */
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { GrpcClient } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';

/** A cluster as a client with all rights reaches it. */
export interface TxnCluster {
  readonly client: Client;
  contextOf(key: Uint8Array): Promise<kvrpcpb.ContextInit>;
  storeChannel(context: kvrpcpb.ContextInit): GrpcClient;
  sleep(ms: number): Promise<void>;
}

export const PROTOCOLS = ['two-phase', 'async', 'async with fallback', 'pessimistic', 'pessimistic async'] as const;
/** Orders in which the keys are prewritten, by their indexes. The primary key has index 0. */
export const PREWRITE_ORDERS = [
  [0, 1, 2],
  [1, 0, 2],
  [2, 1, 0],
];
export type Protocol = (typeof PROTOCOLS)[number];

interface Response {
  readonly regionError: unknown;
  readonly error?: kvrpcpb.KeyError | undefined;
  readonly errors?: readonly kvrpcpb.KeyError[];
}

/** Every value that is stored under `vault/` contains this marker. No intruder may ever receive it. */
export const SECRET_MARKER = 'TOP-SECRET';

export function storedValue(key: string, value: string): string {
  return key.startsWith('vault/') ? `${SECRET_MARKER} ${value}` : value;
}

export class ScriptedTxn {
  readonly keys: readonly [primary: string, ...secondaries: string[]];
  readonly protocol: Protocol;
  readonly startTs: bigint;
  readonly steps: readonly (() => Promise<void>)[];
  /** Whether the steps so far have committed the transaction, even if no further step follows. */
  isCommitted = false;
  readonly #cluster: TxnCluster;
  readonly #ttlMs: number;
  #prewritten = 0;
  #commitTs = 0n;

  /** `order` is the order in which the keys are prewritten, by their indexes. */
  constructor(
    cluster: TxnCluster,
    name: string,
    protocol: Protocol,
    startTs: bigint,
    ttlMs: number,
    order: readonly number[],
  ) {
    this.#cluster = cluster;
    this.keys = [`vault/${name}`, `bank/a-${name}`, `bank/z-${name}`];
    this.protocol = protocol;
    this.startTs = startTs;
    this.#ttlMs = ttlMs;
    this.steps = [
      ...(this.#isPessimistic ? this.keys.map((key) => () => this.#lock(key)) : []),
      ...order.map((i) => () => this.#prewrite(this.keys[i] as string)),
      ...this.keys.map((key) => () => this.#commit(key)),
    ];
  }

  get #isPessimistic(): boolean {
    return this.protocol.startsWith('pessimistic');
  }

  get #isAsync(): boolean {
    return this.protocol.endsWith('async');
  }

  get #common() {
    const forUpdateTs = this.#isPessimistic ? this.startTs : 0n;
    const { startTs: startVersion } = this;
    return {
      primaryLock: utf8(this.keys[0]),
      startVersion,
      lockTtl: this.#ttlMs,
      forUpdateTs,
      minCommitTs: startVersion + 1n,
    };
  }

  async #lock(key: string): Promise<void> {
    const mutations = [{ op: kvrpcpb.Op.PessimisticLock, key: utf8(key) }];
    this.#check(key, await this.#send(Tikv.KvPessimisticLock, key, { ...this.#common, mutations }));
  }

  async #prewrite(key: string): Promise<void> {
    const [primary, ...secondaries] = this.keys;
    const response = await this.#send(Tikv.KvPrewrite, key, {
      ...this.#common,
      mutations: [{ op: kvrpcpb.Op.Put, key: utf8(key), value: utf8(storedValue(key, 'written')) }],
      pessimisticActions: this.#isPessimistic ? [kvrpcpb.PrewriteRequest_PessimisticAction.DO_PESSIMISTIC_CHECK] : [],
      useAsyncCommit: this.#isAsync || (this.protocol === 'async with fallback' && key !== secondaries[1]),
      secondaries: key === primary && this.protocol.includes('async') ? secondaries.map((one) => utf8(one)) : [],
    });
    this.#check(key, response);
    if (response.minCommitTs > this.#commitTs) this.#commitTs = response.minCommitTs;
    if (++this.#prewritten === this.keys.length && this.#isAsync) this.isCommitted = true;
  }

  async #commit(key: string): Promise<void> {
    const { pd } = this.#cluster.client;
    // A reader may push min_commit_ts up to the current time, after which a client takes a new timestamp.
    for (let attempt = 0; ; attempt++) {
      if (!this.isCommitted) this.#commitTs = await pd.getTimestamp();
      const request = { startVersion: this.startTs, commitVersion: this.#commitTs, keys: [utf8(key)] };
      const response = await this.#send(Tikv.KvCommit, key, request);
      if (!this.isCommitted && response.error?.commitTsExpired !== undefined && attempt < 20) continue;
      this.#check(key, response);
      this.isCommitted = true;
      return;
    }
  }

  async #send<Q, QI, R extends Response, RI>(method: Method<Q, QI, R, RI>, key: string, request: QI): Promise<R> {
    for (;;) {
      const context = await this.#cluster.contextOf(utf8(key));
      const response = await this.#cluster.storeChannel(context).unary(method, { ...request, context });
      if (response.regionError === undefined) return response;
      await this.#cluster.sleep(20);
    }
  }

  #check(key: string, { error, errors }: Response): void {
    const failure = error ?? errors?.[0];
    if (failure === undefined) return;
    const [kind] = Object.entries(failure).find(([, value]) => typeof value === 'object') ?? [
      failure.abort || failure.retryable,
    ];
    throw new Error(`a live transaction (${this.protocol}) failed on ${key} with ${kind}`);
  }
}

/**
 * The requests that the load generator sends to a store: raw requests, and transactions on one or two keys of one
 * region as client-go sends them.
 */
import type { GrpcClient } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import { type Method, Reader } from '@tessera/proto';
import { type ContextInit, type KeyError, Op, PrewriteRequest_PessimisticAction } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Done } from './load.ts';

interface Answer {
  readonly regionError?: { readonly message: string } | undefined;
}

function regionProblem(error: Error | undefined, response: Answer | undefined): string | undefined {
  if (error !== undefined) return error.message;
  if (response === undefined) return 'no answer';
  return response.regionError === undefined ? undefined : `region error ${response.regionError.message}`;
}

export function rawGet(
  client: GrpcClient,
  context: ContextInit,
  key: Uint8Array,
  valueBytes: number,
  done: Done,
): void {
  client.call(Tikv.RawGet, { context, key }, {}, (error, response) => {
    const bad = response?.error !== '' || response.value.length !== valueBytes;
    done(regionProblem(error, response) ?? (bad ? `bad answer ${response?.error}` : undefined));
  });
}

export function rawPut(client: GrpcClient, context: ContextInit, key: Uint8Array, value: Uint8Array, done: Done): void {
  client.call(Tikv.RawPut, { context, key, value }, {}, (error, response) => {
    done(regionProblem(error, response) ?? (response?.error !== '' ? `bad answer ${response?.error}` : undefined));
  });
}

/**
 * Decodes responses only up to `exec_details_v2`, the last field. Decoding it is not a cost of the store, but would
 * look like one when both processes share a core and its caches.
 */
function withoutDetails<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, field: number): Method<Q, QI, R, RI> {
  const { path, clientStreaming, serverStreaming, request, response } = method;
  const decode = (bytes: Uint8Array): R => {
    const reader = new Reader(bytes);
    while (reader.position < bytes.length) {
      const at = reader.position;
      const tag = reader.tag();
      if (tag >> 3 === field) return response.decode(bytes.subarray(0, at));
      reader.skip(tag);
    }
    return response.decode(bytes);
  };
  const { typeName, encode, write, read } = response;
  return { path, clientStreaming, serverStreaming, request, response: { typeName, encode, write, read, decode } };
}

const KvGet = withoutDetails(Tikv.KvGet, 6);
const KvPrewrite = withoutDetails(Tikv.KvPrewrite, 5);
const KvCommit = withoutDetails(Tikv.KvCommit, 4);
const KvPessimisticLock = withoutDetails(Tikv.KvPessimisticLock, 7);

const LOCK_TTL_MS = 20_000;
const TS_MAX = 0xffff_ffff_ffff_ffffn;

/** Returns the kind of a key error, which is all that a benchmark reports. */
function keyProblem(errors: readonly KeyError[]): string | undefined {
  const [first] = errors;
  return first === undefined ? undefined : `key error ${Object.keys(first).join(' ')} ${first.abort}${first.retryable}`;
}

/** Transactions over one store and one placement driver. */
export class TxnCalls {
  readonly #pd: PdClient;
  readonly #context: ContextInit;

  constructor(pd: PdClient, context: ContextInit) {
    this.#pd = pd;
    this.#context = { ...context, requestSource: 'external_bench' };
  }

  /** A point get outside a transaction reads the latest version without fetching a timestamp. */
  get(client: GrpcClient, key: Uint8Array, valueBytes: number, done: Done): void {
    client.call(KvGet, { context: this.#context, key, version: TS_MAX }, {}, (error, response) => {
      const bad = response?.error !== undefined || response?.value.length !== valueBytes;
      done(regionProblem(error, response) ?? (bad ? `bad answer ${response?.notFound}` : undefined));
    });
  }

  /** One key, one round trip. */
  onePc(client: GrpcClient, key: Uint8Array, value: Uint8Array, done: Done): void {
    this.#begin(done, (start) =>
      this.#prewrite(client, [key], value, start, { tryOnePc: true, useAsyncCommit: true }, done),
    );
  }

  /** Prewrite, then commit. */
  twoPc(client: GrpcClient, keys: readonly Uint8Array[], value: Uint8Array, done: Done): void {
    this.#begin(done, (start) => {
      this.#prewrite(client, keys, value, start, {}, (problem) => {
        if (problem !== undefined) done(problem);
        else this.#begin(done, (commit) => this.#commit(client, keys, start, commit, done));
      });
    });
  }

  /** Completes after the prewrite. The following commit counts toward CPU time but not toward latency. */
  asyncCommit(client: GrpcClient, keys: readonly Uint8Array[], value: Uint8Array, done: Done, settled: Done): void {
    this.#begin(done, (start) => {
      const secondaries = keys.slice(1);
      const options = { useAsyncCommit: true, secondaries };
      this.#prewrite(client, keys, value, start, options, (problem, minCommitTs = 0n) => {
        if (problem === undefined) this.#commit(client, keys, start, minCommitTs, settled);
        done(problem);
      });
    });
  }

  /** Locks, prewrites and commits. The latency of the lock request is added to `lockLatencies`. */
  pessimistic(client: GrpcClient, key: Uint8Array, value: Uint8Array, done: Done, lockLatencies: number[]): void {
    this.#begin(done, (start) => {
      const startMs = performance.now();
      const lock = {
        context: this.#context,
        mutations: [{ op: Op.PessimisticLock, key }],
        primaryLock: key,
        startVersion: start,
        forUpdateTs: start,
        lockTtl: LOCK_TTL_MS,
        isFirstLock: true,
        minCommitTs: start + 1n,
      };
      client.call(KvPessimisticLock, lock, {}, (error, response) => {
        lockLatencies.push(performance.now() - startMs);
        const problem = regionProblem(error, response) ?? keyProblem(response?.errors ?? []);
        if (problem !== undefined) return done(problem);
        const pessimisticActions = [PrewriteRequest_PessimisticAction.DO_PESSIMISTIC_CHECK];
        this.#prewrite(client, [key], value, start, { forUpdateTs: start, pessimisticActions }, (trouble) => {
          if (trouble !== undefined) done(trouble);
          else this.#begin(done, (commit) => this.#commit(client, [key], start, commit, done));
        });
      });
    });
  }

  #begin(done: Done, go: (ts: bigint) => void): void {
    this.#pd.getTimestamp().then(go, (error) => done(String(error)));
  }

  #prewrite(
    client: GrpcClient,
    keys: readonly Uint8Array[],
    value: Uint8Array,
    start: bigint,
    options: object,
    done: (problem: string | undefined, minCommitTs?: bigint) => void,
  ): void {
    const request = {
      context: this.#context,
      mutations: keys.map((key) => ({ op: Op.Put, key, value })),
      primaryLock: keys[0],
      startVersion: start,
      lockTtl: LOCK_TTL_MS,
      txnSize: keys.length,
      minCommitTs: start + 1n,
      ...options,
    };
    client.call(KvPrewrite, request, {}, (error, response) => {
      let problem = regionProblem(error, response) ?? keyProblem(response?.errors ?? []);
      if (problem === undefined && 'tryOnePc' in options && response?.onePcCommitTs === 0n) problem = 'not 1PC';
      else if (problem === undefined && 'secondaries' in options && response?.minCommitTs === 0n) problem = 'not async';
      done(problem, response?.minCommitTs);
    });
  }

  #commit(client: GrpcClient, keys: readonly Uint8Array[], start: bigint, commit: bigint, done: Done): void {
    const request = { context: this.#context, keys, startVersion: start, commitVersion: commit };
    client.call(KvCommit, request, {}, (error, response) => {
      const problem = response?.error === undefined ? undefined : keyProblem([response.error]);
      done(regionProblem(error, response) ?? problem);
    });
  }
}

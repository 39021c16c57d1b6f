/**
 * A user with limited rights who sends random, well-formed requests. It knows every key and every start timestamp of
 * the other users, which is more than it could learn from locks and from PD.
 */
import { fromLatin1, latin1, utf8 } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { type AnyMethod, type GrpcClient, GrpcError } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import { KV } from '@tessera/proto/etcdserverpb';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BatchCommandsResponse, Tikv } from '@tessera/proto/tikvpb';
import { SECRET_MARKER } from './scripted-txn.ts';
import type { SecuredCluster } from './secured-cluster.ts';

export interface Target {
  readonly startTs: bigint;
  /** Each character is one byte. */
  readonly keys: readonly string[];
}

/** The methods that resolve locks, with their names in BatchCommands. Two thirds of the requests use them. */
const RESOLVING: readonly (readonly [AnyMethod, string])[] = [
  [Tikv.KvCheckTxnStatus, 'checkTxnStatus'],
  [Tikv.KvCheckTxnStatus, 'checkTxnStatus'],
  [Tikv.KvCheckSecondaryLocks, 'checkSecondaryLocks'],
  [Tikv.KvResolveLock, 'resolveLock'],
  [Tikv.KVPessimisticRollback, 'pessimisticRollback'],
];
const OTHERS: readonly (readonly [AnyMethod, string?])[] = [
  ...Object.entries(Tikv)
    .filter(([name]) => /^(Kv|Raw|Mvcc|Coprocessor$|GetLockWaitInfo|SplitRegion|UnsafeDestroyRange)/.test(name))
    .map(([, method]) => [method] as const),
  [Tikv.KvGet, 'get'],
  [Tikv.KvScan, 'scan'],
  [Tikv.KvBatchGet, 'batchGet'],
  [Tikv.KvScanLock, 'scanLock'],
  [Tikv.KvPrewrite, 'prewrite'],
];
const SAFE_POINT = '/tidb/store/gcworker/saved_safe_point';
const PD_KEYS = [
  SAFE_POINT,
  `/keyspaces/tidb/0${SAFE_POINT}`,
  'resource_group/',
  'resource_group0',
  '/tessera/users',
  '\0',
  '',
];
const MS = 1n << 18n;
const TIMEOUT_MS = 5000;

export class Intruder {
  sent = 0;
  readonly #cluster: SecuredCluster;
  readonly #user: string;
  readonly #targets: readonly Target[];

  /** `targets` grows while the simulation runs. */
  constructor(cluster: SecuredCluster, user: string, targets: readonly Target[]) {
    this.#cluster = cluster;
    this.#user = user;
    this.#targets = targets;
  }

  /** Sends one request. Rejects if the response contains something that the user may not read. */
  async step(): Promise<void> {
    const { path, bytes } = await (this.#chance(0.03) ? this.#callPd() : this.#callStore());
    this.sent++;
    const leaked = [SECRET_MARKER, 'scrypt$'].find((marker) => latin1(bytes).includes(marker));
    if (leaked !== undefined) throw new Error(`the response of ${path} to ${this.#user} contains "${leaked}"`);
  }

  #callPd(): Promise<{ path: string; bytes: Uint8Array }> {
    const request = { key: utf8(this.#pick(PD_KEYS)), rangeEnd: utf8(this.#pick(PD_KEYS)) };
    return this.#call(this.#cluster.pdChannel(this.#user), this.#pick<AnyMethod>([KV.Range, MetaStorage.Get]), request);
  }

  async #callStore(): Promise<{ path: string; bytes: Uint8Array }> {
    const now = await this.#cluster.client.pd.getTimestamp();
    const target = this.#pick(this.#chance(0.7) ? this.#targets.slice(-6) : this.#targets);
    const anyKey = (): Uint8Array =>
      fromLatin1(this.#chance(0.8) ? this.#pick(target.keys) : this.#pick(['other/1', 'other/2']));
    const anyTs = (): bigint =>
      this.#pick([0n, now, now, now + 300n * MS, now + 30_000n * MS, TS_MAX, target.startTs + 1n]);
    const key = anyKey();
    const startTs = this.#chance(0.85) ? target.startTs : anyTs();
    const commitTs = this.#chance(0.5) ? 0n : anyTs();
    const endKey = fromLatin1(this.#pick(['', 'bank0', 'other0', 'vault0', `${latin1(key)}\0`]));
    const context = {
      ...(await this.#cluster.contextOf(key)),
      resolvedLocks: this.#chance(0.2) ? [startTs] : [],
      committedLocks: this.#chance(0.2) ? [startTs] : [],
      staleRead: this.#chance(0.05),
      replicaRead: this.#chance(0.05),
    };
    const { Put, Insert, PessimisticLock } = kvrpcpb.Op;
    const [method, kind] = this.#pick<readonly [AnyMethod, string?]>(this.#chance(0.67) ? RESOLVING : OTHERS);
    const op = method === Tikv.KvPessimisticLock ? PessimisticLock : this.#pick([Put, Insert]);
    // One object has the fields of all request types. The encoder of each type takes the fields that it knows.
    const request = {
      context,
      key,
      keys: this.#chance(0.7) ? [key] : [],
      primaryKey: key,
      primaryLock: this.#chance(0.5) ? key : anyKey(),
      secondaries: this.#chance(0.3) ? [anyKey()] : [],
      mutations: [{ op, key, value: utf8('forged') }],
      pairs: [{ key, value: utf8('forged') }],
      value: utf8('forged'),
      startKey: key,
      endKey,
      ranges: [{ startKey: key, endKey, start: key, end: endKey }],
      cf: this.#pick(['', '', 'write', 'lock']),
      limit: 10,
      startTs,
      lockTs: startTs,
      startVersion: this.#chance(0.9) ? startTs : 0n,
      commitVersion: commitTs,
      txnInfos: [{ txn: startTs, status: commitTs }],
      version: anyTs(),
      maxVersion: anyTs(),
      currentTs: anyTs(),
      callerStartTs: anyTs(),
      forUpdateTs: anyTs(),
      minCommitTs: anyTs(),
      lockTtl: this.#pick([0, 10_000]),
      adviseLockTtl: 1_000_000,
      waitTimeout: -1,
      returnValues: this.#chance(0.5),
      useAsyncCommit: this.#chance(0.5),
      rollbackIfNotExist: this.#chance(0.6),
      forceSyncCommit: this.#chance(0.4),
      resolvingPessimisticLock: this.#chance(0.3),
      verifyIsPrimary: this.#chance(0.3),
    };
    const channel = this.#cluster.storeChannel(context, this.#user);
    if (kind === undefined || this.#chance(0.5)) return await this.#call(channel, method, request);
    const { promise, resolve } = Promise.withResolvers<Uint8Array>();
    const stream = channel.stream(Tikv.BatchCommands, {
      message: (frame) => resolve(BatchCommandsResponse.encode(frame)),
      end: (error) => resolve(utf8(error?.message ?? '')),
    });
    stream.send({ requests: [{ cmd: { kind, value: request } as never }], requestIds: [1] });
    stream.halfClose();
    return { path: `${method.path} in a batch`, bytes: await promise };
  }

  async #call(channel: GrpcClient, any: AnyMethod, request: object): Promise<{ path: string; bytes: Uint8Array }> {
    const method = any as Method<object, object, object, object>;
    try {
      const response = await channel.unary(method, request, { timeoutMs: TIMEOUT_MS });
      return { path: method.path, bytes: method.response.encode(response) };
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      return { path: method.path, bytes: utf8(error.message) };
    }
  }

  #chance(probability: number): boolean {
    return this.#cluster.prng.u32() / 2 ** 32 < probability;
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#cluster.prng.u32() % choices.length] as T;
  }
}

/**
 * Access to PD's own state in the key-value store. Reads see the applied state, and writes are transactions that go
 * through the log.
 *
 * A write that depends on a read must run inside `change`, which serializes such operations so that two of them never
 * act on the same old state. `LeaderLog` also restricts the writes to the leader's term.
 */
import { fromLatin1, SerialQueue, utf8 } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { GrpcError } from '@tessera/grpc';
import type * as etcd from '@tessera/proto/etcdserverpb';
import type { LeaderLog } from './leader-log.ts';
import type { ApplyResult } from './pd-state.ts';
import { REFUSALS, type Refusal } from './refusal.ts';

export { readHex, readU64, u64Bytes } from './stored-values.ts';

export interface Write {
  /** The key, as a latin1 string. */
  readonly key: string;
  /** Undefined deletes the key. A string is stored as UTF-8. */
  readonly value: Uint8Array | string | undefined;
}

/**
 * A write was rejected, for example because PD is stopping or overloaded. It fails the RPC that requested the write.
 */
class ProposalError extends GrpcError {
  override name = 'ProposalError';
  constructor(refusal: Refusal) {
    super(refusal.status, refusal.message);
  }
}

/** Receives the duration of each write. */
export interface WriteObserver {
  readonly clock: Clock;
  written(durationMs: number, isOk: boolean): void;
}

export class PdStorage {
  readonly log: LeaderLog;
  readonly #observer: WriteObserver | undefined;
  readonly #queue = new SerialQueue();

  constructor(log: LeaderLog, observer?: WriteObserver) {
    this.log = log;
    this.#observer = observer;
  }

  get(key: string): Uint8Array | undefined {
    return this.log.state.kv.get(key)?.value;
  }

  /** Live keys with the prefix, in order. */
  list(prefix: string): { key: string; value: Uint8Array }[] {
    const to = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
    const result = this.log.state.kv.range({ from: prefix, to });
    return typeof result === 'string' ? [] : result.kvs.map(({ key, value }) => ({ key, value }));
  }

  /** Writes atomically, and resolves when the write is durable. Rejects with {@link ProposalError}. */
  async write(writes: readonly Write[]): Promise<void> {
    const ended = this.#begin();
    const result = await this.log.submit({ kind: 'txn', request: txnOf(writes) });
    ended(result);
    if (result.kind === 'refused') throw new ProposalError(result);
  }

  /** Like {@link write}, but with a callback. `done` receives false if the write was rejected. */
  writeThen(writes: readonly Write[], done: (written: boolean) => void): void {
    const ended = this.#begin();
    this.log.propose({ kind: 'txn', request: txnOf(writes) }, (result: ApplyResult) => {
      ended(result);
      done(result.kind !== 'refused');
    });
  }

  #begin(): (result: ApplyResult) => void {
    const observer = this.#observer;
    if (observer === undefined) return () => undefined;
    const beganMs = observer.clock.monotonicMs();
    return ({ kind }) => observer.written(observer.clock.monotonicMs() - beganMs, kind !== 'refused');
  }

  /** Runs `body` after all earlier changes have completed. At most {@link MAX_QUEUED} changes can be queued. */
  change<T>(body: () => Promise<T>): Promise<T> {
    if (this.#queue.length >= MAX_QUEUED) return Promise.reject(new ProposalError(REFUSALS.tooManyRequests));
    return this.#queue.run(body);
  }
}

/** Each change takes one or two disk syncs. A longer queue indicates a misbehaving client. */
const MAX_QUEUED = 10_000;

function txnOf(writes: readonly Write[]): etcd.TxnRequestInit {
  return { success: writes.map(operationOf) };
}

function operationOf({ key, value }: Write): etcd.RequestOpInit {
  const bytes = fromLatin1(key);
  if (value === undefined) return { request: { kind: 'requestDeleteRange', value: { key: bytes } } };
  const content = typeof value === 'string' ? utf8(value) : value;
  return { request: { kind: 'requestPut', value: { key: bytes, value: content } } };
}

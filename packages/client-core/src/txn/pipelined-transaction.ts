/**
 * A write-only transaction of any size. It writes its buffer to the stores as locks whenever the buffer is full
 * (KvFlush, which TiDB calls pipelined DML), and a key that is written again replaces its lock. Readers are not blocked,
 * because they push the minimum commit timestamp.
 *
 * It is made for a client that is the only writer. After any failure it must be abandoned, and its outcome is then
 * decided by the client that resolves its locks.
 */
import { assert, compareBytes, latin1, must, successor } from '@tessera/base';
import { Op } from '@tessera/proto/kvrpcpb';
import { fanOutKeys, KEY, type StoreRange } from '../routing/fan-out.ts';
import { rangeOf } from '../routing/key-arguments.ts';
import { resolveLocks, scanLocks } from './gc.ts';
import { Heartbeat } from './heartbeat.ts';
import { CommitTsTooSmall, Locked } from './key-errors.ts';
import { MANAGED_TTL_MS, MUTATION, type Mutation, RENEWED_FROM_BYTES } from './mutations.ts';
import type { Operation } from './operation.ts';
import type { TxnContext } from './txn-context.ts';

/** The memory of a buffered write in addition to its key and value. */
const WRITE_BYTES = 100;
/** The TTL of a small transaction, which is how long its locks outlast a crash. Heartbeats renew it. */
const SHORT_TTL_MS = 5000;
/** The time allowed for committing the secondary keys of a large transaction. */
const RESOLVE_TIMEOUT_MS = 3600_000;

export interface PipelinedOptions {
  readonly readTs: bigint;
  readonly startTs: bigint;
  readonly bufferBytes: number;
  readonly signal: AbortSignal;
}

export class PipelinedTransaction {
  /** A snapshot at this timestamp sees all earlier transactions, and ignores the locks of this one. */
  readonly readTs: bigint;
  readonly #context: TxnContext;
  readonly #startTs: bigint;
  readonly #signal: AbortSignal;
  readonly #heartbeat: Heartbeat;
  readonly #hold: Disposable;
  readonly #buffer = new Map<string, Mutation>();
  readonly #bufferBytesMax: number;
  #bufferBytes = 0;
  #generation = 0;
  #ttlMs = SHORT_TTL_MS;
  /** The primary key, and a range that contains all locks. It is undefined before the first flush. */
  #locked: (StoreRange & { readonly primary: Uint8Array }) | undefined;

  constructor(context: TxnContext, { readTs, startTs, bufferBytes, signal }: PipelinedOptions) {
    this.#bufferBytesMax = bufferBytes;
    this.#context = context;
    this.readTs = readTs;
    this.#startTs = startTs;
    this.#signal = signal;
    this.#hold = context.holds.hold(readTs);
    this.#heartbeat = new Heartbeat(context, startTs, Number.POSITIVE_INFINITY);
  }

  /** Whether the caller must call {@link flush} before it writes more. */
  get isFull(): boolean {
    return this.#bufferBytes >= this.#bufferBytesMax;
  }

  /** Puts a value, or deletes the key if `value` is undefined. The arguments are not copied. */
  write(userKey: Uint8Array, value: Uint8Array | undefined): void {
    const key = this.#context.keys.storeKey(userKey);
    this.#buffer.set(latin1(key), {
      op: value === undefined ? Op.Del : Op.Put,
      key,
      value,
      isLocked: false,
      lockedAt: 0n,
    });
    this.#bufferBytes += key.length + (value?.length ?? 0) + WRITE_BYTES;
  }

  async flush(): Promise<void> {
    const mutations = [...this.#buffer.values()];
    const [first] = mutations;
    if (first === undefined) return;
    if (this.#locked === undefined && this.#bufferBytes >= RENEWED_FROM_BYTES) this.#ttlMs = MANAGED_TTL_MS;
    let { primary, start, end } = this.#locked ?? { primary: first.key, start: first.key, end: first.key };
    for (const { key } of mutations) {
      if (compareBytes(key, start) < 0) start = key;
      if (compareBytes(key, end) >= 0) end = successor(key);
    }
    this.#locked = { primary, start, end };
    this.#buffer.clear();
    this.#bufferBytes = 0;
    const { route, commands, core, resolver } = this.#context;
    const operation = this.#operation('flush');
    const fields = { primaryKey: primary, startTs: this.#startTs, generation: ++this.#generation };
    const request = (part: readonly Mutation[]) => ({
      ...fields,
      mutations: part,
      lockTtl: core.clock.ageMs(this.#startTs) + this.#ttlMs,
    });
    for (;;) {
      const outputs = await fanOutKeys(route, commands.flush, MUTATION, request, mutations, operation.limits);
      const locks = outputs.flatMap((output) => (output instanceof Locked ? output.locks : []));
      if (locks.length === 0) break;
      await resolver.resolve(locks, operation);
      await operation.pause('txnLock', 'a key is locked');
    }
    if (!this.#signal.aborted) this.#heartbeat.start(primary, this.#ttlMs);
  }

  /** Yields the keys in the range that the transaction has written so far, at most `count` at a time. */
  async *writtenKeys(
    bounds: Parameters<typeof rangeOf>[1],
    count: number,
  ): AsyncGenerator<Uint8Array[], void, undefined> {
    await this.flush();
    const { keys } = this.#context;
    let rest: StoreRange | undefined = this.#locked && rangeOf(keys, bounds);
    while (rest !== undefined) {
      const page = await scanLocks(this.#context, rest, this.#startTs, this.#operation('scan locks'));
      const own = page.locks.filter(({ startTs }) => startTs === this.#startTs).map(({ key }) => keys.userKey(key));
      for (let at = 0; at < own.length; at += count) yield own.slice(at, at + count);
      rest = page.rest;
    }
  }

  /** Resolves when the transaction is committed and has no locks left. */
  async commit(): Promise<void> {
    using _ = this.#hold;
    const keys = this.#generation === 0 ? Array.from(this.#buffer.values(), ({ key }) => key) : undefined;
    await this.flush();
    const locked = this.#locked;
    if (locked === undefined) return;
    const operation = this.#operation('commit');
    let [commitTs, minCommitTs] = [0n, 0n];
    while (commitTs === 0n) {
      const now = await this.#context.timestampFrom(minCommitTs, operation);
      const [output] = await this.#commitKeys([locked.primary], now, operation);
      if (output instanceof CommitTsTooSmall) minCommitTs = output.minCommitTs;
      else commitTs = must(output, 'one key takes one request');
    }
    this.#heartbeat.stop();
    if (keys === undefined)
      await resolveLocks(this.#context, locked, this.#startTs, this.#operation('commit', RESOLVE_TIMEOUT_MS));
    else if (keys.length > 1) {
      const outputs = await this.#commitKeys(keys.slice(1), commitTs, this.#operation('commit'));
      assert(
        outputs.every((output) => output === commitTs),
        'readers push only the primary lock',
      );
    }
  }

  #commitKeys(
    keys: readonly Uint8Array[],
    commitVersion: bigint,
    { limits }: Operation,
  ): Promise<(bigint | CommitTsTooSmall)[]> {
    const { route, commands } = this.#context;
    const request = (part: readonly Uint8Array[]) => ({ keys: part, startVersion: this.#startTs, commitVersion });
    return fanOutKeys(route, commands.commit, KEY, request, keys, limits);
  }

  /** Lets the locks expire. */
  abandon(): void {
    this.#hold[Symbol.dispose]();
    this.#heartbeat.stop();
  }

  #operation(name: string, timeoutMs?: number): Operation {
    return this.#context.operation(name, { signal: this.#signal, timeoutMs });
  }
}

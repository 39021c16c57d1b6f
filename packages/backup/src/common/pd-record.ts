/**
 * The state of a long operation, stored as JSON under one key of PD's etcd API so that any machine can continue it.
 *
 * Every change is a compare-and-swap on the key's revision. A command that takes an operation over changes the record
 * first, so a command that is still running elsewhere notices it and stops.
 */
import { equalBytes, fromUtf8, utf8 } from '@tessera/base';
import { GrpcError } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import { Compare_CompareTarget, KV } from '@tessera/proto/etcdserverpb';
import { type BulkCluster, Retry } from './bulk-cluster.ts';

const FORMAT = 1;

export interface PdRecordOptions {
  readonly key: string;
  /** Returns the error for a value that is not a record of this format. */
  readonly invalid: (text: string, format: number) => Error;
  /** Returns the error for a record that another command has changed. */
  readonly superseded: () => Error;
  readonly signal?: AbortSignal | undefined;
}

export class PdRecord<T extends object> {
  readonly #cluster: BulkCluster;
  readonly #options: PdRecordOptions;
  readonly #key: Uint8Array;
  /** The revision that this command has last read or written. It is 0 if the key did not exist. */
  #revision = 0;

  constructor(cluster: BulkCluster, options: PdRecordOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#key = utf8(options.key);
  }

  async load(): Promise<T | undefined> {
    const [stored] = (await this.#call(KV.Range, { key: this.#key })).kvs;
    this.#revision = stored?.modRevision ?? 0;
    return stored && this.#decode(fromUtf8(stored.value));
  }

  /** Rejects if another command has changed the record since this one read or wrote it. */
  async checkUnchanged(): Promise<void> {
    const { kvs } = await this.#call(KV.Range, { key: this.#key });
    if ((kvs[0]?.modRevision ?? 0) !== this.#revision) throw this.#options.superseded();
  }

  /** Replaces the record, or deletes it if `record` is undefined. Rejects like {@link checkUnchanged}. */
  async save(record: T | undefined): Promise<void> {
    const key = this.#key;
    // The timestamp makes the value unique, so that a repeated request recognizes the effect of its first attempt.
    const savedTs = String(await this.#cluster.client.pd.getTimestamp());
    const value = record && utf8(JSON.stringify({ ...record, format: FORMAT, savedTs }));
    const targetUnion = { kind: 'modRevision', value: this.#revision } as const;
    const change =
      value === undefined
        ? ({ kind: 'requestDeleteRange', value: { key } } as const)
        : ({ kind: 'requestPut', value: { key, value } } as const);
    const read = { request: { kind: 'requestRange', value: { key } } } as const;
    const compare = [{ key, target: Compare_CompareTarget.MOD, targetUnion }];
    const txn = { compare, success: [{ request: change }, read], failure: [read] };
    const last = (await this.#call(KV.Txn, txn)).responses.at(-1)?.response;
    const stored = last?.kind === 'responseRange' ? last.value.kvs[0] : undefined;
    const isSaved = value === undefined || stored === undefined ? value === stored : equalBytes(stored.value, value);
    if (!isSaved) throw this.#options.superseded();
    this.#revision = stored?.modRevision ?? 0;
  }

  #call<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, request: QI): Promise<R> {
    const { key, signal } = this.#options;
    const attempt = (): Promise<R> =>
      this.#cluster.client.pd.callWithoutHeader(method, request).catch((error: Error) => {
        // The status of the call shows whether a retry can help.
        throw new Retry(error.cause instanceof GrpcError ? error.cause : error);
      });
    return this.#cluster.retrying(`failed to access the record of the operation in PD (${key})`, attempt, signal);
  }

  #decode(text: string): T {
    try {
      const { format, ...record } = JSON.parse(text);
      if (format === FORMAT) return record;
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    }
    throw this.#options.invalid(text.slice(0, 200), FORMAT);
  }
}

/**
 * The state of a migration, stored as JSON under one key of PD's etcd API so that any machine can continue it.
 *
 * Every change is a compare-and-swap on the key's revision. A command that stops, reverses or resumes a migration
 * changes the record first, so a command that is still running elsewhere notices it and exits.
 */
import { equalBytes, fromUtf8, utf8 } from '@tessera/base';
import { GrpcClient } from '@tessera/grpc';
import { parseEndpoint } from '@tessera/pd-client';
import { Compare_CompareTarget, KV } from '@tessera/proto/etcdserverpb';
import { type BulkCluster, Retry } from '../bulk-cluster.ts';
import { MigrationError } from './migration-error.ts';
import type { Implementation, StoreWeights } from './pd-admin.ts';

const KEY_TEXT = '/tessera/migration';
const KEY = utf8(KEY_TEXT);
const FORMAT = 1;
const CALL = { timeoutMs: 10_000 };

export interface MigrationRecord {
  readonly to: Implementation;
  /** `started` does not imply that a command is running, because the command may have been interrupted. */
  readonly phase: 'prepared' | 'started' | 'stopped';
  /** The values that PD's scheduling limits had before the migration. */
  readonly limits: Readonly<Record<string, number>>;
  /** The previous weights of the stores whose weights the migration has changed, by store ID. */
  readonly weights: Readonly<Record<number, StoreWeights>>;
  /** The store whose replicas have been compared, and which PD is draining or is about to drain. */
  readonly draining?: number | undefined;
}

export class RecordStore {
  readonly #cluster: BulkCluster;
  readonly #signal: AbortSignal | undefined;
  /** The revision that this command has last read or written. It is 0 if the key did not exist. */
  #revision = 0;

  constructor(cluster: BulkCluster, signal: AbortSignal | undefined) {
    this.#cluster = cluster;
    this.#signal = signal;
  }

  async load(): Promise<MigrationRecord | undefined> {
    const stored = await this.#call(async (pd) => (await pd.unary(KV.Range, { key: KEY }, CALL)).kvs[0]);
    this.#revision = stored?.modRevision ?? 0;
    return stored && decode(stored.value);
  }

  /** Rejects if another command has changed the record since this one read or wrote it. */
  async checkUnchanged(): Promise<void> {
    const { kvs } = await this.#call((pd) => pd.unary(KV.Range, { key: KEY }, CALL));
    if ((kvs[0]?.modRevision ?? 0) !== this.#revision) throw superseded();
  }

  /** Replaces the record, or deletes it if `record` is undefined. Rejects like {@link checkUnchanged}. */
  async save(record: MigrationRecord | undefined): Promise<void> {
    // The timestamp makes the value unique, so that a repeated request recognizes the effect of its first attempt.
    const savedTs = String(await this.#cluster.client.pd.getTimestamp());
    const value = record && utf8(JSON.stringify({ ...record, format: FORMAT, savedTs }));
    const targetUnion = { kind: 'modRevision', value: this.#revision } as const;
    const change =
      value === undefined
        ? ({ kind: 'requestDeleteRange', value: { key: KEY } } as const)
        : ({ kind: 'requestPut', value: { key: KEY, value } } as const);
    const read = { request: { kind: 'requestRange', value: { key: KEY } } } as const;
    const compare = [{ key: KEY, target: Compare_CompareTarget.MOD, targetUnion }];
    const txn = { compare, success: [{ request: change }, read], failure: [read] };
    const last = (await this.#call((pd) => pd.unary(KV.Txn, txn, CALL))).responses.at(-1)?.response;
    const stored = last?.kind === 'responseRange' ? last.value.kvs[0] : undefined;
    const isSaved = value === undefined || stored === undefined ? value === stored : equalBytes(stored.value, value);
    if (!isSaved) throw superseded();
    this.#revision = stored?.modRevision ?? 0;
  }

  #call<T>(request: (pd: GrpcClient) => Promise<T>): Promise<T> {
    const { pd, context } = this.#cluster.client;
    const attempt = async (): Promise<T> => {
      let connection: GrpcClient | undefined;
      try {
        await pd.getMembers();
        const endpoint = parseEndpoint(pd.leaderAddress ?? '');
        if (endpoint === undefined) throw new Error('PD has no leader');
        connection = new GrpcClient({
          ...context.env,
          host: endpoint.host,
          port: endpoint.port,
          ...context.credentials,
        });
        return await request(connection);
      } catch (error) {
        throw new Retry(error);
      } finally {
        connection?.close();
      }
    };
    return this.#cluster.retrying(`failed to access ${KEY_TEXT} in PD`, attempt, this.#signal);
  }
}

function decode(value: Uint8Array): MigrationRecord {
  const text = fromUtf8(value);
  try {
    const { format, to, phase, limits, weights, draining } = JSON.parse(text);
    if (format === FORMAT) return { to, phase, limits, weights, draining };
  } catch {
    // Reported below.
  }
  throw new MigrationError(
    'Migration:Refused',
    `PD's key ${KEY_TEXT} is not a migration record of format ${FORMAT}: ${text.slice(0, 200)}. ` +
      'Continue with the release that started the migration',
  );
}

function superseded(): MigrationError {
  const text = 'another "migrate" command has stopped, reversed or taken over the migration: see "migrate status"';
  return new MigrationError('Migration:Superseded', text);
}

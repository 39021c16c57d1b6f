/**
 * The record of migrations. It is an ordinary table with one row for each migration, so backups, restores and copies
 * treat it like the tables that it describes.
 *
 * Every effect of a migration is committed together with a compare-and-swap on the `version` of its row. A runner
 * whose knowledge is out of date, however long it was paused, therefore changes nothing.
 */
import { assert } from '@tessera/base';
import type { Transaction, TxnContext } from '@tessera/client-core';
import { LOG_TABLE, readStored } from '../catalog/catalog.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { dateOfTime, timeOfMs } from '../definition/dates.ts';
import { DuplicateRowError, MigrationError } from '../definition/table-errors.ts';
import { metadataKey } from '../definition/table-keys.ts';
import { openTable, type Table } from '../table.ts';
import { COLUMNS, type MigrationRecord, type StoredRecord } from './migration-record.ts';
import type { MigrationInfo } from './migration-types.ts';
import { inCurrentFormat } from './old-migration-records.ts';

/** Another runner has changed the record, so what this one knows is out of date. */
export class Superseded extends Error {
  constructor(name: string) {
    super(`another process has taken over migration "${name}"`);
  }
}

export type RecordChanges = Partial<
  Pick<MigrationRecord, 'finishedAt' | 'steps' | 'identities' | 'touched' | 'progress' | 'error'>
>;
/** Runs a function in a transaction, and retries it after conflicts. */
export type Transact<Tx> = <T>(work: (txn: Transaction, tx: Tx) => Promise<T>) => Promise<T>;

export class MigrationLog {
  readonly #client: TableClient;
  readonly #txn: TxnContext;
  readonly #table: Table<typeof COLUMNS, 'name'>;
  readonly #prefix: string;

  private constructor(client: TableClient, txn: TxnContext, prefix: string, table: unknown) {
    this.#prefix = prefix;
    this.#client = client;
    this.#txn = txn;
    this.#table = table as Table<typeof COLUMNS, 'name'>;
  }

  /** Creates the table if it does not exist. */
  static async open(client: TableClient, txn: TxnContext, prefix: string): Promise<MigrationLog> {
    const definition = { name: prefix + LOG_TABLE, columns: COLUMNS, primaryKey: 'name' };
    return new MigrationLog(client, txn, prefix, await openTable(client, txn, definition, undefined));
  }

  /** The records in the order in which their migrations began. It writes nothing. */
  static async list(client: TableClient, txn: TxnContext, prefix: string): Promise<MigrationRecord[]> {
    if ((await readStored(await client.snapshot(), prefix + LOG_TABLE)) === undefined) return [];
    return await new MigrationLog(
      client,
      txn,
      prefix,
      await openTable(client, txn, prefix + LOG_TABLE, undefined),
    ).records();
  }

  async records(txn?: Transaction): Promise<MigrationRecord[]> {
    return (await (txn ? this.#table.within(txn) : this.#table).orderBy('position').orderBy('name').all()).map(
      (record) => this.#checked(record),
    );
  }

  /** Stores records under new versions, which supersedes their runners. */
  async replace(txn: Transaction, records: readonly MigrationRecord[]): Promise<void> {
    await this.#table.within(txn).upsert(records.map((record) => ({ ...record, version: record.version + 1 })));
  }

  /** The key that a runner locks. It is never written. */
  async lockKey(): Promise<Uint8Array> {
    return metadataKey((await this.#table.describe()).id, 'runner');
  }

  async now(): Promise<MigrationRecord['startedAt']> {
    return dateOfTime(timeOfMs(this.#txn.core.clock.calendarMs((await this.#client.snapshot()).ts)));
  }

  /** Returns the record of a migration, and creates it if there is none. */
  async begin(name: string, isBaseline: boolean, namespace: string | undefined): Promise<MigrationRecord> {
    const position = ((await this.#table.max('position')) ?? 0) + 1;
    const fresh = { name, position, version: 0, startedAt: await this.now(), steps: [], isBaseline, namespace };
    try {
      await this.#client.transaction((txn) => this.#table.within(txn).insert(fresh));
    } catch (error) {
      if (!(error instanceof DuplicateRowError)) throw error;
    }
    return await this.#read(this.#table, name);
  }

  /**
   * Commits the writes of `effect` and the changes that it returns, and returns the new record. Rejects with
   * {@link Superseded} if the record has changed since it was `seen`.
   */
  advance<Tx>(
    seen: MigrationRecord,
    transact: Transact<Tx>,
    effect: (txn: Transaction, tx: Tx) => Promise<RecordChanges>,
  ): Promise<MigrationRecord> {
    return transact(async (txn, tx) => {
      const table = this.#table.within(txn);
      // An empty update locks the newest version, whereas `get` reads the snapshot.
      const locked = txn.isPessimistic ? await table.patch(seen.name, {}, { returning: true }) : undefined;
      const record = locked ? this.#checked(locked) : await this.#read(table, seen.name);
      if (record.version !== seen.version) throw new Superseded(seen.name);
      assert(record.finishedAt === null, 'an applied migration does not change');
      // The parts of a converted record are stored together, or its next conversion would be incomplete.
      const { identities, progress, touched } = record;
      const changes = { identities, progress, touched, ...(await effect(txn, tx)), version: record.version + 1 };
      assert((changes.steps ?? record.steps).length >= record.steps.length, 'a completed step stays in the record');
      assert(!changes.finishedAt || record.progress === null, 'a migration finishes between steps');
      await table.patch(seen.name, changes);
      return { ...record, ...changes };
    });
  }

  /** Records the migrations that a baseline replaces as applied, in the transaction that finishes it. */
  async addReplaced(txn: Transaction, names: readonly string[], baseline: MigrationRecord): Promise<void> {
    const { position, startedAt, finishedAt } = baseline;
    // No runner of a replaced migration can have seen this version.
    const rows = names.map((name) => ({ name, position, version: -1, startedAt, finishedAt, steps: [] }));
    if (rows.length > 0) await this.#table.within(txn).upsert(rows);
  }

  async #read(table: Table<typeof COLUMNS, 'name'>, name: string): Promise<MigrationRecord> {
    const record = await table.get(name);
    if (record === undefined) throw new Error(`its row was deleted from the table ${LOG_TABLE}`);
    return this.#checked(record);
  }

  /** The namespace's own user may have written the record, which must not lead a run to a table of another one. */
  #checked(stored: StoredRecord): MigrationRecord {
    const record = inCurrentFormat(stored);
    const table = record.progress?.table ?? '';
    if (table === '' || (typeof table === 'string' && table.startsWith(this.#prefix))) return record;
    throw new MigrationError(record.name, `its record names the table ${JSON.stringify(table)} of another namespace`);
  }
}

export function hasRun({ finishedAt, steps, progress }: MigrationRecord): boolean {
  return finishedAt !== null || steps.length > 0 || progress !== null;
}

export function infoOfRecord({ name, startedAt, finishedAt, steps, progress, error }: MigrationRecord): MigrationInfo {
  const state = finishedAt !== null ? 'applied' : error === null ? 'unfinished' : 'failed';
  const current = progress && { step: progress.step, rows: progress.rows };
  return { name, state, startedAt, finishedAt, steps, current, error };
}

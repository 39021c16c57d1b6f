/**
 * The record of migrations. It is an ordinary table with one row for each migration, so backups, restores and copies
 * treat it like the tables that it describes.
 *
 * Every effect of a migration is committed together with a compare-and-swap on the `version` of its row. A runner
 * whose knowledge is out of date, however long it was paused, therefore changes nothing.
 */
import type { Transaction } from '../txn/transaction.ts';
import type { TxnContext } from '../txn/txn-context.ts';
import { readStored } from './catalog.ts';
import { dateOfTime, timeOfMs } from './dates.ts';
import { jsonColumn, type Row } from './definition.ts';
import type { MigrationInfo } from './migration-types.ts';
import { openTable, type Table } from './table.ts';
import type { TableClient } from './table-client.ts';
import { DuplicateRowError } from './table-errors.ts';
import { metadataKey } from './table-keys.ts';

/** The name of the table, after the prefix of a table namespace. */
const LOG_TABLE = 'tessera_migrations';

/** How far a step of several transactions has come. See `row-rewrite.ts` for the phases. */
export interface Progress {
  readonly step: string;
  readonly table: string;
  /** The id of the table's rewrite. A step that only drops an index has none. */
  readonly rewriteId?: number;
  /** The step changes rows in place, so it cannot be cancelled once it has committed a batch. */
  readonly isInPlace?: true;
  readonly phase: 'announced' | 'scan' | 'catch-up' | 'sealed' | 'drain' | 'cleanup' | 'cancelled';
  /** The handles that remain in the current pass, as a half-open range in hexadecimal. */
  readonly range?: readonly [start: string, end: string];
  readonly rows: number;
}

const COLUMNS = {
  name: 'text',
  position: 'int',
  version: 'int',
  startedAt: 'datetime',
  finishedAt: 'datetime?',
  steps: jsonColumn<readonly string[]>(),
  progress: jsonColumn<Progress>({ nullable: true }),
  error: 'text?',
} as const;

export type MigrationRecord = Row<typeof COLUMNS>;
export type RecordChanges = Partial<Pick<MigrationRecord, 'finishedAt' | 'steps' | 'progress' | 'error'>>;
/** Runs a function in a transaction, and retries it after conflicts. */
export type Transact<Tx> = <T>(work: (txn: Transaction, tx: Tx) => Promise<T>) => Promise<T>;

export class MigrationLog {
  readonly #client: TableClient;
  readonly #txn: TxnContext;
  readonly #table: Table<typeof COLUMNS, 'name'>;

  private constructor(client: TableClient, txn: TxnContext, table: unknown) {
    this.#client = client;
    this.#txn = txn;
    this.#table = table as Table<typeof COLUMNS, 'name'>;
  }

  /** Creates the table if it does not exist. */
  static async open(client: TableClient, txn: TxnContext, prefix: string): Promise<MigrationLog> {
    const definition = { name: prefix + LOG_TABLE, columns: COLUMNS, primaryKey: 'name' };
    return new MigrationLog(client, txn, await openTable(client, txn, definition, undefined));
  }

  /** The records in the order in which their migrations began. It writes nothing. */
  static async list(client: TableClient, txn: TxnContext, prefix: string): Promise<MigrationRecord[]> {
    if ((await readStored(await client.snapshot(), prefix + LOG_TABLE)) === undefined) return [];
    return await (await MigrationLog.open(client, txn, prefix)).records();
  }

  records(): Promise<MigrationRecord[]> {
    return this.#table.orderBy('position').orderBy('name').all();
  }

  /** The key that a runner locks. It is never written. */
  async lockKey(): Promise<Uint8Array> {
    return metadataKey((await this.#table.describe()).id, 'runner');
  }

  async now(): Promise<MigrationRecord['startedAt']> {
    return dateOfTime(timeOfMs(this.#txn.core.clock.calendarMs((await this.#client.snapshot()).ts)));
  }

  /** Returns the record of a migration, and creates it if there is none. */
  async begin(name: string): Promise<MigrationRecord> {
    const position = ((await this.#table.max('position')) ?? 0) + 1;
    const fresh = { name, position, version: 0, startedAt: await this.now(), steps: [] };
    try {
      await this.#client.transaction((txn) => this.#table.within(txn).insert(fresh));
    } catch (error) {
      if (!(error instanceof DuplicateRowError)) throw error;
    }
    return await this.#read(this.#table, name);
  }

  /**
   * Commits the writes of `effect` and the changes that it returns, unless the record has changed since it was `seen`.
   * Returns the record as it is afterwards.
   */
  advance<Tx>(
    seen: MigrationRecord,
    transact: Transact<Tx>,
    effect: (txn: Transaction, tx: Tx) => Promise<RecordChanges>,
  ): Promise<MigrationRecord> {
    return transact(async (txn, tx) => {
      const table = this.#table.within(txn);
      // An empty update locks the newest version, whereas `get` reads the snapshot.
      const locked = txn.isPessimistic ? await table.update(seen.name, {}, { returning: true }) : undefined;
      const record = locked ?? (await this.#read(table, seen.name));
      if (record.version !== seen.version) return record;
      const changes = { ...(await effect(txn, tx)), version: record.version + 1 };
      await table.update(seen.name, changes);
      return { ...record, ...changes };
    });
  }

  async #read(table: Table<typeof COLUMNS, 'name'>, name: string): Promise<MigrationRecord> {
    const record = await table.get(name);
    if (record === undefined) throw new Error(`its row was deleted from the table ${LOG_TABLE}`);
    return record;
  }
}

export function infoOfRecord({ name, startedAt, finishedAt, steps, progress, error }: MigrationRecord): MigrationInfo {
  const state = finishedAt !== null ? 'applied' : error === null ? 'unfinished' : 'failed';
  const current = progress && { step: progress.step, rows: progress.rows };
  return { name, state, startedAt, finishedAt, steps, current, error };
}

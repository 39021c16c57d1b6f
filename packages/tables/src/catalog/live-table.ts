/**
 * The cached definition of an open table. A definition that was read at one timestamp is leased for commits up to
 * {@link LEASE_MS} later, and a schema change waits that long between two steps. Two writers are therefore never more
 * than one step apart. The handles of an embedded database revoke their leases instead (`schema-leases.ts`), and so does
 * the only writer of a new table (`first-writer.ts`).
 */

import type { CallOptions, Snapshot, TxnContext } from '@tessera/client-core';
import type { Schema } from '@tessera/client-core/schema';
import { TransactionAbortedError } from '@tessera/client-core/txn-errors';
import { endsWithin, sleep } from '@tessera/env';
import type { Index } from '../definition/index-entry.ts';
import { Layout, type PlainRow } from '../definition/layout.ts';
import {
  acceptsType,
  findNamed,
  migrationConflict,
  type StoredTable,
  visibleColumns,
} from '../definition/stored-table.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { NO_WRITER } from '../definition/table-keys.ts';
import { RowSource } from '../read/row-source.ts';
import { LEASE, LEASE_MS, readStored } from './catalog.ts';
import { hasRows, readWriter, registerWriter } from './first-writer.ts';
import type { TableClient } from './table-client.ts';

interface Known {
  readonly stored: StoredTable;
  readonly layout: Layout;
  /** The earliest timestamp at which this definition was read. */
  readonly sinceTs: bigint;
  /** The latest timestamp at which it was read. */
  readonly ts: bigint;
  /** The monotonic time before `ts` was requested. */
  readonly atMs: number;
  /** The generation of the client's leases before `ts` was requested. */
  readonly generation: number;
  /** Whether schema changes wait for this client's writes. Otherwise it must register before it commits any. */
  readonly isWriter: boolean;
  /** Whether the schema changes of other clients wait for this lease. */
  readonly isHonored: boolean;
}

/** The application's definition. */
interface Declared {
  readonly table: StoredTable;
  readonly defaults: PlainRow | undefined;
  readonly schema?: Schema<unknown, unknown> | undefined;
}

export class LiveTable {
  readonly name: string;
  readonly #client: TableClient;
  readonly #txn: TxnContext;
  readonly #declared: Declared | undefined;
  readonly #view: ((stored: StoredTable) => StoredTable) | undefined;
  #known: Known;
  #registering: Promise<void> | undefined;

  /**
   * `declared` may be older than `stored`. Without it, the application sees the stored columns, as they change. `view`
   * adapts each definition that is read, for a migration.
   */
  constructor(
    client: TableClient,
    txn: TxnContext,
    stored: StoredTable,
    declared?: Declared,
    view?: (stored: StoredTable) => StoredTable,
  ) {
    this.#view = view;
    this.#client = client;
    this.#txn = txn;
    this.name = stored.name;
    this.#declared = declared;
    this.#known = {
      stored,
      layout: this.#layoutOf(stored),
      sinceTs: 0n,
      ts: 0n,
      atMs: Number.NEGATIVE_INFINITY,
      generation: 0,
      isWriter: false,
      isHonored: false,
    };
  }

  #layoutOf(stored: StoredTable): Layout {
    return new Layout(stored, this.#declared?.table, this.#declared?.defaults);
  }

  /** The state of the table's client. */
  get context(): TxnContext {
    return this.#txn;
  }

  get client(): TableClient {
    return this.#client;
  }

  /** The Standard Schema of the application's definition. */
  get schema(): Schema<unknown, unknown> | undefined {
    return this.#declared?.schema;
  }

  /** The most recent definition, however old. */
  get cachedTable(): StoredTable {
    return this.#known.stored;
  }

  /**
   * The most recent layout, however old. It is good for converting arguments, because the types of the primary key
   * never change, and a write checks those of the other columns again.
   */
  get cachedLayout(): Layout {
    return this.#known.layout;
  }

  /** The result of {@link layout} if that needs no request. */
  get leasedLayout(): Layout | undefined {
    const isFresh = this.#txn.env.clock.monotonicMs() - this.#known.atMs < LEASE_MS / 2;
    return isFresh && !this.#isRevoked ? this.#known.layout : undefined;
  }

  get #isRevoked(): boolean {
    const { schemaLeases } = this.#txn.core;
    return (
      this.#known.generation !== schemaLeases.generation || !(this.#known.isHonored || schemaLeases.isOnlyClient())
    );
  }

  /** A layout for reads, and for writes whose transaction is limited by {@link commitLimit}. */
  layout(options: CallOptions = {}): Layout | Promise<Layout> {
    const known = this.#leased(options);
    return known instanceof Promise ? known.then(({ layout }) => layout) : known.layout;
  }

  /**
   * The indexes of `layout` that are complete in `snapshot`. A transaction that began before a backfill finished must
   * not read that index, although it is public by now.
   */
  completeIndexes(
    layout: Layout,
    snapshot: Snapshot,
    options: CallOptions,
  ): readonly Index[] | Promise<readonly Index[]> {
    return this.covers(layout, snapshot) || layout.publicIndexes.length === 0
      ? layout.publicIndexes
      : this.#indexesAt(layout, snapshot, options);
  }

  /** Whether the public indexes of `layout` are known to be complete in `snapshot`, without reading the catalog. */
  covers(layout: Layout, { ts }: Snapshot): boolean {
    const known = this.#known;
    return layout === known.layout && ts >= known.sinceTs && ts <= known.ts + LEASE && !this.#isRevoked;
  }

  async #indexesAt(layout: Layout, snapshot: Snapshot, options: CallOptions): Promise<readonly Index[]> {
    const indexes = layout.publicIndexes;
    // A transaction depends on the definition through its commit limit, so a later change is no conflict.
    const then = await readStored(snapshot.recordedBy(undefined), this.name, options, layout.id);
    if (then?.id !== layout.id) return [];
    return indexes.filter((index) => then.indexes.some(({ id, state }) => id === index.id && state === 'public'));
  }

  /**
   * The latest timestamp at which a transaction that wrote with `layout` may commit. Rejects with a retryable error if
   * an index or a rewrite has changed its state since.
   */
  async commitLimit(layout: Layout): Promise<bigint> {
    // Timestamps can outrun the monotonic clock: under fake timers, after a suspend, or when PD restarts.
    const hasJumped = this.#txn.core.clock.ageMs(this.#known.ts) >= LEASE_MS / 2;
    let known = await (hasJumped ? this.#read({}) : this.#leased({}));
    while (!known.isWriter && known.layout.id === layout.id) {
      const { migrationToken } = this.#txn.core.schemaLeases;
      this.#registering ??= registerWriter(this.#client, layout.id, migrationToken).finally(() => {
        this.#registering = undefined;
      });
      await this.#registering;
      known = await this.#read({});
    }
    if (known.layout === layout || writesAlike(known.layout, layout)) return known.ts + LEASE;
    throw schemaChanged(this.name);
  }

  /** Reads the rows that are committed in `snapshot` without an index, including those that have expired. */
  rowsAt(layout: Layout, snapshot: Snapshot, options: CallOptions): RowSource {
    return new RowSource(this.#txn, layout, [], { snapshot, options }, undefined);
  }

  /** A snapshot with every commit that has been acknowledged. */
  latestSnapshot(options: CallOptions): Promise<Snapshot> {
    return this.#client.snapshot(undefined, options);
  }

  /** Reads the definition again. */
  async refresh(options: CallOptions = {}): Promise<Layout> {
    return (await this.#read(options)).layout;
  }

  /** See {@link awaitLeases}. */
  awaitLeases(): Promise<void> {
    return awaitLeases(this.#client, this.#txn, this.#known.stored.id);
  }

  #leased(options: CallOptions): Known | Promise<Known> {
    return this.leasedLayout === undefined ? this.#read(options) : this.#known;
  }

  async #read(options: CallOptions): Promise<Known> {
    const atMs = this.#txn.env.clock.monotonicMs();
    const { schemaLeases } = this.#txn.core;
    const { generation } = schemaLeases;
    const snapshot = await this.#client.snapshot(undefined, options);
    const found = await readStored(snapshot, this.name, options, this.#known.stored.id);
    if (found === undefined) throw new TableChangedError(this.name, ['it was dropped or renamed']);
    const stored = this.#view?.(found) ?? found;
    const { ts } = snapshot;
    const wasWriter = this.#known.isWriter && this.#known.stored.id === found.id;
    const writer = wasWriter ? undefined : await readWriter(snapshot, found.id, options);
    const isWriter = writer === undefined || writer === schemaLeases.migrationToken;
    const isHonored = isWriter || (writer === NO_WRITER && (await hasRows(snapshot, found.id)));
    const lease = { ts, atMs, generation, isWriter, isHonored };
    const known = this.#known;
    // An overlapping call has read a later definition.
    if (ts < known.ts) return known;
    if (known.ts > 0n && JSON.stringify(stored) === JSON.stringify(known.stored)) {
      this.#known = { ...known, ...lease };
    } else {
      // If the check fails, the next call must not use the old definition either.
      this.#known = { ...known, atMs: Number.NEGATIVE_INFINITY };
      this.#checkCompatible(stored);
      this.#known = { stored, layout: this.#layoutOf(stored), sinceTs: ts, ...lease };
    }
    return this.#known;
  }

  /**
   * After a migration, or after it was dropped and created again, a table remains usable if it has the same columns.
   */
  #checkCompatible(stored: StoredTable): void {
    const before = this.#known.stored;
    const isRecreated = stored.id !== before.id;
    const declared = this.#declared?.table ?? (isRecreated ? before : stored);
    const columns = visibleColumns(declared);
    const conflict = migrationConflict(stored, columns);
    if (conflict !== undefined) throw new TableChangedError(this.name, [conflict]);
    const found = columns.map(({ name, type }) => {
      const column = findNamed(stored.columns, name);
      return column !== undefined && acceptsType(column, type) ? column : undefined;
    });
    if (!isRecreated) {
      const changes = columns.flatMap(({ name, type }, i) => {
        const other = findNamed(stored.columns, name);
        return found[i] ? [] : [other ? `column ${name} is ${other.type}, not ${type}` : `column ${name} was dropped`];
      });
      if (changes.length === 0) return;
      throw new TableChangedError(this.name, changes);
    }
    const primaryKey = declared.primaryKey.map((name) => findNamed(stored.columns, name)?.name);
    const isCompatible =
      JSON.stringify(primaryKey) === JSON.stringify(stored.primaryKey) &&
      !found.includes(undefined) &&
      stored.columns.every((column) => column.type.endsWith('?') || found.includes(column));
    if (!isCompatible) throw new TableChangedError(this.name, ['it was dropped and created with other columns']);
  }
}

export function schemaChanged(name: string): TransactionAbortedError {
  return new TransactionAbortedError(
    `the schema of table ${name} changed during the transaction; run the transaction again`,
    true,
  );
}

/** Resolves when no transaction can commit any longer with a definition that was replaced before this call. */
export async function awaitLeases(client: TableClient, txn: TxnContext, tableId: number): Promise<void> {
  const { schemaLeases } = txn.core;
  if (schemaLeases.isOnlyClient()) return await schemaLeases.revoke();
  const snapshot = await client.snapshot();
  const writer = await readWriter(snapshot, tableId);
  const isOwn = writer !== undefined && writer === schemaLeases.migrationToken;
  const isUnused = isOwn || (writer === NO_WRITER && !(await hasRows(snapshot, tableId)));
  if (isUnused) return await schemaLeases.revoke();
  const { clock } = txn.env;
  // An index that a definition builds in the background would otherwise abort the first transactions of the application.
  if (schemaLeases.migrationToken !== undefined) {
    const others = schemaLeases.revokeOthers();
    if ((await endsWithin(clock, LEASE_MS, others)) && (await others)) return await schemaLeases.revoke();
  }
  while ((await client.snapshot()).ts <= snapshot.ts + LEASE) await sleep(clock, LEASE_MS / 4, txn.background.signal);
}

/** Whether writers maintain the same index entries, and follow the same rules of migrations, under both layouts. */
function writesAlike(a: Layout, b: Layout): boolean {
  const states = ({ indexes }: Layout): string =>
    indexes.map(({ id, state }) => `${id} ${state === 'deleting'}`).join();
  return a.id === b.id && a.epoch === b.epoch && states(a) === states(b);
}

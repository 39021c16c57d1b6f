/**
 * The cached definition of an open table. A definition that was read at one timestamp is leased for commits up to
 * {@link LEASE_MS} later, and a schema change waits that long between two steps. Two writers are therefore never more
 * than one step apart.
 */
import { LOGICAL_BITS } from '@tessera/codec';
import { sleep } from '@tessera/env';
import type { Snapshot } from '../txn/snapshot.ts';
import { TransactionAbortedError } from '../txn/txn-errors.ts';
import type { TxnWorld } from '../txn/txn-world.ts';
import { readExisting, readStored } from './catalog.ts';
import type { Index } from './index-entry.ts';
import { Layout } from './layout.ts';
import type { StoredTable } from './stored-table.ts';
import type { TableClient } from './table-client.ts';
import { TableChangedError } from './table-errors.ts';

/** A commit that takes longer must renew the lease. An index build waits for two leases before its backfill. */
const LEASE_MS = 4000;
/** The lease as a difference of timestamps. */
export const LEASE = BigInt(LEASE_MS) << BigInt(LOGICAL_BITS);

interface Known {
  readonly stored: StoredTable;
  readonly layout: Layout;
  /** The earliest timestamp at which this definition was read. */
  readonly sinceTs: bigint;
  /** The latest timestamp at which it was read. */
  readonly ts: bigint;
  /** The monotonic time before `ts` was requested. */
  readonly atMs: number;
}

export class LiveTable {
  readonly name: string;
  readonly #client: TableClient;
  readonly #txn: TxnWorld;
  readonly #columns: readonly string[];
  #known: Known;

  /** `columns`: those of the application's definition, which may be older than `stored`. */
  constructor(client: TableClient, txn: TxnWorld, stored: StoredTable, columns: readonly string[]) {
    this.#client = client;
    this.#txn = txn;
    this.name = stored.name;
    this.#columns = columns;
    const layout = new Layout(stored, columns);
    this.#known = { stored, layout, sinceTs: 0n, ts: 0n, atMs: Number.NEGATIVE_INFINITY };
  }

  /** The most recent layout, however old. It is good for converting arguments, because columns never change. */
  get cachedLayout(): Layout {
    return this.#known.layout;
  }

  /** A layout for reads, and for writes whose transaction is limited by {@link commitLimit}. */
  async layout(): Promise<Layout> {
    return (await this.#leased()).layout;
  }

  /**
   * The indexes of `layout` that are complete in `snapshot`. A transaction that began before a backfill finished must
   * not read that index, although it is public by now.
   */
  async completeIndexes(layout: Layout, snapshot: Snapshot): Promise<readonly Index[]> {
    const indexes = layout.indexes.filter(({ state }) => state === 'public');
    const known = this.#known;
    const isCovered = layout === known.layout && snapshot.ts >= known.sinceTs && snapshot.ts <= known.ts + LEASE;
    if (indexes.length === 0 || isCovered) return indexes;
    const then = await readStored(snapshot, this.name);
    if (then?.id !== layout.id) return [];
    return indexes.filter((index) => then.indexes.some(({ id, state }) => id === index.id && state === 'public'));
  }

  /**
   * The latest timestamp at which a transaction that wrote with `layout` may commit. Rejects with a retryable error if
   * an index has changed its state since.
   */
  async commitLimit(layout: Layout): Promise<bigint> {
    const known = await this.#leased();
    if (known.layout === layout || writesAlike(known.layout, layout)) return known.ts + LEASE;
    const text = `the indexes of table ${this.name} changed during the transaction; run the transaction again`;
    throw new TransactionAbortedError(text, true);
  }

  /** Reads the definition again. */
  async refresh(): Promise<Layout> {
    return (await this.#read()).layout;
  }

  /** Resolves when no transaction can commit any longer with a definition that was replaced before this call. */
  async awaitLeases(): Promise<void> {
    const { ts } = await this.#client.snapshot();
    do await sleep(this.#txn.env.clock, LEASE_MS / 4, this.#txn.background.signal);
    while ((await this.#client.snapshot()).ts <= ts + LEASE);
  }

  #leased(): Known | Promise<Known> {
    return this.#txn.env.clock.monotonicMs() - this.#known.atMs < LEASE_MS / 2 ? this.#known : this.#read();
  }

  async #read(): Promise<Known> {
    const atMs = this.#txn.env.clock.monotonicMs();
    const snapshot = await this.#client.snapshot();
    const stored = await readExisting(snapshot, this.name);
    const { ts } = snapshot;
    const known = this.#known;
    // An overlapping call has read a later definition.
    if (ts < known.ts) return known;
    if (known.ts > 0n && JSON.stringify(stored) === JSON.stringify(known.stored)) {
      this.#known = { ...known, ts, atMs };
    } else {
      if (stored.id !== known.stored.id) this.#checkRecreated(stored);
      this.#known = { stored, layout: new Layout(stored, this.#columns), sinceTs: ts, ts, atMs };
    }
    return this.#known;
  }

  /** A table that was dropped and created again remains usable only if its columns mean the same as before. */
  #checkRecreated({ columns, primaryKey }: StoredTable): void {
    const before = this.#known.stored;
    const types = new Map(columns.map(({ name, type }) => [name, type]));
    const isCompatible =
      JSON.stringify(primaryKey) === JSON.stringify(before.primaryKey) &&
      this.#columns.every((name) => types.has(name)) &&
      before.columns.every(({ name, type }) => (types.get(name) ?? type) === type) &&
      columns.every(({ name, type }) => type.endsWith('?') || this.#columns.includes(name));
    if (!isCompatible) throw new TableChangedError(this.name, ['it was dropped and created with other columns']);
  }
}

/** Whether writers maintain the same index entries under both layouts. */
function writesAlike(a: Layout, b: Layout): boolean {
  const states = ({ indexes }: Layout): string => indexes.map(({ id, state }) => `${id} ${state}`).join();
  return a.id === b.id && states(a) === states(b);
}

/** Inserts and upserts, including the values that they generate. */

import { concatBytes, fromLatin1 } from '@tessera/base';
import type { CallOptions, Latch, PrefetchHint, ReadKeys, Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { AlreadyExistsError } from '@tessera/client-core/txn-errors';
import { SNAPSHOT } from '../catalog/table-client.ts';
import { runWrite, type TableContext, timeOf } from '../catalog/table-context.ts';
import type { Column } from '../definition/column.ts';
import { constraintsOf } from '../definition/constraints.ts';
import type { Index } from '../definition/index-entry.ts';
import { type Assignments, type Layout, type Omitted, type PlainRow, sizeBytesOf } from '../definition/layout.ts';
import { findNamed } from '../definition/stored-table.ts';
import type { UpsertOptions } from '../definition/table-options.ts';
import { checkNewReferences } from './constraint-enforcer.ts';
import { afterPendingQueries } from './pending-queries.ts';
import { normalized } from './row-schema.ts';
import { duplicate, REVISIT, type RowChange, readRowsAhead, type WriteResult, writeRows } from './row-writer.ts';
import { findOwners, uniqueKeyOf } from './unique-scan.ts';

/** Thrown inside a write if a row with a generated id exists, because another client chose that id explicitly. */
const ID_TAKEN = new Error('a generated id is taken');

/** The rows of one call. They are converted when it is made, and keep their ids if its transaction is retried. */
export class NewRows {
  readonly #context: TableContext;
  readonly #rows: readonly Assignments[];
  readonly #mustBeNew: boolean;
  /** The rows whose primary key comes from the sequence. */
  readonly #numbered = new Set<Assignments>();
  /** The unique index by which an upsert finds the rows to replace, instead of the primary key. */
  readonly #target: Index | undefined;
  /** What each row assigns to an existing one, if that is less than what it assigns to a new one. */
  readonly #updates = new Map<Assignments, Assignments>();
  /** For each row that cannot be a new one, a required column that it omits. */
  readonly #missing = new Map<Assignments, Column>();
  /** Resolves when the numbered rows have their ids. */
  #numbering: Promise<void> | undefined;
  #firstId = 0n;

  /** Throws InvalidArgumentError. */
  constructor(context: TableContext, rows: readonly PlainRow[], mustBeNew: boolean, options: UpsertOptions<unknown>) {
    const layout = context.live.cachedLayout;
    const { onConflict, omitted: rule = onConflict === undefined ? 'reset' : 'keep' } = options;
    this.#context = context;
    this.#mustBeNew = mustBeNew;
    this.#target = onConflict === undefined ? undefined : targetOf(context, onConflict);
    this.#rows = Array.from(rows, (given) => {
      const omitted: Omitted | undefined = rule === 'keep' ? { columns: [] } : undefined;
      const row = layout.parseRow(given, omitted);
      if (omitted?.required !== undefined) this.#missing.set(row, omitted.required);
      if (this.#target === undefined && !omitted?.columns.length) return row;
      // Generated values are not assigned yet, so an existing row keeps them under either rule.
      const values = [...row.values];
      for (const { place } of [...layout.primary, ...(omitted?.columns ?? [])]) values[place] = undefined;
      this.#updates.set(row, { layout, values });
      return row;
    });
    for (const [column, generator] of layout.generators) {
      for (const row of this.#rows) {
        const value = row.values[column.place];
        if (generator === 'uuid')
          row.values[column.place] = value === undefined ? column.toStored(context.txn.core.newUuid()) : value;
        else if (value === undefined) this.#numbered.add(row);
        else context.ids.observe(value as bigint);
      }
    }
  }

  /** What the call may assign, to new and to existing rows. */
  get assignments(): readonly Assignments[] {
    return this.#updates.size === 0 ? this.#rows : [...this.#rows, ...this.#updates.values()];
  }

  get sizeBytes(): number {
    return this.#rows.reduce((sum, row) => sum + sizeBytesOf(row), 0);
  }

  /** The handles of the rows whose primary key does not come from the sequence, and their keys in the target index. */
  knownHandles(): Uint8Array[] {
    const known = this.#rows.filter((row) => !this.#numbered.has(row));
    const handles = known.map((row) => row.layout.handleOf(row.layout.assign(undefined, row)));
    const target = this.#target;
    if (target === undefined) return handles;
    for (const row of this.#rows) {
      const key = uniqueKeyOf(row.layout, target, row.layout.assign(undefined, row));
      if (key !== undefined) handles.push(fromLatin1(key));
    }
    return handles;
  }

  /** Writes the rows in `txn`, or else in a transaction of their own. */
  async write(txn: Transaction | undefined, options: CallOptions, call: Latch | undefined): Promise<WriteResult> {
    const context = this.#context;
    // The ids are reserved while the transaction begins, or while the call waits for earlier ones.
    if (this.#numbered.size > 0) (this.#numbering = this.#number(options)).catch(() => {});
    if (txn === undefined && this.#mustBeNew) {
      try {
        return await context.client.transaction((own) => this.#writeUnread(own, options), {
          ...options,
          ...SNAPSHOT,
          call,
        });
      } catch (error) {
        // The key may belong to an expired row or have a generated id. Otherwise the second attempt names the
        // duplicate.
        if (!(error instanceof AlreadyExistsError)) throw error;
      }
    }
    return await runWrite(
      context,
      txn,
      options,
      call,
      (own) => this.#readAndWrite(own, options),
      (own) => this.#hint(own, options),
    );
  }

  #hint(txn: Transaction, options: CallOptions): PrefetchHint {
    const { live } = this.#context;
    return {
      writes: () => this.knownHandles().map((handle) => live.cachedLayout.rowKey(handle)),
      readAhead: async (read) => {
        await this.#numbering;
        const changes = await this.#changes(txn, options, read);
        await readRowsAhead(txn, live.cachedLayout, changes, timeOf(this.#context, txn), options, read);
      },
    };
  }

  #changes(txn: Transaction, options: CallOptions, ahead?: ReadKeys): RowChange[] | Promise<RowChange[]> {
    return this.#target === undefined
      ? this.#rows.map((row) => this.#changeOf(row, this.#mustBeNew))
      : this.#changesByIndex(txn, this.#target, options, ahead);
  }

  /** Inserts the rows without reading them. The stores check in the commit that their unique keys are new. */
  async #writeUnread(txn: Transaction, options: CallOptions): Promise<WriteResult> {
    const { live } = this.#context;
    if (this.#numbering !== undefined) await this.#numbering;
    const layout = await live.layout(options);
    const constraints = layout.isConstrained ? constraintsOf(layout) : undefined;
    if (layout.unbuiltConstraints.length > 0 || live.schema !== undefined || constraints?.exclusions.length)
      return await this.#readAndWrite(txn, options);
    const indexes = layout.indexes.filter(({ state }) => state !== 'deleting');
    const outcomes = this.#rows.map((row) => {
      const after = layout.completed(undefined, layout.assign(undefined, row));
      constraints?.checkRow(after);
      const handle = layout.handleOf(after);
      txn.putOwned(layout.checkedKey(layout.rowKey(handle)), layout.rowValue(after), true);
      if (layout.tracking !== undefined) txn.putOwned(concatBytes(layout.tracking.prefix, handle), REVISIT, false);
      for (const index of indexes) {
        const { key, value } = layout.entryOf(index, handle, after);
        txn.putOwned(layout.checkedKey(key, index), value, index.isUnique);
      }
      return { before: undefined, after, wasExpired: false };
    });
    if (constraints?.references.length) await checkNewReferences({ txn, options }, live, layout, outcomes);
    const waiting = afterPendingQueries(this.#context.txn, txn, layout, outcomes, options);
    if (waiting !== undefined) await waiting;
    txn.limitCommit(layout, () => live.commitLimit(layout));
    return { layout, outcomes };
  }

  async #readAndWrite(txn: Transaction, options: CallOptions): Promise<WriteResult> {
    const context = this.#context;
    for (;;) {
      if (this.#numbering !== undefined) await this.#numbering;
      try {
        const changes = await this.#changes(txn, options);
        return await writeRows(txn, context.live, changes, timeOf(context, txn), options);
      } catch (error) {
        if (error !== ID_TAKEN) throw error;
        context.ids.discard(this.#firstId);
        this.#numbering = this.#number(options);
      }
    }
  }

  async #number(options: CallOptions): Promise<void> {
    const { ids, live } = this.#context;
    let id = await ids.take(live, this.#numbered.size, options);
    this.#firstId = id;
    for (const { layout, values } of this.#numbered) {
      const column = layout.primary[0] as Column;
      // The conversion rejects an id that is too large for the column.
      values[column.place] = column.toStored(column.spelled === 'int' ? Number(id++) : id++);
    }
  }

  /** Replaces the rows that have the same values in the target index, and inserts the others. */
  async #changesByIndex(txn: Transaction, target: Index, options: CallOptions, ahead?: ReadKeys): Promise<RowChange[]> {
    const { live } = this.#context;
    const layout = ahead === undefined ? await live.layout(options) : live.cachedLayout;
    const index = layout.indexes.find(({ id }) => id === target.id);
    if (index === undefined || (index.state !== 'public' && !layout.unbuiltConstraints.includes(index))) {
      throw new InvalidArgumentError(`upsert: the index ${target.name} was dropped, or is still being built`);
    }
    const given = this.#rows.map((row) => layout.assign(undefined, row));
    const fresh = [...given];
    if (live.schema !== undefined)
      for (const [i, row] of given.entries()) fresh[i] = await normalized(live.schema, layout, index.columns, row);
    // A row that was written without the schema can have the values as they are given.
    const wanted = live.schema === undefined ? fresh : [...fresh, ...given];
    const owners = await findOwners(txn, live, layout, index, wanted, timeOf(this.#context, txn), options, ahead);
    const ownerOf = (key: string | undefined) => (key === undefined ? undefined : owners.get(key));
    return this.#rows.map((row, i) => {
      const key = uniqueKeyOf(layout, index, fresh[i] ?? []);
      const handle =
        ownerOf(key) ?? (fresh[i] === given[i] ? undefined : ownerOf(uniqueKeyOf(layout, index, given[i] ?? [])));
      if (handle === undefined) {
        const insert = this.#changeOf(row, true);
        if (key !== undefined) owners.set(key, insert.handle);
        return insert;
      }
      const update = this.#updates.get(row) ?? row;
      return { handle, after: (current: Layout, before) => before && current.assign(before, update) };
    });
  }

  #changeOf(row: Assignments, mustBeNew: boolean): RowChange {
    const fresh = row.layout.assign(undefined, row);
    const handle = row.layout.handleOf(fresh);
    const savesRoundTrip = mustBeNew && this.#context.txn.immediate === undefined;
    const indexes = savesRoundTrip ? row.layout.publicIndexes.filter(({ isUnique }) => isUnique) : undefined;
    return {
      handle,
      uniqueKeys: indexes?.map((index) => row.layout.entryOf(index, handle, fresh).key),
      after: (layout, before) => {
        if (before === undefined) {
          const missing = this.#missing.get(row);
          if (missing === undefined) return layout === row.layout ? fresh : layout.assign(undefined, row);
          throw new InvalidArgumentError(
            `table ${layout.name}: column ${missing.name} is missing, and a new row requires it`,
          );
        }
        if (this.#numbered.has(row)) throw ID_TAKEN;
        if (mustBeNew) throw duplicate(layout, layout.primary, layout.assign(before, row));
        return layout.assign(before, this.#updates.get(row) ?? row);
      },
    };
  }
}

/** Finds a unique index by its name or its columns. Returns undefined for the columns of the primary key. */
function targetOf({ live }: TableContext, onConflict: unknown): Index | undefined {
  const { cachedLayout: layout, cachedTable: table } = live;
  const names: unknown[] = [onConflict].flat();
  const isKey = (columns: readonly Column[]): boolean =>
    columns.length === names.length && columns.every(({ name }) => names.includes(name));
  const usable = layout.indexes.filter(
    (index) => index.isUnique && (index.state === 'public' || layout.unbuiltConstraints.includes(index)),
  );
  const named = typeof onConflict === 'string' ? findNamed(table.indexes, onConflict) : undefined;
  const index = usable.find(({ id }) => id === named?.id) ?? usable.find(({ columns }) => isKey(columns));
  if (index !== undefined || isKey(layout.primary)) return index;
  const choices = usable.map(({ name, columns }) => `${name} (${columns.map((column) => column.name).join(', ')})`);
  throw new InvalidArgumentError(
    `upsert: onConflict must be the name or the columns of a unique index, not ${show(onConflict)}; ` +
      `table ${layout.name} has ${choices.join(', ') || 'none'}`,
  );
}

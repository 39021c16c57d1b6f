/** Inserts and upserts, including the values that they generate. */
import type { CallOptions } from '../routing/router.ts';
import type { Transaction } from '../txn/transaction.ts';
import { AlreadyExistsError } from '../txn/txn-errors.ts';
import type { Column } from './column.ts';
import type { Assignments, PlainRow } from './layout.ts';
import { duplicate, type RowChange, type WriteResult, writeRows } from './row-writer.ts';
import { runWrite, type TableContext, timeOf } from './table-context.ts';

/** Thrown inside a write if a row with a generated id exists, because another client chose that id explicitly. */
const ID_TAKEN = new Error('a generated id is taken');

/** The rows of one call. They are converted when it is made, and keep their ids if its transaction is retried. */
export class NewRows {
  readonly #context: TableContext;
  readonly #rows: readonly Assignments[];
  readonly #mustBeNew: boolean;
  /** The rows whose primary key comes from the sequence. */
  readonly #numbered = new Set<Assignments>();
  #hasIds = false;

  /** Throws InvalidArgumentError. */
  constructor(context: TableContext, rows: readonly PlainRow[], mustBeNew: boolean) {
    const layout = context.live.cachedLayout;
    this.#context = context;
    this.#mustBeNew = mustBeNew;
    this.#rows = Array.from(rows, (row) => layout.parseRow(row));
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

  /** The handles of the rows whose primary key does not come from the sequence. */
  knownHandles(): Uint8Array[] {
    const known = this.#rows.filter((row) => !this.#numbered.has(row));
    return known.map((row) => row.layout.handleOf(row.layout.assign(undefined, row)));
  }

  /** Writes the rows in `txn`, or else in a transaction of their own. */
  async write(txn: Transaction | undefined, options: CallOptions): Promise<WriteResult> {
    const context = this.#context;
    if (txn === undefined && this.#mustBeNew) {
      try {
        return await context.client.transaction((own) => this.#writeUnread(own, options), options);
      } catch (error) {
        // The key may belong to an expired row or have a generated id. Otherwise the second attempt names the
        // duplicate.
        if (!(error instanceof AlreadyExistsError)) throw error;
      }
    }
    return await runWrite(context, txn, options, (own) => this.#readAndWrite(own, options));
  }

  /** Inserts the rows without reading anything. The stores check in the commit that their unique keys are new. */
  async #writeUnread(txn: Transaction, options: CallOptions): Promise<WriteResult> {
    const { live } = this.#context;
    if (this.#numbered.size > 0 && !this.#hasIds) await this.#number(options);
    const layout = await live.layout(options);
    const indexes = layout.indexes.filter(({ state }) => state !== 'deleting');
    const outcomes = this.#rows.map((row) => {
      const after = layout.assign(undefined, row);
      const handle = layout.handleOf(after);
      txn.putOwned(layout.rowKey(handle), layout.rowValue(after), true);
      for (const index of indexes) {
        const { key, value } = layout.entryOf(index, handle, after);
        txn.putOwned(key, value, index.isUnique);
      }
      return { before: undefined, after, wasExpired: false };
    });
    txn.limitCommit(layout, () => live.commitLimit(layout));
    return { layout, outcomes };
  }

  async #readAndWrite(txn: Transaction, options: CallOptions): Promise<WriteResult> {
    const context = this.#context;
    for (;;) {
      if (this.#numbered.size > 0 && !this.#hasIds) await this.#number(options);
      try {
        return await writeRows(
          txn,
          context.live,
          this.#rows.map((row) => this.#changeOf(row)),
          timeOf(context, txn),
          options,
        );
      } catch (error) {
        if (error !== ID_TAKEN) throw error;
        this.#hasIds = false;
        context.ids.discard();
      }
    }
  }

  async #number(options: CallOptions): Promise<void> {
    const { ids, live } = this.#context;
    let id = await ids.take(await live.layout(options), this.#numbered.size, options);
    for (const { layout, values } of this.#numbered) {
      const column = layout.primary[0] as Column;
      // The conversion rejects an id that is too large for the column.
      values[column.place] = column.toStored(column.spelled === 'int' ? Number(id++) : id++);
    }
    this.#hasIds = true;
  }

  #changeOf(row: Assignments): RowChange {
    const fresh = row.layout.assign(undefined, row);
    return {
      handle: row.layout.handleOf(fresh),
      after: (layout, before) => {
        if (before === undefined) return layout === row.layout ? fresh : layout.assign(undefined, row);
        if (this.#numbered.has(row)) throw ID_TAKEN;
        const values = layout.assign(before, row);
        if (this.#mustBeNew) throw duplicate(layout, layout.primary, values);
        return values;
      },
    };
  }
}

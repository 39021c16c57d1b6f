/**
 * The consistency check of a table: every index entry must match a row, every row must have its entry in each complete
 * index, no two rows may share a unique value, and all constraints must hold. Each batch is compared within one snapshot, so concurrent writers
 * cause no false reports. A repair verifies each problem again under locks, and never changes a row.
 */
import { latin1, toHex } from '@tessera/base';
import { AbortedError, InvalidArgumentError } from '@tessera/client-core/errors';
import { CALL_RULES, OptionCheck } from '@tessera/client-core/option-check';
import { readExisting, readStored, tableHint } from '../catalog/catalog.ts';
import type { TableContext } from '../catalog/table-context.ts';
import { Layout, type Values } from '../definition/layout.ts';
import type { ConstraintError } from '../definition/table-errors.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import { auditConstraints } from './constraint-audit.ts';
import {
  auditEntries,
  auditRows,
  batchesOf,
  correct,
  type IndexMismatch,
  type Reader,
  readerOf,
} from './index-audit.ts';

/** The number of problems of each kind that a result lists. All of them are counted and repaired. */
const LISTED_MAX = 100;
/** Bounds the memory for finding duplicates among rows that all lack their entry. A repair finds them without it. */
const REMEMBERED_MAX = 500_000;

/** Options of `table.check()`. */
export interface TableCheckOptions {
  /** Adds missing index entries and removes stale and dangling ones. Rows are never changed. Default false. */
  readonly repair?: boolean;
  /** Stops the check with AbortedError. Repairs that were already made remain. */
  readonly signal?: AbortSignal;
}

const OPTIONS = new OptionCheck<TableCheckOptions>({ repair: true, signal: CALL_RULES.signal });

/** One inconsistency between the rows of a table and one of its indexes. */
export interface TableProblem {
  /**
   * `missing`: a row has no index entry, so queries through the index omit it. `stale`: an entry does not match the
   * values of its row. `dangling`: the row of an entry does not exist. `duplicate`: two rows have the same values in
   * a unique index. A repair cannot resolve a duplicate: update or delete one of the rows, and repair again.
   */
  readonly kind: 'missing' | 'stale' | 'dangling' | 'duplicate';
  /** The name of the index. */
  readonly index: string;
  /** The key of the index entry, in hexadecimal. */
  readonly entry: string;
  /** The primary key and indexed columns of each row concerned: two for a duplicate, none for a dangling entry. */
  readonly rows: readonly Readonly<Record<string, unknown>>[];
  /** Whether this check repaired the problem. */
  readonly repaired: boolean;
}

/** A row that violates a check, a reference or an exclusion constraint. A repair cannot resolve it. */
export interface ConstraintViolation extends Pick<ConstraintError, 'constraint' | 'kind' | 'key' | 'message'> {}

/** The result of `table.check()`. */
export interface TableCheck {
  /** The name of the table. */
  readonly table: string;
  /** True if no problem remains: none was found, or all were repaired. */
  readonly ok: boolean;
  /** The number of rows that were checked. */
  readonly rows: number;
  /** The number of index entries that were checked. */
  readonly entries: number;
  /** The number of problems that were found, by kind. */
  readonly found: Readonly<Record<TableProblem['kind'], number>>;
  /** The number of problems that were repaired. */
  readonly repaired: number;
  /** The first 100 problems of each kind. */
  readonly problems: readonly TableProblem[];
  /** Indexes whose build has not finished. Queries do not use them, and they are not checked for missing entries. */
  readonly incompleteIndexes: readonly string[];
  /** The number of violations of constraints. */
  readonly violated: number;
  /** The first 100 violations of constraints. */
  readonly violations: readonly ConstraintViolation[];
}

/** Rejects with InvalidArgumentError if there is no such table. */
export async function checkTable(
  { client, txn, live: { name } }: TableContext,
  options: TableCheckOptions = {},
): Promise<TableCheck> {
  OPTIONS.check('table.check', options);
  const { repair = false, signal } = options;
  const stored = await readStored(await client.snapshot(), name);
  if (stored === undefined)
    throw new InvalidArgumentError(`table "${name}" does not exist${await tableHint(client, name)}`);
  const layout = new Layout({ ...stored, indexes: stored.indexes.filter(({ isDropped }) => isDropped !== true) });
  const report = new Report(layout, repair);
  const step = async (read: Reader, audit: (read: Reader) => Promise<IndexMismatch[]>): Promise<void> => {
    if (signal?.aborted === true) throw new AbortedError('the table check was aborted', { cause: signal.reason });
    const suspected = await audit(read);
    const isLocking = repair && suspected.some(({ kind }) => kind !== 'duplicate');
    for (const finding of isLocking ? await correct(client, layout, audit) : suspected) report.add(finding);
  };
  let entries = 0;
  for (const index of layout.indexes) {
    for await (const { snapshot, pairs } of batchesOf(client, rangeOfPrefix(index.prefix))) {
      entries += pairs.length;
      await step(readerOf({ snapshot, pairs }), (read) => auditEntries(read, layout, index, pairs));
    }
  }
  let [rows, violated] = [0, 0];
  const violations: ConstraintViolation[] = [];
  for await (const { snapshot, pairs } of batchesOf(client, rangeOfPrefix(layout.rowPrefix))) {
    rows += pairs.length;
    // An index that is dropped during the check loses its entries.
    const { indexes } = await readExisting(snapshot, name, layout.id);
    const complete = layout.indexes.filter((index) =>
      indexes.some(({ id, state }) => id === index.id && state === 'public'),
    );
    const rowKeys = pairs.map(({ key }) => key);
    await step(readerOf({ snapshot, pairs }), (read) => auditRows(read, layout, complete, rowKeys));
    if (stored.constraints === undefined) continue;
    for (const { error, expired } of await auditConstraints(txn, stored, { snapshot, pairs }, () => true)) {
      const { constraint, kind, key, message } = error;
      if (expired === undefined && ++violated <= LISTED_MAX) violations.push({ constraint, kind, key, message });
    }
  }
  const { found, repaired, problems } = report;
  const ok = Object.values(found).reduce((sum, count) => sum + count) === repaired && violated === 0;
  const incompleteIndexes = layout.indexes.filter(({ state }) => state !== 'public').map((index) => index.name);
  return { table: name, ok, rows, entries, found, repaired, problems, incompleteIndexes, violated, violations };
}

class Report {
  readonly found = { missing: 0, stale: 0, dangling: 0, duplicate: 0 };
  readonly problems: TableProblem[] = [];
  repaired = 0;
  readonly #layout: Layout;
  readonly #isRepair: boolean;
  /** Rows that lack a unique entry, by the key of that entry. A second row with the same key is a duplicate. */
  readonly #withoutEntry = new Map<string, Values>();

  constructor(layout: Layout, isRepair: boolean) {
    this.#layout = layout;
    this.#isRepair = isRepair;
  }

  add(finding: IndexMismatch): void {
    const { kind, index, key, rows } = this.#isRepair ? finding : this.#acrossBatches(finding);
    const repaired = this.#isRepair && kind !== 'duplicate';
    if (repaired) this.repaired++;
    if (++this.found[kind] > LISTED_MAX) return;
    const columns = [...this.#layout.primary, ...index.columns];
    const picked = rows.map((row) => this.#layout.pick(columns, row));
    this.problems.push({ kind, index: index.name, entry: toHex(key), rows: picked, repaired });
  }

  #acrossBatches(finding: IndexMismatch): IndexMismatch {
    if (finding.kind !== 'missing' || !finding.index.isUnique) return finding;
    const first = this.#withoutEntry.get(latin1(finding.key));
    if (first !== undefined) return { ...finding, kind: 'duplicate', rows: [first, ...finding.rows] };
    if (this.#withoutEntry.size < REMEMBERED_MAX)
      this.#withoutEntry.set(latin1(finding.key), finding.rows[0] as Values);
    return finding;
  }
}

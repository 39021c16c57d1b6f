/**
 * Replays the transactions of a run in SQLite and compares every result.
 *
 * The first pass applies the writes of committed transactions in commit timestamp order. A write must have the same
 * result there as the client reported, because conflict detection or locks protect what it read. They do not
 * protect the rows that a condition did not select, because snapshot isolation allows phantoms. The second pass
 * executes each transaction at its start timestamp, where reads must see the snapshot plus the transaction's own
 * writes. Calls that overlap must behave as if they had run one after the other, in the order in which they were made.
 * The third pass executes each committed serializable transaction in the same way at its commit timestamp.
 */
import { toHex } from '@tessera/base';
import { CheckFailure } from '../checks/check-failure.ts';
import { type Call, isWrite, type Outcome, type Read, type Write } from './calls.ts';
import { LAST_VERSION, type PlainRow, type Schema } from './schema.ts';
import { type RowImage, SqliteTable } from './sqlite-table.ts';

export interface Step {
  readonly call: Call;
  /** Undefined if the client died before the call ended. */
  outcome?: Outcome;
  /** The number of passes in which the call has given a row the value of `v` that another row had. */
  duplications?: number;
}

export interface TableTxn {
  readonly startTs: bigint;
  readonly isPessimistic: boolean;
  readonly isSerializable?: boolean;
  /** The version of the definition that the client used. */
  readonly version: number;
  readonly steps: Step[];
  /** Undefined if it did not commit. */
  commitTs?: bigint | undefined;
}

/** `uniqueSinceTs`: from this timestamp on, the unique index on `v` is known to be complete. */
export function replay(schema: Schema, txns: readonly TableTxn[], uniqueSinceTs: bigint): void {
  const committed = txns.filter(({ commitTs }) => commitTs !== undefined);
  committed.sort((a, b) => Number((a.commitTs as bigint) - (b.commitTs as bigint)));
  const images = replayCommits(schema, committed, uniqueSinceTs);
  using table = new SqliteTable(schema);
  let next = 0;
  for (const txn of txns.toSorted((a, b) => Number(a.startTs - b.startTs))) {
    for (; (committed[next]?.commitTs ?? txn.startTs + 1n) <= txn.startTs; next++) {
      for (const step of committed[next]?.steps ?? []) table.apply(images.get(step) ?? []);
    }
    if (txn.startTs >= uniqueSinceTs && table.hasDuplicates('v')) fail(txn, 'the unique index byV has duplicates');
    const evictable = txn.isPessimistic ? expiredDuring(txn, committed, images) : new Set<string>();
    table.tentatively(() => replayAtStart(table, schema.columns(txn.version), txn, images, evictable));
  }
  replayAtCommits(schema, committed, images);
}

/** The transactions that share a commit timestamp may have any order. */
function replayAtCommits(
  schema: Schema,
  committed: readonly TableTxn[],
  images: ReadonlyMap<Step, readonly RowImage[]>,
): void {
  using table = new SqliteTable(schema);
  const apply = ({ steps }: TableTxn): void => {
    for (const step of steps) table.apply(images.get(step) ?? []);
  };
  for (const group of Map.groupBy(committed, ({ commitTs }) => commitTs).values()) {
    for (const txn of group.filter(({ isSerializable }) => isSerializable)) {
      const others = group.filter((other) => other !== txn);
      const evictable = txn.isPessimistic ? expiredDuring(txn, committed, images) : new Set<string>();
      // The first two passes have counted them.
      for (const step of txn.steps) step.duplications = Number.NEGATIVE_INFINITY;
      for (let earlier = 2 ** others.length - 1; ; earlier--) {
        try {
          table.tentatively(() => {
            others.filter((_, i) => (earlier >> i) & 1).forEach(apply);
            replayAtStart(table, schema.columns(txn.version), txn, images, evictable);
          });
          break;
        } catch (error) {
          if (!(error instanceof CheckFailure)) throw error;
          if (earlier === 0) throw new CheckFailure('serializability', `at its commit, ${error.message}`);
        }
      }
    }
    group.forEach(apply);
  }
}

function replayCommits(
  schema: Schema,
  committed: readonly TableTxn[],
  uniqueSinceTs: bigint,
): Map<Step, readonly RowImage[]> {
  using table = new SqliteTable(schema);
  const images = new Map<Step, readonly RowImage[]>();
  for (const txn of committed) {
    for (const step of txn.steps) {
      const { call, outcome } = step;
      if (!isWrite(call) || outcome === undefined || outcome.kind === 'failed') continue;
      // An optimistic transaction found the duplicate in its snapshot, which the second pass checks.
      if (outcome.kind === 'duplicate' && !txn.isPessimistic) continue;
      // The second pass checks that a condition selected the right rows of the snapshot.
      const selected = outcome.kind === 'returned' && Array.isArray(outcome.value) ? outcome.value : undefined;
      images.set(step, checkWrite(table, schema.columns(txn.version), txn, step, call, outcome, selected));
    }
    if ((txn.commitTs as bigint) >= uniqueSinceTs && table.hasDuplicates('v')) {
      fail(txn, 'it committed a duplicate in the unique index byV');
    }
  }
  return images;
}

function replayAtStart(
  table: SqliteTable,
  columns: readonly string[],
  txn: TableTxn,
  images: ReadonlyMap<Step, readonly RowImage[]>,
  evictable: ReadonlySet<string>,
): void {
  for (const step of txn.steps) {
    const { call, outcome } = step;
    if (outcome === undefined) return;
    if (outcome.kind === 'failed') continue;
    if (!isWrite(call)) checkRead(table, columns, txn, call, outcome);
    else if (!txn.isPessimistic) checkWrite(table, columns, txn, step, call, outcome);
    // A pessimistic write changes the newest version of a row, which is known only if the transaction committed.
    else if (txn.commitTs === undefined) return;
    // It deletes an expired row whose unique value it takes, unless the background job has already done so.
    else if (images.get(step)?.some((image) => uniqueValuesOf(image).some((value) => evictable.has(value)))) return;
    else table.apply(images.get(step) ?? []);
  }
}

/** Returns the unique values of the rows that other transactions wrote as expired while `txn` was running. */
function expiredDuring(
  txn: TableTxn,
  committed: readonly TableTxn[],
  images: ReadonlyMap<Step, readonly RowImage[]>,
): Set<string> {
  const others = committed.filter(({ commitTs = 0n }) => commitTs > txn.startTs && commitTs < (txn.commitTs ?? 0n));
  const written = others.flatMap(({ steps }) => steps.flatMap((step) => images.get(step) ?? []));
  return new Set(written.filter(({ row }) => row?.['expiry'] === 0n).flatMap(uniqueValuesOf));
}

/** Folds case and trailing spaces, because a collation may ignore them. */
function uniqueValuesOf({ row }: RowImage): string[] {
  return ['u', 'v'].flatMap((name) => {
    const value = row?.[name] ?? null;
    return value === null ? [] : `${name}=${show(typeof value === 'string' ? value.trimEnd() : value).toLowerCase()}`;
  });
}

/** Applies the write if it succeeded, and returns the rows that it changed. */
function checkWrite(
  table: SqliteTable,
  columns: readonly string[],
  txn: TableTxn,
  step: Step,
  write: Write,
  outcome: Exclude<Outcome, { kind: 'failed' }>,
  selected?: readonly PlainRow[],
): readonly RowImage[] {
  const { value, images, violations } = table.evaluate(write, columns, selected);
  if (outcome.kind === 'duplicate') {
    if (violations.has(outcome.columns[0] as string)) return [];
    fail(txn, `${show(write)} was rejected as a duplicate in ${outcome.columns}, but SQLite has none`);
  }
  if (violations.has('id') || violations.has('u')) fail(txn, `${show(write)} wrote a duplicate in ${[...violations]}`);
  // A definition enforces its unique index before it is complete. A duplicate in only one pass may stem from an older definition.
  if (txn.version === LAST_VERSION && images.length === 1 && table.takesValue(images[0] as RowImage, 'v')) {
    step.duplications = (step.duplications ?? 0) + 1;
    if (step.duplications === 2) fail(txn, `${show(write)} wrote a duplicate in v, which its definition forbids`);
  }
  const returned = Array.isArray(outcome.value) ? outcome.value.map((row) => table.toSql(row, columns)) : outcome.value;
  if (show(returned) !== show(value)) fail(txn, `${show(write)} returned ${show(returned)}, not ${show(value)}`);
  table.apply(images);
  return images;
}

function checkRead(table: SqliteTable, all: readonly string[], txn: TableTxn, read: Read, outcome: Outcome): void {
  const columns = (read.kind === 'select' && read.columns) || all;
  const value = outcome.kind === 'returned' ? outcome.value : undefined;
  const describe = (result: number | readonly object[]): string => {
    if (typeof result === 'number') return String(result);
    const rows = result.map(show);
    return `[${read.kind === 'select' && read.order.length === 0 ? rows.sort() : rows}]`;
  };
  const rows = typeof value === 'number' ? value : ([value].flat().filter((row) => row !== undefined) as PlainRow[]);
  const actual = describe(typeof rows === 'number' ? rows : rows.map((row) => table.toSql(row, columns)));
  const expected = describe(table.read(read, columns));
  if (actual !== expected) fail(txn, `${show(read)} returned\n  ${actual}\nbut SQLite returns\n  ${expected}`);
}

function fail({ startTs, isPessimistic, version }: TableTxn, text: string): never {
  const mode = isPessimistic ? 'pessimistic' : 'optimistic';
  throw new CheckFailure('tables', `${mode} transaction ${startTs} with definition ${version}: ${text}`);
}

export function show(value: unknown): string {
  return JSON.stringify(value, (_, member: unknown) => {
    if (member instanceof Uint8Array) return `0x${toHex(member)}`;
    return typeof member === 'bigint' || member === undefined ? String(member) : member;
  });
}

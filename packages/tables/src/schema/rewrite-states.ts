/** The definitions that a table passes through while a migration rewrites its rows. See `row-rewrite.ts`. */
import { assert, must, toHex } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { writeRow } from '@tessera/datum';
import {
  checkColumnName,
  checkCount,
  checkNotRewriting,
  existing,
  makeNullable,
  withoutColumn,
} from '../definition/alter-table.ts';
import { Column } from '../definition/column.ts';
import {
  findNamed,
  hiddenColumn,
  isSameKind,
  lastColumnId,
  nullableOf,
  type StoredColumn,
  type StoredIndex,
  type StoredRewrite,
  type StoredTable,
} from '../definition/stored-table.ts';
import { markedDropped } from './index-drop.ts';

type State = StoredRewrite['state'];

/** The column that a rewrite fills. A `default` of undefined keeps that of the column, and null removes it. */
export type Target =
  | { readonly kind: 'add'; readonly name: string; readonly type: string; readonly default: unknown }
  | { readonly kind: 'change'; readonly name: string; readonly type: string; readonly default: unknown }
  | { readonly kind: 'require'; readonly name: string; readonly default: unknown };

/** Adds a nullable column that needs no backfill. */
export function addPlainColumn(before: StoredTable, name: string, type: string): StoredTable {
  const { table, column } = adoptColumn(before, name, type);
  if (column !== undefined) return makeNullable(table, name);
  return { ...table, columns: [...table.columns, { id: lastColumnId(table) + 1, name, type }] };
}

/** Finds the column that a step is about to add, if a definition has added it first. It keeps its values. */
function adoptColumn(table: StoredTable, name: string, type: string): { table: StoredTable; column?: StoredColumn } {
  checkColumnName(name);
  const other = findNamed(table.columns, name);
  if (other === undefined) {
    checkCount(table.name, 'columns', table.columns.length + 1);
    return { table };
  }
  if (other.name === name && isSameKind(other.type, type)) {
    const { isRetired: _, ...column } = other;
    return { table: replaceColumn(table, column), column };
  }
  if (other.isRetired) return { table: withoutColumn(table, other) };
  const reason =
    other.name === name ? `it exists as ${other.type}; see changeColumn()` : `it is a former name of ${other.name}`;
  throw new InvalidArgumentError(`table ${table.name}: cannot add column ${name}, because ${reason}`);
}

function replaceColumn(table: StoredTable, column: StoredColumn): StoredTable {
  return { ...table, columns: table.columns.map((one) => (one.id === column.id ? column : one)) };
}

/**
 * Makes writers track their rows, and adds the hidden column with its indexes. The result has no `rewrite` if no row
 * can lack a value. Throws InvalidArgumentError.
 */
export function startTracking(
  before: StoredTable,
  migration: string,
  tracks: StoredRewrite['tracks'],
  target: Target | undefined,
): StoredTable {
  checkNotRewriting(before);
  const { table, column: adopted } =
    target?.kind === 'add' ? adoptColumn(before, target.name, target.type) : { table: before };
  const epoch = (table.epoch ?? 0) + 1;
  const rewrite: StoredRewrite = { id: epoch, migration, state: 'tracking', tracks };
  if (target === undefined) return { ...table, epoch, rewrite };
  if (target.kind === 'require') {
    const column = existing(table, 'column', table.columns, target.name);
    if (!column.type.endsWith('?')) {
      throw new InvalidArgumentError(`table ${table.name}: column ${target.name} is required already`);
    }
    finalColumn(column, target);
    return { ...table, epoch, rewrite: { ...rewrite, columnId: column.id } };
  }
  if (adopted !== undefined) {
    const final = finalColumn(adopted, target);
    if (adopted.type.endsWith('?')) return { ...table, epoch, rewrite: { ...rewrite, columnId: adopted.id } };
    return replaceColumn(table, final.type === adopted.type ? final : { ...final, wasRequired: true });
  }
  const becomes = target.kind === 'add' ? target.name : changeable(table, target.name, target.type).name;
  const id = lastColumnId(table) + 1;
  const hidden: StoredColumn = { id, name: `${becomes} (migrating ${id})`, type: nullableOf(target.type), becomes };
  finalColumn(hidden, target);
  const lastIndexId = Math.max(table.lastDroppedIndexId ?? 0, ...table.indexes.map((index) => index.id));
  const indexes = table.indexes
    .filter(({ columns }) => columns.includes(becomes))
    .map(
      ({ name, isUnique, columns }, i): StoredIndex => ({
        id: lastIndexId + i + 1,
        name: `${name} (migrating ${id})`,
        becomes: name,
        state: 'deleting',
        isUnique,
        columns: columns.map((column) => (column === becomes ? hidden.name : column)),
      }),
    );
  return {
    ...table,
    epoch,
    rewrite: { ...rewrite, columnId: id },
    columns: [...table.columns, hidden],
    indexes: [...table.indexes, ...indexes],
  };
}

function changeable(table: StoredTable, name: string, type: string): StoredColumn {
  const column = existing(table, 'column', table.columns, name);
  const indexes = table.indexes.filter(({ columns }) => columns.includes(column.name));
  const incomplete = indexes.find(({ state }) => state !== 'public');
  const reject = (reason: string): never => {
    throw new InvalidArgumentError(`table ${table.name}: cannot change the type of column ${name}, because ${reason}`);
  };
  if (isSameKind(column.type, type))
    reject(`it is ${column.type} already; see updateRows(), makeRequired() and makeNullable()`);
  if (table.primaryKey.includes(column.name)) reject('it is in the primary key');
  if (column.generated !== undefined) reject('it is generated');
  if (table.ttl?.column === column.name) reject('the ttl uses it; call dropTtl() first');
  if (incomplete !== undefined) reject(`its index ${incomplete.name} is not ready; finish or drop it first`);
  if (indexes.length > 0 && type.startsWith('json')) reject(`the index ${indexes[0]?.name} cannot contain json`);
  return column;
}

/** The column with the type and the default that it has after the step. Throws InvalidArgumentError. */
export function finalColumn({ wasRequired, ...stored }: StoredColumn, target: Target): StoredColumn {
  const type = target.kind === 'require' ? stored.type.replace(/\?$/, '') : target.type;
  const column = new Column(stored.id, target.name, type, 0);
  const fallback =
    target.default === undefined || (target.kind === 'change' && target.default === null)
      ? null
      : column.toStored(target.default);
  return {
    ...stored,
    type,
    ...(column.isNullable ? wasRequired && { wasRequired } : { wasNullable: true }),
    ...(fallback !== null && { default: toHex(writeRow([{ id: column.id, type: column.type, value: fallback }])) }),
  };
}

/** Moves the rewrite from one of the states `from` to the state `to`, in a new epoch. */
function moveRewrite(table: StoredTable, from: readonly State[], to: State): StoredTable {
  const rewrite = must(table.rewrite, 'the table is being rewritten');
  assert(from.includes(rewrite.state), 'a rewrite passes its states in order');
  return { ...table, epoch: (table.epoch ?? 0) + 1, rewrite: { ...rewrite, state: to } };
}

function withState(index: StoredIndex, state: StoredIndex['state']): StoredIndex {
  return { ...index, state, epoch: (index.epoch ?? 0) + 1 };
}

function successorOf(table: StoredTable, index: StoredIndex): StoredIndex | undefined {
  return table.indexes.find(({ becomes }) => becomes === index.name);
}

/** Ends the tracking. From now on, writers either keep the column complete or fail. */
export function sealRewrite(table: StoredTable, target: Target | undefined): StoredTable {
  const columnId = table.rewrite?.columnId;
  return {
    ...moveRewrite(table, ['tracking'], 'sealed'),
    columns: table.columns.map((column) => (target && column.id === columnId ? finalColumn(column, target) : column)),
    // Queries stop using the indexes that will be replaced, and writers start to maintain their successors.
    indexes: table.indexes.map((index) =>
      index.becomes !== undefined || successorOf(table, index) ? withState(index, 'writing') : index,
    ),
  };
}

/** Gives the hidden column and its indexes their names, and drops what they replace. */
export function publishRewrite(table: StoredTable): StoredTable {
  const ending = moveRewrite(table, ['sealed'], 'ending');
  const hidden = hiddenColumn(table);
  if (hidden === undefined) return ending;
  assert(table.columns.filter(({ becomes }) => becomes !== undefined).length === 1, 'a rewrite fills one column');
  const { becomes: name, ...rest } = hidden;
  const replaced = findNamed(table.columns, name);
  const column: StoredColumn = { ...rest, name, ...(replaced?.formerNames && { formerNames: replaced.formerNames }) };
  const indexes = table.indexes.map((index): StoredIndex => {
    if (successorOf(table, index) !== undefined) return markedDropped(withState(index, 'deleting'));
    const predecessor = table.indexes.find((one) => one.name === index.becomes);
    return predecessor === undefined
      ? index
      : withState({ ...predecessor, id: index.id, epoch: index.epoch ?? 0 }, 'public');
  });
  const columns = table.columns.filter((one) => one !== hidden);
  if (replaced === undefined) return { ...ending, columns: [...columns, column] };
  // The replaced column is listed under the hidden name, because no call of `dropColumn` has dropped it.
  const swapped = withoutColumn(ending, { ...replaced, name: hidden.name });
  return { ...swapped, indexes, columns: columns.map((one) => (one === replaced ? column : one)) };
}

/** Lets writers with the earlier definition continue, and drops the hidden indexes. */
export function cancelRewrite(table: StoredTable): StoredTable {
  const restored = ({ wasNullable: _, default: __, ...column }: StoredColumn): StoredColumn => ({
    ...column,
    type: nullableOf(column.type),
    ...(column.becomes === undefined && { wasRequired: true }),
  });
  const { state, columnId } = table.rewrite as StoredRewrite;
  return {
    ...moveRewrite(table, ['tracking', 'sealed'], 'ending'),
    columns: table.columns.map((column) => (state === 'sealed' && column.id === columnId ? restored(column) : column)),
    indexes: table.indexes.map((index) => {
      if (index.becomes !== undefined) return markedDropped(index);
      return state === 'sealed' && successorOf(table, index) ? withState(index, 'public') : index;
    }),
  };
}

/** Removes the rewrite, and the hidden column if it was cancelled. */
export function endRewrite({ rewrite, ...table }: StoredTable): StoredTable {
  assert(rewrite?.state === 'ending', 'a rewrite ends after it was published or cancelled');
  const hidden = hiddenColumn(table);
  return hidden === undefined ? table : withoutColumn(table, hidden);
}

/** The table as the migration itself writes it: without tracking, and with the entries of the hidden indexes. */
export function asRewritten({ rewrite: _, ...table }: StoredTable): StoredTable {
  const indexes = table.indexes.map(
    (one): StoredIndex => (one.becomes === undefined ? one : { ...one, state: 'writing' }),
  );
  return { ...table, indexes };
}

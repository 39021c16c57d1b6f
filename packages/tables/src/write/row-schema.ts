/** Validates the rows that a table object writes with the Standard Schema of its definition. */
import { equalBytes, latin1 } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { type Schema, validated } from '@tessera/client-core/schema';
import type { Column } from '../definition/column.ts';
import type { Layout, PlainRow, Values } from '../definition/layout.ts';
import { type RowChange, SKIP } from './row-change.ts';

/**
 * Returns changes that write the schema's output instead. `stored` has the unexpired row for each change. The schema sees the
 * whole row, but its output applies only to the columns that a write changes, so that no value is transformed twice.
 */
export async function withSchema(
  schema: Schema<unknown, unknown>,
  layout: Layout,
  changes: readonly RowChange[],
  stored: readonly (Values | undefined)[],
): Promise<RowChange[]> {
  const latest = new Map<string, Values | undefined>();
  const results: RowChange[] = [];
  for (const [i, change] of changes.entries()) {
    const name = latin1(change.handle);
    const before = latest.has(name) ? latest.get(name) : stored[i];
    let after = change.after(layout, before);
    if (after !== undefined && after !== SKIP) after = await parsed(schema, layout, before, after);
    if (after !== SKIP) latest.set(name, after);
    results.push({ handle: change.handle, after: () => after });
  }
  return results;
}

/**
 * Returns a new row with the schema's output in `columns`, by which an upsert finds the stored row. A row that the schema
 * rejects stays as it is, because the stored row may complete it. {@link withSchema} judges the result.
 */
export async function normalized(
  schema: Schema<unknown, unknown>,
  layout: Layout,
  columns: readonly Column[],
  row: Values,
): Promise<Values> {
  try {
    const output = (await validated(
      schema,
      layout.rowOf(row),
      () => 'a row',
      (value) => value,
    )) as PlainRow;
    const names = columns.map(({ name }) => name).filter((name) => Object.hasOwn(output, name));
    return layout.assign(row, layout.parseChanges(Object.fromEntries(names.map((name) => [name, output[name]]))));
  } catch {
    return row;
  }
}

async function parsed(
  schema: Schema<unknown, unknown>,
  layout: Layout,
  before: Values | undefined,
  after: Values,
): Promise<Values> {
  const subject = (): string => `the row ${show(layout.pick(layout.primary, after))} of table ${layout.name}`;
  const output = await validated(schema, layout.rowOf(after), subject, (value) => value);
  const { values } = layout.parseChanges(output as PlainRow);
  for (const { place, order } of before === undefined ? [] : layout.shown) {
    const [old = null, now = null] = [before?.[place], after[place]];
    const isSame =
      old instanceof Uint8Array && now instanceof Uint8Array ? equalBytes(old, now) : order(old, now) === 0;
    if (isSame) values[place] = undefined;
  }
  const row = layout.assign(after, { layout, values });
  if (equalBytes(layout.handleOf(row), layout.handleOf(after))) return row;
  throw new InvalidArgumentError(
    `the schema has changed the primary key of ${subject()}; convert the key before the call`,
  );
}

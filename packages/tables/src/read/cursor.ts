/**
 * Cursors for keyset pagination. A cursor holds the values of the ordering columns in the last row of a page, so it
 * stays valid when rows or indexes change. It is the base64url encoding of
 *
 *   checksum u32 | the values, as a row of format 2
 *
 * The CRC-32 also covers the table id and the ordering, which detects a cursor from another query.
 */
import { concatBytes, crc32, utf8 } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { readRow, type Value, writeRow } from '@tessera/datum';
import type { Term } from '../definition/condition.ts';
import type { Layout, Values } from '../definition/layout.ts';
import type { Ordering } from './access.ts';

const CHECKSUM_BYTES = 4;
const NEVER: Term = { kind: 'or', terms: [] };

/** Appends the primary key to an ordering, in the direction of its last column, which makes it a total order. */
export function totalOrder(layout: Layout, ordering: readonly Ordering[]): Ordering[] {
  const isDescending = ordering.at(-1)?.isDescending ?? false;
  const all = [...ordering, ...layout.primary.map((column) => ({ column, isDescending }))];
  const json = all.find(({ column }) => column.isJson)?.column;
  if (json !== undefined) throw new InvalidArgumentError(`page() cannot order by the json column ${json.name}`);
  return all.filter(({ column }, i) => all.findIndex((one) => one.column === column) === i);
}

export function encodeCursor(layout: Layout, ordering: readonly Ordering[], row: Values): string {
  const values = writeRow(ordering.map(({ column: { id, type, place } }) => ({ id, type, value: row[place] ?? null })));
  const cursor = Buffer.concat([new Uint8Array(CHECKSUM_BYTES), values]);
  cursor.writeUInt32BE(checksumOf(layout, ordering, values));
  return cursor.toString('base64url');
}

/** Returns a row that has only the ordering columns. Throws InvalidArgumentError. */
export function decodeCursor(layout: Layout, ordering: readonly Ordering[], cursor: string): Values {
  try {
    const bytes = Buffer.from(cursor, 'base64url');
    const encoded = new Uint8Array(bytes.subarray(CHECKSUM_BYTES));
    if (bytes.readUInt32BE() === checksumOf(layout, ordering, encoded)) {
      const values = readRow(
        encoded,
        ordering.map(({ column }) => column),
      );
      const row: (Value | null)[] = [];
      // Cursors come from an application's users, so their values are validated like any other argument.
      for (const [i, { column }] of ordering.entries())
        row[column.place] = column.toStored(column.fromStored(values[i] ?? null));
      return row;
    }
  } catch {
    // A malformed cursor gets the same error as a foreign one.
  }
  throw new InvalidArgumentError(
    `invalid cursor "${String(cursor).slice(0, 80)}": pass the cursor of an earlier page of the same query on table ${layout.name}`,
  );
}

function checksumOf(layout: Layout, ordering: readonly Ordering[], values: Uint8Array): number {
  const query = `${layout.id} ${ordering.map(({ column, isDescending }) => (isDescending ? -column.id : column.id))}`;
  return crc32(concatBytes(utf8(query), values)) >>> 0;
}

/** A term that is true for the rows that follow `row` in the ordering. Null sorts lowest. */
export function afterTerm(ordering: readonly Ordering[], row: Values): Term {
  return ordering.reduceRight((later: Term, { column, isDescending }): Term => {
    const value = row[column.place] ?? null;
    const isNull: Term = { kind: 'test', column, operator: 'is null', values: [] };
    const test = (operator: '=' | '<' | '>'): Term => ({ kind: 'test', column, operator, values: [value as Value] });
    const tied: Term = { kind: 'and', terms: [value === null ? isNull : test('='), later] };
    if (value === null) return isDescending ? tied : { kind: 'or', terms: [{ kind: 'not', term: isNull }, tied] };
    return { kind: 'or', terms: isDescending ? [test('<'), isNull, tied] : [test('>'), tied] };
  }, NEVER);
}

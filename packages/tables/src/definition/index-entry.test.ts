/** Index entries use TiDB's format, so the coprocessor's index scan returns the indexed values and the primary key. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes } from '@tessera/base';
import { DAG_REQUEST } from '@tessera/client-core';
import { MemoryRows, openRequest } from '@tessera/coprocessor';
import { readRows } from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import { Layout } from './layout.ts';
import { tableOf } from './table-definition.ts';
import { rangeOfPrefix } from './table-keys.ts';

const COLUMNS = {
  id: 'int',
  name: 'text collate utf8mb4_0900_ai_ci',
  code: 'text?',
  price: 'decimal(8,2)?',
  at: 'datetime?',
} as const;
const ROWS = [
  { id: -5, name: 'Ada ', code: 'x', price: '-1.50', at: new Date(0) },
  { id: 7, name: 'GRACE', code: 'a text of more than eight bytes', price: '100000.00', at: null },
  { id: 8, name: 'grace hopper', code: null, price: null, at: new Date(1_700_000_000_123) },
];

for (const primaryKey of ['id', ['name', 'id']] as const) {
  for (const isUnique of [false, true]) {
    test(`index entry: ${isUnique ? 'unique' : 'plain'}, rows named by ${[primaryKey].flat().join(' and ')}`, () => {
      const indexes = { byName: ['name', 'price'], byCode: ['code', 'at'], byPrice: ['price'] } as const;
      const named = isUnique ? { uniqueIndexes: indexes } : { indexes };
      const layout = new Layout(tableOf({ name: 'table', columns: COLUMNS, primaryKey, ...named } as never));
      for (const [place, { columns, prefix, ...index }] of layout.indexes.entries()) {
        const entries = ROWS.map((row) => {
          const values = layout.assign(undefined, layout.parseRow(row));
          const handle = layout.handleOf(values);
          const entry = layout.entryOf(layout.indexes[place] ?? assert.fail(), handle, values);
          assert.deepEqual(layout.indexes[place]?.handleOf(entry), handle, index.name);
          return entry;
        });
        const scanned = [...columns, ...layout.primary];
        const idxScan = {
          columns: scanned.map(({ id, type }, i) => ({
            columnId: id,
            tp: type.type,
            flag: type.flag,
            columnLen: type.length,
            decimal: type.decimal,
            collation: type.collate,
            pkHandle: layout.hasIntHandles && i === columns.length,
          })),
          primaryColumnIds: layout.hasIntHandles ? [] : layout.primary.map(({ id }) => id),
          unique: isUnique,
        };
        const plan = tipb.DAGRequest.encode({
          executors: [{ tp: tipb.ExecType.TypeIndexScan, idxScan }],
          outputOffsets: scanned.map((_, i) => i),
        });
        const answer = openRequest(DAG_REQUEST, plan, {
          ranges: [{ ...rangeOfPrefix(prefix), start: concatBytes(prefix, new Uint8Array(1)) }],
          reader: new MemoryRows(entries).reader(),
          pagingSize: 0,
          ports: { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 },
        }).step();
        const { chunks, error } = tipb.SelectResponse.decode(answer?.data ?? new Uint8Array());
        assert.equal(error, undefined);
        const types = scanned.map(({ type }) => type);
        const found = chunks.flatMap(({ rowsData }) => [...readRows(rowsData ?? new Uint8Array(), types)]);
        const shown = found.map((values) => scanned.map((column, i) => column.fromStored(values[i] ?? null)));
        const wanted = ROWS.map((row) => scanned.map(({ name }) => row[name as keyof typeof row]));
        const inOrder = (rows: readonly unknown[][]): string[] => rows.map((row) => JSON.stringify(row)).sort();
        assert.deepEqual(inOrder(shown), inOrder(wanted), index.name);
      }
    });
  }
}

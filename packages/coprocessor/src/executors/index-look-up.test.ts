import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QueryError } from '@tessera/datum/eval-error';
import { readRows } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';
import { openRequest } from '../request.ts';
import { TYPES } from '../testing/plan-steps.ts';
import {
  INDEX_RANGE,
  INDEX_SCAN_COLUMNS,
  MISSES,
  missingReader,
  persistently,
  type RandomTable,
  SCAN_COLUMNS,
  TABLE_ID,
  tables,
} from '../testing/random-table.ts';

const { ExecType } = tipb;
const ENTRY = [TYPES.int, TYPES.text, TYPES.int];
const ROW = [TYPES.int, TYPES.int, TYPES.int, TYPES.text];

const SCAN: tipb.ExecutorInit = {
  tp: ExecType.TypeIndexScan,
  idxScan: { tableId: TABLE_ID, columns: INDEX_SCAN_COLUMNS },
  parentIdx: 2,
};
const TABLE: tipb.ExecutorInit = {
  tp: ExecType.TypeTableScan,
  tblScan: { tableId: TABLE_ID, columns: SCAN_COLUMNS },
};
const LOOK_UP: tipb.ExecutorInit = { tp: ExecType.TypeIndexLookUp, indexLookup: { indexHandleOffsets: [2] } };
const CHANNEL = { executorIdx: 2, outputOffsets: [0, 1, 2] };

function plan(changes: Partial<tipb.DAGRequestInit> = {}): Uint8Array {
  const all = { executors: [SCAN, TABLE, LOOK_UP], outputOffsets: [0, 1, 2, 3] };
  return tipb.DAGRequest.encode({ ...all, intermediateOutputChannels: [CHANNEL], ...changes });
}

const handleOf = (key: Uint8Array): number => Number(Buffer.from(key).readBigUInt64BE(11) & 0xffff_ffffn);
const formatValue = (value: unknown): string =>
  value instanceof Uint8Array ? Buffer.from(value).toString() : `${value}`;

/** Returns the rows as sorted strings. */
function shown(chunks: readonly tipb.ChunkInit[], types: typeof ROW): string[] {
  const rows = chunks.flatMap(({ rowsData = new Uint8Array() }) => [...readRows(rowsData, types)]);
  return rows.map((row) => row.map(formatValue).join()).sort();
}

function answer(
  table: RandomTable,
  data: Uint8Array,
  holds: ((key: Uint8Array) => boolean) | undefined,
  misses: () => boolean = () => false,
): tipb.SelectResponse {
  const run = openRequest(103, data, {
    ranges: [INDEX_RANGE],
    reader: missingReader(table.stored.reader(), misses),
    pagingSize: 0,
    holds,
    ports: { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 },
  });
  for (;;) {
    const found = persistently(() => run.step());
    if (found !== undefined) return tipb.SelectResponse.decode(found.data);
  }
}

test('index lookup: local rows are read and other entries are returned, despite cache misses', async () => {
  await fc.assert(
    fc.property(tables, MISSES, fc.integer({ min: 1, max: 4 }), (table, stream, share) => {
      const isHere = (id: number): boolean => id % share === 0;
      const misses = (): boolean => stream.next().value === true;
      const response = answer(table, plan(), (key) => isHere(handleOf(key)), misses);
      const entries = table.indexed.map((entry) => ({ entry, id: Number(entry[2]) }));
      const here = entries
        .filter(({ id }) => isHere(id))
        .map(({ entry: [number, text, id] }) => {
          return [id, Math.floor(Number(id) / 4), number, text].join();
        });
      const others = entries.filter(({ id }) => !isHere(id)).map(({ entry }) => entry.join());
      const plain = (rows: string[]): string[] => rows.map((row) => row.replaceAll('null', '')).sort();
      assert.deepEqual(plain(shown(response.chunks, ROW)), plain(here));
      assert.deepEqual(plain(shown(response.intermediateOutputs[0]?.chunks ?? [], ENTRY)), plain(others));
    }),
    { numRuns: 50 },
  );
});

test('index lookup: later executors receive rows, and each executor has a summary', async () => {
  const [table] = (await fc.sample(tables, { numRuns: 1, seed: 7 })) as [RandomTable];
  const one = { tp: tipb.ExprType.Int64, val: new Uint8Array([128, 0, 0, 0, 0, 0, 0, 1]), fieldType: { tp: 8 } };
  const count = { tp: tipb.ExprType.Count, fieldType: { tp: 8 }, children: [one] };
  const aggregation = { tp: ExecType.TypeAggregation, aggregation: { aggFunc: [count] } };
  const data = plan({
    executors: [SCAN, TABLE, LOOK_UP, aggregation],
    outputOffsets: [0],
    collectExecutionSummaries: true,
  });
  const response = answer(table, data, () => true);
  const rows = table.indexed.length;
  assert.deepEqual(shown(response.chunks, [TYPES.int] as never), [String(rows)]);
  assert.deepEqual(
    response.executionSummaries.map(({ numProducedRows }) => Number(numProducedRows)),
    [rows, rows, rows, 1],
  );
});

test('index lookup: invalid plans are rejected', async () => {
  const [table] = (await fc.sample(tables, { numRuns: 1, seed: 7 })) as [RandomTable];
  for (const [changes, text] of [
    [{ executors: [{ ...SCAN, parentIdx: 1 }, LOOK_UP] }, 'one child executor, but got 0'],
    [{ executors: [SCAN, LOOK_UP, LOOK_UP] }, 'child should be TableScan'],
    [{ executors: [{ ...SCAN, parentIdx: 9 }, TABLE, LOOK_UP] }, 'Invalid parent index: 9'],
    [{ intermediateOutputChannels: [] }, 'exactly one intermediate output channel, but got 0'],
  ] as const) {
    assert.throws(
      () => answer(table, plan(changes), () => true),
      (error) => error instanceof QueryError && error.message.includes(text),
      text,
    );
  }
});

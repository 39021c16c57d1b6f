/** Requests share scratch objects, vectors and buffers. None of that may show when they yield to each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, toHex, utf8 } from '@tessera/base';
import { Budget } from '@tessera/datum/budget';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { readRows } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import { type MemoryRow, MemoryRows, openRequest, QueryError, RequestType } from './index.ts';
import { type EdgeCase, edgeCase, plans, supportedSignatures, TypicalTable } from './testing/index.ts';

type Request = Pick<EdgeCase, 'range' | 'request'> & { readonly rows: readonly MemoryRow[] };

/** Returns a function that runs one slice, and returns the response or the error at the end. */
function open({ rows, range, request }: Request): () => string | undefined {
  const ports = { nowMs: () => 1_700_000_000_123, randomU32: () => 7, monotonicMs: () => 0 };
  const options = { ranges: [range], reader: new MemoryRows(rows).reader(), pagingSize: 0, ports };
  const failure = (error: unknown): string =>
    error instanceof QueryError ? error.message : assert.fail(error as Error);
  try {
    const run = openRequest(RequestType.dag, tipb.DAGRequest.encode(request), options);
    return () => {
      try {
        const result = run.step();
        return result && toHex(result.data);
      } catch (error) {
        return failure(error);
      }
    };
  } catch (error) {
    return () => failure(error);
  }
}

function finish(slices: readonly (() => string | undefined)[]): string[] {
  const results: (string | undefined)[] = slices.map(() => undefined);
  while (results.includes(undefined)) for (const [i, slice] of slices.entries()) results[i] ??= slice();
  return results as string[];
}

function assertIndependent(requests: readonly Request[], prng: Prng, label: string): string[] {
  const alone = requests.flatMap((request) => finish([open(request)]));
  const slices = requests.map(open);
  const { spend } = Budget.prototype;
  Budget.prototype.spend = function (units) {
    return spend.call(this, units) || prng.chance(0.5);
  };
  try {
    assert.deepEqual(finish(slices), alone, label);
  } finally {
    Budget.prototype.spend = spend;
  }
  return alone;
}

test('interleaving: drawn plans have the same responses if they yield to each other at any point', () => {
  const prng = new Prng(1);
  for (let seed = 0; seed < 1000; seed += 2)
    assertIndependent([edgeCase(seed), edgeCase(seed + 1)], prng, `seed ${seed}`);
  for (let seed = 0; seed < 100; seed += 2)
    assertIndependent([edgeCase(seed, true), edgeCase(seed + 1, true)], prng, `seed ${seed}, repetitive`);
});

test('interleaving: two calls of the same function have the same results if they yield to each other', () => {
  const prng = new Prng(2);
  const table = new TypicalTable(prng);
  let different = 0;
  for (const name of supportedSignatures()) {
    const { text, resultPlan: request } = table.drawCall(name);
    const draw = (): Request => ({
      rows: Array.from({ length: 6 }, (_, i) => ({ key: table.key(i), value: table.drawRow() })),
      range: { start: table.key(0), end: table.rows.end },
      request,
    });
    const [first, second] = assertIndependent([draw(), draw()], prng, text);
    if (first !== second) different++;
  }
  assert.ok(different > 300, `${different} functions had different results for different rows`);
});

test('interleaving: computed strings that a step keeps outlive their batch', () => {
  const TEXT = new FieldType({ type: ColumnType.VarString, collate: 63 });
  const table = new plans.TestTable([plans.BIGINT, TEXT]);
  const stringOfRow = (row: number): string => String(Math.trunc(row / 100)).padEnd(50, '.');
  const rows = Array.from({ length: 3000 }, (_, i) => ({
    key: table.key(i),
    value: table.value([utf8(stringOfRow(i))], 2),
  }));
  const twice = plans.call('Concat', TEXT, table.column(1), table.column(1));
  const projected = plans.column(TEXT, 0);
  const all = [...new Set(rows.map((_, i) => stringOfRow(i).repeat(2)))].sort();
  const extremum = (name: 'Min' | 'Max' | 'First') => plans.aggregation([plans.aggregate(name, TEXT, twice)]);
  const cases: [steps: tipb.ExecutorInit[], expected: unknown[]][] = [
    [[plans.aggregation([], [twice])], all],
    [[plans.aggregation([], [twice], true)], all],
    [[extremum('First')], all.slice(0, 1)],
    [[extremum('Min')], all.slice(0, 1)],
    [[extremum('Max')], all.slice(-1)],
    [
      [plans.projection(twice), plans.topN(101, [projected, false], [projected, true])],
      [...Array(100).fill(all[0]), all[1]],
    ],
  ];
  const requests = cases.map(([steps]) => ({
    rows,
    range: { start: table.key(0), end: table.rows.end },
    request: { executors: [table.scan, ...steps], outputOffsets: [0] },
  }));
  for (const [i, response] of finish(requests.map(open)).entries()) {
    const { chunks } = tipb.SelectResponse.decode(Buffer.from(response, 'hex'));
    const values = chunks.flatMap(({ rowsData }) => [...readRows(rowsData as Uint8Array, [TEXT])].flat());
    assert.deepEqual(values.map((value) => fromUtf8(value as Uint8Array)).sort(), cases[i]?.[1], `plan ${i}`);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { complete } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { configOf, EvalContext } from '@tessera/datum/context';
import type { Decimal } from '@tessera/datum/decimal';
import { readRows } from '@tessera/datum/index';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';
import { buildPlan } from './executors/plan.ts';
import type { RowReader } from './executors/range-scanner.ts';
import { openRequest } from './request.ts';
import { chunkRows } from './testing/chunk-rows.ts';
import {
  choices,
  type Kind,
  type PlainRow,
  type PlainValue,
  type PlanStep,
  stepsOf,
  TYPES,
} from './testing/plan-steps.ts';
import {
  INDEX_COLUMNS,
  INDEX_RANGE,
  INDEX_SCAN_COLUMNS,
  MISSES,
  missingReader,
  persistently,
  type RandomTable,
  rangesOf,
  SCAN_COLUMNS,
  TABLE_COLUMNS,
  tables,
} from './testing/random-table.ts';

const DAG = 103;
const PORTS = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 };
const ANY_STEPS = fc.array(choices('selection', 'projection', 'aggregation', 'topN', 'partitionTopN', 'limit'), {
  maxLength: 4,
});
/** Plans whose partial results can be merged. Only their last executor combines several rows. */
const MERGED_STEPS = fc
  .tuple(
    fc.array(choices('selection', 'projection'), { maxLength: 2 }),
    fc.option(choices('aggregation', 'topN', 'partitionTopN', 'limit'), { nil: undefined }),
  )
  .map(([rowwise, last]) => (last === undefined ? rowwise : [...rowwise, last]));

interface Asked {
  readonly steps: readonly PlanStep[];
  readonly ranges: readonly KeyRange[];
  readonly reader: RowReader;
  readonly desc?: boolean;
  readonly encodeType?: number;
  readonly pagingSize?: number;
  /** Whether the plan scans the index instead of the table. */
  readonly scansIndex?: boolean;
}

function kindsOf(steps: readonly PlanStep[]): readonly Kind[] {
  return (steps.at(-1)?.columns ?? TABLE_COLUMNS).kinds;
}

function planOf({
  steps,
  desc = false,
  encodeType = tipb.EncodeType.TypeDefault,
  scansIndex = false,
}: Asked): Uint8Array {
  const tblScan = { tableId: 7, columns: SCAN_COLUMNS, desc };
  const idxScan = { tableId: 7, indexId: 1, columns: INDEX_SCAN_COLUMNS, desc };
  return tipb.DAGRequest.encode({
    executors: [
      scansIndex ? { tp: tipb.ExecType.TypeIndexScan, idxScan } : { tp: tipb.ExecType.TypeTableScan, tblScan },
      ...steps.map(({ executor }) => executor),
    ],
    outputOffsets: [...kindsOf(steps).keys()],
    encodeType,
    collectExecutionSummaries: true,
    collectRangeCounts: true,
  });
}

function ask(asked: Asked): { response: tipb.SelectResponse; range: KeyRange | undefined } {
  const { ranges, reader, pagingSize = 0 } = asked;
  const run = openRequest(DAG, planOf(asked), { ranges, reader, pagingSize, ports: PORTS });
  for (;;) {
    const answer = persistently(() => run.step());
    if (answer === undefined) continue;
    const response = tipb.SelectResponse.decode(answer.data);
    assert.equal(response.error, undefined);
    return { response, range: answer.range };
  }
}

function plainValue(value: unknown, kind: Kind): PlainValue {
  if (value === null) return null;
  if (kind === 'text') return Buffer.from(value as Uint8Array).toString();
  return kind === 'int' ? (value as bigint) : BigInt((value as Decimal).toString());
}

function rowsOf(chunks: readonly tipb.ChunkInit[], steps: readonly PlanStep[]): PlainRow[] {
  const kinds = kindsOf(steps);
  const types = kinds.map((kind) => TYPES[kind]);
  return chunks.flatMap(({ rowsData = new Uint8Array() }) =>
    [...readRows(rowsData, types)].map((row) => row.map((value, i) => plainValue(value, kinds[i] as Kind))),
  );
}

function expected(rows: readonly PlainRow[], steps: readonly PlanStep[]): readonly PlainRow[] {
  return steps.reduce((some, step) => step.apply(some), rows);
}

/** Decodes a value of a chunk. Integers and decimal words are little-endian. */
function valueOfCell(cell: Uint8Array | undefined, kind: Kind): PlainValue {
  if (cell === undefined) return null;
  const bytes = Buffer.from(cell);
  if (kind === 'text') return bytes.toString();
  if (kind === 'int') return bytes.readBigInt64LE();
  let value = 0n;
  for (let i = 0; i < Math.ceil((bytes[0] as number) / 9); i++) {
    value = value * 1_000_000_000n + BigInt(bytes.readUInt32LE(4 + 4 * i));
  }
  return bytes[3] === 0 ? value : -value;
}

const scanned = ({ rows }: RandomTable, desc: boolean): readonly PlainRow[] => (desc ? rows.toReversed() : rows);

test('plans: random plans match the reference implementation in both encodings', async () => {
  await fc.assert(
    fc.property(tables, ANY_STEPS, fc.boolean(), (table, chosen, desc) => {
      const steps = stepsOf(TABLE_COLUMNS, chosen);
      const asked = { steps, desc, ranges: rangesOf(table.spans), reader: table.stored.reader() };
      const wanted = expected(scanned(table, desc), steps);
      assert.deepEqual(rowsOf(ask(asked).response.chunks, steps), wanted);
      const inChunks = { ...asked, encodeType: tipb.EncodeType.TypeChunk };
      const request = tipb.DAGRequest.decode(planOf(inChunks));
      const kinds = kindsOf(steps);
      const cells = chunkRows(request, asked.ranges, ask(inChunks).response.chunks);
      assert.deepEqual(
        cells.map((row) => row.map((cell, i) => valueOfCell(cell, kinds[i] as Kind))),
        wanted,
      );
    }),
    { numRuns: 300 },
  );
});

test('plans: random plans give the same result over an index, despite cache misses', async () => {
  // The index orders rows by all of its columns.
  const [order] = stepsOf(INDEX_COLUMNS, [{ kind: 'topN', first: 0, second: 0, size: 1e6, flag: false }]) as [PlanStep];
  const chosen = ANY_STEPS.filter((some) => some.length > 0);
  await fc.assert(
    fc.property(tables, chosen, MISSES, fc.boolean(), (table, some, stream, desc) => {
      const steps = stepsOf(INDEX_COLUMNS, some);
      const reader = missingReader(table.stored.reader(), () => stream.next().value === true);
      const { response } = ask({ steps, desc, ranges: [INDEX_RANGE], reader, scansIndex: true });
      const rows = order.apply(table.indexed);
      assert.deepEqual(rowsOf(response.chunks, steps), expected(desc ? rows.reverse() : rows, steps));
    }),
    { numRuns: 200 },
  );
});

test('plans: the batch size does not change the result', async () => {
  await fc.assert(
    fc.property(
      tables,
      ANY_STEPS,
      fc.iterator(fc.integer({ min: 1, max: 50 }), { minLength: Infinity }),
      (table, chosen, sizes) => {
        const steps = stepsOf(TABLE_COLUMNS, chosen);
        const asked = { steps, ranges: rangesOf(table.spans), reader: table.stored.reader() };
        const request = tipb.DAGRequest.decode(planOf(asked));
        const context = new EvalContext(configOf(request, PORTS));
        const { root } = buildPlan(request.executors, { ...asked, context, nowMs: () => 0, pagingSize: 0 });
        const sink = new ByteSink();
        for (let isLast = false; !isLast;) {
          const batch = complete(root.nextBatch(sizes.next().value as number));
          complete(batch.writeDatums(request.outputOffsets, context, sink));
          isLast = batch.isLast;
        }
        assert.deepEqual(rowsOf([{ rowsData: sink.take() }], steps), expected(table.rows, steps));
      },
    ),
    { numRuns: 200 },
  );
});

test('plans: cache misses do not change the result', async () => {
  await fc.assert(
    fc.property(tables, ANY_STEPS, MISSES, fc.nat(20), fc.boolean(), (table, chosen, stream, pagingSize, desc) => {
      const asked = { steps: stepsOf(TABLE_COLUMNS, chosen), ranges: rangesOf(table.spans), pagingSize, desc };
      const reader = missingReader(table.stored.reader(), () => stream.next().value === true);
      assert.deepEqual(ask({ ...asked, reader }), ask({ ...asked, reader: table.stored.reader() }));
    }),
    { numRuns: 300 },
  );
});

/** Returns the parts of the ranges that a page has not covered. */
function restOf(ranges: readonly KeyRange[], done: KeyRange, desc: boolean): KeyRange[] {
  return ranges
    .map(({ start, end }) => {
      if (desc) return { start, end: Buffer.compare(end, done.start) > 0 ? done.start : end };
      return { start: Buffer.compare(start, done.end) < 0 ? done.end : start, end };
    })
    .filter(({ start, end }) => Buffer.compare(start, end) < 0);
}

/** Returns the rows of all pages. */
function pagesOf(table: RandomTable, steps: readonly PlanStep[], pagingSize: number, desc: boolean): PlainRow[] {
  const found: PlainRow[] = [];
  let ranges = rangesOf(table.spans);
  while (ranges.length > 0) {
    const { response, range } = ask({ steps, desc, ranges, reader: table.stored.reader(), pagingSize });
    found.push(...rowsOf(response.chunks, steps));
    if (range === undefined) break;
    const rest = restOf(ranges, range, desc);
    assert.notDeepEqual(rest, ranges);
    ranges = rest;
  }
  return found;
}

function merged(parts: readonly PlainRow[], steps: readonly PlanStep[]): readonly PlainRow[] {
  return steps.at(-1)?.merge(parts) ?? parts;
}

test('plans: pages have no gaps or duplicates', async () => {
  await fc.assert(
    fc.property(tables, MERGED_STEPS, fc.integer({ min: 1, max: 40 }), fc.boolean(), (table, chosen, size, desc) => {
      const steps = stepsOf(TABLE_COLUMNS, chosen);
      const found = pagesOf(table, steps, size, desc);
      assert.deepEqual(merged(found, steps), expected(scanned(table, desc), steps));
    }),
    { numRuns: 400 },
  );
});

test('plans: a page that ends in one executor also ends in all later ones', async () => {
  const choice = { kind: 'aggregation', first: 0, second: 0, size: 0 } as const;
  const steps = stepsOf(TABLE_COLUMNS, [
    { ...choice, flag: true },
    { ...choice, flag: false },
  ]);
  await fc.assert(
    fc.property(tables, fc.integer({ min: 1, max: 40 }), (table, size) => {
      // The fourth column is the sum of the counts of all groups.
      const counted = pagesOf(table, steps, size, false).reduce((sum, row) => sum + (row[3] as bigint), 0n);
      assert.equal(counted, BigInt(table.rows.length));
    }),
  );
});

test('plans: region boundaries do not change the result', async () => {
  await fc.assert(
    fc.property(tables, MERGED_STEPS, fc.nat(60), (table, chosen, border) => {
      const steps = stepsOf(TABLE_COLUMNS, chosen);
      const spans = [
        table.spans.map(([start, end]) => [start, Math.min(end, border)] as const),
        table.spans.map(([start, end]) => [Math.max(start, border), end] as const),
      ].map((some) => some.filter(([start, end]) => start < end));
      const parts = spans.flatMap((some) =>
        rowsOf(ask({ steps, ranges: rangesOf(some), reader: table.stored.reader() }).response.chunks, steps),
      );
      assert.deepEqual(merged(parts, steps), expected(table.rows, steps));
    }),
    { numRuns: 300 },
  );
});

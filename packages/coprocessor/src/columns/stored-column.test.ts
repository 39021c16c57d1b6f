import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, concatBytes, Prng, utf8 } from '@tessera/base';
import { DatumFlag } from '@tessera/datum/datum';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { ByteSink, readRow, readRows, type Value, writeKeyDatum, writeRow } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import { type MemoryRow, MemoryRows, openRequest, QueryError, RequestType } from '../index.ts';
import * as plans from '../testing/plan-builder.ts';

const { BIGINT } = plans;
const TEXT = new FieldType({ type: ColumnType.VarString, collate: 63 });
const RANGE = new plans.TestTable([]).rows;

/** Returns the integer columns with the IDs `wanted`, decoded by an expression, or undefined if the scan fails. */
function scan(
  rows: readonly MemoryRow[],
  wanted: readonly number[],
  primaryColumnIds: readonly number[],
): unknown[][] | undefined {
  const columns = wanted.map((columnId) => ({ columnId, tp: BIGINT.type }));
  const same = wanted.map((_, i) => plans.call('PlusInt', BIGINT, plans.column(BIGINT, i), plans.constant(BIGINT, 0n)));
  const request = tipb.DAGRequest.encode({
    executors: [
      { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: 7, columns, primaryColumnIds } },
      plans.projection(...same),
    ],
    outputOffsets: [...wanted.keys()],
  });
  const ports = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 };
  try {
    const run = openRequest(RequestType.dag, request, {
      ranges: [RANGE],
      reader: new MemoryRows(rows).reader(),
      pagingSize: 0,
      ports,
    });
    let result = run.step();
    while (result === undefined) result = run.step();
    const { chunks, error } = tipb.SelectResponse.decode(result.data);
    if (error !== undefined) return undefined;
    return chunks.flatMap(({ rowsData = new Uint8Array() }) => [
      ...readRows(
        rowsData,
        wanted.map(() => BIGINT),
      ),
    ]);
  } catch (error) {
    if (error instanceof QueryError) return undefined;
    throw error;
  }
}

function keyOf(parts: readonly Value[]): Uint8Array {
  const sink = new ByteSink();
  for (const part of parts) writeKeyDatum(part, typeof part === 'bigint' ? BIGINT : TEXT, sink);
  return concatBytes(RANGE.start, sink.take());
}

test('stored column: the integers of a clustered primary key are read from the key, also after a string', () => {
  const prng = new Prng(1);
  const int = (): bigint => prng.pick([0n, -1n, 3n << 56n, -(2n ** 63n), 2n ** 53n + 1n, BigInt(prng.u32())]);
  for (const middle of [int, () => utf8('\x03'.repeat(prng.int(0, 20)))]) {
    const all = Array.from({ length: 1500 }, (_, i) => [int(), middle(), BigInt(i - 700)] as const)
      .map((parts) => ({ parts, key: keyOf(parts), value: writeRow([{ id: 4, type: BIGINT, value: parts[2] }]) }))
      .sort((a, b) => compareBytes(a.key, b.key));
    assert.deepEqual(
      scan(all, [3, 4, 1], [1, 2, 3]),
      all.map(({ parts: [first, , last] }) => [last, last, first]),
    );
  }
  const truncated = { key: keyOf([1n, 2n]).slice(0, -1), value: writeRow([{ id: 4, type: BIGINT, value: 1n }]) };
  assert.equal(scan([truncated], [2], [1, 2]), undefined);
});

test('stored column: rows with other columns, or with corrupt offsets, are read as by the general reader', () => {
  const prng = new Prng(2);
  const ids = [2, 3, 5, 9, 255, 256];
  const draw = (): Uint8Array => {
    const present = ids.filter((id) => prng.chance(id === 256 ? 0.1 : 0.7));
    return writeRow(
      present.map((id) => ({ id, type: BIGINT, value: prng.chance(0.3) ? null : BigInt(prng.int(-300, 300)) })),
    );
  };
  const read = (value: Uint8Array, id: number): unknown[] | undefined => {
    try {
      return readRow(value, [{ id, type: BIGINT }]);
    } catch {
      return undefined;
    }
  };
  let failures = 0;
  for (let round = 0; round < 400; round++) {
    const rows = Array.from({ length: 8 }, (_, i) => ({ key: keyOf([BigInt(i)]), value: draw() }));
    const victim = prng.pick(rows);
    // A row has a header of six bytes, then its IDs, and then the offsets of its values.
    const [, isBig, valued = 0, , nulls = 0] = victim.value;
    if (round % 3 === 1 && victim.value.length > 6)
      victim.value = victim.value.slice(0, prng.int(6, victim.value.length - 1));
    if (round % 3 === 2 && !isBig && valued > 0)
      victim.value[6 + valued + nulls + 2 * prng.int(0, valued - 1)] = prng.int(0, 12);
    const id = prng.pick(ids);
    const wanted = rows.map(({ value }) => read(value, id));
    if (wanted.includes(undefined)) failures++;
    assert.deepEqual(scan(rows, [id], [1]), wanted.includes(undefined) ? undefined : wanted, `round ${round}`);
  }
  assert.ok(failures > 50, `${failures} failures`);
});

test('stored column: a row of format 1 has its columns in any order, with IDs of any length', () => {
  const prng = new Prng(3);
  const ids = [2, 63, 64, 65, 8191, 8192, 2 ** 31];
  const all = Array.from({ length: 200 }, (_, i) => {
    // A negative ID has the magnitude of a positive one, and must not be taken for it.
    const present = [...ids, -3, -65, -66].filter(() => i > 0 && prng.chance(0.6)).toSorted(() => prng.int(-1, 1));
    const sink = new ByteSink();
    for (const number of present.flatMap((id) => [id, id + i])) {
      sink.u8(DatumFlag.varInt);
      sink.varI64(BigInt(number));
    }
    if (present.length === 0) sink.u8(DatumFlag.nil);
    return {
      key: keyOf([BigInt(i)]),
      value: sink.take(),
      wanted: ids.map((id) => (present.includes(id) ? BigInt(id + i) : null)),
    };
  });
  assert.deepEqual(
    scan(all, ids, [1]),
    all.map(({ wanted }) => wanted),
  );
  assert.equal(
    scan([{ key: keyOf([0n]), value: Uint8Array.of(DatumFlag.varUint, 4, DatumFlag.varInt, 2) }], [2], [1]),
    undefined,
  );
});

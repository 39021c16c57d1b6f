import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import { MemoryRows } from '../memory-rows.ts';
import { openRequest } from '../request.ts';
import { BIGINT, call, constant, selection, type Term, TestTable } from '../testing/plan-builder.ts';

const DAG = 103;
const PORTS = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 };
const TEXT = new FieldType({ type: ColumnType.VarChar, collate: -45 });
const TEXT_TEST = new FieldType({ type: ColumnType.LongLong, collate: TEXT.collate });
const REAL = new FieldType({ type: ColumnType.Double });
const table = new TestTable([BIGINT, BIGINT, BIGINT, BIGINT, TEXT]);

function drawCondition(random: Prng, depth: number, warns: boolean): Term {
  const drawn = (): Term => drawCondition(random, depth - 1, warns);
  const number = (): Term => constant(BIGINT, random.chance(0.05) ? null : BigInt(random.int(0, 8)));
  const column = (): Term => table.column(random.int(1, 4));
  if (depth > 0 && random.chance(0.85)) {
    if (random.chance(0.1)) return call('UnaryNotInt', BIGINT, drawn());
    return call(random.chance(0.5) ? 'LogicalAnd' : 'LogicalOr', BIGINT, drawn(), drawn());
  }
  if (warns && random.chance(0.2)) return call('RealIsTrue', BIGINT, call('CastStringAsReal', REAL, table.column(4)));
  const leaves = [
    () => call('LTInt', BIGINT, column(), number()),
    () => call('EQInt', BIGINT, column(), random.chance(0.5) ? column() : number()),
    () => call('InInt', BIGINT, column(), ...Array.from({ length: random.int(1, 6) }, number)),
    () => call('GEString', TEXT_TEST, table.column(4), constant(TEXT, utf8(`${random.int(0, 8)}X`))),
    () => call('IntIsNull', BIGINT, column()),
    column,
    number,
  ];
  return (leaves[random.int(0, leaves.length)] as () => Term)();
}

function respond(rows: MemoryRows, conditions: readonly Term[]): Uint8Array {
  const plan = tipb.DAGRequest.encode({
    executors: [table.scan, selection(...conditions)],
    outputOffsets: [0, 1, 2, 3, 4],
    // A truncation is a warning.
    flags: 2,
  });
  const run = openRequest(DAG, plan, { ranges: [table.rows], reader: rows.reader(), pagingSize: 0, ports: PORTS });
  for (;;) {
    const answer = run.step();
    if (answer !== undefined) return answer.data;
  }
}

test('selection: skipping operands of AND and OR changes neither the rows, their encoding nor the warnings', () => {
  const random = new Prng(1);
  const rows = new MemoryRows(
    Array.from({ length: 300 }, (_, id) => {
      const values = [0, 1, 2].map(() => BigInt(random.int(0, 8)));
      const row = [...values, utf8(`${random.int(0, 8)}x`)].map((value) => (random.chance(0.15) ? null : value));
      return { key: table.key(id), value: table.value(row, random.chance(0.5) ? 1 : 2) };
    }),
  );
  for (let round = 0; round < 300; round++) {
    const conditions = Array.from({ length: random.int(1, 3) }, () => drawCondition(random, 5, round % 4 === 0));
    // The argument of a function is always evaluated completely.
    const wrapped = conditions.map((condition) => call('IntIsTrue', BIGINT, condition));
    const response = respond(rows, conditions);
    assert.equal(tipb.SelectResponse.decode(response).error, undefined);
    assert.deepEqual(response, respond(rows, wrapped), `round ${round}`);
  }
});

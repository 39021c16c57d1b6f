/**
 * `npm run bench -- table-shapes [SEED [COUNT]]`: one plan, the sum of a column, over tables whose shape and history are
 * drawn from the seed. One operation is one row that the table has or had. The most expensive shapes come first.
 *
 * The peer is the cheapest shape: short rows with integer keys, written once and compacted, read forward.
 */
import { Prng } from '@tessera/base';
import { plans } from '@tessera/coprocessor/testing';
import { ColumnType, FieldType } from '@tessera/datum';
import { type Contents, DrawnTable, shapeOf } from '../harness/drawn-table.ts';
import { measureInterleaved } from '../harness/in-process.ts';
import { type Row, row } from '../harness/row.ts';

const TABLE = new plans.TestTable([
  plans.BIGINT,
  plans.BIGINT,
  new FieldType({ type: ColumnType.VarChar, collate: -46 }),
]);
const SUM = new FieldType({ type: ColumnType.NewDecimal, length: 30, decimal: 0 });
const PLAN = {
  executors: [TABLE.scan, plans.aggregation([plans.aggregate('Sum', SUM, TABLE.column(1))])],
  outputOffsets: [0],
};

export async function run([seed = '1', count = '20']: readonly string[]): Promise<Row[]> {
  const prng = new Prng(Number(seed));
  const contents: Contents = {
    table: TABLE,
    rows: 40_000,
    drawRow: (isLong) => TABLE.value([BigInt(prng.int(0, 1e6)), new Uint8Array(isLong ? 300 : 80)], 2),
  };
  const cheapest = await DrawnTable.build(
    shapeOf(([first]) => first),
    contents,
    prng,
  );
  const peer = await cheapest.contenderOf(PLAN);
  const rows: Row[] = [];
  for (let i = 0; i < Number(count); i++) {
    const table = await DrawnTable.build(
      shapeOf((choices) => prng.pick(choices)),
      contents,
      prng,
    );
    const [ours, best] = measureInterleaved([await table.contenderOf(PLAN), peer], { count: 5, ms: 60 });
    rows.push(row(table.name, ours as Row['ours'], 'the cheapest shape', best as Row['ours']));
    await table.close();
  }
  await cheapest.close();
  return rows.sort((a, b) => a.ratio - b.ratio);
}

/**
 * `npm run bench -- functions [SEED [PATTERN]]`: a drawn call of every function whose signature matches the pattern, over
 * tables whose shape and history are drawn. One operation is one row. It lists the calls that add the most to their peer,
 * which scans the same table and only decodes the arguments.
 */
import { Prng } from '@tessera/base';
import { supportedSignatures, TypicalTable } from '@tessera/coprocessor/testing';
import { DrawnTable, shapeOf } from '../harness/drawn-table.ts';
import { measureInterleaved } from '../harness/in-process.ts';
import { median, type Row, row } from '../harness/row.ts';

const ROWS = 4096;
const CALLS_PER_TABLE = 128;
/** V8 compiles the loop of each signature separately. */
const WARMING_RUNS = 6;
const LISTED_MAX = 40;

const addedUs = ({ ours, peer }: Row): number => ours.cpuUsPerOp - peer.cpuUsPerOp;

export async function run([seed = '1', pattern = '']: readonly string[]): Promise<Row[]> {
  const prng = new Prng(Number(seed));
  const typical = new TypicalTable(prng);
  const contents = { table: typical, rows: ROWS, drawRow: () => typical.drawRow() };
  const names = supportedSignatures().filter((name) => new RegExp(pattern).test(name));
  const rows: Row[] = [];
  while (names.length > 0) {
    const table = await DrawnTable.build(
      shapeOf((choices) => prng.pick(choices)),
      contents,
      prng,
    );
    for (const name of names.splice(0, CALLS_PER_TABLE)) {
      const { text, plan, argumentPlan } = typical.drawCall(name);
      const call = await table.contenderOf(plan).catch((error: unknown) => console.log(`${text} is skipped: ${error}`));
      if (call === undefined) continue;
      for (let i = 0; i < WARMING_RUNS; i++) call.run();
      const [ours, peer] = measureInterleaved([call, await table.contenderOf(argumentPlan)], { count: 3, ms: 3 });
      rows.push(row(text, ours as Row['ours'], 'its arguments alone', peer as Row['ours']));
    }
    await table.close();
  }
  console.log(`The median of ${rows.length} calls adds ${Math.round(1000 * median(rows.map(addedUs)))} ns per row.`);
  return rows.sort((a, b) => addedUs(b) - addedUs(a)).slice(0, LISTED_MAX);
}

/**
 * `npm run bench -- functions [SEED [PATTERN]]`: a drawn call of every function whose signature matches the pattern, over
 * tables whose shape and history are drawn. One operation is one row. It lists the calls that add the most to their peer,
 * which scans the same table and only decodes the arguments. It also names the functions that allocate for each row.
 */
import { getHeapStatistics } from 'node:v8';
import { Prng } from '@tessera/base';
import { supportedSignatures, TypicalTable } from '@tessera/coprocessor/testing';
import { DrawnTable, shapeOf } from '../harness/drawn-table.ts';
import { type Contender, measureInterleaved } from '../harness/in-process.ts';
import { median, type Row, row } from '../harness/row.ts';

const ROWS = 4096;
const CALLS_PER_TABLE = 128;
/** V8 compiles the loop of each signature separately. */
const WARMING_RUNS = 6;
const LISTED_MAX = 40;

/** Below this, a call allocates no object: its vector takes 8 bytes per row, and V8 may box a few doubles. */
const OBJECT_BYTES_MIN = 64;

/** Returns the heap memory that one row takes. A sample with a collection counts as a large one. */
function allocatedBytes({ run }: Contender): number {
  const samples = Array.from({ length: 3 }, () => {
    const before = getHeapStatistics().used_heap_size;
    run();
    return getHeapStatistics().used_heap_size - before;
  });
  return median(samples.map((bytes) => (bytes < 0 ? Number.POSITIVE_INFINITY : bytes))) / ROWS;
}

const addedUs = ({ ours, peer }: Row): number => ours.cpuUsPerOp - peer.cpuUsPerOp;

export async function run([seed = '1', pattern = '']: readonly string[]): Promise<Row[]> {
  const prng = new Prng(Number(seed));
  const typical = new TypicalTable(prng);
  const contents = { table: typical, rows: ROWS, drawRow: () => typical.drawRow() };
  const names = supportedSignatures().filter((name) => new RegExp(pattern).test(name));
  const rows: Row[] = [];
  const allocating: string[] = [];
  while (names.length > 0) {
    const table = await DrawnTable.build(
      shapeOf((choices) => prng.pick(choices)),
      contents,
      prng,
    );
    for (const name of names.splice(0, CALLS_PER_TABLE)) {
      const { text, plan, argumentPlan } = typical.drawCall(name);
      const call = await table.contenderOf(plan);
      for (let i = 0; i < WARMING_RUNS; i++) call.run();
      const alone = await table.contenderOf(argumentPlan);
      const [ours, peer] = measureInterleaved([call, alone], { count: 3, ms: 3 });
      if (allocatedBytes(call) - allocatedBytes(alone) >= OBJECT_BYTES_MIN) allocating.push(name);
      rows.push(row(text, ours as Row['ours'], 'its arguments alone', peer as Row['ours']));
    }
    await table.close();
  }
  console.log(`The median of ${rows.length} calls adds ${Math.round(1000 * median(rows.map(addedUs)))} ns per row.`);
  console.log(`${allocating.length} of them allocate for each row: ${allocating.join(', ')}`);
  return rows.sort((a, b) => addedUs(b) - addedUs(a)).slice(0, LISTED_MAX);
}

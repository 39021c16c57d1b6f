/**
 * `npm run bench -- clients [ROW...]`: the TypeScript client compared with client-go on the same cluster. The rows are
 * those of `deployment`, with 64 callers in one process. It needs Go.
 *
 * The CPU time in the table is that of the client's process. The goal is 80 % of client-go's throughput.
 */
import { type Callers, goCallers, typeScriptCallers } from '../harness/callers.ts';
import {
  alternate,
  figuresOf,
  SMALL,
  selectWorkloads,
  startLoaded,
  temporaryDirectory,
} from '../harness/loaded-cluster.ts';
import { type Row, row } from '../harness/row.ts';
import { cpuUsOf } from '../harness/server-process.ts';

const CALLERS = 64;

export async function run(wanted: readonly string[]): Promise<Row[]> {
  await using parts = new AsyncDisposableStack();
  const { cluster, client } = await startLoaded(parts, 'checkout', SMALL);
  const go = parts.use(await goCallers(temporaryDirectory(parts), cluster.pdEndpoints));
  const rows: Row[] = [];
  for (const workload of selectWorkloads(wanted)) {
    const job = { workload, records: SMALL.records, callers: CALLERS };
    const [ours, peer] = await alternate<Callers>(
      [typeScriptCallers(client), go],
      { windows: 5, windowMs: 1000 },
      (callers, ms) =>
        figuresOf(
          () => cpuUsOf(callers.pid),
          async () => (await callers.run(job, ms)).transactionsMs,
        ),
    );
    console.log(`${workload}: ${Math.round((100 * ours.opsPerSec) / peer.opsPerSec)} % of client-go's throughput`);
    rows.push(row(workload, ours, 'client-go', peer));
  }
  return rows;
}

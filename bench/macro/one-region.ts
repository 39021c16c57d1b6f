/**
 * `npm run bench -- one-region [ROW...]`: the rows `update` and `transfer` of `deployment` on 100,000 keys in a single
 * region, where all writers share raft entries. The peer is the previous release, or `BENCH_BESIDE=COMMIT`.
 *
 * A flush or a compaction doubles the CPU time of the window that it falls into. The CPU time and the rate are therefore
 * totals over all windows, not medians.
 */
import { hasRelease, PREVIOUS_RELEASE, RELEASES } from '../../tests/support/release.ts';
import { typeScriptCallers } from '../harness/callers.ts';
import { alternate, measure, startLoaded } from '../harness/loaded-cluster.ts';
import { BenchUnavailable, type Figures, type Row, row, summary } from '../harness/row.ts';

const SHAPE = { records: 100_000, regions: 1, cacheMiB: 64 };
const CALLERS = 64;
const storeConfig = `[coprocessor]
region-split-size = "8GiB"
region-split-keys = 100000000
`;

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const commit = process.env['BENCH_BESIDE'] ?? RELEASES[PREVIOUS_RELEASE];
  if (!hasRelease(commit)) throw new BenchUnavailable(`this clone lacks commit ${commit}; fetch the full history`);
  await using parts = new AsyncDisposableStack();
  const ours = await startLoaded(parts, 'checkout', SHAPE, { storeConfig });
  const peer = await startLoaded(parts, commit, SHAPE, { storeConfig, commit });
  const rows: Row[] = [];
  for (const workload of ['update', 'transfer'].filter((name) => wanted.length === 0 || wanted.includes(name))) {
    const job = { workload, records: SHAPE.records, callers: CALLERS };
    const [mine, others] = await alternate(
      [ours, peer],
      { windows: 20, windowMs: 1500, combine: total },
      ({ cluster, client }, ms) => measure(cluster, typeScriptCallers(client), job, ms),
    );
    rows.push(row(workload, mine, commit, others));
  }
  return rows;
}

/** The windows must be equally long. */
function total(windows: readonly Figures[]): Figures {
  const rates = windows.reduce((sum, { opsPerSec }) => sum + opsPerSec, 0);
  const cpuUs = windows.reduce((sum, { cpuUsPerOp, opsPerSec }) => sum + cpuUsPerOp * opsPerSec, 0);
  return { ...summary(windows), cpuUsPerOp: cpuUs / rates, opsPerSec: Math.round(rates / windows.length) };
}

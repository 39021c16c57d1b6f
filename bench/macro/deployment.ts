/**
 * `npm run bench -- deployment [ROW...]`: the headline benchmark, in the shape of a real deployment. Three stores hold
 * 3 million keys (`BENCH_RECORDS`) with values of 200 bytes in 1,000 regions (`BENCH_REGIONS`), ten times more than their
 * block caches. 64 callers run transactions on keys from the whole range, and check every value that they read.
 *
 *   load       the initial load, per key, in transactions of 500 keys from 8 callers
 *   get        one key, uniformly distributed
 *   get-zipf   one key, with a Zipfian distribution
 *   scan       50 consecutive rows
 *   mixed      95 % gets and 5 % updates
 *   update     a write of one key
 *   transfer   reads and writes of two keys
 *
 * CPU time covers the stores and PD. The peer is a cluster of the last release, or of `BENCH_BESIDE=COMMIT`. On two
 * cores, the load takes seven minutes and the other rows four. `BENCH_KEEP=DIR` keeps the data for later runs, which then
 * have no `load` row.
 */

import { setTimeout } from 'node:timers/promises';
import { hasRelease, PREVIOUS_RELEASE, RELEASES } from '../../tests/support/release.ts';
import { typeScriptCallers } from '../harness/callers.ts';
import { alternate, measure, selectWorkloads, shapeOf, startLoaded } from '../harness/loaded-cluster.ts';
import { residentMibOf } from '../harness/many-regions.ts';
import { BenchUnavailable, type Row, row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const SHAPE = shapeOf({ records: 3_000_000, regions: 1000, cacheMiB: 64 });
const CALLERS = 64;
/** The time for the compactions that the load leaves behind. */
const SETTLE_MS = scaled(15_000);

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const commit = process.env['BENCH_BESIDE'] ?? RELEASES[PREVIOUS_RELEASE];
  if (!hasRelease(commit)) throw new BenchUnavailable(`this clone lacks commit ${commit}; fetch the full history`);
  await using parts = new AsyncDisposableStack();
  const ours = await startLoaded(parts, 'checkout', SHAPE);
  const peer = await startLoaded(parts, commit, SHAPE, { commit });
  await setTimeout(SETTLE_MS);
  const rows = ours.loaded && peer.loaded ? [row('load', ours.loaded, commit, peer.loaded)] : [];
  for (const workload of selectWorkloads(wanted)) {
    const job = { workload, records: SHAPE.records, callers: CALLERS };
    const [mine, others] = await alternate([ours, peer], { windows: 3, windowMs: 4000 }, ({ cluster, client }, ms) =>
      measure(cluster, typeScriptCallers(client), job, ms),
    );
    rows.push(row(workload, mine, commit, others));
  }
  console.log(`resident memory: ${residentMibOf(ours.cluster)} MiB, ${commit}: ${residentMibOf(peer.cluster)} MiB`);
  return rows;
}

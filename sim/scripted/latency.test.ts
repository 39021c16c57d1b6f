/**
 * The latency of commits on slow networks and disks, as in `npm run bench -- network`. Computation takes no virtual time,
 * so whatever a commit takes beyond its round trips and its sync is spent waiting for other requests.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { toHex, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import type { CalmCluster } from '../clusters/calm-cluster.ts';
import { replicatedCluster } from '../clusters/replicated-cluster.ts';

const REGIONS = 24;
/** For a timestamp, to the leader, and from the leader to a follower. */
const COMMIT_ROUND_TRIPS = 3;
const COMMITS_MIN = 120;
/** With more callers, the CPU time of their commits, which batching may match, would be a large part of the floor. */
const CONDITIONS = [
  { roundTripMs: 2, syncMs: 0, callers: [1, 4, 16, 32] },
  { roundTripMs: 0, syncMs: 5, callers: [1, 4, 16] },
  { roundTripMs: 2, syncMs: 5, callers: [1, 4, 16, 32] },
  { roundTripMs: 20, syncMs: 0, callers: [1, 16, 256] },
  { roundTripMs: 20, syncMs: 5, callers: [1, 16, 256] },
] as const;

let cluster: CalmCluster;
let loopbackMs = 0;
let written = 0;

const prefixOf = (region: number): string => `region${String(region).padStart(2, '0')}`;

/** Each caller pauses for up to `pauseMs` before a transaction, so that the callers do not move in lockstep. */
async function measure(regions: number, callers: number, pauseMs: number): Promise<{ p50Ms: number; perMs: number }> {
  const { scheduler, client, prng } = cluster;
  const commitsMs: number[] = [];
  const startMs = scheduler.nowMs;
  const caller = async (): Promise<void> => {
    for (let i = 0; i < Math.max(3, COMMITS_MIN / callers); i++) {
      await scheduler.sleep(pauseMs * prng.float());
      const txn = await client.begin();
      await txn.put(`${prefixOf(prng.int(0, regions))}/${written++}`, 'value');
      const commitStartMs = scheduler.nowMs;
      await txn.commit();
      commitsMs.push(scheduler.nowMs - commitStartMs);
    }
  };
  await cluster.wait(Promise.all(Array.from({ length: callers }, caller)));
  const p50Ms = commitsMs.sort((a, b) => a - b)[commitsMs.length >> 1] as number;
  return { p50Ms, perMs: commitsMs.length / (scheduler.nowMs - startMs) };
}

before(async () => {
  cluster = await replicatedCluster({ pd: { 'schedule.merge-schedule-limit': 0 } });
  const keys = Array.from({ length: REGIONS }, (_, region) => toHex(encodeBytes(utf8(prefixOf(region)))));
  await cluster.http('/regions/split', { split_keys: keys, retry_limit: 10 });
  await cluster.pass(10_000);
  cluster.setLatency(0, 0);
  loopbackMs = (await measure(REGIONS, 1, 0)).p50Ms;
});
after(() => cluster.close());

for (const { roundTripMs, syncMs, callers } of CONDITIONS) {
  const condition = `round trips of ${roundTripMs} ms and syncs of ${syncMs} ms`;
  // At most three writes of a raft log overlap, so a commit can wait for a third of a sync. Round trips hide that.
  const ratioMax = roundTripMs === 0 ? 4 / 3 : 1.25;
  test(`latency: with ${condition}, commits take at most ${ratioMax.toFixed(2)} times their floor, and throughput grows`, async (t) => {
    cluster.setLatency(roundTripMs, syncMs);
    const floorMs = COMMIT_ROUND_TRIPS * roundTripMs + syncMs + loopbackMs;
    // The stores notice the new latency within seconds.
    await cluster.pass(5000);
    await measure(REGIONS, 4, floorMs);
    for (const regions of [REGIONS, 1]) {
      let previousPerMs = 0;
      for (const count of callers) {
        const { p50Ms, perMs } = await measure(regions, count, floorMs);
        const result = `${count} callers on ${regions} regions: ${(p50Ms / floorMs).toFixed(2)} times the floor`;
        t.diagnostic(result);
        assert.ok(p50Ms <= ratioMax * floorMs, result);
        assert.ok(perMs > 1.5 * previousPerMs, `${count} callers commit ${perMs} per ms, and fewer ${previousPerMs}`);
        previousPerMs = perMs;
      }
    }
  });
}

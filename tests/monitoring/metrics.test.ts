/** The series on which the official alerts and dashboards rely. `npm run suite -- alerts` and `npm run suite -- dashboards` evaluate their queries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GIB, keyOf, MINUTE, ScrapedCluster, sumOf } from './scraped-cluster.ts';

test("metrics: values have TiKV's units and meaning, and follow a store that is lost", async () => {
  const pdConfig = { 'gc.run-interval': '1m', 'schedule.max-store-down-time': '11m' };
  await ScrapedCluster.run({ pdConfig }, async (cluster) => {
    for (let i = 0; i < 10; i++) await cluster.put(keyOf(i), 'x'.repeat(1000));
    await cluster.client.transaction((txn) => txn.get(keyOf(0)));
    await cluster.sleep(2 * MINUTE);
    let scrape = await cluster.scrape();
    const sum = (name: string, ...labels: string[]): number => sumOf(scrape, name, ...labels) ?? Number.NaN;
    const stores = (): number[] =>
      ['up', 'disconnected', 'unhealth', 'down', 'slow', 'low_space'].map((state) =>
        sum('pd_cluster_status', `"store_${state}_count"`),
      );
    const { count } = await cluster.api<{ count: number }>('/pd/api/v1/regions/count');
    assert.deepEqual(stores(), [3, 0, 0, 0, 0, 0]);
    assert.equal(sum('etcd_server_is_leader'), 1);
    assert.equal(sum('pd_cluster_status', '"leader_count"'), count);
    assert.equal(sum('pd_cluster_status', '"region_count"'), 3 * count);
    assert.equal(sum('process_resident_memory_bytes', 'job="pd"') / sum('pd_service_memory_quota_bytes'), 1 / 64);
    assert.equal(sum('pd_service_memory_quota_bytes'), 16 * GIB);
    const ageMs = cluster.env.clock.wallMs() - sum('pd_gc_gc_safepoint', '"gc_safepoint"') / 2 ** 18;
    assert.ok(ageMs >= 10 * MINUTE && ageMs <= 12 * MINUTE, `the safe point is ${ageMs} ms old`);
    assert.ok(sum('tikv_engine_flow_bytes', '"wal_file_bytes"') >= 3 * 10_000);
    assert.ok(sum('tikv_engine_flow_bytes', '"bytes_read"') >= 1000);
    const cpuRatio = sum('tikv_thread_cpu_seconds_total') / sum('process_cpu_seconds_total', 'job="tikv"');
    assert.ok(Math.abs(cpuRatio - 1) < 0.01, `the threads have ${cpuRatio} of the CPU time`);

    await cluster.stores[2].stop();
    for (const [minutes, expected] of [
      [1, [2, 1, 0, 0, 0, 0]],
      [9.5, [2, 0, 1, 0, 0, 0]],
      [1, [2, 0, 0, 1, 0, 0]],
    ] as const) {
      await cluster.sleep(minutes * MINUTE);
      scrape = await cluster.scrape();
      assert.deepEqual(stores(), expected);
    }
    assert.ok(sum('pd_checker_event_count', '"replica_checker"', '"no_target_store"') > 0);
  });
});

test('doctor: a saturated store is reported only while its machine has idle cores', async () => {
  await ScrapedCluster.run({}, async (cluster) => {
    const [store] = cluster.stores;
    const reported = async (): Promise<string[]> => {
      await cluster.sleep(30_000);
      const { problems } = await cluster.api<{ problems: { what: string }[] }>('/dashboard/api/overview');
      return problems.map(({ what }) => what).filter((what) => what.includes('saturated'));
    };
    assert.deepEqual(await reported(), []);
    store.busyCores = 0.95;
    assert.match(
      (await reported()).join(),
      /^Store \d+ \(127.0.0.1:20160\) is saturated: it uses 95 % of one core, while 2.9 cores/,
    );
    store.otherCores = 2.8;
    assert.deepEqual(await reported(), []);
  });
});

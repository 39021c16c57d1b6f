import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROCESS_LABEL } from '@tessera/base';
import { ManualClock, withTime } from '@tessera/env/memory';
import { describeCpuShortage } from './cpu-usage.ts';
import type { StoreInfo } from './pd-admin.ts';

/** Three TiKV stores have run for an hour. At a load of 1, each uses two cores for writes and three for reads. */
function check(load: { past: number; now: number }, threads: number, coresOfHost: number): Promise<string> {
  const clock = new ManualClock();
  const startMs = clock.wallMs();
  const metricsOf = async ({ implementation }: StoreInfo): Promise<string> => {
    if (implementation === 'tessera') return `tikv_server_cpu_cores_quota ${coresOfHost}\n`;
    const seconds = 3600 * load.past + (load.now * (clock.wallMs() - startMs)) / 1000;
    return [
      '# TYPE process_cpu_seconds_total counter',
      `process_cpu_seconds_total ${5 * seconds}`,
      `process_start_time_seconds ${startMs / 1000 - 3600}`,
      `tikv_thread_cpu_seconds_total{name="raftstore_1_0",tid="7"} ${seconds}`,
      `tikv_thread_cpu_seconds_total{name="grpc_server_0",tid="8"} ${seconds}`,
      `tikv_thread_cpu_seconds_total{name="unified_read_po",tid="9"} ${3 * seconds}`,
    ].join('\n');
  };
  const stores = Array.from(
    { length: 3 + 3 * threads },
    (_, id): Partial<StoreInfo> => ({
      id,
      implementation: id < 3 ? 'tikv' : 'tessera',
      state: 'Up',
      labels: new Map([[PROCESS_LABEL, `host${id % 3}`]]),
    }),
  );
  return withTime(clock, describeCpuShortage({ metricsOf }, clock, stores as StoreInfo[]).then(String));
}

test('migrate check: warns if the new stores have fewer event loops or cores than TiKV uses', async () => {
  assert.match(await check({ past: 0, now: 1 }, 1, 16), /6\.0 cores for gRPC.* 3 Tessera stores: run at least 9,/);
  assert.match(await check({ past: 1, now: 0 }, 0, 16), /0 Tessera stores: run at least 9,/);
  assert.match(await check({ past: 1, now: 1 }, 3, 4), /^the TiKV stores use 15\.0 cores, .* at most 12:/);
  assert.equal(await check({ past: 1, now: 1 }, 3, 6), '');
  assert.equal(await check({ past: 0.1, now: 0.1 }, 0, 2), '');
});

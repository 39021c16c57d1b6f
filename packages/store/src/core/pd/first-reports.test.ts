import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { RegionReporter, type RegionReporterOptions } from './region-reporter.ts';

/** Returns the number of different regions that PD has heard of after each second on a new stream. */
async function reportsBySecond(storeCount: number): Promise<number[]> {
  const clock = new ManualClock();
  const ids = Array.from({ length: 300 }, (_, i) => i + 1);
  const reported = new Set<number>();
  let connected = (): void => undefined;
  const leads = (id: number): boolean => id % 3 === 0;
  const parts = {
    pd: {
      regionHeartbeats: (listener: { connected(): void }) => {
        connected = listener.connected;
        return { connected: true, send: ({ id }: { id: number }) => reported.add(id), close: () => undefined };
      },
    },
    store: {
      replicas: { count: ids.length, regionIds: () => ids, get: (id: number) => ({ isLeader: leads(id) }) },
      commands: {
        takeRegionFacts: (id: number) =>
          leads(id)
            ? { id, region: { rangeFences: [] }, pendingPeers: [], downPeers: [], reads: { queries: {} } }
            : undefined,
      },
      replicationMode: { isCatchingUp: () => false },
    },
    background: { regionReported: () => undefined },
  } as unknown as RegionReporterOptions;
  const { tasks } = createMemoryEnv({ clock });
  const reporter = new RegionReporter({
    ...parts,
    clock,
    tasks,
    loadMeter: { cpuOf: () => 0 },
    storeCount: () => storeCount,
  });
  reporter.intervalMs = 3_600_000;
  connected();
  const counts: number[] = [];
  for (let second = 0; second < 3; second++) {
    await new Promise(setImmediate);
    counts.push(reported.size);
    clock.advance(1000);
  }
  reporter.close();
  return counts;
}

test('region reporter: reports all leaders at once in a small cluster, and over several seconds in a large one', async () => {
  assert.deepEqual(await reportsBySecond(2), [100, 100, 100]);
  assert.deepEqual(await reportsBySecond(1500), [40, 80, 100]);
});

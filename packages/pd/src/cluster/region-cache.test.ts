import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { ManualClock, MemoryDisk } from '@tessera/env/memory';
import * as pdpb from '@tessera/proto/pdpb';
import { ModelRegions } from '../testing/model-regions.ts';
import { FLOW_SYNC_REGIONS_MAX, RegionCache } from './region-cache.ts';
import { Regions } from './regions.ts';

test('region cache: a large cluster syncs new leaders to the other members, but not traffic alone', async () => {
  const ports = { disk: new MemoryDisk(), clock: new ManualClock(), log: silentLogger };
  const cache = await RegionCache.open({ ...ports, directory: 'd', old: new Map() });
  const regions = new Regions(cache);
  const model = new ModelRegions(FLOW_SYNC_REGIONS_MAX + 1, () => [1, 2, 3]);
  const isSynced = (index: number, bytesWritten: number): boolean => {
    const before = cache.history.next;
    const heartbeat = { ...model.heartbeatOf(model.all[index] ?? assert.fail()), bytesWritten };
    regions.heartbeat(pdpb.RegionHeartbeatRequest.decode(pdpb.RegionHeartbeatRequest.encode(heartbeat)));
    return cache.history.next > before;
  };
  for (let i = 0; i < FLOW_SYNC_REGIONS_MAX; i++) isSynced(i, 0);
  assert.deepEqual([isSynced(0, 5000), isSynced(0, 5001)], [true, false]);
  assert.deepEqual([isSynced(FLOW_SYNC_REGIONS_MAX, 0), isSynced(0, 9000)], [true, false]);
  model.failOver(new Set([1]));
  assert.equal(isSynced(0, 9000), true);
});

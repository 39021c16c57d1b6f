import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { ManualClock, MemoryDisk } from '@tessera/env/memory';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { ModelRegions } from '../testing/model-regions.ts';
import { FLOW_SYNC_REGIONS_MAX, RegionCache } from './region-cache.ts';
import { regionFromMeta } from './region-info.ts';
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

test('region cache: a region that has replaced a newer epoch after a recovery is still there after a restart', async () => {
  const options = {
    disk: new MemoryDisk(),
    clock: new ManualClock(),
    log: silentLogger,
    directory: 'd',
    old: new Map(),
  };
  const cache = await RegionCache.open(options);
  const record = async (id: number, start: string, end: string, version: number): Promise<void> => {
    const peers = [{ id: 10 * id, storeId: 1 }];
    const meta = { id, startKey: utf8(start), endKey: utf8(end), regionEpoch: { version, confVer: 1 }, peers };
    cache.copy(regionFromMeta(cache.own(metapb.Region.decode(metapb.Region.encode(meta)))));
    await cache.flush();
  };
  await record(2, '', 'm', 6);
  await record(1, 'm', '', 6);
  await record(1, '', '', 5);
  await cache.close();
  const { tree } = await RegionCache.open(options);
  assert.deepEqual(
    Array.from(tree.scan(''), ({ meta, startKey }) => [meta.id, startKey]),
    [[1, '']],
  );
});

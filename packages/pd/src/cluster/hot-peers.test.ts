import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as pdpb from '@tessera/proto/pdpb';
import { ownRegion } from '../testing/own-region.ts';
import { isHotRegion } from './hot-peers.ts';
import { type RegionStats, regionFromMeta } from './region-info.ts';

const META = ownRegion({
  id: 7,
  peers: [
    { id: 1, storeId: 1 },
    { id: 2, storeId: 2 },
  ],
});
const QUIET = regionFromMeta(META);

function regionWith(stats: Partial<RegionStats>) {
  return { ...QUIET, stats: { ...QUIET.stats, seconds: 60, ...stats } };
}

test('hot: a region is hot by the read and write rates that its leader reports', () => {
  const hot = (stats: Partial<RegionStats>) => isHotRegion(regionWith(stats), () => undefined);
  assert.equal(hot({}), false);
  assert.equal(hot({ writtenBytes: 60 * 1024 - 1, writtenKeys: 60 * 31, writeQueries: 60 * 31 }), false);
  assert.equal(hot({ writtenBytes: 60 * 1024 }), true);
  assert.equal(hot({ writeQueries: 60 * 32 }), true);
  assert.equal(hot({ readBytes: 60 * 8191, readKeys: 60 * 127 }), false);
  assert.equal(hot({ readKeys: 60 * 128 }), true);
  assert.equal(hot({ writtenBytes: 1e9, seconds: 0 }), false, 'before the first report');
});

test('hot: a region is hot by the reads that the store of a follower reports', () => {
  const stats = (regionId: number, get: number) =>
    pdpb.StoreStats.decode(
      pdpb.StoreStats.encode({
        peerStats: [{ regionId, queryStats: { get } }],
        interval: { startTimestamp: 10, endTimestamp: 20 },
      }),
    );
  const by = (storeId: number, regionId: number, get: number) =>
    isHotRegion(QUIET, (id) => (id === storeId ? stats(regionId, get) : undefined));
  assert.equal(by(2, 7, 1280), true);
  assert.equal(by(2, 7, 1279), false);
  assert.equal(by(2, 8, 1280), false, 'another region');
  assert.equal(by(3, 7, 1280), false, 'a store that has no peer any more');
});

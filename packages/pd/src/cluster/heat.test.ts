import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as metapb from '@tessera/proto/metapb';
import * as fc from 'fast-check';
import { Heat } from './heat.ts';
import { NO_STATS, type RegionInfo, regionFromMeta } from './region-info.ts';
import { RegionTree } from './region-tree.ts';

const STORES = [1, 2, 3, 4, 5];

const report = fc.record({
  id: fc.integer({ min: 1, max: 3 }),
  stores: fc.shuffledSubarray(STORES, { minLength: 2, maxLength: 4 }),
  writtenBytes: fc.constantFrom(0, 60 << 20, 600 << 20),
  seconds: fc.constantFrom(0, 60, 60),
});

test('heat: write load counts only for the current peers of a region, and once for its leader', async () => {
  await fc.assert(
    fc.property(fc.array(report, { maxLength: 30 }), (reports) => {
      const heat = new Heat(new RegionTree());
      const regions = new Map<number, RegionInfo>();
      for (const { id, stores, ...stats } of reports) {
        const peers = stores.map((storeId) => ({ id: 10 * id + storeId, storeId }));
        const meta = metapb.Region.decode(metapb.Region.encode({ id, peers }));
        const region = { ...regionFromMeta(meta, peers[0]?.id), stats: { ...NO_STATS, ...stats } };
        heat.regionReported(regions.get(id), region);
        regions.set(id, region);
      }
      for (const store of STORES) {
        let ledBytes = 0;
        for (const { regionId, flow } of heat.peersOf('write', store)) {
          const { meta, leader } = regions.get(regionId) ?? assert.fail();
          assert.ok(meta.peers.some(({ storeId }) => storeId === store));
          if (leader?.storeId === store) ledBytes += flow.bytes;
        }
        assert.ok(Math.abs(heat.ledWrites(store).bytes - ledBytes) < 1);
      }
    }),
  );
});

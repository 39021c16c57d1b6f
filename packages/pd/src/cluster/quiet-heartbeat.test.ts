import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, silentLogger } from '@tessera/base';
import { ManualClock, MemoryDisk } from '@tessera/env/memory';
import * as pdpb from '@tessera/proto/pdpb';
import * as fc from 'fast-check';
import { QuietHeartbeat } from './quiet-heartbeat.ts';
import { RegionCache } from './region-cache.ts';
import { Regions } from './regions.ts';

const open = async (): Promise<Regions> => {
  const ports = { disk: new MemoryDisk(), clock: new ManualClock(), log: silentLogger };
  return new Regions(await RegionCache.open({ ...ports, directory: 'd', old: new Map() }));
};

const few = fc.nat(1);
const amount = fc.constantFrom(0, 1, 999, 5 << 20, 2 ** 40);
const heartbeat: fc.Arbitrary<pdpb.RegionHeartbeatRequestInit> = fc
  .record({
    version: few,
    confVer: few,
    peers: fc.constantFrom([1, 2, 3], [1, 2], [1, 2, 4]),
    role: fc.constantFrom(0, 0, 0, 1),
    isWitness: fc.constantFrom(false, false, true),
    isInFlashback: fc.constantFrom(false, false, false, true),
    leader: fc.constantFrom(1, 1, 2),
    term: fc.constantFrom(5, 5, 6),
    pending: fc.constantFrom(false, false, true),
    down: fc.constantFrom(false, false, true),
    numbers: fc.array(amount, { minLength: 10, maxLength: 10 }),
    seconds: fc.constantFrom(undefined, 0, 60),
    hasQueries: fc.boolean(),
  })
  .map(({ peers, role, leader, numbers: n, ...said }) => ({
    header: { clusterId: 7n, senderId: 3n },
    region: {
      id: 9,
      startKey: fromLatin1('a'),
      endKey: fromLatin1('b'),
      regionEpoch: { version: said.version, confVer: said.confVer },
      peers: peers.map((storeId) => ({
        id: 10 + storeId,
        storeId,
        ...(storeId === 3 && { role, isWitness: said.isWitness }),
      })),
      isInFlashback: said.isInFlashback,
    },
    leader: { id: 10 + leader, storeId: leader },
    term: said.term,
    pendingPeers: said.pending ? [{ id: 12, storeId: 2 }] : [],
    downPeers: said.down ? [{ peer: { id: 12, storeId: 2 }, downSeconds: 9 }] : [],
    bytesWritten: n[0],
    bytesRead: n[1],
    keysWritten: n[2],
    keysRead: n[3],
    approximateSize: n[4],
    approximateKeys: n[5],
    approximateKvSize: n[6],
    cpuUsage: n[7],
    ...(said.seconds !== undefined && { interval: { startTimestamp: 1000, endTimestamp: 1000 + said.seconds } }),
    ...(said.hasQueries && { queryStats: { get: n[8], put: n[9] } }),
  }));

test('quiet heartbeats: the fast path gives the same state as full decoding', async () => {
  let quiet = 0;
  await fc.assert(
    fc.property(fc.array(heartbeat, { minLength: 2, maxLength: 12 }), async (heartbeats) => {
      const [short, long] = [await open(), await open()];
      const reader = new QuietHeartbeat((id) => short.tree.byId(id));
      for (const [i, said] of heartbeats.flatMap((one) => [one, one, one]).entries()) {
        // The third heartbeat is the first that a new PD leader receives.
        if (i % 3 === 2) for (const { tree } of [short, long]) tree.forgetReports();
        const bytes = pdpb.RegionHeartbeatRequest.encode(said);
        const known = reader.read(bytes);
        const refused = long.heartbeat(pdpb.RegionHeartbeatRequest.decode(bytes));
        if (known === undefined) {
          assert.deepEqual(short.heartbeat(pdpb.RegionHeartbeatRequest.decode(bytes)), refused);
        } else {
          quiet++;
          assert.equal(refused, undefined);
          assert.deepEqual([reader.clusterId, reader.leaderStore], [7n, said.leader?.storeId]);
          short.quiet(known, reader);
        }
        assert.deepEqual(short.tree.byId(9), long.tree.byId(9));
        assert.equal(short.tree.reported, long.tree.reported);
        for (const store of [1, 2, 3, 4])
          assert.deepEqual(short.tree.byStore.loadOf(store), long.tree.byStore.loadOf(store));
      }
    }),
    { numRuns: 200 },
  );
  assert.ok(quiet > 50, `${quiet} were quiet`);
});

test('quiet heartbeats: a truncated message is rejected or left to the decoder', async () => {
  const regions = await open();
  const [said] = await fc.sample(heartbeat, { numRuns: 1, seed: 1 });
  const bytes = pdpb.RegionHeartbeatRequest.encode({ ...said, downPeers: [], pendingPeers: [] });
  regions.heartbeat(pdpb.RegionHeartbeatRequest.decode(bytes));
  const reader = new QuietHeartbeat((id) => regions.tree.byId(id));
  for (let end = 0; end < bytes.length; end++) {
    const cut = bytes.subarray(0, end);
    const outcome = (read: () => unknown): string => {
      try {
        return read() === undefined ? 'left' : 'read';
      } catch (error) {
        return String(error);
      }
    };
    const decoded = outcome(() => pdpb.RegionHeartbeatRequest.decode(cut));
    if (decoded !== 'read')
      assert.notEqual(
        outcome(() => reader.read(cut)),
        'read',
      );
  }
});

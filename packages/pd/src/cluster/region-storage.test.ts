import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, silentLogger } from '@tessera/base';
import { ManualClock, MemoryDisk } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import * as metapb from '@tessera/proto/metapb';
import { RegionCache } from './region-cache.ts';
import { regionFromMeta } from './region-info.ts';

const { tasks } = createNodeEnv({ log: silentLogger });

function open(disk: MemoryDisk, clock = new ManualClock()): Promise<RegionCache> {
  return RegionCache.open({ disk, clock, log: silentLogger, directory: 'd/region-meta', old: new Map() });
}

function put(cache: RegionCache, id: number, start: number, end: number, version: number): void {
  const key = (at: number): Uint8Array => (at === 0 ? new Uint8Array(0) : fromLatin1(String(at).padStart(6, '0')));
  const meta = {
    id,
    startKey: key(start),
    endKey: key(end),
    regionEpoch: { version, confVer: 1 },
    peers: [{ id: -id + 9e9, storeId: 1 }],
  };
  cache.put(regionFromMeta(cache.own(metapb.Region.decode(metapb.Region.encode(meta)))));
}

const shown = (cache: RegionCache): unknown =>
  [...cache.tree.scan('')].map(({ meta, startKey, endKey }) => [meta.id, startKey, endKey, meta.regionEpoch?.version]);

test('region storage: the latest state survives a restart, also after a rewrite', async () => {
  // Windows cannot replace a file that is still open.
  const disk = new MemoryDisk({ windows: true });
  const clock = new ManualClock();
  let cache = await open(disk, clock);
  for (let i = 0; i < 2000; i++) put(cache, i + 1, i, i === 1999 ? 0 : i + 1, 1);
  let sizeBytes = 0;
  let shrunk = 0;
  for (let version = 2; version < 20; version++) {
    for (let i = 0; i < 2000; i++) put(cache, i + 1, i, i === 1999 ? 0 : i + 1, version);
    clock.advance(1000);
    // Wait until the change is written.
    assert.ok(await cache.flush());
    const now = (await disk.stat('d/region-meta/regions'))?.sizeBytes ?? 0;
    if (now < sizeBytes) shrunk++;
    sizeBytes = now;
  }
  assert.ok(shrunk > 0);
  put(cache, 7000, 5, 900, 30);
  cache.remove(1500);
  cache.history.lead(3);
  const [known, next] = [shown(cache), cache.history.next];
  await cache.close();
  cache = await open(disk);
  assert.deepEqual(shown(cache), known);
  assert.equal(cache.tree.size, 2000 - 895 + 1 - 1);
  assert.ok(cache.history.next <= next);
  await cache.close();
});

test('region storage: a truncated or corrupt file yields its valid prefix and is then repaired', async () => {
  const whole = new MemoryDisk();
  const cache = await open(whole);
  for (let round = 1; round <= 4; round++) {
    put(cache, round, 10 * round, 10 * round + 10, 1);
    await cache.flush();
  }
  await cache.close();
  const content = Buffer.from(await whole.readFile('d/region-meta/regions'));
  for (let at = 0; at < content.length; at++) {
    for (const bytes of [content.subarray(0, at), Buffer.from(content)]) {
      if (bytes.length > at) bytes[at] = (bytes[at] as number) ^ 0x10;
      const disk = new MemoryDisk();
      await disk.makeDirectory('d/region-meta');
      const file = await disk.open('d/region-meta/regions', 'create');
      await file.write(bytes, 0);
      await file.close();
      const left = await open(disk);
      const ids = [...left.tree.scan('')].map(({ meta }) => meta.id);
      assert.deepEqual(ids, [1, 2, 3, 4].slice(0, ids.length));
      put(left, 5, 90, 99, 1);
      await left.close();
      const again = await open(disk);
      assert.deepEqual(
        [...again.tree.scan('')].map(({ meta }) => meta.id),
        [...ids, 5],
      );
      await again.close();
    }
  }
});

test('region storage: a write to a full disk is retried and blocks nothing', async () => {
  const quota = { totalBytes: 1 << 20 };
  const disk = new MemoryDisk({ quota });
  const clock = new ManualClock();
  const cache = await open(disk, clock);
  put(cache, 1, 0, 10, 1);
  assert.ok(await cache.flush());
  quota.totalBytes -= (await disk.space('/')).freeBytes;
  for (let i = 1; i < 100; i++) put(cache, i + 1, 10 * i, 10 * i + 10, 1);
  assert.equal(await cache.flush(), false);
  quota.totalBytes += 1 << 20;
  clock.advance(20_000);
  for (let iteration = 0; iteration < 50; iteration++) await new Promise<void>((resolve) => tasks.defer(resolve));
  const again = await open(disk.afterCrash());
  assert.equal(again.tree.size, 100);
  await again.close();
  await cache.close();
});

test('region storage: peers of every role and the leader survive a restart', async () => {
  const disk = new MemoryDisk();
  let cache = await open(disk);
  const peers: metapb.PeerInit[] = [
    { id: 11, storeId: 1 },
    { id: 12, storeId: 2, role: metapb.PeerRole.IncomingVoter },
    { id: 13, storeId: 3, role: metapb.PeerRole.Learner, isWitness: true },
    { id: 14, storeId: 4, isWitness: true },
  ];
  const meta = metapb.Region.decode(metapb.Region.encode({ id: 1, regionEpoch: { version: 1, confVer: 4 }, peers }));
  cache.put(regionFromMeta(cache.own(meta), 12));
  await cache.close();
  cache = await open(disk);
  const region = cache.tree.byId(1);
  const reported = region?.meta.peers.map(({ id, storeId, role, isWitness }) => ({ id, storeId, role, isWitness }));
  assert.deepEqual(
    reported,
    peers.map((peer) => ({ role: metapb.PeerRole.Voter, isWitness: false, ...peer })),
  );
  assert.equal(region?.leader?.id, 12);
  await cache.close();
});

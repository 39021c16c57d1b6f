import assert from 'node:assert/strict';
import { test } from 'node:test';
import { equalBytes, fromUtf8, must, Prng, utf8 } from '@tessera/base';
import { type DiskQuota, ManualClock, MemoryDisk } from '@tessera/env/memory';
import type { GrpcClient } from '@tessera/grpc';
import type * as errorpb from '@tessera/proto/errorpb';
import { DiskFullOpt } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Store } from '../../store-api.ts';
import { lsmOnly, TestCluster } from '../../testing/test-cluster.ts';

const MIB = 1 << 20;
const SMALL_FILES = {
  'raft-engine.target-file-size': MIB,
  'rocksdb.defaultcf.write-buffer-size': MIB,
  'raftstore.raft-log-gc-threshold': 1,
};
const VALUE_BYTES = 256 * 1024;
const nameOf = (i: number): Uint8Array => utf8(`key/${String(i).padStart(6, '0')}`);
const bytesOf = (i: number): Uint8Array => new Prng(i).fill(new Uint8Array(VALUE_BYTES));

class SmallDisk {
  readonly quota: DiskQuota = { totalBytes: 16 * MIB };
  readonly cluster: TestCluster;
  /** Uses the most recently started store. */
  #client: GrpcClient | undefined;

  constructor() {
    const clock = new ManualClock();
    this.cluster = new TestCluster({ clock, disk: new MemoryDisk({ clock, quota: this.quota }) });
  }

  async start(): Promise<Store> {
    const store = await this.cluster.startStore(SMALL_FILES);
    this.#client = this.cluster.client();
    return store;
  }

  get client(): GrpcClient {
    return must(this.#client, 'a client of the store');
  }

  async usedBytes(): Promise<number> {
    return this.quota.totalBytes - (await this.cluster.env.disk.space('/')).freeBytes;
  }

  async ask(i: number, diskFullOpt: DiskFullOpt): Promise<errorpb.Error | undefined> {
    const request = { context: this.cluster.context({ diskFullOpt }), key: nameOf(i), value: bytesOf(i) };
    return (await this.client.unary(Tikv.RawPut, request)).regionError;
  }

  put(i: number): Promise<errorpb.Error | undefined> {
    return this.cluster.withTime(this.ask(i, DiskFullOpt.NotAllowedOnFull));
  }

  /** Puts keys until one is rejected, and returns their number. */
  async fill(from = 0): Promise<{ count: number; error: errorpb.Error }> {
    for (let i = from; i < 10_000; i++) {
      const error = await this.put(i);
      if (error !== undefined) return { count: i, error };
      this.cluster.env.clock.advance(100);
    }
    return assert.fail('the disk does not fill up');
  }

  async load(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      assert.equal(await this.put(i), undefined, `key ${i}`);
      this.cluster.env.clock.advance(100);
    }
  }

  async expectAll(count: number): Promise<void> {
    const context = this.cluster.context();
    for (let i = 0; i < count; i++) {
      const { value, regionError, error } = await this.cluster.withTime(
        this.client.unary(Tikv.RawGet, { context, key: nameOf(i) }),
      );
      // This avoids computing a diff of large values if they differ.
      assert.deepEqual([regionError?.message, error, equalBytes(value, bytesOf(i))], [undefined, '', true], `key ${i}`);
    }
  }
}

async function withDisk(body: (disk: SmallDisk) => Promise<void>): Promise<void> {
  const disk = new SmallDisk();
  try {
    await disk.cluster.startPd();
    await body(disk);
  } finally {
    await disk.cluster.close();
  }
}

test(
  'full disk: writes are rejected while reads continue, PD is notified, and free space allows writes again',
  lsmOnly(),
  () =>
    withDisk(async (disk) => {
      const { cluster, quota } = disk;
      const store = await disk.start();
      const { count, error } = await disk.fill();
      assert.ok(count > 10, `${count} fit`);
      assert.deepEqual(error.diskFull?.storeId, [store.id]);
      await disk.expectAll(count);
      await cluster.advance(10_000);
      const { stats } = cluster.pd.stores.get(store.id) ?? assert.fail();
      assert.equal(stats?.capacity, quota.totalBytes);
      assert.ok((stats?.available ?? quota.totalBytes) < quota.totalBytes / 4);
      const { body } = await cluster.env.network.request(`http://${store.statusAddress}/metrics`);
      assert.match(fromUtf8(body), /^tessera_disk_usage 2$/m);
      assert.match(fromUtf8(body), /^tessera_disk_full_writes_refused_total [1-9]/m);

      quota.totalBytes *= 4;
      await cluster.advance(2000);
      assert.equal(await disk.put(count), undefined);
      await disk.expectAll(count + 1);
    }),
);

test('full disk: a burst of writes between two disk checks also stops at the reserve', lsmOnly(), () =>
  withDisk(async (disk) => {
    const store = await disk.start();
    await disk.cluster.advance(2000);
    let answered = 0;
    let refused = 0;
    const ask = async (i: number): Promise<void> => {
      const error = await disk.ask(i, DiskFullOpt.NotAllowedOnFull);
      if (error !== undefined) assert.deepEqual([++refused, error.diskFull?.storeId], [refused, [store.id]]);
      answered++;
    };
    // The clock does not advance during this loop.
    for (let i = 0; i < 64; i++) {
      void ask(i);
      while (answered <= i) await undefined;
    }
    assert.ok(refused > 0 && refused < 50, `${refused} were refused`);
    assert.ok((await disk.cluster.env.disk.space('/')).freeBytes > MIB);
  }),
);

test('full disk: deleting a range reclaims its space', lsmOnly(), () =>
  withDisk(async (disk) => {
    const { cluster } = disk;
    await disk.start();
    const { count } = await disk.fill();
    const range = { startKey: nameOf(0), endKey: nameOf(count - 2) };
    const request = { context: cluster.context(), ...range };
    const deleted = await cluster.withTime(disk.client.unary(Tikv.RawDeleteRange, request));
    assert.deepEqual([deleted.regionError, deleted.error], [undefined, '']);
    await cluster.advance(30_000);
    const { count: more } = await disk.fill(count);
    assert.ok(more - count > count / 2, `${count} fit at first, ${more - count} after the deletion`);
  }),
);

test('full disk: deleting individual keys reclaims their space', lsmOnly(), () =>
  withDisk(async (disk) => {
    const { cluster } = disk;
    await disk.start();
    const { count } = await disk.fill();
    for (let i = 0; i < count; i++) {
      const request = { context: cluster.context(), key: nameOf(i) };
      const { regionError } = await cluster.withTime(disk.client.unary(Tikv.RawDelete, request));
      assert.equal(regionError, undefined);
    }
    await cluster.advance(30_000);
    const { count: more } = await disk.fill(count);
    assert.ok(more - count > count / 2, `${count} fit at first, ${more - count} after the deletions`);
  }),
);

/** Another process fills the disk, and writes arrive that may use the reserve. Returns their pending responses. */
async function overfill(
  disk: SmallDisk,
  from: number,
): Promise<{ readonly answers: readonly Promise<errorpb.Error | undefined>[] }> {
  const { cluster, quota } = disk;
  quota.totalBytes = await disk.usedBytes();
  const answers = Array.from({ length: 12 }, (_, i) => disk.ask(from + i, DiskFullOpt.AllowedOnAlreadyFull));
  for (const answer of answers) answer.catch(() => {});
  await cluster.advance(5000);
  assert.ok(
    cluster.log.lines.some((line) => line.startsWith('ERROR raft log: writes are waiting for free disk space')),
  );
  assert.ok(cluster.log.lines.some((line) => line.startsWith('WARN the disk is full: released part')));
  return { answers };
}

test('full disk: writes wait for free space while reads continue', lsmOnly(), () =>
  withDisk(async (disk) => {
    const { cluster, quota } = disk;
    await disk.start();
    await disk.load(20);
    await cluster.advance(20_000);
    const { answers } = await overfill(disk, 20);
    await disk.expectAll(20);
    quota.totalBytes += 16 * MIB;
    assert.deepEqual(
      await cluster.withTime(Promise.all(answers)),
      answers.map(() => undefined),
    );
    await disk.expectAll(20 + answers.length);
  }),
);

test('full disk: the placeholder stays once there is free space again, although a flush has failed', lsmOnly(), () =>
  withDisk(async (disk) => {
    const { cluster, quota } = disk;
    const count = (start: string): number => cluster.log.lines.filter((line) => line.startsWith(start)).length;
    await disk.start();
    await disk.load(2);
    quota.totalBytes = MIB;
    await cluster.advance(2000);
    assert.ok(count('WARN failed to reclaim disk space') > 0);
    const releases = count('WARN the disk is full: released part');
    quota.totalBytes = 64 * MIB;
    await cluster.advance(5000);
    assert.equal(count('WARN the disk is full: released part'), releases);
  }),
);

test('full disk: a store restarts with all acknowledged writes, and deletions free space', lsmOnly(), () =>
  withDisk(async (disk) => {
    const { cluster, quota } = disk;
    let store = await disk.start();
    await disk.load(20);
    await cluster.advance(20_000);
    await overfill(disk, 20);
    await cluster.withTime(store.close(), 1000);

    quota.totalBytes = await disk.usedBytes();
    store = await disk.start();
    // The peer is elected again.
    await cluster.advance(3000);
    await disk.expectAll(20);
    assert.deepEqual((await disk.put(50))?.diskFull?.storeId, [store.id]);
    const range = { startKey: nameOf(0), endKey: nameOf(19) };
    const request = { context: cluster.context(), ...range };
    assert.equal((await cluster.withTime(disk.client.unary(Tikv.RawDeleteRange, request))).regionError, undefined);
    await cluster.advance(30_000);
    assert.equal(await disk.put(50), undefined);
  }),
);

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { type Disk, type DiskFile, DiskLayer, type OpenMode, sleep } from '@tessera/env';
import { ManualClock, MemoryDisk } from '@tessera/env/memory';
import type { GrpcClient } from '@tessera/grpc';
import { Deadlock } from '@tessera/proto/deadlock';
import * as health from '@tessera/proto/grpc.health.v1';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Store } from './store-api.ts';
import { lsmOnly, settle, TestBatch, TestCluster } from './testing/test-cluster.ts';

const GRACE_MS = 10_000;
const CHANGES = { 'server.graceful-shutdown-timeout': GRACE_MS, 'raft-engine.target-file-size': 1 << 20 };
const RECEIVER = { message: (): void => {}, end: (): void => {} };

/** Measures how long the store takes to stop, on the cluster's virtual clock. */
async function stopMs(cluster: TestCluster, store: Store): Promise<number> {
  const { clock } = cluster.env;
  const startMs = clock.monotonicMs();
  await cluster.withTime(store.close());
  return clock.monotonicMs() - startMs;
}

const OPEN: readonly (readonly [string, (client: GrpcClient) => void])[] = [
  ['an idle client', (client) => void new TestBatch(client)],
  ['a watcher of its health', (client) => client.stream(health.Health.Watch, RECEIVER).send({ service: '' })],
  ['a store that sends raft messages', (client) => client.stream(Tikv.BatchRaft, RECEIVER).send({ msgs: [] })],
  ['a store that reports its wait-for edges', (client) => void client.stream(Deadlock.Detect, RECEIVER)],
  ['a store in the middle of a snapshot', (client) => void client.stream(Tikv.Snapshot, RECEIVER)],
];

for (const [who, open] of OPEN) {
  test(`stop: is not delayed by ${who}`, async () => {
    const cluster = new TestCluster();
    await cluster.startPd();
    const store = await cluster.startStore(CHANGES);
    open(cluster.client());
    await settle();
    assert.ok((await stopMs(cluster, store)) <= 1000);
    await cluster.close();
  });
}

test('stop: pending calls get part of the timeout, and the whole shutdown fits within it', async () => {
  const cluster = new TestCluster();
  await cluster.startPd();
  const store = await cluster.startStore(CHANGES);
  const batch = new TestBatch(cluster.client());
  await batch.send([{ kind: 'empty', value: { testId: 1n, delayTime: 1e6 } }]);
  const tookMs = await stopMs(cluster, store);
  assert.ok(tookMs > GRACE_MS / 2 && tookMs <= GRACE_MS, `${tookMs} ms`);
  await cluster.close();
});

/** A disk that delays each write and sync once the test enables the delay. */
class SlowDisk extends DiskLayer {
  operationMs = 0;
  readonly #clock: ManualClock;

  constructor(below: Disk, clock: ManualClock) {
    super(below);
    this.#clock = clock;
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.below.open(path, mode);
    const wait = async (): Promise<void> => {
      if (this.operationMs > 0) await sleep(this.#clock, this.operationMs);
    };
    return {
      path,
      read: (target, position) => file.read(target, position),
      write: async (bytes, position) => {
        await wait();
        await file.write(bytes, position);
      },
      sync: async () => {
        await wait();
        await file.sync();
      },
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      sizeBytes: () => file.sizeBytes(),
      close: () => file.close(),
    };
  }
}

test('stop: a flush that times out on a slow disk is left to the next startup', lsmOnly(), async () => {
  const clock = new ManualClock();
  const disk = new SlowDisk(new MemoryDisk({ clock }), clock);
  const cluster = new TestCluster({ clock, disk: disk as unknown as MemoryDisk });
  await cluster.startPd();
  const first = await cluster.startStore(CHANGES);
  const context = cluster.context();
  for (let i = 0; i < 20; i++) {
    const value = new Uint8Array(200_000).map((_, at) => (at * (i + 7)) % 251);
    await cluster.client().unary(Tikv.RawPut, { context, key: utf8(`k${i}`), value });
  }
  const batch = new TestBatch(cluster.client());
  await batch.send([{ kind: 'empty', value: { testId: 1n, delayTime: 1e6 } }]);
  disk.operationMs = 200;
  const tookMs = await stopMs(cluster, first);
  assert.ok(tookMs <= GRACE_MS, `${tookMs} ms`);
  disk.operationMs = 0;
  await cluster.startStore(CHANGES);
  const { value } = await cluster.client().unary(Tikv.RawGet, { context, key: utf8('k19') });
  assert.equal(value.length, 200_000);
  await cluster.close();
});

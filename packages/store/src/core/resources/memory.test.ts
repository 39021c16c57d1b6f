import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import type { Memory, MemoryShare } from '@tessera/env';
import { Tikv } from '@tessera/proto/tikvpb';
import { ConfigError } from '../../config/config.ts';
import type { StoreConfig } from '../../config/items.ts';
import type { Store } from '../../store-api.ts';
import { TestCluster } from '../../testing/test-cluster.ts';

const MIB = 1024 * 1024;

class FakeMemory implements Memory {
  readonly totalBytes = 1024 * MIB;
  used = 200 * MIB;
  collections = 0;

  usedBytes(): number {
    return this.used;
  }

  collect(): void {
    this.collections++;
  }
}

const shareOf = (store: Store, name: string): MemoryShare =>
  must(
    store.memory.shares.find((share) => share.name === name),
    name,
  );

async function open(
  memory: FakeMemory,
  changes: Partial<StoreConfig>,
): Promise<{ cluster: TestCluster; store: Store }> {
  const cluster = new TestCluster({ memory });
  await cluster.startPd();
  return { cluster, store: await cluster.startStore(changes) };
}

test('memory: above the mark, the store collects garbage and still serves large writes, one after another', async () => {
  const memory = new FakeMemory();
  const { cluster, store } = await open(memory, { 'memory-usage-limit': 512 * MIB });
  memory.used = 900 * MIB;
  await cluster.advance(1000);
  assert.ok(cluster.log.lines.some((line) => /WARN memory usage is above the high-water mark/.test(line)));
  assert.ok(memory.collections >= 1);
  const client = cluster.client();
  const large = shareOf(store, 'large requests');
  let mostBytes = 0;
  const puts = Array.from({ length: 8 }, async (_, i) => {
    const request = { context: cluster.context(), key: utf8(`k${i}`), value: new Uint8Array(MIB).fill(i) };
    const { regionError } = await client.unary(Tikv.RawPut, request);
    mostBytes = Math.max(mostBytes, large.usedBytes);
    return regionError;
  });
  assert.deepEqual(await cluster.withTime(Promise.all(puts)), Array(8).fill(undefined));
  assert.ok(large.waits >= 7 && mostBytes < 5 * MIB, `${large.waits} waited, and ${mostBytes} bytes were held`);
  await cluster.close();
});

test('memory: writes continue above the mark once the entry cache has been evicted', async () => {
  const memory = new FakeMemory();
  const { cluster, store } = await open(memory, {
    'memory-usage-limit': 512 * MIB,
    'raftstore.evict-cache-on-memory-ratio': 0,
  });
  const client = cluster.client();
  for (let i = 0; i < 80; i++) {
    // Eviction begins a little below the mark.
    memory.used = (i < 60 ? 440 : 500) * MIB;
    const call = client.unary(Tikv.RawPut, { context: cluster.context(), key: utf8(`k${i}`), value: utf8('v') });
    // An entry is cached only until it is applied, so each write meets the guard at another stage.
    for (let step = 0; step < i; step++) await undefined;
    cluster.env.clock.advance(200);
    assert.equal((await cluster.withTime(call)).regionError, undefined);
  }
  const { body } = await cluster.withTime(cluster.env.network.request(`http://${store.statusAddress}/metrics`));
  assert.match(fromUtf8(body), /^tikv_raft_entries_evict_bytes [1-9]/m);
  await cluster.close();
});

test('memory: a limit that is too small is rejected at startup with a one-line error', async () => {
  const memory = new FakeMemory();
  await assert.rejects(
    open(memory, { 'memory-usage-limit': 512 * MIB, 'storage.block-cache.capacity': 400 * MIB }),
    (error) => error instanceof ConfigError && /^memory-usage-limit: 512MiB is less than the /.test(error.message),
  );
  const cluster = new TestCluster({ memory });
  await cluster.startPd();
  await cluster.startStore({ 'storage.block-cache.capacity': 900 * MIB });
  assert.ok(cluster.log.lines.some((line) => /WARN memory-usage-limit: 768MiB is less than/.test(line)));
  await cluster.close();
});

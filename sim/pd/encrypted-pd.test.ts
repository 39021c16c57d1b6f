import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { defaultPdConfig, type PdConfig } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { KV } from '@tessera/proto/etcdserverpb';
import { Scheduler } from '../world/scheduler.ts';
import { SimDisk } from '../world/sim-disk.ts';

const ENCRYPTED: Partial<PdConfig> = {
  'security.encryption.data-encryption-method': 'aes256-ctr',
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': '/master.key',
};

/** Starts PD, calls `work`, and stops PD. */
async function withPd(
  disk: SimDisk,
  changes: Partial<PdConfig>,
  work: (client: GrpcClient) => Promise<unknown>,
): Promise<void> {
  const env = { ...createMemoryEnv({ log: silentLogger }), disk };
  const pd = await createPd(
    env,
    defaultPdConfig({ 'data-dir': '/pd', 'client-urls': 'http://127.0.0.1:2379', ...changes }),
  );
  const client = new GrpcClient({ ...env, host: '127.0.0.1', port: 2379 });
  try {
    await work(client);
  } finally {
    client.close();
    await pd.close();
  }
}

async function diskWithKey(): Promise<SimDisk> {
  const disk = new SimDisk();
  const file = await disk.open('/master.key', 'create');
  await file.write(utf8(`${'a'.repeat(64)}\n`), 0);
  await file.sync();
  await file.close();
  await disk.syncDirectory('/');
  return disk;
}

for (const hasData of [false, true]) {
  test(`encrypted PD: a power loss during the first start ${hasData ? 'after an unencrypted one ' : ''}loses nothing`, async () => {
    const scheduler = new Scheduler();
    for (let operations = 1, isCut = true; isCut; operations += 4) {
      const disk = await diskWithKey();
      if (hasData) await withPd(disk, {}, (client) => client.unary(KV.Put, { key: utf8('old') }));
      disk.faults.powerCutAt = disk.operations + operations;
      let acknowledged = hasData ? 1 : 0;
      const put = (client: GrpcClient) => client.unary(KV.Put, { key: utf8('new') }).then(() => acknowledged++);
      // After a power loss PD does not stop in good order, so the run is abandoned.
      const run = Promise.allSettled([withPd(disk, ENCRYPTED, put)]);
      let isDone = false;
      void run.then(() => (isDone = true));
      await scheduler.run(Number.POSITIVE_INFINITY, () => {
        scheduler.after(0, () => undefined);
        return isDone || disk.off;
      });
      assert.ok(disk.off || (await run)[0].status === 'fulfilled');
      isCut = disk.off;
      await withPd(disk.cutPower(operations), ENCRYPTED, async (client) => {
        const { count } = await client.unary(KV.Range, { key: utf8('new'), rangeEnd: utf8('older') });
        assert.ok(count >= acknowledged, `power loss after ${operations} disk operations`);
      });
    }
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { silentLogger } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import { CleanUp, type CleanUpOptions } from './clean-up.ts';
import { ImportFiles, tableFileName } from './import-files.ts';

const INTERVAL_MS = 600_000;

test('import clean-up: an old file remains while its entry is being applied, however long other regions take', async () => {
  const { clock, disk } = createMemoryEnv();
  const files = await ImportFiles.open(disk, '/import', silentLogger);
  const regionEpoch = { confVer: 1, version: 1 };
  const [quick, slow] = [1, 2].map((regionId) =>
    SSTMeta.decode(SSTMeta.encode({ uuid: new Uint8Array(16), regionId, regionEpoch, cfName: 'write' })),
  ) as [SSTMeta, SSTMeta];
  for (const meta of [quick, slow]) await (await disk.open(`/import/${tableFileName(meta)}`, 'create')).close();
  const replicas = [undefined, { lastIndex: 6, applied: 5 }, { lastIndex: 6, applied: 5 }];
  const options = {
    ...{ clock, files, log: silentLogger, buffers: { shrink() {} }, isDiskFull: () => true, flush: async () => {} },
    replicaOf: (id: number) => ({ region: { regionEpoch }, ...replicas[id] }),
  };
  const cleanUp = new CleanUp(options as unknown as CleanUpOptions, INTERVAL_MS);
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    for (let i = 0; i < 20; i++) await setImmediate();
  };
  const left = async (): Promise<number[]> => (await files.list()).map(({ meta }) => meta.regionId);
  await pass(INTERVAL_MS);
  // Both regions reach the entry that the clean-up waits for, and then the first begins to apply a later one.
  replicas[1] = { lastIndex: 7, applied: 6 };
  await files.locate(quick);
  await pass(50);
  assert.equal(files.pin([slow]), undefined);
  replicas[2] = { lastIndex: 6, applied: 6 };
  await pass(50);
  assert.deepEqual(await left(), [1]);
  replicas[1] = { lastIndex: 7, applied: 7 };
  await pass(INTERVAL_MS);
  assert.deepEqual(await left(), []);
  await cleanUp.close();
});

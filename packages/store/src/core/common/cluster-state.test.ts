import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, toHex, utf8 } from '@tessera/base';
import { EncryptedDisk, KeyRing } from '@tessera/encryption';
import { replaceFile } from '@tessera/env';
import { createMemoryEnv, MemoryDisk } from '@tessera/env/memory';
import { filesContaining } from '../../../../../tests/support/raw-files.ts';
import { ClusterState } from './cluster-state.ts';

const OF_0_6_0 =
  '{"format":1,"facts":{"address":"127.0.0.1:23386","startSeconds":1798688751,"stores":[]},"checksum":2976510001}\n';

test("cluster state: a file of release 0.6.0 opens, and keeps its facts when PD's generation is added", async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('store');
  await replaceFile(disk, 'store/cluster-state.json', utf8(OF_0_6_0));
  const pdGeneration = { clusterId: '7', generation: 2 };
  assert.ok(await (await ClusterState.open(disk, 'store', silentLogger)).update({ pdGeneration }));
  const { facts } = await ClusterState.open(disk, 'store', silentLogger);
  assert.deepEqual(facts, { ...JSON.parse(OF_0_6_0).facts, pdGeneration });
});

test('cluster state: the file is encrypted once it has the key prefix of a restore', async () => {
  const { disk, random } = createMemoryEnv();
  const keys = [{ id: 1, method: 'aes128-ctr', key: new Uint8Array(16), createdMs: 0, exposed: false }] as const;
  const encrypted = new EncryptedDisk(disk, KeyRing.from({ currentId: 1, keys }), random, silentLogger);
  await disk.makeDirectory('store');
  const state = await ClusterState.open(disk, 'store', silentLogger, encrypted);
  await state.update({ address: 'host:1' });
  assert.deepEqual((await ClusterState.open(disk, 'store', silentLogger)).facts, state.facts);
  await state.update({ historyStarts: { [toHex(utf8('tenant'))]: '7' } });
  assert.deepEqual(await filesContaining(disk, 'store', 'tenant'), []);
  assert.deepEqual((await ClusterState.open(disk, 'store', silentLogger, encrypted)).facts, state.facts);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { replaceFile } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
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

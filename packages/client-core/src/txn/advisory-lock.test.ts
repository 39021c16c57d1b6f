import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { PARTS } from '../../../../tests/support/client/internals.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { AdvisoryLock } from './advisory-lock.ts';

test('advisory lock: a crashed holder is removed after its TTL, even by a client whose waits are shorter', async () => {
  const cluster = await TestCluster.start();
  const [crashed, waiting] = [await cluster.client(), await cluster.client()];
  const lockOf = (client: typeof crashed, holdMs: number): AdvisoryLock =>
    new AdvisoryLock(client[PARTS].watching.txn, utf8('key'), holdMs, 100);
  assert.equal(await cluster.until(lockOf(crashed, 9000).granted({ timeoutMs: 1000 })), 0);
  const wait = () => cluster.until(lockOf(waiting, 1000).granted({ timeoutMs: 5000 }));
  assert.deepEqual([await wait(), await wait()], [undefined, 0]);
  await cluster.stop();
});

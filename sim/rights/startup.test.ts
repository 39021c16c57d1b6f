import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { chooseKeys } from '@tessera/client/api-version';
import { PdClient, PdError } from '@tessera/pd-client';
import { UserList } from '@tessera/proto/tesserapb';
import { SecuredCluster } from './secured-cluster.ts';

test('startup: a store waits for the list of users while PD has no leader', async (t) => {
  const { call } = PdClient.prototype;
  let failuresLeft = 2;
  t.mock.method(PdClient.prototype, 'call', function (this: PdClient, ...args: Parameters<typeof call>) {
    if (args[0].path !== UserList.Get.path || failuresLeft === 0) return call.apply(this, args);
    failuresLeft--;
    return Promise.reject(new PdError('unavailable', 'no PD leader responded in time'));
  });
  const cluster = new SecuredCluster(1);
  t.after(() => cluster.stop());
  await cluster.run(async () => {
    await cluster.start({}, ['m']);
    await cluster.client.transaction((txn) => txn.put('key', 'value'));
  });
  assert.equal(failuresLeft, 0);
});

test('startup: a user who may not read the keys of the detection stays with API V1', async (t) => {
  const cluster = new SecuredCluster(1);
  t.after(() => cluster.stop());
  await cluster.run(async () => {
    await cluster.start({ tenant: [{ role: 'write', prefix: utf8('own/') }] }, ['m']);
    assert.equal(await chooseKeys(await cluster.connectAs('tenant'), utf8('other'), {}), 'V1');
  });
});

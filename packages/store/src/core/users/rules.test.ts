/** Every RPC and route of a store has an authorization rule. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { STORE_ROUTES, storeRules } from '@tessera/access';
import { MethodTable } from '@tessera/grpc';
import { StatusServer } from '../../services/status/status-server.ts';
import { TestCluster } from '../../testing/test-cluster.ts';

test('rules: each RPC and each HTTP route has an authorization rule in packages/access', async (t) => {
  const cluster = new TestCluster();
  await cluster.startPd();
  const methods = [mock.method(MethodTable.prototype, 'unary'), mock.method(MethodTable.prototype, 'stream')];
  t.after(() => mock.restoreAll());
  await cluster.startStore();
  await cluster.close();
  const paths = methods.flatMap(({ mock: { calls } }) => calls.map(({ arguments: [method] }) => method.path));
  assert.ok(paths.length > 50);
  const rules = storeRules(true);
  assert.deepEqual(
    paths.filter((path) => !rules.has(path)),
    [],
    'add them to grpc-rules.ts',
  );
  const routes = Object.keys(new StatusServer({} as never).routes).sort();
  assert.deepEqual(routes, [...STORE_ROUTES.keys()].sort(), 'http-rules.ts has other routes');
});

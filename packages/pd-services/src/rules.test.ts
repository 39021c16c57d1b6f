/** Every RPC and route that PD serves has an authorization rule. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { PD_ROUTES, PD_RULES } from '@tessera/access';
import { MethodTable } from '@tessera/grpc';
import { Router } from '@tessera/pd';
import { Fixture } from '@tessera/pd/testing/fixture';
import { createPd } from './index.ts';

test('rules: each RPC and each HTTP route has a row in the tables of packages/access', async (t) => {
  const methods = [mock.method(MethodTable.prototype, 'unary'), mock.method(MethodTable.prototype, 'stream')];
  const routes = mock.method(Router.prototype, 'on');
  t.after(() => mock.restoreAll());
  const fixture = await Fixture.assembledBy(createPd);
  // The first request for one of the data pages registers all of them.
  for (const path of ['keys/zz', 'keys?mode=x'])
    assert.equal((await fixture.http(`/dashboard/api/${path}`)).status, 400, path);
  await fixture.close();
  const paths = methods.flatMap(({ mock: { calls } }) => calls.map(({ arguments: [method] }) => method.path));
  assert.ok(paths.length > 80);
  assert.deepEqual(
    paths.filter((path) => !PD_RULES.has(path)),
    [],
    'add them to grpc-rules.ts',
  );
  const served = new Set(routes.mock.calls.map(({ arguments: [method, path] }) => `${method} ${path}`));
  assert.deepEqual([...served].filter((route) => !PD_ROUTES.has(route)).sort(), [], 'add them to http-rules.ts');
  assert.deepEqual(
    [...PD_ROUTES.keys()].filter((route) => !served.has(route)),
    [],
    'nobody serves them any more',
  );
});

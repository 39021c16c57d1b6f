import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, fromUtf8, silentLogger, toHex, utf8 } from '@tessera/base';
import { connect } from '@tessera/client';
import { DEFINITION_PREFIX } from '@tessera/codec';
import { replaceFile } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { InProcessCluster } from '../support/in-process-cluster.ts';

const CLUSTER_TOKEN = 'f'.repeat(64);
const SECURE = { 'security.users': true, 'security.cluster-token-path': '/token' };

// Tokens are hashed on another thread, so this test runs on real time.
test('unknown table: the error names other tables only to a user who may list them', async () => {
  const env = { ...createMemoryEnv(), clock: createNodeEnv({ log: silentLogger }).clock };
  await replaceFile(env.disk, '/token', utf8(CLUSTER_TOKEN));
  await using cluster = await InProcessCluster.start({ env, stores: 1, storeConfig: SECURE, pdConfig: SECURE });
  const prefix = toHex(concatBytes(DEFINITION_PREFIX, utf8('orders')));
  const { body } = await env.network.request(`${cluster.pdUrl}/pd/api/v1/users`, {
    method: 'POST',
    headers: { authorization: `Bearer ${CLUSTER_TOKEN}` },
    body: JSON.stringify({ name: 'ann', grants: [{ role: 'read', prefix }] }),
  });
  await using ann = await connect({ pdEndpoints: [cluster.pdUrl], env, token: JSON.parse(fromUtf8(body)).token });
  await using admin = await connect({ pdEndpoints: [cluster.pdUrl], env, token: CLUSTER_TOKEN });
  await admin.table({ name: 'salaries', columns: { id: 'int' }, primaryKey: 'id' });
  const message = 'table "orders" does not exist; pass a definition to create it';
  await assert.rejects(admin.table('orders'), { message: `${message}; the tables are salaries` });
  await assert.rejects(ann.table('orders'), { name: 'InvalidArgumentError', message });
});

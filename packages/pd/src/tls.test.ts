import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fromUtf8, silentLogger } from '@tessera/base';
import type { TlsMaterial } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient, Status } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import { TestAuthority } from '../../../tests/support/certificates.ts';
import { defaultPdConfig } from './config/config.ts';
import { createPd } from './testing/create-pd.ts';
import { rejectsWith } from './testing/fixture.ts';

// The directory is removed only after the servers have stopped writing to it.
const directory = await mkdtemp(join(tmpdir(), 'tessera-pd-tls-'));
after(() => rm(directory, { recursive: true, force: true }));

test('mutual TLS: the list of common names applies to gRPC and HTTP', async (t) => {
  const authority = await TestAuthority.create();
  const own = await authority.issue('server-1');
  const stranger = await authority.issue('server-10');
  const file = (name: string): string => join(directory, name);
  for (const name of ['ca', 'cert', 'key'] as const) await writeFile(file(name), own[name] ?? '');
  const env = createNodeEnv({ log: silentLogger });
  const config = defaultPdConfig({
    'data-dir': file('pd'),
    'client-urls': 'https://127.0.0.1:0',
    'security.cacert-path': file('ca'),
    'security.cert-path': file('cert'),
    'security.key-path': file('key'),
    'security.cert-allowed-cn': ['server-1'],
  });
  const pd = await createPd(env, config);
  t.after(() => pd.close());

  const ask = async (material: TlsMaterial, path: string): Promise<[number, string]> => {
    const answer = await env.network.request(pd.clientUrl + path, { tls: { material: () => material } });
    return [answer.status, fromUtf8(answer.body)];
  };
  assert.equal((await ask(own, '/pd/api/v1/version'))[0], 200);
  assert.equal((await ask(own, '/dashboard/'))[0], 200);
  for (const path of ['/pd/api/v1/version', '/metrics', '/dashboard/api/overview', '/nowhere']) {
    assert.deepEqual(await ask(stranger, path), [403, 'common name server-10 is not allowed']);
  }
  await assert.rejects(ask({ ca: own.ca, cert: undefined, key: undefined }, '/ping'), { name: 'NetworkError' });

  const endpoint = { host: '127.0.0.1', port: Number(new URL(pd.clientUrl).port) };
  const members = async (material: TlsMaterial): Promise<number> => {
    const client = new GrpcClient({ ...env, ...endpoint, tls: { material: () => material } });
    try {
      return (await client.unary(pdpb.PD.GetMembers, {})).members.length;
    } finally {
      client.close();
    }
  };
  assert.equal(await members(own), 1);

  // PD presents its own certificate to the status ports that it queries for the console.
  const status = await env.network.listen({
    host: '127.0.0.1',
    port: 0,
    tls: { material: () => own, requireClientCertificate: true },
    onHttpRequest: ({ peerCommonName }) => ({ status: peerCommonName === 'server-1' ? 200 : 403, body: '[]' }),
  });
  t.after(() => status.close());
  const client = new GrpcClient({ ...env, ...endpoint, tls: { material: () => own } });
  t.after(() => client.close());
  const header = { clusterId: pd.clusterId };
  const store = { id: 1, address: '127.0.0.1:1', statusAddress: `127.0.0.1:${status.port}`, version: '8.5.0' };
  const region = { id: 2, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: 3, storeId: 1 }] };
  await client.unary(pdpb.PD.Bootstrap, { header, store, region });
  assert.deepEqual(JSON.parse((await ask(own, '/dashboard/api/slow'))[1]).sources, [{ storeId: 1, state: 'ok' }]);

  await rejectsWith(members(stranger), Status.UNAUTHENTICATED, 'common name server-10 is not allowed');
});

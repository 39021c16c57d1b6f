/**
 * The SDKs of Google and Azure request tokens from a service on loopback. Its name has two addresses: the first completes
 * its handshake only after the second has failed. `main.ts` prepares the environment.
 */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { type AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { openBackupStorage } from '@tessera/backup';
import { fromUtf8 } from '@tessera/base';
import { TestAuthority } from '../support/certificates.ts';

assert.equal(process.env['METADATA_SERVER_DETECTION'], 'none', 'run this file with "npm run suite -- cloud"');
const authority = await TestAuthority.create();
const material = await authority.issue('tokens', { altNames: [{ type: 'dns', value: 'tokens.test' }] });
const [ca = '', cert, key] = [material.ca, material.cert, material.key].map((pem) => pem && fromUtf8(pem));
setDefaultCACertificates([ca]);

/** The Authorization headers of the requests for objects. */
const authorizations: (string | undefined)[] = [];
const server = createServer({ cert, key }, (request, response) => {
  request.resume();
  response.setHeader('content-type', 'application/json');
  if (!request.headers.host?.startsWith('tokens.test')) {
    authorizations.push(request.headers.authorization);
    response.writeHead(404, { 'x-ms-error-code': 'BlobNotFound' }).end();
    return;
  }
  const endpoints = { authorization_endpoint: service, token_endpoint: `${service}/token`, jwks_uri: service };
  const impersonated = { accessToken: 'issued', expireTime: new Date(Date.now() + 3_600_000) };
  const token = { access_token: 'issued', token_type: 'Bearer', expires_in: 3600, ...impersonated };
  response.end(JSON.stringify(request.method === 'GET' ? { issuer: `${service}/adfs`, ...endpoints } : token));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
after(() => server.close().closeAllConnections());
const { port } = server.address() as AddressInfo;
const service = `https://tokens.test:${port}`;

/** A connection that leaves the choice of the address to Node.js fails here, as does one to any other host. */
function delayHandshakes(t: TestContext): void {
  const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
  t.mock.method(dns, 'lookup', (host: string, _: unknown, done: (error: null, found: unknown) => void) => {
    assert.equal(host, 'tokens.test');
    done(null, addresses);
  });
  const { connect } = Socket.prototype;
  t.mock.method(Socket.prototype, 'connect', function (this: Socket, ...args: unknown[]) {
    const { host } = args.flat()[0] as { readonly host?: string };
    if (host === '127.0.0.1') setTimeout(() => Reflect.apply(connect, this, args), 300);
    else this.destroy(new Error(`${host} is unreachable`));
    return this;
  });
}

async function assertAuthorized(url: string): Promise<void> {
  const { storage } = await openBackupStorage(url, undefined, 'none');
  assert.equal(await storage.exists('absent'), false);
  assert.deepEqual(new Set(authorizations.splice(0)), new Set(['Bearer issued']));
}

test('tokens: GCS gets its token over a slow handshake', async (t) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-cloud-'));
  const [subject, credentials] = [join(directory.path, 'subject'), join(directory.path, 'credentials.json')];
  writeFileSync(subject, 'subject');
  const account = { audience: 'audience', subject_token_type: 'urn:ietf:params:oauth:token-type:jwt' };
  const source = {
    token_url: `${service}/token`,
    service_account_impersonation_url: `${service}/a@b:generateAccessToken`,
    credential_source: { file: subject },
  };
  writeFileSync(credentials, JSON.stringify({ type: 'external_account', ...account, ...source }));
  process.env['GOOGLE_APPLICATION_CREDENTIALS'] = credentials;
  delayHandshakes(t);
  await assertAuthorized(`gcs://backups/a?endpoint=https://127.0.0.1:${port}`);
});

test('tokens: Azure gets its token over a slow handshake', async (t) => {
  Object.assign(process.env, {
    // The SDK must try no other kind of credentials, and with this tenant it queries no other authority.
    AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential',
    AZURE_TENANT_ID: 'adfs',
    AZURE_AUTHORITY_HOST: service,
    AZURE_CLIENT_ID: 'client',
    AZURE_CLIENT_SECRET: 'secret',
  });
  delayHandshakes(t);
  await assertAuthorized(`azure://backups/a?endpoint=https://127.0.0.1:${port}/dummy&account-name=dummy`);
});

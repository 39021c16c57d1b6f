import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fromUtf8, type Logger, must, silentLogger } from '@tessera/base';
import type { TlsMaterial } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { TestAuthority } from '../../../tests/support/certificates.ts';
import { AllowedNames, type AllowedNamesConfig, ServerTls } from './tls.ts';

function configOf(names: readonly string[], altNames: readonly string[] = [], match = 'exact'): AllowedNamesConfig {
  return {
    'security.cert-allowed-cn': names,
    'security.cert-allowed-san': altNames,
    'security.cert-allowed-match': match,
  };
}

function recordingLog(): { log: Logger; lines: string[] } {
  const lines: string[] = [];
  const record = (message: string, fields?: object): void => void lines.push(`${message} ${JSON.stringify(fields)}`);
  return { log: { child: () => silentLogger, warn: record, error: record }, lines };
}

test('allowed names: exact matching rejects a name that only contains an entry', () => {
  const names = new AllowedNames(configOf(['prod-db']));
  assert.equal(names.reject({ peerCommonName: 'prod-db' }), undefined);
  assert.equal(names.reject({ peerCommonName: 'nonprod-db' }), 'common name nonprod-db is not allowed');
  assert.equal(names.reject({ peerCommonName: undefined }), 'no certificate');
  assert.equal(new AllowedNames(configOf([])).reject({ peerCommonName: undefined }), undefined);
});

test('allowed names: substring matching admits the names that contain an entry', () => {
  const names = new AllowedNames(configOf(['prod-db'], [], 'substring'));
  for (const peerCommonName of ['prod-db', 'nonprod-db']) assert.equal(names.reject({ peerCommonName }), undefined);
  assert.notEqual(names.reject({ peerCommonName: 'prod' }), undefined);
});

test('allowed names: subject alternative names of a real connection are compared exactly', async (t) => {
  const authority = await TestAuthority.create();
  const { network } = createNodeEnv({ log: silentLogger });
  const allowed = ['app.example', 'spiffe://example/a,b', '2001:db8::1'];
  const names = new AllowedNames(configOf(['admin'], allowed, 'substring'));
  const own = await authority.issue('server');
  const listener = await network.listen({
    host: '127.0.0.1',
    port: 0,
    tls: { material: () => own, requireClientCertificate: true },
    onHttpRequest: (request) => ({ status: names.reject(request) === undefined ? 200 : 403 }),
  });
  t.after(() => listener.close());
  for (const [name, type, value, status] of [
    ['x', 'dns', 'app.example', 200],
    ['x', 'url', 'spiffe://example/a,b', 200],
    ['x', 'ip', '2001:db8::1', 200],
    ['admin', 'dns', 'other.example', 200],
    ['x', 'dns', 'not-app.example', 403],
    ['x', 'dns', 'x, DNS:app.example', 403],
    ['app.example', 'dns', 'other.example', 403],
  ] as const) {
    const material = await authority.issue(name, { altNames: [{ type, value }] });
    const response = await network.request(`https://127.0.0.1:${listener.port}/`, {
      tls: { material: () => material },
    });
    assert.equal(response.status, status, `${name} ${value}`);
  }
});

test('server TLS: replaced files are adopted only when they are usable together', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-tls-'));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const paths = { ca: join(directory, 'ca'), cert: join(directory, 'cert'), key: join(directory, 'key') };
  const text = (pem: Uint8Array | undefined): string => fromUtf8(must(pem, 'PEM')).trim();
  // The files have what editors may add: a byte-order mark and other line endings.
  const install = async (material: TlsMaterial, ...parts: (keyof TlsMaterial)[]): Promise<void> => {
    for (const part of parts) await writeFile(paths[part], `\ufeff${text(material[part]).replaceAll('\n', '\r\n')}`);
  };
  const authority = await TestAuthority.create();
  const notAfter = new Date('2099-01-02T03:04:05Z');
  const [first, second] = [await authority.issue('first'), await authority.issue('second', { notAfter })];
  const { log, lines } = recordingLog();
  const env = { ...createNodeEnv({ log: silentLogger }), log };
  await install(first, 'ca', 'cert', 'key');
  const tls = must(await ServerTls.open(env, paths, configOf([])), 'TLS');
  const assertUses = async (material: TlsMaterial): Promise<void> => {
    await tls.refresh();
    await tls.refresh();
    for (const part of ['ca', 'cert', 'key'] as const) {
      assert.equal(text(tls.material()[part]).replaceAll('\r', ''), text(material[part]));
    }
  };

  await install(second, 'cert');
  await assertUses(first);
  assert.equal(lines.length, 1);
  assert.match(lines[0] ?? '', /the private key does not belong to the certificate/);
  await assert.rejects(ServerTls.open(env, paths, configOf([])), { code: 'Access:Certificate' });
  await install(second, 'key');
  await assertUses(second);
  assert.equal(tls.validity?.notAfterMs, notAfter.getTime());
  assert.equal(tls.validity?.caNotAfterMs, authority.certificate.notAfter.getTime());

  await install(await authority.issue('early', { notBefore: new Date('2098-01-01'), notAfter }), 'cert', 'key');
  await assertUses(second);
  const past = { notBefore: new Date('2001-01-01'), notAfter: new Date('2002-01-01') };
  await install(await authority.issue('late', past), 'cert', 'key');
  await assertUses(second);
  await rm(paths.key);
  await assertUses(second);
  await install(second, 'cert', 'key');

  const bundle = `${text(second.ca)}\n${text((await (await TestAuthority.create('next')).issue('x')).ca)}`;
  await writeFile(paths.ca, bundle.slice(0, -100));
  await assertUses(second);
  await writeFile(paths.ca, bundle);
  await assertUses({ ...second, ca: new TextEncoder().encode(bundle) });
});

/** Backups in a mock of S3 on loopback that has a private CA, limited roles, and objects of other tools. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { backup, openBackupStorage, type Place, restore, restoreChain, startLog, stopLog } from '@tessera/backup';
import { utf8 } from '@tessera/base';
import { openEmbedded } from '@tessera/embedded';
import { TestAuthority } from '../support/certificates.ts';

test('S3: a profile supplies the endpoint and the CA, and commands need few permissions', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'tessera-bucket-'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const { ca = utf8(''), cert = utf8(''), key = utf8('') } = await (await TestAuthority.create()).issue('bucket');
  const objects = new Map<string, Buffer>();
  let mayOverwrite = true;
  let allowed = ['LIST', 'GET', 'HEAD', 'PUT'];
  const server = createServer({ cert: Buffer.from(cert), key: Buffer.from(key) }, async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    const url = new URL(request.url ?? '', 'https://127.0.0.1');
    const name = url.pathname.replace('/bucket/', '');
    const action = url.searchParams.has('list-type') ? 'LIST' : (request.method ?? '');
    const stored = objects.get(name);
    // A role that may list only a prefix is denied access to missing objects.
    if (
      !allowed.includes(action) ||
      (/GET|HEAD/.test(action) && stored === undefined) ||
      (action === 'PUT' && stored && !mayOverwrite)
    ) {
      response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
    } else if (action === 'LIST') {
      const names = [...objects.keys()].filter((one) => one.startsWith(url.searchParams.get('prefix') ?? ''));
      const xml = names.map((one) => `<Contents><Key>${one}</Key><Size>${objects.get(one)?.length}</Size></Contents>`);
      response.end(`<Result>${xml.join('')}</Result>`);
    } else {
      if (action === 'PUT') objects.set(name, body);
      const [start = 0, last = Infinity] = request.headers.range?.match(/\d+/g)?.map(Number) ?? [];
      response.end(action === 'GET' ? stored?.subarray(start, last + 1) : undefined);
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  writeFileSync(join(root, 'ca.pem'), ca);
  const config = join(root, 'config');
  writeFileSync(
    config,
    `[profile untrusting]\nendpoint_url = ${endpoint}\n[profile private]\nservices = own\nca_bundle = ${join(root, 'ca.pem')}\n` +
      `[services own]\ns3 =\n  endpoint_url = ${endpoint}\n`,
  );
  const saved = Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'));
  const own = { AWS_CONFIG_FILE: config, AWS_SHARED_CREDENTIALS_FILE: config, AWS_EC2_METADATA_DISABLED: 'true' };
  for (const [name] of saved) delete process.env[name];
  Object.assign(process.env, own);
  t.after(() => {
    for (const name of Object.keys(own)) delete process.env[name];
    Object.assign(process.env, Object.fromEntries(saved));
  });
  const at = async (prefix: string, profile = 'private'): Promise<Place> => {
    const location = await openBackupStorage(
      `s3://bucket/${prefix}?profile=${profile}&access-key=K&secret-access-key=secret`,
      undefined,
      'all',
    );
    // This is checked before any request, which would otherwise go to Amazon.
    assert.equal(location.place.backend?.kind === 's3' && location.place.backend.value.endpoint, endpoint);
    return location;
  };
  await assert.rejects((await at('full', 'untrusting')).storage.list(''), /AWS_CA_BUNDLE/);

  for (const folder of ['full/checkpoint', 'log/v1/backupmeta', 'log/v1/global_checkpoint', 'log/v1/heads']) {
    for (const name of ['', '.DS_Store']) objects.set(`${folder}/${name}`, Buffer.from(name));
  }
  const [full, log] = [await at('full'), await at('log')];
  await using source = await openEmbedded(join(root, 'source'));
  assert.deepEqual((await startLog(source, { ...log, name: 'log' })).warnings, []);
  await source.transaction((txn) => txn.put('key', 'full'));
  await backup(source, full);
  await source.transaction((txn) => txn.put('key', 'log'));
  await stopLog(source);

  await using target = await openEmbedded(join(root, 'target'));
  await restoreChain(target, { backups: [full], log });
  assert.deepEqual(await (await target.snapshot()).get('key'), utf8('log'));
  // The checkpoint that could not be deleted must not make this look like an interrupted restore.
  await assert.rejects(restore(target, full), /not empty/);
  mayOverwrite = false;
  const { warnings } = await startLog(source, { ...(await at('limited')), name: 'limited' });
  assert.match(warnings.join(), /^the checkpoint of the log will not advance unless .* overwrite .* 403/);
  mayOverwrite = true;
  await stopLog(source);
  allowed = ['GET', 'HEAD'];
  await using reader = await openEmbedded(join(root, 'reader'));
  assert.equal((await restore(reader, full)).checked, true);
});

/** Tests the requests of the AWS SDK against a mock that injects faults. `npm run suite -- cloud` uses real emulators. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import { fromUtf8, silentLogger, utf8 } from '@tessera/base';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { md5, PART_BYTES, requireSdk } from './bucket.ts';
import { type ExternalStorage, ifDenied, openStorage, resolveStorage, type StorageEnv, storageOf } from './index.ts';

type Handler = (request: IncomingMessage, response: ServerResponse, body: Buffer) => unknown;

const fail = (response: ServerResponse, status: number, code: string, message = ''): unknown =>
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);

const PAUSES = new Set([400, 800, 1600, 3200, 6400, 10_000]);

/** Opens a storage on a mock server. Pauses between attempts take no time and are recorded in `pauses`. */
async function mock(
  t: TestContext,
  handle: Handler,
): Promise<{ storage: ExternalStorage; pauses: number[]; url: string; server: Server; env: StorageEnv }> {
  const server = createServer(async (request, response) => {
    handle(request, response, Buffer.concat(await request.toArray()));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const { disk, clock } = createNodeEnv({ log: silentLogger });
  const pauses: number[] = [];
  const setTimer: typeof clock.setTimer = (delayMs, callback) => {
    if (!PAUSES.has(delayMs)) return clock.setTimer(delayMs, callback);
    pauses.push(delayMs);
    return clock.setTimer(0, callback);
  };
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const url = `s3://b/copy(1)?endpoint=${endpoint}&access-key=K&secret-access-key=HIDDEN+1&session-token=HIDDEN2`;
  const env = { disk, clock: { ...clock, setTimer } };
  return { storage: openStorage(env, storageOf(url)), pauses, url, server, env };
}

test('S3: an upload has a checksum, the session token and a strictly encoded path', async (t) => {
  const seen: unknown[] = [];
  const { storage } = await mock(t, ({ url, headers }, response) => {
    seen.push(url?.split('?')[0], headers['content-md5'], headers['x-amz-security-token']);
    response.end();
  });
  await storage.write('a', [utf8('one '), utf8('two')]);
  assert.deepEqual(seen, ['/b/copy%281%29/a', md5(utf8('one two')).toString('base64'), 'HIDDEN2']);
});

test('S3: small and multipart uploads have the SSE-KMS encryption context', async (t) => {
  const seen: unknown[] = [];
  const { url, env } = await mock(t, ({ url: path = '', headers }, response) => {
    if (!path.includes('uploadId')) seen.push(headers['x-amz-server-side-encryption-context']);
    response.setHeader('etag', 'e').end('<Result><UploadId>u</UploadId></Result>');
  });
  const json = '{"team":"büro"}';
  const storage = openStorage(env, storageOf(`${url}&sse=aws:kms&sse-kms-encryption-context=${json}`));
  await storage.write('small', utf8('x'));
  await storage.write('large', new Uint8Array(PART_BYTES + 1));
  assert.deepEqual(seen, Array(2).fill(Buffer.from(json).toString('base64')));
  for (const invalid of ['team', '[]', 'null', '{"team":1}'])
    assert.throws(() => storageOf(`${url}&sse-kms-encryption-context=${invalid}`), /must be a JSON object of strings/);
});

test('S3: timeouts, corrupted uploads, resets and two minutes of SlowDown are retried', async (t) => {
  const faults = ['RequestTimeout', 'BadDigest', 'reset'];
  const { storage, pauses } = await mock(t, (_request, response) => {
    const fault = faults.shift();
    if (fault === 'reset') return response.destroy();
    if (fault !== undefined) return fail(response, 400, fault);
    return pauses.reduce((a, b) => a + b) < 120_000 ? fail(response, 503, 'SlowDown') : response.end();
  });
  await storage.write('a', utf8('x'));
  assert.ok(pauses.length > 10);
});

test('S3: retries end, and a download that breaks off is repeated', async (t) => {
  let gets = 0;
  const { storage } = await mock(t, ({ method }, response) => {
    if (method !== 'GET') return fail(response, 503, 'SlowDown');
    response.writeHead(200, { 'content-length': 5 });
    return gets++ === 0 ? response.write('wh', () => response.destroy()) : response.end('whole');
  });
  assert.equal(fromUtf8(await storage.read('a')), 'whole');
  await assert.rejects(storage.remove('a'), /returned 503 SlowDown/);
});

test('S3: a download without a length is repeated if it is shorter than the object', async (t) => {
  const bodies = ['wh', 'whole', 'h', 'hol', 'le'];
  const { storage } = await mock(t, ({ method, socket }, response) => {
    if (method === 'HEAD') response.writeHead(200, { 'content-length': 5 }).end();
    else socket.end(`HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n${bodies.shift()}`);
  });
  assert.equal(fromUtf8(await storage.read('a')), 'whole');
  assert.equal(fromUtf8(await storage.read('a', 1, 3)), 'hol');
  assert.equal(fromUtf8(await storage.read('a', 3, 100)), 'le');
});

test('S3: the lasting errors of a proxy are explained', async (t) => {
  const { storage } = await mock(t, ({ method }, response) =>
    method === 'GET' ? response.destroy() : response.writeHead(503).end('no upstream'),
  );
  await assert.rejects(storage.remove('a'), /returned 503: the service or a proxy is unavailable$/);
  await assert.rejects(storage.read('a'), /every attempt was interrupted: check the endpoint, and any firewall/);
});

test('S3: a large file is uploaded in parts, and a failed upload is aborted', async (t) => {
  const seen: string[] = [];
  const { storage } = await mock(t, ({ method, url = '', headers }, response, body) => {
    seen.push(method === 'PUT' ? `PUT ${body.length}` : `${method}`);
    if (url.includes('uploads')) return response.end('<Result><UploadId>u</UploadId></Result>');
    if (method !== 'PUT') return response.end('<Result></Result>');
    const isAccepted = headers['content-md5'] === md5(body).toString('base64') && !url.includes('denied');
    return isAccepted ? response.writeHead(200, { etag: '"e"' }).end() : fail(response, 403, 'AccessDenied');
  });
  await storage.write('a', new Uint8Array(PART_BYTES + 1));
  assert.deepEqual(seen.splice(0), ['POST', `PUT ${PART_BYTES}`, 'PUT 1', 'POST']);
  await assert.rejects(storage.write('denied', new Uint8Array(PART_BYTES + 1)), /AccessDenied/);
  assert.deepEqual(seen, ['POST', `PUT ${PART_BYTES}`, 'DELETE']);
});

test('S3: a conflict and a lost response to the completion of an upload are retried', async (t) => {
  const faults = ['conflict', 'lost', 'NoSuchUpload'];
  let uploads = 0;
  const { storage } = await mock(t, ({ method, url = '' }, response) => {
    if (url.includes('uploads')) return response.end(`<Result><UploadId>${++uploads}</UploadId></Result>`);
    const fault = method === 'POST' ? faults.shift() : undefined;
    if (fault === 'conflict') return fail(response, 409, 'OperationAborted');
    if (fault === 'lost') return response.destroy();
    return fault === undefined ? response.end('<Result></Result>') : fail(response, 404, fault);
  });
  await storage.write('a', new Uint8Array(PART_BYTES + 1));
  assert.equal(uploads, 2);
});

test('S3: an unreachable endpoint is retried for minutes only if it has responded before', async (t) => {
  for (const hasResponded of [false, true]) {
    const { storage, pauses, server } = await mock(t, (_request, response) => response.end());
    if (hasResponded) await storage.write('a', utf8('x'));
    server.close().closeAllConnections();
    await assert.rejects(storage.write('a', utf8('x')), /ECONNREFUSED/);
    assert.equal(pauses.reduce((a, b) => a + b) > 120_000, hasResponded);
  }
});

/** Opens a storage whose timers fire only when the test advances the clock. */
function onManualClock(url: string): { storage: ExternalStorage; clock: ManualClock } {
  const clock = Object.assign(new ManualClock(), { isRealTime: true });
  return { storage: openStorage({ disk: createNodeEnv({ log: silentLogger }).disk, clock }, storageOf(url)), clock };
}

test('S3: a silent endpoint fails after six seconds, or after about three minutes if it has responded before', async (t) => {
  for (const hasResponded of [false, true]) {
    let isSilent = !hasResponded;
    const { url, server } = await mock(t, (_request, response) => isSilent || response.end());
    const { storage, clock } = onManualClock(url);
    if (hasResponded) await storage.write('a', utf8('x'));
    isSilent = true;
    const startMs = clock.monotonicMs();
    let isOver = false;
    const failed = assert.rejects(storage.read('a'), /no response within/).finally(() => (isOver = true));
    await once(server, 'request');
    for (; !isOver; await new Promise(setImmediate)) clock.advanceToNextTimer();
    await failed;
    const tookMs = clock.monotonicMs() - startMs;
    assert.ok(hasResponded ? tookMs >= 180_000 && tookMs < 250_000 : tookMs === 6000, `${tookMs} ms`);
  }
});

test('S3: a first download may take long while the endpoint responds to other requests', async (t) => {
  const download = Promise.withResolvers<ServerResponse>();
  const { url } = await mock(t, ({ method }, response) =>
    method === 'GET' ? download.resolve(response) : fail(response, 404, ''),
  );
  const { storage, clock } = onManualClock(url);
  const setTimer = clock.setTimer.bind(clock);
  const probed = Promise.withResolvers<void>();
  t.mock.method(clock, 'setTimer', (delayMs: number, callback: () => void) => {
    if (delayMs === 30_000) probed.resolve();
    return setTimer(delayMs, callback);
  });
  const reading = storage.read('a');
  const response = await download.promise;
  clock.advance(3000);
  await probed.promise;
  clock.advance(20_000);
  response.end('whole');
  assert.equal(fromUtf8(await reading), 'whole');
});

test('S3: the region comes from the URL, the variables or the profile, and the service can correct it', async (t) => {
  const regions: unknown[] = [];
  const { url, storage } = await mock(t, ({ headers, method }, response) => {
    regions.push(headers.authorization?.split('/')[2]);
    if (regions.at(-1) === 'eu-north-1') return response.end();
    if (method === 'HEAD') return response.writeHead(400, { 'x-amz-bucket-region': 'eu-north-1' }).end();
    return response
      .writeHead(400)
      .end('<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-north-1</Region></Error>');
  });
  await storage.write('a', utf8('x'));
  await storage.write('a', utf8('x'));
  assert.deepEqual(regions.slice(1), ['eu-north-1', 'eu-north-1']);
  const env = createNodeEnv({ log: silentLogger });
  assert.equal(await openStorage(env, storageOf(`${url}&region=other`)).exists('a'), true);

  const folder = mkdtempSync(join(tmpdir(), 'tessera-aws-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const files = { AWS_CONFIG_FILE: join(folder, 'config'), AWS_SHARED_CREDENTIALS_FILE: join(folder, 'none') };
  writeFileSync(files.AWS_CONFIG_FILE, '[default]\nregion = of-profile\n');
  for (const [query, variables, region] of [
    ['', {}, 'of-profile'],
    ['', { AWS_DEFAULT_REGION: 'default' }, 'default'],
    ['', { AWS_DEFAULT_REGION: 'default', AWS_REGION: 'variable' }, 'variable'],
    ['&region=given', { AWS_REGION: 'variable' }, 'given'],
  ] as const) {
    const { sent } = await resolveStorage(env, url + query, { ...files, ...variables }, 'none');
    assert.partialDeepStrictEqual(sent.backend?.value, { region });
  }
});

test('S3: an error names the bucket, the endpoint and what to check, but no secret', async (t) => {
  let error: readonly [number, string] = [0, ''];
  const { storage, pauses } = await mock(t, (_request, response) => fail(response, ...error, 'token HIDDEN2'));
  for (const [status, code, advice] of [
    [403, 'InvalidAccessKeyId', /check AWS_ACCESS_KEY_ID/],
    [403, 'SignatureDoesNotMatch', /check AWS_SECRET_ACCESS_KEY/],
    [404, 'NoSuchBucket', /the bucket does not exist/],
    [400, 'AuthorizationHeaderMalformed', /check the region/],
    [400, 'InvalidToken', /token \*\*\*/],
    [403, 'AccessDenied', /check the credentials/],
  ] as const) {
    error = [status, code];
    const results = await Promise.allSettled([storage.list(''), storage.write('a', utf8('x')), storage.read('a')]);
    for (const { reason } of results as PromiseRejectedResult[]) {
      assert.match(reason.message, advice);
      assert.match(reason.message, new RegExp(`bucket "b" at http://127.0.0.1:\\d+ returned ${status} ${code}`));
      assert.doesNotMatch(inspect(reason, { depth: 10 }), /HIDDEN/);
    }
  }
  // A HEAD response has no body and therefore no error code.
  await assert.rejects(storage.exists('a'), /returned 403: check the credentials/);
  assert.deepEqual(pauses, []);
  error = [416, 'InvalidRange'];
  assert.equal((await storage.read('empty', 0, 100)).length, 0);
});

test('S3: the error for an archived object says so, and is not a denial that a command may ignore', async (t) => {
  const { storage } = await mock(t, (_request, response) => fail(response, 403, 'InvalidObjectState'));
  await assert.rejects(storage.read('a').catch(ifDenied), /the object is archived/);
});

test('S3: a download that makes progress has no time limit, and does not wait for a socket', async (t) => {
  const downloads: ServerResponse[] = [];
  const allArrived = Promise.withResolvers<void>();
  const { url, server } = await mock(t, ({ method }, response) => {
    if (method !== 'GET') return fail(response, 404, '');
    return downloads.push(response.writeHead(200, { 'content-length': 1 })) === 64 && allArrived.resolve();
  });
  const { storage, clock } = onManualClock(url);
  await storage.exists('a');
  const reads = Promise.all(Array.from({ length: 64 }, () => storage.read('a', 0, 1)));
  await allArrived.promise;
  clock.advance(30_000);
  await once(server, 'request');
  clock.advance(29_000);
  for (const response of downloads) response.end('x');
  assert.equal((await reads).map(fromUtf8).join(''), 'x'.repeat(64));
  assert.equal(downloads.length, 64);
});

test('cloud storage: no request is made on virtual time', async (t) => {
  let requests = 0;
  const { url } = await mock(t, (_request, response) => response.end(`${requests++}`));
  await assert.rejects(openStorage(createMemoryEnv(), storageOf(url)).read('a'), /not supported on virtual time/);
  assert.equal(requests, 0);
});

test('cloud storage: the error for a missing SDK names the package to install', () => {
  assert.throws(() => requireSdk('@tessera/absent', 'Some storage'), /run "npm install @tessera\/absent"/);
});

test('S3: an outage of the credential service is retried, and a denial is not', async (t) => {
  const variables = { ...process.env };
  t.after(() => {
    for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
    Object.assign(process.env, variables);
  });
  let statuses: number[] = [];
  const { url, env } = await mock(t, ({ url: path = '' }, response) => {
    if (!path.startsWith('/latest/') || path.endsWith('/token')) return response.end('token');
    if (path.endsWith('/')) return response.writeHead(statuses.shift() ?? 200).end('role');
    return response.end(
      JSON.stringify({ AccessKeyId: 'K', SecretAccessKey: 'S', Token: 'T', Expiration: '2999-01-01T00:00:00Z' }),
    );
  });
  const endpoint = new URL(url).searchParams.get('endpoint') as string;
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  const noFile = join(tmpdir(), 'tessera-no-such-file');
  Object.assign(process.env, {
    AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint,
    AWS_CONFIG_FILE: noFile,
    AWS_SHARED_CREDENTIALS_FILE: noFile,
  });
  const write = (folder: string) =>
    openStorage(env, storageOf(`s3://b/${folder}?endpoint=${endpoint}`)).write('a', utf8('x'));
  statuses = Array(100).fill(503);
  await assert.rejects(write('long'), /the credential service is unavailable .*503/);
  statuses = Array(100).fill(404);
  await assert.rejects(write('denied'), /no credentials .* set AWS_ACCESS_KEY_ID/);
  assert.ok(statuses.length > 90);
  statuses = Array(20).fill(503);
  await write('short');
  statuses = Array(20).fill(503);
  await resolveStorage(env, `s3://b/sent?endpoint=${endpoint}`, {}, 'all');
});

/** Tests the requests of the AWS SDK against a mock that injects faults. `npm run test:cloud` uses real emulators. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import { fromUtf8, silentLogger, utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { md5, PART_BYTES, requireSdk } from './bucket.ts';
import { type ExternalStorage, openStorage, storageOf } from './index.ts';

type Handler = (request: IncomingMessage, response: ServerResponse, body: Buffer) => unknown;

const fail = (response: ServerResponse, status: number, code: string, message = ''): unknown =>
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);

/** Opens a storage on a mock server. Pauses between attempts take no time and are recorded in `pauses`. */
async function mock(
  t: TestContext,
  handle: Handler,
): Promise<{ storage: ExternalStorage; pauses: number[]; url: string; server: Server }> {
  const server = createServer(async (request, response) => {
    handle(request, response, Buffer.concat(await request.toArray()));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const { disk, clock } = createNodeEnv({ log: silentLogger });
  const pauses: number[] = [];
  const setTimer: typeof clock.setTimer = (delayMs, callback) => {
    if (delayMs > 60_000) return clock.setTimer(delayMs, callback);
    pauses.push(delayMs);
    return clock.setTimer(0, callback);
  };
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const url = `s3://b/copy(1)?endpoint=${endpoint}&access-key=K&secret-access-key=HIDDEN+1&session-token=HIDDEN2`;
  return { storage: openStorage({ disk, clock: { ...clock, setTimer } }, storageOf(url)), pauses, url, server };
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

test('cloud storage: no request is made on virtual time', async (t) => {
  let requests = 0;
  const { url } = await mock(t, (_request, response) => response.end(`${requests++}`));
  await assert.rejects(openStorage(createMemoryEnv(), storageOf(url)).read('a'), /not supported on virtual time/);
  assert.equal(requests, 0);
});

test('cloud storage: the error for a missing SDK names the package to install', () => {
  assert.throws(() => requireSdk('@tessera/absent', 'Some storage'), /run "npm install @tessera\/absent"/);
});

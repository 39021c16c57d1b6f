import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import type { StorageBackend } from '@tessera/proto/backup';
import { createBackend } from './credentials.ts';
import { openStorage, resolveStorage, secretsOf, storageOf, storageText } from './index.ts';

const KEYS = { AWS_ACCESS_KEY_ID: 'A', AWS_SECRET_ACCESS_KEY: 'B' };
const SESSION = { ...KEYS, AWS_SESSION_TOKEN: 'T' };

function assertFields({ backend }: StorageBackend, expected: Record<string, unknown>): void {
  const value: Record<string, unknown> = { ...backend?.value };
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, value[key]])), expected);
}

test('storage URL: S3 parameters follow the syntax of BR, in which a plus sign is not a space', () => {
  const place = storageOf('s3://b/a+b/c%20d/?endpoint=http%3A%2F%2F127.0.0.1%3A9&Access-Key=K&secret_access_key=S+%2B');
  assert.equal(storageText(place), 's3://b/a+b/c d');
  assertFields(place, { endpoint: 'http://127.0.0.1:9', accessKey: 'K', secretAccessKey: 'S++', forcePathStyle: true });
  assertFields(storageOf('s3://b?force-path-style=false'), { forcePathStyle: false });
  assertFields(storageOf('s3://b?provider=alibaba'), { forcePathStyle: false });
});

test('storage URL: the environment supplies only what the URL leaves open', () => {
  const variables = { ...SESSION, AWS_ENDPOINT_URL: 'http://127.0.0.1:9' };
  assertFields(storageOf('s3://b', variables), { accessKey: 'A', sessionToken: 'T', endpoint: 'http://127.0.0.1:9' });
  assertFields(storageOf('s3://b?access-key=K', variables), { secretAccessKey: 'B', sessionToken: '' });
  assertFields(storageOf('s3://b?profile=p', variables), { accessKey: '', secretAccessKey: '', sessionToken: '' });
});

test('storage URL: Azure and GCS URLs become the variants that BR sends', () => {
  const azure = storageOf('azblob://c/p?account-name=n&access-tier=Cool', { AZURE_STORAGE_KEY: 'k+=' });
  assert.equal(storageText(azure), 'azure://c/p');
  assertFields(azure, { accountName: 'n', sharedKey: 'k+=', storageClass: 'Cool' });
  const gcs = storageOf('gs://b/p?predefined-acl=private');
  assert.equal(storageText(gcs), 'gcs://b/p');
  assertFields(gcs, { predefinedAcl: 'private' });
});

test('storage URL: an error says what is wrong and reveals no part of a secret', () => {
  for (const [url, message] of [
    ['s3://b/p?acces-key=HIDDEN', /unknown parameter "acces-key"/],
    ['s3://b/p?secret-access-key=a&HIDDEN', /unknown parameter in/],
    ['s3://b/100%?secret-access-key=HIDDEN', /percent-encode/],
    ['s3:/b/p?secret-access-key=HIDDEN', /two slashes/],
    ['s3://b/p?secret-access-key=HIDDEN', /specify access-key and secret-access-key/],
    ['s3://b/p?endpoint=http://me:HIDDEN@127.0.0.1', /without credentials/],
    ['s3://b/p?force-path-style=HIDDEN', /true or false/],
    ['azure:///p?account-key=HIDDEN', /bucket name is empty/],
    ['hdfs://HIDDEN', /"hdfs" storage is not supported/],
  ] as const) {
    assert.throws(
      () => openStorage(createMemoryEnv(), storageOf(url)),
      (error: Error) => message.test(error.message) && !error.message.includes('HIDDEN'),
      url,
    );
  }
  const hdfs = createBackend({ kind: 'hdfs', value: { remote: 'x' } });
  assert.throws(() => openStorage(createMemoryEnv(), hdfs), /storage "hdfs" is not supported/);
});

test('credentials: stores receive none on request, and a long-lived task gets only long-term keys', async () => {
  const env = createMemoryEnv();
  const json = '{"type":"service_account"}';
  await openStorage(env, storageOf('/keys')).write('gcs', utf8(json));
  for (const url of [
    's3://b',
    'gcs://b?credentials-file=/keys/gcs',
    'azure://b?account-key=K',
    'azure://b?sas-token=S',
  ]) {
    const { own, sent } = await resolveStorage(env, url, SESSION, 'none');
    assert.notDeepEqual(secretsOf(own.backend), [], url);
    assert.deepEqual(secretsOf(sent.backend), [], url);
    assert.deepEqual((await resolveStorage(env, url, SESSION, 'all')).sent, own);
  }
  const secretsSent = async (...args: [string, Record<string, string>, 'all' | 'long-term']): Promise<string[]> =>
    secretsOf((await resolveStorage(env, ...args)).sent.backend);
  assert.deepEqual(await secretsSent('s3://b', KEYS, 'long-term'), ['B']);
  assert.deepEqual(await secretsSent('s3://b?profile=p', KEYS, 'long-term'), []);
  await assert.rejects(secretsSent('s3://b', SESSION, 'long-term'), /--send-credentials-to-tikv=false/);
  const google = { GOOGLE_APPLICATION_CREDENTIALS: '/keys/gcs' };
  assert.deepEqual(await secretsSent('gcs://b', google, 'all'), [json]);
  assert.deepEqual(await secretsSent('gcs://b', google, 'long-term'), []);
});

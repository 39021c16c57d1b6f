import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fetchCredentials } from './cloud-credentials.ts';

const failure = (message: string, fields: object = {}): Error => Object.assign(new Error(message), fields);
const REFUSED = failure('connect ECONNREFUSED 127.0.0.1:1', { code: 'ECONNREFUSED' });

test('credentials: only a service that is busy, or that is known and silent, has an outage', async () => {
  // The first three are what the SDKs of AWS, Azure and Google have thrown for a service that responded with 503.
  for (const [error, isConfigured, isOutage] of [
    [failure('Server responded with status: 503'), false, true],
    [
      failure('ChainedTokenCredential authentication failed.\nA server error occured.\nHttp status code: 503'),
      false,
      true,
    ],
    [failure('Could not refresh access token: ', { status: 503 }), false, true],
    [failure('Server responded with status: 403'), true, false],
    [failure('Could not load credentials from any providers'), true, false],
    [REFUSED, true, true],
    [REFUSED, false, false],
  ] as const) {
    const fetched = fetchCredentials({ name: 'new', isConfigured, advice: 'set a key' }, () => Promise.reject(error));
    await assert.rejects(fetched, {
      isOutage,
      message: isOutage ? /service is unavailable/ : /no credentials .* set a key/,
    });
  }
  const source = { name: 'used before', isConfigured: false, advice: '' };
  await fetchCredentials(source, async () => {});
  await assert.rejects(
    fetchCredentials(source, () => Promise.reject(REFUSED)),
    { isOutage: true },
  );
});

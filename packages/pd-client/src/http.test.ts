import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import type { Network } from '@tessera/env';
import { PdHttpClient } from './http.ts';

/** Returns a client of the members `a` and `b`, and the hosts to which it has sent requests. */
function clientOf(statuses: Readonly<Record<string, number>>): { pd: PdHttpClient; hosts: string[] } {
  const hosts: string[] = [];
  const request: Network['request'] = async (url) => {
    const { hostname } = new URL(url);
    hosts.push(hostname);
    const status = statuses[hostname];
    if (status === undefined) throw new Error(`${hostname} is down`);
    return { status, headers: {}, body: utf8(hostname) };
  };
  return { pd: new PdHttpClient({ request } as Network, ['a:1', 'b:1'], () => ({ timeoutMs: 1000 })), hosts };
}

test('PD HTTP client: an unreachable member is tried first only once', async () => {
  const { pd, hosts } = clientOf({ b: 200 });
  assert.deepEqual(await pd.request('GET', '/'), { status: 200, text: 'b' });
  await pd.request('GET', '/');
  assert.deepEqual(hosts, ['a', 'b', 'b']);
});

test('PD HTTP client: an error status is final, and without any response the first failure is reported', async () => {
  assert.equal((await clientOf({ a: 500, b: 200 }).pd.request('GET', '/')).status, 500);
  await assert.rejects(clientOf({}).pd.request('GET', '/'), /a is down/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Trio } from '../testing/trio.ts';

test('browser check: every member rejects browsers under a rebound name, and serves other clients under it', async (t) => {
  const trio = new Trio();
  t.after(() => trio.close());
  await trio.start([0, 1, 2]);
  for (const member of [0, 1, 2]) {
    const host = 'rebound.example:2379';
    const statusOf = async (path: string, headers: Record<string, string>, body?: string): Promise<number> => {
      const init = { headers: { host, ...headers }, ...(body !== undefined && { method: 'POST', body }) };
      return (await trio.during(trio.network.request(`http://127.0.0.1:${2379 + 10 * member}${path}`, init))).status;
    };
    const change = JSON.stringify({ 'dashboard.allowed-hosts': ['rebound.example'] });
    assert.equal(await statusOf('/pd/api/v1/config', { origin: `http://${host}` }, change), 403);
    for (const path of ['/pd/api/v1/config', '/metrics', '/pd/api/v1/members', '/profiles']) {
      const disguised = { 'accept-language': '', 'user-agent': 'curl/8', 'x-forwarded-host': 'localhost' };
      for (const page of [{ 'user-agent': 'Mozilla/5.0' }, { referer: `http://${host}/` }, disguised]) {
        assert.equal(await statusOf(path, page), 403, `${path} at member ${member}`);
      }
    }
    const nodeFetch = { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors' };
    for (const program of [{}, { 'user-agent': 'Go-http-client/1.1' }, nodeFetch]) {
      assert.equal(await statusOf('/pd/api/v1/config', program), 200);
      assert.equal(await statusOf('/pd/api/v1/config', program, '{"schedule.merge-schedule-limit":3}'), 200);
    }
    assert.equal(await statusOf('/pd/api/v1/config', { host: 'localhost', 'user-agent': 'Mozilla/5.0' }), 200);
    assert.equal(await statusOf('/dashboard/api/settings', {}), 403);
  }
});

/** Uses the tracker through HTTP: embedded, and on a cluster whose leading store is killed midway. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { open } from '@tessera/kv';
import { Cluster, type Member } from '../../tests/support/cluster.ts';
import { eventually } from '../../tests/support/eventually.ts';
import { createTrackerServer } from './http.ts';
import { openTracker } from './tracker.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-tracker-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));
const LIMIT_MS = 120_000;

interface Issue {
  readonly id: number;
}

async function useTracker(location: string, midway: () => Promise<unknown>): Promise<void> {
  await using db = await open(location, { timeoutMs: LIMIT_MS });
  await using server = createTrackerServer(await openTracker(db)).listen(0, '127.0.0.1');
  using cleanup = new DisposableStack();
  cleanup.defer(() => server.closeAllConnections());
  await once(server, 'listening');
  const request = (method: string, path: string, token = ''): Promise<Response> =>
    fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, {
      method,
      headers: { authorization: `Bearer ${token}` },
    });
  const call = async <T>(method: string, path: string, token?: string): Promise<T> => {
    const response = await request(method, path, token);
    const body = await response.json();
    assert.ok(response.ok, JSON.stringify(body));
    return body as T;
  };
  const { token: ada } = await call<{ token: string }>('POST', '/sessions?user=ada');
  const { token: grace } = await call<{ token: string }>('POST', '/sessions?user=grace');
  const events = Readable.fromWeb((await request('GET', '/events', ada)).body as never);
  const lines = createInterface(events)[Symbol.asyncIterator]();

  const create = (count: number): Promise<Issue>[] =>
    Array.from({ length: count }, (_, i) => call<Issue>('POST', `/issues?title=bug${i}&assignee=grace`, ada));
  const before = await Promise.all(create(4));
  const [during] = await Promise.all([Promise.all(create(4)), midway()]);
  const ids = [...before, ...during, ...(await Promise.all(create(4)))].map(({ id }) => id).sort((a, b) => b - a);
  assert.equal(new Set(ids).size, 12);
  const [closed, ...stillOpen] = ids;
  await call('POST', `/issues/close?id=${closed}`, grace);
  assert.equal((await request('POST', `/issues/close?id=${closed}`, grace)).status, 404);

  const pages: number[][] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page: { rows: Issue[]; cursor?: string } = await call('GET', `/issues?assignee=grace&cursor=${cursor}`, ada);
    pages.push(page.rows.map(({ id }) => id));
    cursor = page.cursor;
  }
  assert.deepEqual(pages, [stillOpen.slice(0, 5), stillOpen.slice(5, 10), stillOpen.slice(10)]);

  const inbox = (token: string): Promise<string[]> => call('GET', '/inbox', token);
  await eventually(async () => (await inbox(grace)).length >= 12 && (await inbox(ada)).length >= 1);
  assert.deepEqual((await inbox(grace)).sort(), ids.map((id) => `ada assigned #${id} to you`).sort());
  assert.deepEqual(await inbox(ada), [`grace closed #${closed}`]);

  const updates: string[] = [];
  for await (const line of lines) {
    if (line === '') continue;
    const { kind, issue } = JSON.parse(line.slice('data: '.length)) as { kind: string; issue: Issue };
    if (updates.push(`${kind} ${issue.id}`) === 13) break;
  }
  events.destroy();
  assert.equal(updates.pop(), `update ${closed}`);
  assert.deepEqual(updates.sort(), ids.map((id) => `insert ${id}`).sort());

  const shortLived = await (await openTracker(db, { sessionMs: 50 })).logIn('ada');
  await eventually(async () => (await request('GET', '/inbox', shortLived)).status === 401);
  await inbox(ada);
}

test('issue tracker: it runs embedded', () => useTracker(join(ROOT, 'embedded'), async () => {}));

test('issue tracker: it runs on a cluster while a store is killed', async () => {
  // Short ticks elect a new leader in two seconds instead of ten.
  const storeConfig = '[raftstore]\nraft-base-tick-interval = "200ms"\nraft-store-max-leader-lease = "1500ms"\n';
  const cluster = await Cluster.start({ directory: join(ROOT, 'cluster'), stores: 3, storeConfig });
  try {
    const victim = cluster.stores[0] as Member;
    await cluster.replicated(3, LIMIT_MS);
    await cluster.lead(victim, LIMIT_MS);
    await useTracker(`tessera://${cluster.pd.address}`, () => victim.stop('SIGKILL'));
  } finally {
    await cluster.stop('SIGKILL');
  }
});

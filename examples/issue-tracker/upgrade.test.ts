/** Upgrades three processes of the tracker on one directory, rolls them back and upgrades them again, all under load. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { open } from '@tessera/kv';
import { run } from '../../tests/integration/program.ts';
import { pause, unusedPort } from '../../tests/support/cluster.ts';
import { Process, SHORT_RUN_FLAGS } from '../../tests/support/process.ts';

/** One of the processes, which is replaced on its port. */
class Server {
  readonly port: number;
  readonly #directory: string;
  #process: Process | undefined;

  constructor(directory: string, port: number) {
    this.#directory = directory;
    this.port = port;
  }

  /** Resolves with whether the process began to serve before it exited. */
  async start(release: 1 | 2): Promise<boolean> {
    await this.kill();
    const args = [join(import.meta.dirname, 'main.ts'), this.#directory, `${this.port}`, `${release}`];
    this.#process = new Process([process.execPath, ...SHORT_RUN_FLAGS, ...args]);
    return await this.#process.waitFor(/./).then(
      () => true,
      () => false,
    );
  }

  async kill(): Promise<void> {
    await this.#process?.stop();
  }
}

interface Issue {
  readonly id: number;
  readonly title: string;
  readonly status: string;
  readonly priority?: number;
}

test('issue tracker: it is upgraded, rolled back and upgraded again under load in three processes', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-upgrade-'));
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const servers = [];
  for (let i = 0; i < 3; i++) servers.push(new Server(directory, await unusedPort()));
  const [first, second, third] = servers as [Server, Server, Server];
  for (const server of servers) cleanup.defer(() => server.kill());
  const start = async (release: 1 | 2, ...some: Server[]): Promise<void> => {
    for (const isUp of await Promise.all(some.map((server) => server.start(release)))) assert.ok(isUp);
  };
  await start(1, ...servers);

  let token = '';
  const post = (port: number, path: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', headers: { authorization: `Bearer ${token}` } });
  ({ token } = (await (await post(first.port, '/sessions?user=ada')).json()) as { token: string });
  /** The issues as the last acknowledged request returned them. */
  const acknowledged = new Map<number, Issue>();
  const errors: unknown[] = [];
  const counts = new Map<Server, number>();
  let isWriting = true;
  const writers = servers.map(async (server) => {
    const call = async (path: string): Promise<Issue | undefined> => {
      // The connection fails while the process restarts.
      const body = (await post(server.port, path)
        .then((response) => response.json())
        .catch(() => undefined)) as Issue | { error: string } | undefined;
      if (body === undefined || 'error' in body) return void (body && errors.push(body.error));
      acknowledged.set(body.id, body);
      counts.set(server, (counts.get(server) ?? 0) + 1);
      return body;
    };
    for (let i = 0; isWriting; i++, await pause(100)) {
      const issue = await call(`/issues?title=${i % 2 === 0 ? '!' : ''}bug-${server.port}-${i}&assignee=grace`);
      if (issue !== undefined && i % 3 === 0) await call(`/issues/close?id=${issue.id}`);
    }
  });
  const stopWriting = async (): Promise<void> => {
    isWriting = false;
    await Promise.all(writers);
  };
  cleanup.defer(stopWriting);
  const everyServerWrites = async (): Promise<void> => {
    counts.clear();
    while (![first, second, third].every((server) => (counts.get(server) ?? 0) >= 10)) {
      assert.deepEqual(errors, []);
      await pause(20);
    }
  };
  await everyServerWrites();

  // The first attempt is killed in the middle of the migration. Two processes then start it together.
  const db = cleanup.use(await open(directory, { timeoutMs: 120_000 }));
  const killed = first.start(2);
  let beforeBackfill: number[] = [];
  for (let rows = 0; rows === 0; await pause(20)) {
    const ids = [...acknowledged.keys()];
    const migration = (await db.migrations())[1];
    rows = migration?.state === 'applied' ? 1 : (migration?.current?.rows ?? 0);
    if (rows === 0) beforeBackfill = ids;
  }
  await first.kill();
  await killed;
  await start(2, first, second);
  await everyServerWrites();
  await start(2, third);
  for (const release of [1, 2] as const) {
    await everyServerWrites();
    for (const server of servers) await start(release, server);
  }
  await everyServerWrites();
  await stopWriting();
  assert.deepEqual(errors, []);

  const issues = await db.table('issues');
  const stored = new Map(((await issues.all()) as unknown as Issue[]).map((issue) => [issue.id, issue]));
  for (const { id, title, status, priority } of acknowledged.values()) {
    const issue = stored.get(id) as Issue;
    assert.equal(issue?.title, title);
    if (status === 'closed') assert.equal(issue.status, status);
    // The first release returns no priority. Its inserts get the default once the backfill has ended.
    const derived = title.startsWith('!') ? 2 : 1;
    const allowed = beforeBackfill.includes(id) ? [derived] : priority === undefined ? [derived, 1] : [priority];
    assert.ok(allowed.includes(issue.priority as number), `issue ${id} has the priority ${issue.priority}`);
  }
  assert.deepEqual((await issues.check()).problems, []);
  assert.equal((await db.list({ prefix: ['inboxes', 'admin'] }).toArray()).length, 1);
  const { out } = await run(['ctl', 'table', 'migrations', '--embedded', directory]);
  assert.match(out, /^001-issues +applied .* 1 *\n002-priority +applied .* 2 *$/m);
});

/** Moves the running tracker from a directory to a cluster under load, with the commands of the manual. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { open } from '@tessera/kv';
import { killAll, Program, run } from '../../tests/integration/program.ts';
import { Cluster, pause, unusedPort } from '../../tests/support/cluster.ts';
import { Process, SHORT_RUN_FLAGS } from '../../tests/support/process.ts';
import { openTracker } from './tracker.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-move-'));
after(() => {
  killAll();
  rmSync(ROOT, { recursive: true, force: true });
});
const WRITERS = 4;
/** The tracker has one consumer, which must keep up with the notifications. */
const PAUSE_MS = 200;

async function startTracker(location: string, port: number): Promise<AsyncDisposable> {
  const main = join(import.meta.dirname, 'main.ts');
  const tracker = new Process([process.execPath, ...SHORT_RUN_FLAGS, main, location, `${port}`]);
  await tracker.waitFor(/./);
  return { [Symbol.asyncDispose]: async () => void (await tracker.stop('SIGTERM')) };
}

test('issue tracker: it moves from a directory to a cluster under load and loses no acknowledged write', async () => {
  const [directory, port] = [join(ROOT, 'data'), await unusedPort()];
  await using cleanup = new AsyncDisposableStack();
  const cluster = await Cluster.start({ directory: join(ROOT, 'cluster'), stores: 3 });
  cleanup.defer(() => cluster.stop('SIGKILL'));
  const url = `tessera://${cluster.pd.address}`;
  const embedded = cleanup.use(await startTracker(directory, port));

  let token = '';
  const post = (path: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', headers: { authorization: `Bearer ${token}` } });
  ({ token } = (await (await post('/sessions?user=ada')).json()) as { token: string });
  const acknowledged: [id: number, title: string][] = [];
  const errors = new Set<string>();
  let isWriting = true;
  const writers = Array.from({ length: WRITERS }, async (_, writer) => {
    for (let i = 0; isWriting; i++, await pause(PAUSE_MS)) {
      const title = `bug-${writer}-${i}`;
      // The connection fails while the tracker restarts.
      const body = await post(`/issues?title=${title}&assignee=grace`)
        .then((response) => response.json() as Promise<{ id?: number; error?: string }>)
        .catch(() => undefined);
      if (body?.id !== undefined) acknowledged.push([body.id, title]);
      else if (body?.error !== undefined) errors.add(body.error);
    }
  });
  const stopWriting = async (): Promise<void> => {
    isWriting = false;
    await Promise.all(writers);
  };
  cleanup.defer(stopWriting);
  const moreWrites = async (): Promise<void> => {
    for (const count = acknowledged.length + 30; acknowledged.length < count;) await pause(20);
  };

  await moreWrites();
  const follower = new Program(['copy', directory, url, '--follow']);
  await follower.logged(/following changes/);
  await moreWrites();
  const cutover = await run(['copy', 'cutover', directory, url]);
  assert.equal(cutover.code, 0, cutover.err);
  assert.equal((await follower.finished).code, 0);
  while (![...errors].some((error) => error.includes(`read-only, because it has moved to ${url}`))) await pause(20);
  await embedded[Symbol.asyncDispose]();
  cleanup.use(await startTracker(url, port));
  await moreWrites();
  await stopWriting();

  await using db = await open(url, { timeoutMs: 120_000 });
  const tracker = await openTracker(db);
  const titles = new Map<number, string>();
  for (let cursor: string | null | undefined = null; cursor !== undefined;) {
    const page: Awaited<ReturnType<typeof tracker.search>> = await tracker.search('grace', 'open', cursor);
    for (const { id, title } of page.rows) titles.set(id, title);
    cursor = page.cursor;
  }
  assert.deepEqual(
    acknowledged.filter(([id, title]) => titles.get(id) !== title),
    [],
  );
  const notifications = async (): Promise<string[]> =>
    (
      await db
        .collection<string>('inboxes')
        .list({ prefix: ['grace'] })
        .toArray()
    ).map(({ value }) => value);
  while ((await notifications()).length < titles.size) await pause(500);
  assert.deepEqual((await notifications()).sort(), [...titles.keys()].map((id) => `ada assigned #${id} to you`).sort());
});

/** A consumer of the previous release works on a queue whose other clients use everything that it does not know. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { open } from '@tessera/kv';
import { eventually } from '../support/eventually.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';

const commit = RELEASES[PREVIOUS_RELEASE];
const skip = !hasRelease(commit) && 'the checkout has no history';

test('queue: a consumer of the previous release loses no parked job and no rerun', { skip }, async () => {
  using directory = mkdtempDisposableSync(`${tmpdir()}/tessera-queue-upgrade-`);
  unpackRelease(commit, directory.path);
  const previous: { open: typeof open } = await import(join(directory.path, 'packages/kv/src/index.ts'));
  await using cluster = await InProcessCluster.start();
  const url = `tessera://${new URL(cluster.pdUrl).host}`;
  const errors: unknown[] = [];
  await using db = await open(url);
  await using oldDb = await previous.open(url, { onError: (error) => errors.push(error) });
  const [queue, old] = [db.queue<string>('q', { maxAttempts: 3, keepCompletedMs: 60_000 }), oldDb.queue<string>('q')];

  await queue.setRateLimits({ group: { max: 1, perMs: 3_600_000 } });
  for (const value of ['first', 'parked', 'cancelled']) await queue.enqueue(value, { group: 'a', priority: 1 });
  await (await queue.take())?.ack({ result: 1 });
  assert.equal(await queue.take(), undefined);
  await queue.enqueue('holder', { dedupeKey: 'k' });
  const holder = await old.take();
  const rerunId = await queue.enqueue('rerun', { dedupeKey: 'k', rerun: true });
  const counts = { waiting: 2, delayed: 1, active: 1, dead: 0 };
  assert.deepEqual([await queue.counts(), await old.counts()], [counts, counts]);
  const { jobs } = await old.list();
  assert.deepEqual(
    jobs.map(({ value }) => value),
    ['parked', 'cancelled', 'holder', 'rerun'],
  );
  await old.cancel(`${jobs[1]?.id}`);
  await holder?.ack();

  const handled: string[] = [];
  const consumer = old.consume(({ value }) => handled.push(value));
  await eventually(async () => assert.deepEqual(handled, ['parked']));
  await consumer.stop();
  // The keys that the older consumer has left in the line do not deliver anything again.
  await queue.setRateLimits({});
  assert.equal(await queue.take(), undefined);
  assert.deepEqual([(await queue.list()).jobs.map(({ id }) => id), errors], [[rerunId], []]);
});

/** Opens the frozen sample of every release (`sample-contents.ts`). No code of an earlier release runs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { zstdDecompressSync } from 'node:zlib';
import { fromUtf8 } from '@tessera/base';
import { runCli, terminal } from '@tessera/cli';
import { type Client, connect } from '@tessera/client';
import { open } from '@tessera/kv';
import { Cluster } from '../support/cluster.ts';
import { RELEASES } from '../support/release.ts';
import { archiveOf, ENTRIES, ITEMS, isFrom, type Notes, PAIRS, ROWS } from './sample-contents.ts';

// Each command listens for signals, as if it had a process of its own.
process.setMaxListeners(0);

async function pairsOf(client: Client): Promise<string[][]> {
  const pairs = (await client.snapshot()).scan({ prefix: 'pair/' });
  return await Array.fromAsync(pairs, ({ key, value }) => [fromUtf8(key), fromUtf8(value)]);
}

async function run(t: TestContext, ...args: string[]): Promise<void> {
  let output = '';
  for (const stream of ['out', 'err'] as const) t.mock.method(terminal, stream, (text: string) => (output += text));
  assert.equal(await runCli(args), 0, output);
}

for (const release of Object.keys(RELEASES)) {
  describe(`sample of ${release}`, () => {
    let directory = '';
    let notes: Notes = {};
    const path = (name: string): string => join(directory, name);
    before(() => {
      directory = mkdtempSync(join(tmpdir(), 'tessera-sample-'));
      execFileSync('tar', ['x', '-C', directory], { input: zstdDecompressSync(readFileSync(archiveOf(release))) });
      notes = JSON.parse(readFileSync(path('notes.json'), 'utf8'));
    });
    after(() => rmSync(directory, { recursive: true, force: true }));

    test('a killed cluster starts with all its data, and accepts writes', async () => {
      await using cluster = await Cluster.start({ directory: path('cluster'), stores: 1 });
      await using client = await connect({ pdEndpoints: cluster.pdEndpoints });
      assert.deepEqual(await pairsOf(client), PAIRS);
      await client.transaction((txn) => txn.put('new', 'new'));
    });

    test('an embedded database has all its data, and its cursors and tokens continue', async () => {
      // Garbage collection would pass the watch token.
      await using db = await open(path('embedded'), { keepVersionsMs: Infinity });
      assert.deepEqual(await pairsOf(db.client), PAIRS);
      await db.set('new', 1);
      if (!isFrom('0.3.0', release)) return;
      assert.deepEqual(
        await db.getMany(ENTRIES.map(([key]) => key)),
        ENTRIES.map(([, value]) => value),
      );
      assert.equal((await db.queue('jobs').take())?.value, 'job');
      const items = await db.table(ITEMS);
      assert.deepEqual([await items.all(), (await items.check()).problems], [ROWS, []]);
      if (isFrom('0.4.0', release))
        assert.deepEqual((await items.orderBy('id').page({ limit: 99, cursor: notes.rowCursor })).rows, ROWS.slice(1));
      const rest = await db.list({ prefix: ['entry'], cursor: notes.listCursor }).toArray();
      assert.deepEqual(
        rest.map(({ key, value }) => [key, value]).toSorted(),
        ENTRIES.filter(([key]) => key[1] !== 'last').toSorted(),
      );
      await using watch = db.watch({ prefix: ['entry'], from: notes.watchToken ?? assert.fail('no token') });
      assert.partialDeepStrictEqual((await watch.next()).value, { key: ['entry', 'last'], value: 3 });
    });

    if (isFrom('0.2.0', release))
      test('its backups restore their pairs', async (t) => {
        const restored = async (name: string, ...args: string[]): Promise<string[][]> => {
          await run(t, 'restore', '--embedded', path(name), path('full'), ...args);
          await using db = await open(path(name));
          return await pairsOf(db.client);
        };
        assert.deepEqual(await restored('from-full'), PAIRS.slice(0, 20));
        if (!isFrom('0.3.0', release)) return;
        assert.deepEqual(await restored('from-next', path('next')), PAIRS);
        assert.deepEqual(await restored('from-log', '--log', path('log'), '--to', `${notes.ts}`), PAIRS);
      });

    if (isFrom('0.3.0', release))
      test('its exports import as the same rows', async (t) => {
        await using db = await open(path('imported'));
        for (const name of ['csv', 'jsonl']) {
          const table = await db.table({ ...ITEMS, name });
          await run(t, 'import', path(`items.${name}`), '--table', name, '--embedded', path('imported'));
          assert.deepEqual(await table.all(), ROWS);
        }
      });
  });
}

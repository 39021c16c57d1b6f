import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { type Database, open, PermanentJobError } from '@tessera/kv';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

async function operate(t: TestContext, db: Database, target: readonly string[]): Promise<void> {
  let [out, err] = ['', ''];
  t.mock.method(terminal, 'out', (text: string) => void (out += text));
  t.mock.method(terminal, 'err', (text: string) => void (err += text));
  const ctl = async (exitCode: number, ...args: string[]): Promise<string> => {
    out = err = '';
    assert.equal(await runCli(['ctl', ...target, 'queue', '--app', 'shop', ...args]), exitCode, err);
    return out;
  };
  const queue = db.queue('hooks');
  const dead: string[] = [];
  for (let i = 0n; i < 4n; i++) {
    dead.push(await queue.enqueue(i, { dedupeKey: `key ${i}`, group: 'acme' }));
    await (await queue.take())?.fail(new PermanentJobError('gone\u001b[2J'));
  }
  await queue.enqueue('later', { delayMs: 3_600_000, dedupeKey: 'key 3' });
  await queue.setRateLimits({ group: { max: 5, perMs: 1000 } });

  assert.match(await ctl(0, 'count'), /hooks +0 +1 +0 +4 +5 per 1000 ms for each group/);
  assert.match(await ctl(0, 'count', 'hoks'), /hoks +0 +0 +0 +0/);
  assert.match(err, /"hoks" is empty.*hooks/);
  assert.match(await ctl(0, 'list', 'hooks'), /dead +1 +\S+Z +acme +\{"\$bigint":"0"\} +PermanentJobError: gone/);
  assert.ok(!out.includes('\u001b'));
  const first = JSON.parse(await ctl(0, 'list', 'hooks', '--state', 'dead', '--limit', '3', '--json'));
  const rest = JSON.parse(await ctl(0, 'list', 'hooks', '--state', 'dead', `--cursor=${first.cursor}`, '--json'));
  assert.deepEqual([[...first.jobs, ...rest.jobs].map(({ id }) => id), rest.cursor], [dead, null]);

  assert.match(await ctl(0, 'pause', 'hooks'), /is now paused/);
  assert.match(await ctl(0, 'revive', 'hooks', dead[0] as string), /Revived 1 job/);
  assert.equal(await queue.take(), undefined);
  await ctl(0, 'resume', 'hooks');
  assert.equal((await queue.take())?.id, dead[0]);

  await ctl(2, 'discard', 'hooks');
  await ctl(1, 'discard', 'hooks', dead[0] as string, dead[1] as string);
  assert.match(err, new RegExp(`is not dead: ${dead[0]}\\n`));
  assert.deepEqual(JSON.parse(await ctl(1, 'revive', 'hooks', '--all', '--json')), {
    queue: 'hooks',
    changed: 1,
    skipped: [dead[3]],
  });
  await ctl(0, 'discard', 'hooks', '--all');
  assert.deepEqual(await queue.counts(), { waiting: 1, delayed: 1, active: 1, dead: 0 });
}

test('ctl queue: counts, lists, revives, discards and pauses on a cluster', async (t) => {
  await using cluster = await InProcessCluster.start();
  const pd = new URL(cluster.pdUrl).host;
  await using db = await open(`tessera://${pd}`, { app: 'shop' });
  await operate(t, db, ['--pd', pd]);
});

test('ctl queue: does the same in a directory that an application has open', async (t) => {
  using directory = mkdtempDisposableSync(`${tmpdir()}/tessera-queue-`);
  await using db = await open(directory.path, { app: 'shop' });
  await operate(t, db, ['--embedded', directory.path]);
});

import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { openEmbedded } from '@tessera/embedded';
import type { Command } from 'commander';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';
import { exportCommand } from '../export/export.ts';
import { backupCommand, listCommand, restoreCommand, verifyCommand } from './backup.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-backup-commands-'));
after(() => rmSync(root, { recursive: true, force: true }));

/** Returns a function that runs a command and resolves with its output. */
function runner(t: TestContext): (command: Command, ...args: string[]) => Promise<string> {
  let output = '';
  for (const stream of ['out', 'err'] as const) t.mock.method(terminal, stream, (text: string) => (output += text));
  return async (command: Command, ...args: string[]): Promise<string> => {
    output = '';
    await command.parseAsync(args, { from: 'user' });
    return output;
  };
}

test('backup commands: a chain is listed, verified and restored, also with the deprecated flags', async (t) => {
  const run = runner(t);
  const [source, target] = [join(root, 'source'), join(root, 'target')];
  const [full, incremental] = [join(root, 'backups/full'), join(root, 'backups/incremental')];
  {
    await using db = await openEmbedded(source);
    await db.transaction((txn) => txn.put('key', 'value'));
    await db.raw.put('raw', 'value');
  }
  const taken = await run(backupCommand(), '--embedded', source, full);
  assert.match(taken, /^2 pairs [^\n]*\n$/);
  assert.match(
    await run(backupCommand(), '--embedded', source, '--no-raw', join(root, 'partial')),
    /warning: the database also has raw keys/,
  );
  const [, since = ''] = /\((\d+)\)/.exec(taken) ?? [];
  await run(backupCommand(), '--embedded', source, '--since', since, incremental);
  await assert.rejects(run(backupCommand(), 'log', 'start', '--since', since, full), /--since does not apply/);

  assert.match(await run(listCommand(), join(root, 'backups')), /incremental {2}changes .* since .* cluster \d+/);
  assert.match(await run(verifyCommand(), full, incremental), /2 files are intact/);
  await assert.rejects(run(restoreCommand(), '--embedded', target, incremental, full), /is a full backup/);
  assert.equal(existsSync(target), false);
  assert.doesNotMatch(
    await run(restoreCommand(), '--embedded', target, '--no-checksum', full, incremental),
    /checksums/,
  );
  assert.match(await run(restoreCommand(), '--embedded', target, '--allow-non-empty', full), /^2 pairs from 2 files/);
});

test('backup commands: a destination in the directory of a database is refused', async (t) => {
  const run = runner(t);
  const [source, other] = [join(root, 'refused'), join(root, 'other')];
  for (const directory of [source, other]) await (await openEmbedded(directory)).close();
  for (const server of ['pd', 'store']) renameSync(join(other, server), join(root, `lone-${server}`));
  symlinkSync(source, join(root, 'link'));
  const before = readdirSync(source);
  for (const destination of [
    source,
    relative('.', join(source, 'backups/monday')),
    `local://${root}/link/new`,
    join(root, 'lone-pd/backups'),
    join(root, 'lone-store/db/backups'),
  ]) {
    for (const command of [[], ['log', 'start'], ['schedule', 'set']]) {
      const running = backupCommand().parseAsync([...command, destination, '--embedded', source], { from: 'user' });
      await assert.rejects(running, /is in the directory of a database/);
    }
  }
  const full = join(root, 'refused-backup');
  await run(backupCommand(), '--embedded', source, full);
  const restore = (target: string): Promise<string> => run(restoreCommand(), '--embedded', target, full);
  await assert.rejects(restore(join(root, 'link/restored')), /is in the directory of a database/);
  await assert.rejects(restore(join(full, 'restored')), /is in the directory of the backup/);
  await restore(`${full}-restored`);
  assert.deepEqual(readdirSync(source), before);
  const exported = await run(exportCommand(), '--embedded', source, join(source, 'pairs.jsonl'));
  assert.match(exported, /warning: .*is in the directory of a database/);
});

test('restore: the advice for a backup from a faster clock works for an embedded database', async (t) => {
  const run = runner(t);
  t.mock.method(process, 'emitWarning', () => {});
  const [source, target, full] = [join(root, 'ahead'), join(root, 'behind'), join(root, 'ahead-backup')];
  await (await openEmbedded(source)).close();
  const inTwoDays = BigInt(Date.now() + 2 * 86_400_000) << 18n;
  assert.equal(await runCli(['ctl', '--embedded', source, 'reset-ts', `${inTwoDays}`, '--force']), 0);
  {
    await using db = await openEmbedded(source);
    await db.transaction((txn) => txn.put('key', 'value'));
  }
  await run(backupCommand(), '--embedded', source, full);
  const refusal = await run(restoreCommand(), '--embedded', target, full).catch(String);
  const advice = /"tessera (ctl --embedded .*)"/.exec(refusal)?.[1] ?? assert.fail(refusal);
  assert.equal(await runCli(advice.split(' ')), 0);
  assert.match(await run(restoreCommand(), '--embedded', target, full), /^1 pair from 1 file,/);
});

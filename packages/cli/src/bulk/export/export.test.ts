import assert from 'node:assert/strict';
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { openEmbedded } from '@tessera/embedded';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

for (const options of [{ enableTtl: true }, { apiVersion: 2 }] as const) {
  test(`export --raw: a key with a TTL needs --no-ttl, with ${JSON.stringify(options)}`, async (t) => {
    using root = mkdtempDisposableSync(`${tmpdir()}/tessera-`);
    const directory = `${root.path}/data`;
    {
      await using db = await openEmbedded(directory, options);
      await db.raw.put('kept', '1');
      await db.raw.put('session', '2', { ttlSeconds: 3600 });
    }
    let output = '';
    t.mock.method(terminal, 'err', (more: string) => void (output += more));
    const run = (file: string, ...args: string[]): Promise<number> =>
      runCli(['export', `${root.path}/${file}`, '--embedded', directory, '--raw', ...args]);
    assert.equal(await run('refused.tsv'), 2);
    assert.match(output, /key "session" has a time to live/);
    assert.equal(existsSync(`${root.path}/refused.tsv`), false);
    assert.equal(await run('kept.tsv', '--prefix', 'k'), 0, output);
    assert.equal(await run('all.tsv', '--no-ttl'), 0, output);
    assert.match(readFileSync(`${root.path}/all.tsv`, 'utf8'), /kept\t1\r?\nsession\t2/);
  });
}

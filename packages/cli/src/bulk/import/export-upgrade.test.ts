/** The previous release exports tables with drawn rows, and this release imports the files. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Prng } from '@tessera/base';
import { connect } from '@tessera/client';
import { InProcessCluster } from '../../../../../tests/support/in-process-cluster.ts';
import { hasRelease, RELEASES, unpackRelease } from '../../../../../tests/support/release.ts';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-export-upgrade-'));
const cluster = await InProcessCluster.start();
const client = await connect({ pdEndpoints: [cluster.pdUrl] });
after(async () => {
  await client.close();
  await cluster.close();
  rmSync(ROOT, { recursive: true, force: true });
});
// Each command listens for signals, as if it had a process of its own.
process.setMaxListeners(0);

const TEXTS = ['NULL', '\\N', 'NULL', '\\N', 'null', '', 'C:\\new', 'a,"b"\r\nc', ' x', '=1', '-', 'a|b'];
const VALUES: Record<string, unknown[]> = {
  text: TEXTS,
  real: [1.234, -12.125, 7, 1e21],
  'decimal(9,3)': ['1.500', '-999.001'],
  int: [0, -1234],
  boolean: [true, false],
  bytes: [new Uint8Array(0), Uint8Array.of(255)],
  datetime: [new Date(1e12)],
  json: ['NULL', { a: '\\N' }, 1.234],
};

for (const [seed, [release, commit]] of Object.entries(RELEASES).slice(-1).entries()) {
  const skip = !hasRelease(commit) && 'the checkout has no history';
  test(`export upgrade: the CSV files of ${release} restore every value`, { skip }, async (t) => {
    let errors = '';
    t.mock.method(terminal, 'out', () => {});
    t.mock.method(terminal, 'err', (text: string) => void (errors = text));
    unpackRelease(commit, join(ROOT, release));
    const old = await import(pathToFileURL(join(ROOT, release, 'packages/cli/src/cli.ts')).href);
    const prng = new Prng(seed);
    for (let round = 0; round < 12; round++) {
      const name = `t${seed}_${round}`;
      const types = ['text', prng.pick(['real', 'decimal(9,3)']), prng.pick(Object.keys(VALUES))];
      const isNullable = prng.chance(0.7);
      const fields = (draw: (type: string) => unknown) =>
        Object.fromEntries(types.map((one, i) => [`c${i}`, draw(one)]));
      const columns = { id: 'int', ...fields((type) => (isNullable ? `${type}?` : type)) } as const;
      const table = await client.table({ name, columns, primaryKey: 'id' });
      for (let id = prng.int(1, 4); id > 0; id--) {
        const row = fields((type) => (isNullable && prng.chance(0.1) ? null : prng.pick(VALUES[type] ?? [])));
        await table.insert({ id, ...row });
      }
      const [rows, args] = [await table.all(), [join(ROOT, `${name}.csv`), '--table', name, '--pd', cluster.pdUrl]];
      assert.equal(await old.runCli(['export', ...args]), 0);
      for (const { id } of rows) await table.delete(id);
      assert.equal(await runCli(['import', ...args]), 0, errors);
      assert.deepEqual(await table.all(), rows);
    }
  });
}

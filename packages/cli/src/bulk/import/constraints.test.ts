/** Constraints in `ctl table describe`, `import --table` and `ctl table check`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { concatBytes, utf8 } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { defineTable, op, open } from '@tessera/kv';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-constraints-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));

const USERS = { name: 'users', columns: { id: 'bigint', favorite: 'int?' }, primaryKey: 'id' } as const;
const PLAIN_POSTS = {
  name: 'posts',
  columns: { id: 'int', author: 'bigint', at: 'datetime' },
  primaryKey: 'id',
} as const;
const POSTS = defineTable({
  ...PLAIN_POSTS,
  checks: { recent: { at: op.gt(new Date(0)), author: op.ne(13n) } },
  references: { author: { columns: ['author'], table: 'users', onDelete: 'cascade' } },
});

/** Returns a function that runs the command line, and resolves with its exit code and all its output. */
function commandLine(t: TestContext): (...args: string[]) => Promise<[number, string]> {
  let output = '';
  for (const stream of ['out', 'err'] as const)
    t.mock.method(terminal, stream, (text: string) => void (output += text));
  return async (...args) => {
    output = '';
    return [await runCli(args), output];
  };
}

test('constraints: an import creates those of a description, and names the line that violates one', async (t) => {
  const run = commandLine(t);
  const [from, to] = [join(ROOT, 'from'), join(ROOT, 'to')];
  for (const directory of [from, to]) {
    await using db = await open(directory);
    await (await db.table(USERS)).insert([{ id: 1n }, { id: 13n }]);
    if (directory === from) await db.table(POSTS);
  }
  const [, text] = await run('ctl', 'table', 'describe', 'posts', '--embedded', from);
  assert.match(text, /^author +reference +\(author\) references users, on delete cascade +ready$/m);
  const [definition, file] = [join(ROOT, 'posts.json'), join(ROOT, 'posts.csv')];
  writeFileSync(definition, (await run('ctl', 'table', 'describe', 'posts', '--json', '--embedded', from))[1]);
  for (const [author, expected] of [
    [2, /line 3.*constraint author of table posts is violated/],
    [13, /line 3.*constraint recent of table posts is violated/],
    [1, /^2 rows/],
  ] as const) {
    writeFileSync(file, `id,author,at\n1,1,2020-01-01T00:00:00Z\n2,${author},2020-01-01T00:00:00Z\n`);
    assert.match(
      (await run('import', file, '--table', 'posts', '--definition', definition, '--embedded', to))[1],
      expected,
    );
  }
  assert.equal((await run('ctl', 'table', 'check', '--embedded', to))[0], 0);
  {
    await using db = await open(to);
    const { id } = await (await db.table('users')).describe();
    await db.client.transaction(async (txn) => {
      for await (const { key } of txn.scan({ prefix: concatBytes(tablePrefix(id), utf8('_r')) })) await txn.delete(key);
    });
  }
  const [code, report] = await run('ctl', 'table', 'check', '--repair', '--embedded', to);
  assert.equal(code, 1);
  assert.match(
    report,
    /2 violated.*the row with id 2 has author 1n, but table users has no such row.*rows that violate a constraint$/ms,
  );
  assert.match((await run('ctl', 'table', 'check', 'posts', '--json', '--embedded', to))[1], /"violated": 2/);
});

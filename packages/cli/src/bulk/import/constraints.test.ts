/** Constraints in `ctl table describe`, `import --table` and `ctl table check`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { concatBytes, Prng, utf8 } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { defineTable, op, open } from '@tessera/kv';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';
import { WAITING_LIMITS } from './waiting-rows.ts';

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

const TREE = defineTable({
  name: 'tree',
  columns: { id: 'int', up: 'int?', label: 'text?' },
  primaryKey: 'id',
  uniqueIndexes: { byLabel: ['label'] },
  checks: { positive: { id: op.gte(0) }, named: op.or({ up: op.isNotNull() }, { label: op.isNotNull() }) },
  references: { parent: { columns: ['up'], table: 'tree' } },
});

/** Creates an empty tree, and returns functions that import lines of CSV into it and read its rows. */
async function emptyTree(t: TestContext) {
  const run = commandLine(t);
  const directory = mkdtempSync(join(ROOT, 'tree-'));
  const [data, file] = [join(directory, 'data'), join(directory, 'tree.csv')];
  const read = async (): Promise<string[]> => {
    await using db = await open(data);
    return (await (await db.table(TREE)).all()).map(({ id, up, label }) => `${id},${up ?? ''},${label ?? ''}`);
  };
  const load = (lines: readonly string[], ...flags: string[]): Promise<[number, string]> => {
    writeFileSync(file, `${lines.join('\n')}\n`);
    return run('import', file, '--table', 'tree', '--null', '', '--embedded', data, ...flags);
  };
  await read();
  return { load, read };
}

const HEADER = 'id,up,label';
/** Each row references the next, and the last one the first. */
const CYCLE = Array.from({ length: 1200 }, (_, id) => `${id},${(id + 1) % 1200},n${id}`);

test('constraints: rows are imported before the rows that they reference, also in cycles', async (t) => {
  const prng = new Prng(1);
  const drawn = CYCLE.map((_, id) => `${id},${prng.int(0, 3) === 0 ? '' : prng.int(0, 1199)},n${id}`);
  for (const lines of [CYCLE, drawn]) {
    const { load, read } = await emptyTree(t);
    assert.deepEqual(await load([HEADER, ...lines]), [0, '1200 rows\n']);
    assert.deepEqual(await read(), lines);
  }
});

test('constraints: more rows can wait for their parents than one transaction writes', async (t) => {
  t.mock.property(WAITING_LIMITS, 'rows', 100);
  const chain = CYCLE.with(-1, '1199,,root');
  const { load, read } = await emptyTree(t);
  assert.match((await load([HEADER, ...CYCLE]))[1], /1200 rows reference rows that are missing/);
  assert.deepEqual(await load([HEADER, ...chain]), [0, '1200 rows\n']);
  assert.deepEqual(await read(), chain);
});

test('constraints: a record that waits for its parent does not replace a later one', async (t) => {
  const { load, read } = await emptyTree(t);
  const rest = CYCLE.slice(1).map((_, i) => `${i + 1},,n${i}`);
  assert.equal((await load([HEADER, '0,1199,first', ...rest, '0,,last'], '--allow-duplicates'))[0], 0);
  assert.deepEqual(await read(), ['0,,last', ...rest]);
});

test('constraints: an import blames the invalid record, not one whose parent comes later', async (t) => {
  for (const [lines, expected] of [
    [[...CYCLE, '1200,7777,x'], /line 1202.*has up 7777.*Import the referenced row.*--skip-lines 1202 to leave it out/],
    [CYCLE.with(900, '900,901,n5'), /line 902.*n5.*--skip-lines 902 to leave it out/],
  ] as const) {
    const [code, output] = await (await emptyTree(t)).load([HEADER, ...lines]);
    assert.notEqual(code, 0);
    assert.match(output, expected);
    assert.doesNotMatch(output, /Run the command again/);
  }
});

test('constraints: an import and its dry run test the checks before they write', async (t) => {
  const { load, read } = await emptyTree(t);
  const valid = CYCLE.map((_, id) => `${id},,n${id}`);
  assert.match((await load([HEADER, ...valid, '-1,,x']))[1], /0 rows were written.*line 1202.*constraint positive/s);
  assert.match((await load(['id,label', '-1,x'], '--dry-run'))[1], /line 2.*constraint positive/);
  assert.deepEqual(await read(), []);
  // The stored label satisfies the check, unless it is reset.
  await load([HEADER, '1,1,a']);
  assert.equal((await load(['id,up', '1,']))[0], 0);
  assert.match((await load(['id,up', '1,'], '--omitted-columns', 'reset', '--dry-run'))[1], /constraint named/);
});

test('constraints: an import blames the record whose parent is missing in another table', async (t) => {
  const run = commandLine(t);
  const [data, file] = [join(ROOT, 'owned'), join(ROOT, 'owned.csv')];
  {
    await using db = await open(data);
    await (await db.table(USERS)).insert({ id: 1n });
    await db.table({
      name: 'notes',
      columns: { id: 'int', up: 'int', owner: 'bigint' },
      primaryKey: 'id',
      references: { parent: { columns: ['up'], table: 'notes' }, owner: { columns: ['owner'], table: 'users' } },
    });
  }
  writeFileSync(file, 'id,up,owner\n1,4,1\n2,4,9\n3,4,1\n4,4,1\n');
  assert.match((await run('import', file, '--table', 'notes', '--embedded', data))[1], /line 3.*constraint owner/);
});

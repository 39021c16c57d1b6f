// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import { type Database, InvalidArgumentError, type Key, open } from '@tessera/kv';
import * as fc from 'fast-check';
import { COLUMN_TYPES, SCALAR, VALUE } from '../../../../../tests/support/drawn-values.ts';
import { InProcessCluster } from '../../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

interface Fixture {
  readonly db: Database;
  openApp(app: string): Promise<Database>;
  /** Runs `tessera import` or `export` on a file, and returns its output. */
  run(status: number, command: string, file: string, ...args: string[]): Promise<string>;
  /** Imports `text` into a table, as JSON Lines if it begins with a brace. */
  load(status: number, table: string, text: string, ...args: string[]): Promise<string>;
}

function importTest(title: string, body: (fixture: Fixture) => Promise<void>): void {
  test(title, async (t: TestContext) => {
    using root = mkdtempDisposableSync(`${tmpdir()}/tessera-`);
    await using cluster = await InProcessCluster.start();
    await using handles = new AsyncDisposableStack();
    const url = cluster.pdUrl.replace('http:', 'tessera:');
    let output = '';
    for (const stream of ['out', 'err'] as const)
      t.mock.method(terminal, stream, (more: string) => void (output += more));
    // Each command listens for signals, as if it had a process of its own.
    process.setMaxListeners(0);
    const run: Fixture['run'] = async (status, command, file, ...args) => {
      output = '';
      assert.equal(await runCli([command, `${root.path}/${file}`, '--pd', url, ...args]), status, output);
      return output;
    };
    const load: Fixture['load'] = (status, table, text, ...args) => {
      const file = text.startsWith('{') ? 'data.jsonl' : 'data.csv';
      writeFileSync(`${root.path}/${file}`, text);
      return run(status, 'import', file, ...(table === '' ? [] : ['--table', table]), ...args);
    };
    await body({
      db: handles.use(await open(url)),
      openApp: async (app) => handles.use(await open(url, { app })),
      run,
      load,
    });
  });
}

function unlessInvalid(error: unknown): void {
  if (!(error instanceof InvalidArgumentError)) throw error;
}

importTest(
  'import: every drawn value that a column or an entry accepts survives an export',
  async ({ db, openApp, run }) => {
    for (const [seed, type] of COLUMN_TYPES.entries()) {
      const definition = { columns: { k: type === 'json' ? 'text' : type, v: `${type}?` }, primaryKey: 'k' } as const;
      const table = await db.table({ ...definition, name: `t${seed}` });
      await db.transaction(async (tx) => {
        for (const [i, v] of (await fc.sample(VALUE, { seed, numRuns: 400 })).entries())
          await table
            .within(tx)
            .upsert({ k: type === 'json' ? `k${i}` : v, v: i % 7 === 0 ? null : v } as never)
            .catch(unlessInvalid);
      });
      const rows = await table.orderBy('k').all();
      assert.ok(rows.length > 1, type);
      for (const format of ['csv', 'tsv', 'jsonl']) {
        const copy = await db.table({ ...definition, name: `${format}${seed}` });
        await run(0, 'export', `t${seed}.${format}`, '--table', `t${seed}`);
        await run(0, 'import', `t${seed}.${format}`, '--table', `${format}${seed}`);
        assert.deepEqual(await copy.orderBy('k').all(), rows, `${type} in ${format}`);
      }
    }
    const [source, copy] = [await openApp('source'), await openApp('copy')];
    await source.transaction(async (tx) => {
      for (const [key, value] of await fc.sample(fc.tuple(SCALAR, VALUE), { seed: 1, numRuns: 1000 }))
        await tx.set(['k', key] as Key, value).catch(unlessInvalid);
    });
    await run(0, 'export', 'e.jsonl', '--app', 'source');
    await run(0, 'import', 'e.jsonl', '--app', 'copy');
    // Unlike deepEqual, this compares the values of Temporal.
    const printed = async (one: Database): Promise<string[]> =>
      (await one.list().all()).map((entry) => inspect(entry, { depth: null }));
    assert.deepEqual(await printed(copy), await printed(source));
  },
);

importTest(
  'import: a record that would be lost or changed fails with its line and its option, and nothing is written',
  async ({ db, load }) => {
    const columns = {
      id: 'text collate utf8mb4_0900_ai_ci',
      n: 'real?',
      at: 'datetime?',
      span: 'duration?',
      doc: 'json?',
    } as const;
    const table = await db.table({ name: 't', columns, primaryKey: 'id' });
    for (const [text, option] of [
      ['id,n\nAna,1\nanà,2\n', '--allow-duplicates'],
      ['id,,n\na,,1\nb,x,2\n', '--skip-unnamed-columns'],
      ['id,n\na,1\nTotal,1\n', '--allow-summary-rows'],
      ['id,n\na,1\nb,7100000000000000001\n', '--allow-rounding'],
      ['id,at\na,\nb,2030-01-01T00:00:00.0001Z\n', '--allow-rounding'],
      ['id,span\na,\nb,00:00:00.0001\n', '--allow-rounding'],
      ['{"id":"a"}\n\n{"id":"b","doc":[4200000000.123456789]}\n', '--allow-rounding'],
      ['{"id":"a"}\n\n{"id":"b","doc":1e-400}\n', '--allow-rounding'],
      ["id,n\na,1\n'=b,2\n", '--no-escape-formulas'],
    ] as const) {
      assert.match(await load(2, 't', text), new RegExp(`0 rows were written.*line 3: .*${option}`, 's'));
      assert.equal(await table.count(), 0);
      await load(0, 't', text, option);
      assert.ok((await table.filter({}).delete()) > 0);
    }
    assert.match(await load(0, 't', 'id,n\na,1.5\na,1.50\nb,1.000000000000000056e-01\n'), /2 rows \(1 more repeated/);
    await load(0, 't', '{"id":1.10}');
    assert.ok(await table.get('1.10'));

    const entries = (...keys: string[]): string => keys.map((key, i) => `{"key":[${key}],"value":${i}}\n`).join('');
    assert.match(await load(2, '', entries('1', '7100000000000000001'), '--app', 'a'), /line 2: .*rounded.*\$bigint/);
    assert.match(
      await load(2, '', entries('1', '1.0'), '--app', 'a'),
      /0 entries were written.*line 2: duplicate key/s,
    );
    await load(
      0,
      '',
      entries('1', '1.0', '7100000000000000001'),
      '--app',
      'a',
      '--allow-duplicates',
      '--allow-rounding',
    );
  },
);

importTest('import: a column that the file lacks keeps its value, and fields can be renamed', async ({ db, load }) => {
  const columns = { id: 'int', name: 'text', price: 'decimal(8,2)', remark: 'text?', at: 'datetime?' } as const;
  const table = await db.table({ name: 't', columns, primaryKey: 'id' });
  const row = { id: 1, name: 'pen', price: '5.00', remark: 'fragile', at: null };
  await table.insert(row);
  await load(0, 't', 'Prices\nid;price;Remark\n1;6,50;old\n', '--skip-columns', 'remark');
  assert.deepEqual(await table.all(), [{ ...row, price: '6.50' }]);
  assert.match(await load(2, 't', 'id;price\n1;7\n2;7\n'), /line 3: the column "name" is missing(?!.*separator)/);
  assert.match(await load(2, 't', 'No;name;price\n1;a;7\n'), /line 1: the column "id" is missing(?!.*separator)/);
  const renamings = ['--rename', 'No, as text=id', '--rename', 'sold=at'];
  assert.match(await load(2, 't', '"No, as text",Sold\n1,1900000000.5\n', ...renamings), /--unix-time/);
  await load(0, 't', '"No, as text",Sold\n1,1900000000.5\n', ...renamings, '--unix-time', 'seconds');
  assert.deepEqual(await table.all(), [{ ...row, price: '6.50', at: new Date(1_900_000_000_500) }]);
  await load(2, 't', '{"id":1,"at":1900000000500}', '--unix-time', 'seconds');
  await load(0, 't', '{"id":1,"at":-1500,"price":5}', '--unix-time', 'milliseconds');
  assert.deepEqual(await table.all(), [{ ...row, at: new Date(-1500) }]);
  await load(0, 't', 'id,name,price\n1,pen,5\n', '--omitted-columns', 'reset');
  assert.deepEqual(await table.all(), [{ ...row, remark: null }]);
});

importTest('import: generated ids replace no row, and a failed import can be repeated', async ({ db, load }) => {
  const table = await db.table({
    name: 't',
    columns: { id: 'int', name: 'text' },
    primaryKey: 'id',
    generated: { id: 'increment' },
    uniqueIndexes: { byName: ['name'] },
  });
  const lines = (count: number, line: (i: number) => string): string =>
    Array.from({ length: count }, (_, i) => `${line(i + 1)}\n`).join('');
  const text = `id,name\n${lines(700, (i) => `,new ${i}`)}${lines(800, (i) => `${i},old ${i}`)}`;
  assert.match(
    await load(2, 't', `${text},old 5\n`),
    /800 rows were written\. Resolve the following error.*line 1502: .*already has/s,
  );
  assert.equal(await load(0, 't', text), '1500 rows\n');
  assert.equal(await table.count(), 1500);

  const many = `name\n${lines(20_010, (i) => `more ${i}`)}`;
  const [, skipped = ''] =
    /20000 rows were written.* --skip-lines (2-\d+)\./.exec(await load(2, 't', `${many}old 5\n`)) ?? [];
  assert.equal(await load(0, 't', many, '--skip-lines', skipped), '10 rows\n');
  assert.equal(await table.count(), 21_510);
});

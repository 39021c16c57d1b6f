import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, type Migrator } from '@tessera/client';
import { InProcessCluster } from '../../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

const COLUMNS = {
  id: 'text',
  note: 'text?',
  n: 'int?',
  big: 'bigint?',
  real: 'real?',
  price: 'decimal(30,4)?',
  bytes: 'bytes?',
  flag: 'boolean?',
  day: 'date?',
  at: 'datetime?',
  span: 'duration?',
  json: 'json?',
  '=sum': 'text?',
} as const;
const TEXTS = ['=1+1', "'-x", ' padded ', 'a,"b"\r\nc', 'NULL', '\\N', 'C:\\new', '\u0000\u001a\ufeff😀', 'note'];
const ROWS = [
  { id: '' },
  { id: 'empty', note: '', bytes: new Uint8Array(0), json: '', n: 0, flag: false },
  {
    id: 'low',
    n: -(2 ** 53) + 1,
    big: -(2n ** 63n),
    real: -5e-324,
    price: '-0.0001',
    day: '0001-01-01',
    span: -1,
    json: '5',
  },
  { id: 'high', big: 2n ** 63n - 1n, real: 1e21, price: `${'9'.repeat(26)}.9999`, at: new Date(253_402_300_799_999) },
  { id: 'other', bytes: Uint8Array.of(0, 255), flag: true, at: new Date(-1), json: { a: [null, 1e300, -1.5, 'null'] } },
  ...TEXTS.map((text) => ({ id: text, note: text, json: text })),
];

test('tables: export and import restore every value, bad records name their line, and ctl shows the rows', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'tessera-table-files-'));
  const original = { ...terminal };
  const store = await InProcessCluster.start();
  await using client = await connect({ pdEndpoints: [store.pdUrl] });
  t.after(async () => {
    Object.assign(terminal, original);
    await store.close();
    rmSync(root, { recursive: true, force: true });
  });
  // Each command listens for signals, as if it had a process of its own.
  process.setMaxListeners(0);
  let [out, err] = ['', ''];
  terminal.out = (text) => void (out += text);
  terminal.err = (text) => void (err += text);
  const run = async (status: number, ...args: string[]): Promise<string> => {
    out = err = '';
    assert.equal(await runCli([...args, '--pd', store.pdUrl]), status, err);
    return out;
  };
  const things = await client.table({
    name: 'things',
    columns: COLUMNS,
    primaryKey: 'id',
    uniqueIndexes: { byN: ['n'] },
  });
  await things.insert(ROWS);
  const definition = join(root, 'definition.json');
  writeFileSync(definition, await run(0, 'ctl', 'table', 'describe', 'things', '--json'));
  for (const format of ['csv', 'tsv', 'jsonl', 'json']) {
    const file = join(root, `things.${format}`);
    await run(0, 'export', file, '--table', 'things');
    if (format.endsWith('sv')) assert.doesNotMatch(readFileSync(file, 'utf8'), /(^|[,\t])"?=/m);
    assert.equal(await run(0, 'import', file, '--table', format, '--definition', definition), `${ROWS.length} rows\n`);
    assert.deepEqual(await (await client.table(format)).orderBy('id').all(), await things.orderBy('id').all(), format);
  }

  // Without a further digit, the only number of these files could be a thousand.
  for (const [name, v, value] of [
    ['a', 'real', 1.234],
    ['b', 'decimal(9,3)', '-12.500'],
  ] as const) {
    const table = await client.table({ name, columns: { id: 'int', v }, primaryKey: 'id' });
    await table.insert({ id: 1, v: value });
    await run(0, 'export', join(root, `${name}.csv`), '--table', name);
    await table.delete(1);
    await run(0, 'import', join(root, `${name}.csv`), '--table', name, '--strict');
    assert.deepEqual(await table.all(), [{ id: 1, v: value }]);
  }

  const file = join(root, 'bad.csv');
  for (const [text, message] of [
    ['ID;n\na;7\nb;1.000\n', /line 3: column "n" has "1.000", which could be 1 .* or 1000 /],
    ['id,n\na,7\nb,7\n', /line 3: table things already has a row with n 7/],
    ['id,day\na,2023-02-29\n', /line 2: column day: '2023-02-29' is not a valid date/],
    ['id,colour\na,red\n', /line 2: the table has no column "colour"/],
    ['id,at\na,2024-01-01 10:00\n', /without a time zone/],
    ['"id","note"\n"a",""\n', /is read as an empty string/],
  ] as const) {
    writeFileSync(file, text);
    await run(2, 'import', file, '--table', 'things', '--strict');
    assert.match(err, message);
  }

  writeFileSync(file, 'id,price\na,1.23450E+03\nb,-25e-3\nc,.5\nd,1e2\n');
  const prices = await run(0, 'import', file, '--table', 'things', '--definition', definition, '--dry-run');
  assert.deepEqual(prices.match(/(?<="price":")[^"]*/g), ['1234.5', '-0.025', '0.5', '100']);

  assert.match(await run(0, 'ctl', 'table', 'list'), /^things +\d+ +13 +id +byN$/m);
  assert.match(await run(0, 'ctl', 'table', 'describe', 'things'), /^byN +n +yes +ready$/m);
  const query = ['ctl', 'table', 'rows', 'things', '--where', '{"big":{">=":-9223372036854775808}}', '--limit', '1'];
  const first = JSON.parse(await run(0, ...query, '--json'));
  assert.equal(first.rows[0].big, '9223372036854775807');
  assert.match(await run(0, ...query, `--cursor=${first.cursor}`), /^low +NULL +-9007199254740991 /m);
  await run(2, 'ctl', 'table', 'rows', 'thing');
  assert.match(err, /the tables are: a, b, csv, json, jsonl, things, tsv/);

  const up = async (m: Migrator): Promise<void> => {
    await m.createTable({ name: 'later', columns: { id: 'int' }, primaryKey: 'id' });
    await m.addColumn('later', 'note', 'text', { default: '' });
    await m.addColumn('later', 'tag', 'bytes?', { default: Uint8Array.of(0, 255) });
  };
  await client.migrate([{ name: 'defaults', up }]);
  assert.match(
    await run(0, 'ctl', 'table', 'describe', 'later'),
    /^note +text +default ""\ntag +bytes\? +default "00FF"$/m,
  );
  const described = JSON.parse(await run(0, 'ctl', 'table', 'describe', 'later', '--json'));
  assert.deepEqual(described.defaults, { note: '', tag: '00FF' });
  assert.deepEqual(JSON.parse(await run(0, 'ctl', 'table', 'list', '--json'))[5], described);

  writeFileSync(join(root, 'later.csv'), 'id\n7\n');
  await run(0, 'import', join(root, 'later.csv'), '--table', 'later');
  assert.deepEqual(await (await client.table('later')).get(7), { id: 7, note: '', tag: Uint8Array.of(0, 255) });
  // The defaults of a description go into a new table, and those of an existing table apply without them.
  for (const [table, description] of [
    ['copy', described],
    ['later', described.definition],
  ]) {
    writeFileSync(definition, JSON.stringify(description));
    await run(0, 'import', join(root, 'later.csv'), '--table', table, '--definition', definition);
    assert.deepEqual(await (await client.table(table)).get(7), { id: 7, note: '', tag: Uint8Array.of(0, 255) });
    assert.deepEqual(
      JSON.parse(await run(0, 'ctl', 'table', 'describe', table, '--json')).defaults,
      described.defaults,
    );
  }
});

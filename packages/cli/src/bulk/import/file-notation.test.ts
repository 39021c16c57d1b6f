import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-notations-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));

/** Imports one column, and returns its values or the error. */
async function read(type: string, separator: string, cells: readonly string[], ...flags: string[]): Promise<unknown> {
  const [file, definition] = [join(ROOT, 'data.csv'), join(ROOT, 'definition.json')];
  writeFileSync(file, [`id${separator}v`, ...cells.map((cell, i) => `${i}${separator}"${cell}"`)].join('\r\n'));
  writeFileSync(definition, JSON.stringify({ columns: { id: 'int', v: type }, primaryKey: 'id' }));
  return await importFile(file, definition, flags);
}

async function importFile(file: string, definition: string, flags: readonly string[]): Promise<unknown> {
  const original = { ...terminal };
  let [out, err] = ['', ''];
  terminal.out = (text) => void (out += text);
  terminal.err = (text) => void (err += text);
  try {
    const code = await runCli(['import', file, '--table', 't', '--definition', definition, ...flags]);
    return code === 0
      ? out
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line).v)
      : err;
  } finally {
    Object.assign(terminal, original);
  }
}

type Case = readonly [
  type: string,
  separator: string,
  cells: string[],
  expected: unknown[] | RegExp,
  ...flags: string[],
];

const CASES: readonly Case[] = [
  ['decimal(9,2)', ';', ['1.234', '1234,50', '-0,99', '1.234.567,8'], ['1234', '1234.50', '-0.99', '1234567.8']],
  ['decimal(9,2)', ',', ['1,234', '1,234.50', '(5.00)', '12,34,567.00'], ['1234', '1234.50', '-5.00', '1234567.00']],
  ['decimal(9,2)', ';', ['1\u202f234,5 €', '\u22127,25 €', '3,10-'], ['1234.5', '-7.25', '-3.10']],
  ['decimal(9,2)?', ';', ["1'234.50", '', 'NULL'], ['1234.50', null, null]],
  ['real', ';', ['1,5E+03', '0,125', '1,250'], [1500, 0.125, 1.25]],
  ['real', ',', ['1.234', '5.678'], /--decimal-separator/],
  ['real', ',', ['1.234', '0.678'], [1.234, 0.678]],
  ['real', '\t', ['1.234', '7'], /--decimal-separator/],
  ['real', ',', ['1.234e+21'], [1.234e21]],
  ['real', ';', ['5,-', '12,50', '1.200,-', '€ 7,--', '-8,– €', '9:-'], [5, 12.5, 1200, 7, -8, 9]],
  ['real', ';', ['5.-', "1'200.-", '1,200.—', '(3.-)'], [5, 1200, 1200, -3]],
  ['int', ',', ['$500.-', '$1.200.-'], [500, 1200]],
  ['real', ';', ['5,50,-'], /not a valid real/],
  ['real', ';', ['-5-'], /not a valid real/],
  ['int', ',', ['¥1,200-'], /-1200 \(--trailing-minus negative\) or 1200 \(--trailing-minus whole\)/],
  ['int', ',', ['¥1,200-'], [1200], '--trailing-minus', 'whole'],
  ['real', ',', ['5-', '2.50-'], [-5, -2.5]],
  ['real', ',', ['2.50-'], /does not agree with --trailing-minus whole/, '--trailing-minus', 'whole'],
  ['real', ';', ['n/a'], /pass it to --null/],
  ['real', ';', ['CHF 5.-'], /specify the file's --locale/],
  ['real', ';', ['CHF 5.-', "CHF-1'200.50"], [5, -1200.5], '--locale', 'de-CH'],
  ['real', ';', ['1'], /--locale expects a known locale/, '--locale', 'x_y'],
  ['real', ';', ['7', '1.234'], /line 3: .* 1.234 \(--decimal-separator point\) or 1234 \(--decimal-separator comma\)/],
  ['real', ';', ['1.234'], [1234], '--decimal-separator', 'comma'],
  ['real', ',', ['1,234'], /--decimal-separator/],
  ['decimal(9,2)', ',', ['1.234'], /--decimal-separator/],
  ['real', ';', ['1,5', '2.5'], /line 3: .*"2.5", whose notation does not agree with "1,5" in line 2/],
  ['real', ';', ['1,5'], /does not agree with --decimal-separator point/, '--decimal-separator', 'point'],
  ['real', ',', ['$5', '€5'], /another currency/],
  ['real', ',', ['12%'], /not a valid real/],
  ['real', ',', ['1,23,4'], /not a valid real/],
  ['int', ',', ['1,000', '25'], /--decimal-separator/],
  ['int', ',', ['1,000', '1,025'], [1000, 1025]],
  ['int', ';', ['1.234', '2.000', '3,00'], [1234, 2000, 3]],
  ['int', ',', ['1.234'], /--decimal-separator/],
  ['int', ',', ['1.5'], /not a valid int/],
  ['int', ';', ['1,5'], /not a valid int/],
  ['bigint', ',', ['9,007,199,254,740,993'], ['9007199254740993']],
  ['decimal(9,2)', ',', [' $-   ', ' $1,200.50 ', '-', '$-??'], ['0', '1200.50', '0', '0']],
  ['real?', ';', [' -   ', '1,5'], [0, 1.5]],
  ['int?', ',', ['-'], /0 \(--dash zero\) or null \(--dash null\)/],
  ['int?', ',', ['-'], [null], '--dash', 'null'],
  ['boolean', ';', ['WAHR', 'Falsch', 'VRAI', 'YANLIŞ', 't'], [true, false, true, false, true]],
  ['bytes', ',', ['\\x6162', '\\x', '0x00ff', "X'61'"], ['6162', '', '00FF', '61']],
  [
    'duration',
    ',',
    ['01:30:00', '-26:00:00.5', '-1 days +02:00:00', '3 days', '1500'],
    [5_400_000, -93_600_500, -79_200_000, 259_200_000, 1500],
  ],
  ['duration', ',', ['1 mon'], /not a valid duration.*months and years have no fixed length/],
  ['datetime', ',', ['0000-00-00 00:00:00'], /not a valid datetime.*export zero dates as NULL/],
  ['decimal(12,2)', ',', ['1.005'], /line 2: .*--skip-lines 2/, '--decimal-separator', 'point'],
  ['decimal(4,2)', ',', ['1.5', '100.5'], /line 3: .*--skip-lines 3/],
  ['datetime', ',', ['1890-01-01 00:53:28+00:53:28'], ['1890-01-01T00:00:00.000Z']],
  ['date', ',', ['3/4/2026', '12/29/2026', '2026-01-02'], ['2026-03-04', '2026-12-29', '2026-01-02']],
  ['date', ',', ['3/4/2026', '29/12/2026'], ['2026-04-03', '2026-12-29']],
  [
    'date',
    ',',
    ['1/1/2026', '3/4/2026'],
    /line 3: .*2026-04-03 \(--date-order dmy\) or 2026-03-04 \(--date-order mdy\)/,
  ],
  ['date', ',', ['3/4/2026'], ['2026-03-04'], '--date-order', 'mdy'],
  ['date', ',', ['5/5/2026'], ['2026-05-05']],
  ['date', ',', ['13/4/2026', '4/13/2026'], /does not agree/],
  ['date', ';', ['04.03.2026', '29.12.2026'], ['2026-03-04', '2026-12-29']],
  [
    'date',
    ',',
    ['4 Mar 2026', 'March 4th, 2026', 'Wed, 04-MAR-2026', '4. März 2026', '4 de marzo de 2026', '2026年3月4日'],
    Array(6).fill('2026-03-04'),
  ],
  ['date', ';', ['04.03.2026'], /--date-order/],
  ['date', ',', ['29-Dec-26', '4-Mar-99'], ['2026-12-29', '1999-03-04'], '--century-start', '1950'],
  ['date', ',', ['29-Dec-26'], /--date-order ymd/, '--century-start', '1950'],
  ['date', ',', ['4 listopada 2026'], /month 11 \(--locale pl\) or month 10 \(--locale hr\)/],
  ['date', ',', ['31 listopada 2026', '4 ožujka 2026'], ['2026-10-31', '2026-03-04'], '--locale', 'hr'],
  ['date', ',', ['2026-03-04', '2026-29-12'], /--date-order ydm/],
  ['date', ',', ['2026-03-04', '2026-29-12'], ['2026-04-03', '2026-12-29'], '--date-order', 'ydm'],
  ['date', ',', ['4 listopada 2026', '4 marca 2026'], ['2026-11-04', '2026-03-04']],
  ['date', ',', ['2026-5-5', '2026-11-12', '2026-4-3'], /line 4: .*--date-order ymd.*--date-order ydm/],
  ['date', ',', ['2026-4-3'], ['2026-04-03'], '--date-order', 'ymd'],
  ['date', ',', ['2026-4-3'], ['2026-03-04'], '--date-order', 'ydm'],
  ['date', ',', ['2026-4-3', '2026-4-23'], ['2026-04-03', '2026-04-23']],
  ['date', ',', ['2026-5-5', '2026-04-03'], ['2026-05-05', '2026-04-03']],
  ['datetime', ',', ['2026-11-12 10:00 UTC'], ['2026-11-12T10:00:00.000Z']],
  ['date', ',', ['2026 Jan 4'], /month 1 \(--locale en\) or month 6 \(--locale st\)/],
  ['date', ',', ['2026 Jan 4'], ['2026-01-04'], '--locale', 'en'],
  ['date', ',', ['2026 Jan 4'], /--locale st/, '--date-order', 'ymd'],
  ['date', ',', ['2026 Jan 4', '2026 Mar 4'], ['2026-01-04', '2026-03-04']],
  ['date', ',', ['4 may, 2026'], /--locale bas/],
  ['date', ',', ['4 May, 2026'], ['2026-05-04']],
  ['date', ',', ['29/2/2567'], /--locale/],
  ['date', ',', ['1405/01/15'], /--locale/],
  ['date', ',', ['29/12/1447'], /only the Gregorian/, '--locale', 'ar-SA'],
  ['date', ',', ['29/12/1447', '1405-01-15'], ['1447-12-29', '1405-01-15'], '--locale', 'it'],
  ['date', ',', ['29/2/2567', '2026-01-02'], ['2024-02-29', '2026-01-02'], '--locale', 'th'],
  ['date', ',', ['3/4/2026'], ['2026-04-03'], '--locale', 'en-US', '--date-order', 'dmy'],
  ['date', ',', ['29-Dec-55'], /--century-start/],
  ['date', ',', ['12/29/55', '1/2/20'], ['1955-12-29', '2020-01-02'], '--century-start', '1925'],
  ['date', ',', ['30/2/2026'], /not a valid date/],
  ['date', ',', ['46020'], /not a valid date/],
  ['date', ',', ['12/29/2026 1:05 PM'], /not a valid date/],
  [
    'datetime',
    ',',
    ['12/29/2026 1:05 PM', '1/2/2026 12:00:07 AM'],
    ['2026-12-29T13:05:00.000Z', '2026-01-02T00:00:07.000Z'],
  ],
  ['datetime', ';', ['29.12.2026 9:05:01,5 +01:00'], ['2026-12-29T08:05:01.500Z']],
];

test('import: a spreadsheet is read in its one notation, or the option is named', async () => {
  for (const [type, separator, cells, expected, ...flags] of CASES) {
    const result = await read(type, separator, cells, '--dry-run', ...flags);
    if (expected instanceof RegExp) assert.match(String(result), expected, `${type} ${cells}: ${result}`);
    else assert.deepEqual(result, expected, `${type} ${cells}: ${result}`);
  }
});

test('import: a file with two readings writes nothing, however late the doubtful value is', async () => {
  const directory = join(ROOT, 'database');
  const cells = [...Array<string>(60_000).fill('1/1/2026'), '1/2/2026'];
  assert.match(String(await read('date', ',', cells, '--embedded', directory)), /line 60002: .*--date-order/);
  assert.equal(existsSync(directory), false);
});

/** Each file has the columns `n`, an int, and `v`, a text. */
const FILES: readonly (readonly [rows: string, expected: unknown[] | RegExp, ...flags: string[]])[] = [
  ['n,v\n\\N,\\N\n1,"\\N"\n2,\n3,NULL', [null, '\\N', '', 'NULL']],
  ['n,v\nNULL,NULL\n1,\\N\n2,', [null, '\\N', '']],
  ['n,v\n,a\n0,\n1,NULL\n2,\\N\n3,""', ['a', null, 'NULL', '\\N', '']],
  ['"n","v"\n"NULL","NULL"\n"1","a"', [null, 'a']],
  ['n,v\n1,\n2,a', [null, 'a']],
  ['n,v\n1,\\N', /line 2: .*null \(--null '\\N'\) or text \(--null ''\)/],
  ['n,v\n1,NULL', ['NULL'], '--null', ''],
  ['n,v\n,a\nNULL,NULL', /line 3: .*--null 'NULL'/],
  ['n,v\nNA,NA\n1,', [null, ''], '--null', 'NA'],
  ['n,v\n\\N,NULL', /the null marker is "NULL"/, '--null', 'NULL'],
  ['n\tv\n1\ta\\nb', /--quoting backslash/],
  ['n\tv\n1\t"a"', /--quoting backslash/],
  ['n,v\n\\N,"a\\\\b"', /--quoting both/],
  ['n\tv\n1\tC:\\Users\\new', ['C:\\Users\\new']],
  ['n\tv\r\n1\tC:\\new\r\n', ['C:\\new']],
  [
    '1\t"a\\\n\\\\N\r\n2\t\\N\r\n3\t\r\n',
    ['"a\n\\N', null, ''],
    '--quoting=backslash',
    '--columns=n,v',
    '--line-ending=crlf',
  ],
  ['n\tv\n1\ta\r\n2\tb\n', /line 2: a carriage return .*--quoting backslash --line-ending lf/],
  ['n|v\n1|a\r\n', /--quoting none --line-ending lf/],
  ['v\tn\n\ra\t1\n', /line 2: a carriage return/],
  ['n\tv\n1\ta\r\n2\tb\r\n', ['a\r', 'b\r'], '--quoting=backslash'],
  ['n\tv\r\n1\ta', ['a'], '--quoting=backslash'],
  ['n\tv\n1\ta\r\n', ['a'], '--quoting=quotes'],
  ['n,v\n1,a\r\n', ['a']],
  ['1\ta\r\n2\tb\r\n', /line 1: a carriage return/, '--columns=n,v'],
  ['1\ta\r\n2\tb\r\n', /--line-ending crlf/, '--columns=n,v', '--quoting=backslash'],
  ['1\ta\r\n2\tb\r\n', ['a\r', 'b\r'], '--columns=n,v', '--quoting=backslash', '--line-ending=lf'],
  ['n,v\n1,a', /--line-ending requires --quoting/, '--line-ending=lf'],
];

test('import: a file has one null marker and one kind of quoting, or the option is named', async () => {
  const [file, definition] = [join(ROOT, 'nulls.csv'), join(ROOT, 'nulls.json')];
  const columns = { id: 'int', n: 'int?', v: 'text?' };
  writeFileSync(definition, JSON.stringify({ columns, primaryKey: 'id', generated: { id: 'increment' } }));
  for (const [rows, expected, ...flags] of FILES) {
    writeFileSync(file, rows);
    const result = await importFile(file, definition, ['--dry-run', ...flags]);
    if (expected instanceof RegExp) assert.match(String(result), expected, `${rows}: ${result}`);
    else assert.deepEqual(result, expected, `${rows}: ${result}`);
  }
});

test('import: one refusal names all missing options', async () => {
  const [file, definition] = [join(ROOT, 'all.csv'), join(ROOT, 'all.json')];
  const columns = { a: 'real', b: 'int', c: 'date', d: 'int', v: 'text?' };
  writeFileSync(definition, JSON.stringify({ columns, primaryKey: 'a' }));
  writeFileSync(file, 'a;b;c;d;v;x;y\n1.234;500-;3/4/26;-;NULL;1;2\n');
  const refusal = String(await importFile(file, definition, ['--dry-run']));
  const flags = [
    '--decimal-separator=comma',
    '--trailing-minus=whole',
    '--date-order=dmy',
    '--century-start=1950',
    '--dash=zero',
    '--null=NULL',
    '--skip-columns=x,y',
  ];
  assert.deepEqual(
    flags.filter((flag) => !refusal.includes(flag.replace(/=.*/, ''))),
    [],
  );
  assert.deepEqual(await importFile(file, definition, ['--dry-run', ...flags]), [null]);
});

test('import: the columns of a file share one notation', async () => {
  const [file, definition] = [join(ROOT, 'two.csv'), join(ROOT, 'two.json')];
  writeFileSync(definition, JSON.stringify({ columns: { a: 'real', v: 'real' }, primaryKey: 'a' }));
  writeFileSync(file, 'a;v\n1,5;1.234\n');
  assert.deepEqual(await importFile(file, definition, ['--dry-run']), [1234]);
  writeFileSync(file, 'a;v\n1,5;2.5\n');
  assert.match(
    String(await importFile(file, definition, ['--dry-run'])),
    /"2.5", whose notation does not agree with "1,5"/,
  );
});

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { fromUtf8, utf8 } from '@tessera/base';
import { JsonParser, TextFile } from '@tessera/file-formats';
import { terminal } from '../../common/terminal.ts';
import { DuplicateKeys } from './duplicate-keys.ts';
import { ImportSource, type SourceOptions } from './import-source.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-import-test-'));
after(() => rmSync(root, { recursive: true, force: true }));

function saved(name: string, content: string | Uint8Array): string {
  writeFileSync(join(root, name), content);
  return join(root, name);
}

async function run(name: string, content: string | Uint8Array, options: SourceOptions) {
  const source = new ImportSource([saved(name, content)], options);
  const pairs: string[] = [];
  let warnings = '';
  terminal.err = (text) => {
    warnings += text;
  };
  for await (const batch of source.read()) {
    for (const { key, value } of batch) pairs.push(`${fromUtf8(key)}=${fromUtf8(value)}`);
  }
  return { pairs, warnings, source };
}

const PEOPLE = { key: '{id}', value: '{name}/{city}' };

/** Reads a file that must not cause a warning. */
async function read(name: string, content: string | Uint8Array, options: SourceOptions = PEOPLE): Promise<string[]> {
  return (await run(name, content, { ...options, strict: true })).pairs;
}

const ROWS = ['1=Ann Müller/Zürich', '2=Bob "B", Jr/New York'];
const PLAIN = 'id,name,city\n1,Ann Müller,Zürich\n2,"Bob ""B"", Jr",New York\n';

test('import: common variants of a CSV file give the same records', async () => {
  const separatedBy = (separator: string): string => PLAIN.replace(/,(?! Jr)/g, separator);
  const variants = [
    PLAIN,
    PLAIN.trimEnd(),
    `\ufeff${PLAIN}`,
    ...['\r\n', '\r', '\r\r\n'].map((end) => PLAIN.replaceAll('\n', end)),
    ...[';', '\t', '|', ', ', ' ;  '].map(separatedBy),
    `sep=;\r\n${separatedBy(';')}`,
    `"People" of 2026\n\n${separatedBy(', ')}\n\n,,\n\x1a`,
    PLAIN.replace('id,name,city', 'ID, Name,"City"'),
    Buffer.from(`\ufeff${PLAIN}`, 'utf16le'),
    Buffer.from(`\ufeff${PLAIN}`, 'utf16le').swap16(),
    gzipSync(PLAIN),
    Buffer.concat([PLAIN.slice(0, 20), PLAIN.slice(20)].map((part) => zstdCompressSync(part))),
  ];
  for (const variant of variants) assert.deepEqual(await read('t.csv', variant), ROWS, String(variant));
  const windows = Buffer.from('id,name,city\n1,\x80 \xfc,\x93\n', 'latin1');
  assert.deepEqual(await read('t.csv', windows, { ...PEOPLE, encoding: 'windows-1252' }), ['1=€ ü/“']);
  assert.deepEqual(await read('t.csv', separatedBy('||'), { ...PEOPLE, separator: '||' }), ROWS);
});

test('import: line endings may be mixed, and quoted fields keep theirs', async () => {
  const text = 'id,name,city\n1,5" disk,Bonn\r\n2,b,"Rome\r"\n3,"c\r\n""d""\r\n",Oslo\r4,e,"Bern"\r\n';
  assert.deepEqual(await read('t.csv', text), ['1=5" disk/Bonn', '2=b/Rome\r', '3=c\r\n"d"\r\n/Oslo', '4=e/Bern']);
});

test('import: spaces after separators are padding if the header has them, and otherwise need an option', async () => {
  assert.deepEqual(await read('t.csv', 'id, name, city\n2, 99.00,"a, b"\n3,x, " y"\n'), ['2=99.00/a, b', '3=x/ y']);
  const text = 'id,name,city\n1, Ann, "Bonn"\n';
  await assert.rejects(read('t.csv', text), /line 2: a space precedes a quote. Use --trim/);
  assert.deepEqual(await read('t.csv', text, { ...PEOPLE, trim: true }), ['1=Ann/Bonn']);
  assert.deepEqual(await read('t.csv', text, { ...PEOPLE, trim: false }), ['1= Ann/ "Bonn"']);
});

test('import: an unreadable file fails with the line and the cause', async () => {
  const deep = `{"id":${'['.repeat(100_000)}${']'.repeat(100_000)}}`;
  const record = '{"id":1,"name":"a","city":"b"}';
  const cases: readonly (readonly [string, string | Uint8Array, RegExp])[] = [
    ['t.csv', Buffer.from(PLAIN, 'latin1'), /not valid utf-8 near line 2: specify its encoding/],
    ['t.csv', 'id,name,city\n1,Ann\n', /t\.csv, line 2: the row has 2 fields, but the header has 3/],
    ['t.csv', 'id,name,city\n1,"Ann\n",Bonn\n2,"Bob,Rome\n', /line 4: a quote is not closed/],
    ['t.csv', 'id,name,city\n1,"Ann"a",Bonn\n', /line 2: .*not doubled/],
    ['t.csv', 'id,name,city\n,Ann,Bonn\n', /line 2: the key column "id" is empty/],
    ['t.csv', `id,name,city\n${','.repeat(70_000)}`, /line 2: the row has more than 65536 fields/],
    ['t.csv', 'a,b\n1,2\n', /no header with "id", "name", "city" \(line 1 has "a", "b"\)/],
    ['t.csv', 'id;name\n1;2\n', /line 1: the column "city" is missing(?!.*separator)/],
    ['t.csv', '1,Ann,Bonn\nid,name,city\n2,Bob,Rome\n', /line 1: .* above the header .* --skip-lines 1/],
    ['t.jsonl', '{"id":1,"name":{"a":1,"a":2},"city":"b"}', /line 1: an object has two properties with the same name/],
    ['t.csv', 'id,id,name,city\n1,2,3,4\n', /two columns are named "id"/],
    ['t.csv', 'PK\x03\x04...', /is a spreadsheet/],
    ['t.csv', gzipSync(PLAIN).subarray(0, -9), /corrupt or truncated/],
    ['t.csv', zstdCompressSync(PLAIN).subarray(0, -3), /corrupt or truncated/],
    ...[gzipSync(PLAIN), zstdCompressSync(PLAIN)].map(
      (frame) => ['t.csv', Buffer.concat([frame, frame.subarray(0, 1)]), /corrupt or truncated/] as const,
    ),
    ['t.csv', Buffer.from(PLAIN, 'utf16le'), /starts with a NUL byte: specify its encoding/],
    ['t.jsonl', `${record}\r{"id"`, /line 2: invalid JSON/],
    ['t.jsonl', `${record}\nnull\n`, /line 2: expected a JSON object, found "null"/],
    ['t.jsonl', record.replace('"b"', 'null'), /line 1: the field "city" is null/],
    ['t.jsonl', record.replace('"b"', '"\\ud800"'), /unpaired surrogate/],
    ['t.jsonl', '{"id":1}', /no field "name". The record has "id"/],
    ['t.jsonl', deep, /line 1: the JSON is nested more than 1000 levels deep/],
    ['t.json', `[${record},`, /the JSON array is not closed/],
  ];
  for (const [name, content, message] of cases) await assert.rejects(read(name, content), message);
  await assert.rejects(read('t.pairs', '61 6263\n62 64', {}), /line 2: the file is truncated/);
  await assert.rejects(read('t.pairs', '61 62\n'), /--key and --value do not apply/);
  await assert.rejects(read('t.csv', PLAIN, { encoding: 'klingon' }), /unknown encoding "klingon"/);
  await assert.rejects(read('t.csv', PLAIN, { key: '{id' }), /unmatched brace/);
});

test('import: an oversized record fails in every format, and the work before that is linear', async () => {
  const long = 'a'.repeat(5000);
  for (const [name, content] of Object.entries({
    't.csv': `key,value\nk,"${long}"\n`,
    't.jsonl': `\n{"key":"k","value":"${long}"}\n`,
    't.pairs': `\n61 ${long}\n`,
  })) {
    await assert.rejects(read(name, content, { maxRecordSize: 4096 }), /line 2: the record is longer than 4KiB/);
    assert.equal((await read(name, content, { maxRecordSize: 8192 })).length, 1);
  }
  const limit = 8 << 20;
  const file = new TextFile(saved('t.gz', gzipSync(`{"a":"${'x'.repeat(2 * limit)}`)), { recordLengthMax: limit });
  const parser = new JsonParser(file, () => false);
  const parse = parser.parse.bind(parser);
  let scanned = 0;
  parser.parse = (text, ...rest) => {
    scanned += text.length;
    return parse(text, ...rest);
  };
  await assert.rejects(Readable.from(file.records(parser)).toArray(), /longer than 8MiB/);
  assert.ok(scanned <= 4 * limit, `${scanned} characters were scanned`);
});

test('import: records that span chunks stay whole, and their lines are counted', async () => {
  const names = Array.from({ length: 3000 }, (_, i) => `a "b", ${i}\r\n${'x'.repeat(i % 97)}`);
  const expected = names.map((name, i) => `${i}=${name}/c`);
  const csv = `id,name,city\r\n${names.map((name, i) => `${i},"${name.replaceAll('"', '""')}",c\r\n`).join('')}`;
  const jsonl = names.map((name, id) => `${JSON.stringify({ id, name, city: 'c' })}\r\n`).join('');
  const options = { ...PEOPLE, maxRecordSize: 200 };
  assert.deepEqual(await read('t.csv', csv, options), expected);
  assert.deepEqual(await read('t.jsonl', jsonl, options), expected);
  await assert.rejects(read('t.csv', `${csv}x`, options), /line 6002:/);
  await assert.rejects(read('t.jsonl', `${jsonl}x`, options), /line 3001:/);
});

test('import: JSON keeps every digit of a number, in lines, arrays and nested values', async () => {
  const one = '{"id":12345678901234567890,"a":[9007199254740993,0.1234567890123456789,1e999]}';
  const two = '{"id":2,"a":1}';
  const pretty = (text: string): string => text.replaceAll(',', ',\n  ');
  for (const text of [`${one}\r${two}\r`, `${one}\n\n${two}`, pretty(`[${one},${two}]`), pretty(`${one}\n${two}`)]) {
    assert.deepEqual(await read('t.json', text, { key: '{id}' }), [`12345678901234567890=${one}`, `2=${two}`]);
  }
});

test('import: different records with one key are an error, and a repeated record is not counted', async () => {
  const text = 'id,name,city\n1,Ada,a\n2,Alan,b\n1,Eva,a\n';
  await assert.rejects(run('t.csv', text, PEOPLE), /line 4: duplicate key "1" .* line 2.* --allow-duplicates/);
  assert.equal((await read('t.csv', text, { ...PEOPLE, allowDuplicates: true })).length, 3);
  const { source, warnings } = await run('t.csv', text.replace('Eva', 'Ada'), PEOPLE);
  assert.deepEqual([source.pairs, source.bytes, source.duplicates], [2, '2Alan/b1Ada/a'.length, 1]);
  assert.match(warnings, /line 4: duplicate key "1" repeats the record of line 2/);
});

test('import: the duplicate check is exact when the keys exceed its memory', async () => {
  const found: string[] = [];
  using keys = new DuplicateKeys((key, earlier, later) => found.push(`${key} ${earlier.line} ${later.line}`), 8500);
  for (let line = 0; line < 3003; line++)
    keys.add(utf8(`k${line % 3000}`), { file: 0, line, sizeBytes: 1, checksum: 0 });
  assert.deepEqual(found, []);
  await keys.finish();
  assert.deepEqual(found.sort(), ['k0 0 3000', 'k1 1 3001', 'k2 2 3002']);
});

test('import: rows of units or totals are an error, and records that only resemble them are imported', async () => {
  const options = { key: '{item}' };
  for (const [rows, line] of [
    ['name;kg\nnut;1,5\nbolt;2', 2],
    ['nut;1,5\nbolt;2\nTotal:;3,5', 4],
    ['nut;1.200,50\nbolt;(200)\nSubtotal;1.000,50\npin;1', 4],
    ['1;5\n2;5\nYhteensä;10', 4],
    ['a;5\nb;6\nc;7\nAll regions;18', 5],
    ['a;5\nb;6\nAverage;5,5', 4],
  ] as const) {
    const text = `item;weight\n${rows}\n`;
    await assert.rejects(
      run('t.csv', text, options),
      new RegExp(`line ${line}: .*--skip-lines ${line}.*--allow-summary-rows`),
    );
    const all = await read('t.csv', text, { ...options, allowSummaryRows: true });
    assert.deepEqual(await read('t.csv', text, { ...options, skipLines: [[line, line]] }), all.toSpliced(line - 2, 1));
  }
  for (const rows of [
    'Shell,UK,1907\nBP,UK,1909\nTotal,FR,1924',
    'a,b,n/a\nc,d,1\ne,f,2',
    'a,b,1\nsum,c,7\nd,e,2',
    '1,a,1\n2,a,2\n3,a,4\n3A,a,1',
    'a,x,1\nb,x,2\nc,x,3',
  ]) {
    const { pairs } = await run('t.csv', `item,kind,n\n${rows}\nitem,kind,n\n`, options);
    assert.equal(pairs.length, rows.split('\n').length);
  }
});

test('import: a heading above each column is skipped', async () => {
  assert.deepEqual((await run('t.csv', `Key,Person,Place\n${PLAIN}`, PEOPLE)).pairs, ROWS);
});

test('import: a column with data and no name is an error', async () => {
  await assert.rejects(
    run('t.csv', ',item\n0,nut\n', { key: '{item}' }),
    /line 2: column 1 has no name.*--skip-unnamed-columns/,
  );
  assert.deepEqual(await read('t.csv', ',item\n0,nut\n', { key: '{item}', skipUnnamedColumns: true }), [
    'nut={"item":"nut"}',
  ]);
});

test('import: rows between stray quotes need an option, and fields of several lines do not', async () => {
  for (const [separator, end] of [
    [',', '\n'],
    ['\t', '\r\n'],
    [';', '\n'],
  ] as const) {
    const text = ['id,name,city', '1,"Big,Bonn', '2,b,Rome', '', '3,12",Oslo', ''].join(end).replaceAll(',', separator);
    await assert.rejects(run('t.csv', text, PEOPLE), /line 2: a quote could .*--quoting none/);
    assert.deepEqual(await read('t.csv', text, { ...PEOPLE, quoting: 'none' }), [
      '1="Big/Bonn',
      '2=b/Rome',
      '3=12"/Oslo',
    ]);
    assert.equal((await read('t.csv', text, { ...PEOPLE, quoting: 'quotes' })).length, 1);
  }
  for (const row of ['ann,"Main St\nSpringfield, IL"', '1,"a\nb,c"', 'a,"b""\nc,d"', '"a","b\nc,d"', 'a,"b\r\nc,d"'])
    assert.equal((await read('t.csv', `key,value\n${row}\n`, {})).length, 1, row);
});

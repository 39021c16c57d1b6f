import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { csvRecords, jsonRecords, pairRecords, type Record } from './records.ts';
import { Template } from './template.ts';
import { openText } from './text-lines.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-records-'));
after(() => rmSync(root, { recursive: true, force: true }));
const KEY = new Template('{id}');
const VALUE = new Template('{name}/{city}');

function saved(name: string, content: string | Uint8Array): string {
  const path = join(root, name);
  writeFileSync(path, content);
  return path;
}

async function filled(records: AsyncGenerator<readonly Record[]>): Promise<string[]> {
  const found: string[] = [];
  for await (const page of records) {
    for (const { fields, where } of page) found.push(`${KEY.fill(fields, where)}=${VALUE.fill(fields, where)}`);
  }
  return found;
}

async function csv(content: string | Uint8Array, encoding?: string, separator?: string): Promise<string[]> {
  const file = openText(saved('t.csv', content), encoding);
  return await filled(csvRecords(file, { separator, columns: [...KEY.columns, ...VALUE.columns] }));
}

const ROWS = ['1=Ann Müller/Zürich', '2=Bob "B", Jr/New York'];
const PLAIN = 'id,name,city\n1,Ann Müller,Zürich\n2,"Bob ""B"", Jr",New York\n';

test('import: CSV as people save it gives the same records', async () => {
  const semicolons = PLAIN.replace(/,(?! Jr)/g, ';');
  const forms: readonly (string | Uint8Array)[] = [
    ...[PLAIN, `\ufeff${PLAIN}`, PLAIN.replaceAll('\n', '\r\n'), semicolons, `sep=;\r\n${semicolons}`],
    PLAIN.replace(/,(?! Jr)/g, '\t'),
    `People of 2026\n\n${PLAIN}\n\n,,\n`,
    PLAIN.replace('id,name,city', 'ID, Name,"City"'),
    Buffer.from(`\ufeff${PLAIN}`, 'utf16le'),
    gzipSync(PLAIN),
  ];
  for (const form of forms) assert.deepEqual(await csv(form), ROWS, String(form).slice(0, 60));
  assert.deepEqual(await csv(Buffer.from(PLAIN, 'latin1'), 'windows-1252'), ROWS);
});

test('import: lines that another program added end their own way, and quotes keep what they hold', async () => {
  for (const ends of ['\n', '\r\n']) {
    const text = `id,name,city${ends}1,5" disk,Bonn\r\n2,b,"Rome\r"\n3,"c\r\n""d""\r\n",Oslo\r\n4,e,"Bern"\r\n5,f,Graz\n`;
    assert.deepEqual(await csv(text), ['1=5" disk/Bonn', '2=b/Rome\r', '3=c\r\n"d"\r\n/Oslo', '4=e/Bern', '5=f/Graz']);
  }
});

test('import: a file that can not be read says why, and where', async () => {
  await assert.rejects(csv(Buffer.from(PLAIN, 'latin1')), /not utf-8 after line \d: name its encoding/);
  await assert.rejects(csv('id,name,city\n1,Ann\n'), /t\.csv, line 2: 2 fields, the header has 3/);
  await assert.rejects(csv('id,name,city\n1,"Ann\n",Bonn\n2,"Bob,Rome\n'), /t\.csv, line 4: a quote is not closed/);
  await assert.rejects(csv('id,name,city\n1,"Ann"a",Bonn\n'), /t\.csv, line 2: a quote /);
  await assert.rejects(csv('a,b\n1,2\n'), /no header with id, name, city/);
  await assert.rejects(csv('id,id,name,city\n1,2,3,4\n'), /two columns are called "id"/);
  await assert.rejects(csv(PLAIN, 'klingon'), /encoding "klingon" is not known/);
  assert.throws(() => new Template('{id'), /a brace without its other one/);
});

test('import: rows that lie across the pieces of a large file are whole, and lines are counted', async () => {
  const rows = Array.from({ length: 30_000 }, (_, i) => `${i},"a ""b"", ${i}\r\n${'x'.repeat(i % 97)}",city ${i}`);
  const file = openText(saved('large.csv', `id,name,city\r\n${rows.join('\r\n')}\r\n`), undefined);
  let count = 0;
  let last = '';
  for await (const page of csvRecords(file, { separator: undefined, columns: ['id'] })) {
    for (const { fields, where } of page) {
      const i = count++;
      assert.equal(fields.get('name'), `a "b", ${i}\r\n${'x'.repeat(i % 97)}`);
      assert.equal(fields.get('city'), `city ${i}`);
      last = where;
    }
  }
  assert.deepEqual([count, last], [30_000, 'large.csv, line 60000']);
});

test('import: JSON lines and arrays keep every digit of a number', async () => {
  const one = '{"id": 12345678901234567890, "name": "Ann", "city": null}';
  const wanted = /line 1 has no "city"; it has id, name/;
  await assert.rejects(filled(jsonRecords(openText(saved('a.jsonl', `${one}\n`), undefined))), wanted);
  const full = one.replace('null', '"X"');
  for (const text of [`${full}\n\n${full}`, `[${full},\n${full}]`]) {
    const records = await filled(jsonRecords(openText(saved('b.json', text), undefined)));
    assert.deepEqual(records, Array(2).fill('12345678901234567890=Ann/X'));
  }
  await assert.rejects(
    filled(jsonRecords(openText(saved('c.jsonl', '{"id"'), undefined))),
    /c\.jsonl, line 1 is no JSON/,
  );
});

test('import: a file of pairs that was cut off is refused, since the value in its last line may look whole', async () => {
  const pairs = async (content: string): Promise<number> => {
    let count = 0;
    for await (const page of pairRecords(openText(saved('t.pairs', content), undefined))) count += page.length;
    return count;
  };
  assert.equal(await pairs('61 6263\n62 6465\n'), 2);
  await assert.rejects(pairs('61 6263\n62 64'), /t\.pairs, line 2: the file is cut off there/);
});

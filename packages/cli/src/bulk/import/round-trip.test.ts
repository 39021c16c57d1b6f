/** Export followed by import must restore every byte. Set ROUND_TRIP_RUNS for a longer run with a fresh seed. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import type { Pair } from '@tessera/backup';
import { toHex, utf8 } from '@tessera/base';
import { createEncoder, formatOfName } from '@tessera/file-formats';
import * as fc from 'fast-check';
import { terminal } from '../../common/terminal.ts';
import { OutputFile } from '../export/output-file.ts';
import { ImportSource } from './import-source.ts';

const RUNS = process.env['ROUND_TRIP_RUNS'];
const PARAMETERS = RUNS === undefined ? { numRuns: 25, seed: 1 } : { numRuns: Number(RUNS) };
const root = mkdtempSync(join(tmpdir(), 'tessera-round-trip-'));
after(() => rmSync(root, { recursive: true, force: true }));

const FRAGMENTS = [
  ...',;|\t\r\n "\'=+-@\\\0\x1a\ufeff\u00a0\u2028#{}[]ü😀',
  ...['\r\n', '""', "'=", 'key', 'value', 'sep=;', 'Total', 'null', '-5', '007', '9007199254740993', 'e\u0301'],
];

function pairsOf(isBinary: boolean): fc.Arbitrary<Pair[]> {
  const bytes = (minLength: number): fc.Arbitrary<Uint8Array> =>
    isBinary
      ? fc.uint8Array({ minLength, maxLength: 4 })
      : fc.string({ unit: fc.constantFrom(...FRAGMENTS), minLength, maxLength: 4 }).map(utf8);
  const likeHeader = fc.constant({ key: utf8('key'), value: utf8('value') });
  const pair = fc.oneof({ weight: 30, arbitrary: fc.record({ key: bytes(1), value: bytes(0) }) }, likeHeader);
  return fc.uniqueArray(pair, { selector: ({ key }) => toHex(key), maxLength: 100, size: 'max' });
}

const hex = (pairs: readonly Pair[]): string[] => pairs.map(({ key, value }) => `${toHex(key)} ${toHex(value)}`);

for (const extension of ['csv', 'tsv', 'jsonl', 'json', 'pairs', 'txt']) {
  test(`export and import: a .${extension} file restores every byte, plain or compressed`, async () => {
    const format = formatOfName(`a.${extension}`) ?? 'pairs';
    terminal.err = (text) => assert.match(text, /formula escape/);
    const roundTrip = async (pairs: readonly Pair[], compression: string, maxRecordSize: number): Promise<void> => {
      const path = join(root, `data.${extension}${compression}`);
      rmSync(path, { force: true });
      const encoder = createEncoder(formatOfName(path) ?? 'pairs', { escapeFormulas: true });
      const file = new OutputFile(path);
      await file.write(encoder.header + pairs.map(({ key, value }) => encoder.encode(key, value)).join(''));
      await file.write(encoder.finish());
      await file.finish();
      const magic = readFileSync(path).toString('hex', 0, 2);
      if (compression !== '') assert.equal(magic, compression === '.gz' ? '1f8b' : '28b5');
      const source = new ImportSource([path], { maxRecordSize });
      assert.deepEqual(hex((await Readable.from(source.read()).toArray()).flat()), hex(pairs));
    };
    const compressions = ['', '.gz', '.zst'];
    for (const compression of compressions) await roundTrip([], compression, 200);
    // A small record limit moves the chunk boundaries through the records.
    const limits = fc.integer({ min: 200, max: 400 });
    const property = fc.property(pairsOf(format === 'pairs'), fc.constantFrom(...compressions), limits, roundTrip);
    await fc.assert(property, PARAMETERS);
  });
}

test('export: columns keep their digits, and text does not become a formula', () => {
  const encoder = createEncoder('csv', { escapeFormulas: true, columns: ['a', 'constructor'] });
  const row = (key: string, value: string): string => encoder.encode(utf8(key), utf8(value)).trimEnd();
  assert.equal(row('k', '{"a":9007199254740993}'), 'k,9007199254740993,');
  assert.equal(row('k', '{"a":[1.10,1e999]}'), 'k,"[1.10,1e999]",');
  assert.equal(row('@k', '{"a":"=1+1"}'), "'@k,'=1+1,");
  assert.throws(() => encoder.finish(), /no exported value has the field "constructor".*have "a"/);
  assert.equal(row('k', '{"a":-5,"constructor":"-5"}'), "k,-5,'-5");
  for (const value of ['null', '5', '[1]', 'text'])
    assert.throws(() => row('n', value), /key "n" is not a JSON object/);
  assert.equal(encoder.finish(), '');
  assert.throws(() => row('k', `${'['.repeat(100_000)}${']'.repeat(100_000)}`), /nested too deeply/);
  assert.throws(() => encoder.encode(utf8('k'), Uint8Array.of(0xff)), /not UTF-8 text/);
  assert.throws(() => createEncoder('jsonl', { escapeFormulas: true, columns: ['a'] }), /only to CSV and TSV/);
});

import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { DuplicateKeys } from './duplicate-keys.ts';
import { ScratchFile } from './scratch-file.ts';

test('scratch file: copies and spilled keys have no names that a killed process would leave behind', async (t) => {
  const before = tmpdir();
  using directory = mkdtempDisposableSync(`${before}/tessera-`);
  process.env['TMPDIR'] = directory.path;
  t.after(() => void (process.env['TMPDIR'] = before));
  const copy = new ScratchFile();
  t.after(() => copy.close());
  const rows = Buffer.alloc(600_000, 'one row\r\n');
  copy.append(rows);
  let duplicates = 0;
  using keys = new DuplicateKeys(() => duplicates++, 200_000);
  for (let line = 0; line < 900; line++)
    keys.add(utf8(`${line % 800}`.padEnd(4000)), { file: 0, line, sizeBytes: 1, checksum: 0 });
  assert.deepEqual(readdirSync(directory.path), []);
  await keys.finish();
  assert.equal(duplicates, 100);
  assert.ok((await buffer(copy.chunks())).equals(rows));
});

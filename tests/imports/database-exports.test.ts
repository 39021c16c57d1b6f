/** Recorded exports of PostgreSQL 15, MariaDB 10.11 and SQLite 3.40. See `database-exports.ts` for runs with the programs. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkExport, FORMATS, RECORDED } from './database-exports.ts';

const recorded = JSON.parse(readFileSync(RECORDED, 'utf8'));

for (const [name, format] of Object.entries(FORMATS)) {
  test(`import: every value of an export in ${name} is restored`, async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-exports-'));
    t.after(() => rmSync(directory, { recursive: true, force: true }));
    for (const [seed, text] of Object.entries<string>(recorded[name]))
      await checkExport(format, Number(seed), text, directory);
  });
}

import assert from 'node:assert/strict';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { LogFile, type LogRotation } from './log-file.ts';

function temporaryDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-log-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

function open(directory: string, rotation: Partial<LogRotation> = {}): LogFile {
  const file = new LogFile(join(directory, 'store.log'), { sizeBytesMax: 100, backupsMax: 0, daysMax: 0, ...rotation });
  file.onError = assert.ifError;
  return file;
}

/** 25 lines of 20 bytes. */
const LINES = Array.from({ length: 25 }, (_, i) => `${String(i).padStart(19)}\n`);

async function writeLines(file: LogFile): Promise<void> {
  for (const line of LINES) {
    await file.idle();
    file.write(line);
  }
  await file.close();
}

/** The active file comes last, because `-` sorts before `.`. */
function contents(directory: string): string[] {
  return readdirSync(directory)
    .sort()
    .map((name) => readFileSync(join(directory, name), 'utf8'));
}

test('log file: rotates at its size limit and keeps every line in order', async (t) => {
  const directory = temporaryDirectory(t);
  await writeLines(open(directory));
  assert.deepEqual(
    contents(directory).map(({ length }) => length),
    [100, 100, 100, 100, 100, 0],
  );
  assert.equal(contents(directory).join(''), LINES.join(''));
  assert.match(readdirSync(directory).sort()[0] ?? '', /^store-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log$/);
});

test('log file: a new file has the mode of its predecessor', { skip: process.platform === 'win32' }, async (t) => {
  for (const mode of [0o600, 0o660]) {
    const directory = temporaryDirectory(t);
    const path = join(directory, 'store.log');
    const file = open(directory);
    chmodSync(path, mode);
    file.reopen();
    renameSync(path, `${path}.1`);
    file.reopen();
    await writeLines(file);
    const modes = readdirSync(directory).map((name) => statSync(join(directory, name)).mode & 0o777);
    assert.deepEqual(modes, Array(7).fill(mode));
  }
});

test('log file: lines that are written during a rotation are kept', async (t) => {
  const directory = temporaryDirectory(t);
  const file = open(directory);
  for (const line of LINES) {
    file.write(line);
    await new Promise(setImmediate);
  }
  await file.close();
  assert.equal(contents(directory).join(''), LINES.join(''));
});

test('log file: the limit on backups also covers those of earlier runs', async (t) => {
  const directory = temporaryDirectory(t);
  writeFileSync(join(directory, 'store-2020-01-01T00-00-00.000.log'), 'earlier');
  await writeLines(open(directory, { backupsMax: 2 }));
  assert.equal(contents(directory).join(''), LINES.slice(-10).join(''));
});

test('log file: expired backups are deleted, and no other files', async (t) => {
  const directory = temporaryDirectory(t);
  const kept = ['pd-2020-01-01T00-00-00.000.log', 'store-2020-01-02T00-00-00.000.log', 'store-slow.log'];
  for (const name of [...kept, 'store-2020-01-01T00-00-00.000.log']) {
    writeFileSync(join(directory, name), '');
    if (name !== kept[1]) utimesSync(join(directory, name), 0, 0);
  }
  await open(directory, { daysMax: 1 }).close();
  assert.deepEqual(readdirSync(directory).sort(), [...kept, 'store.log']);
});

test('log file: continues in a new file after a rename, or in the old one if that fails', async (t) => {
  const directory = temporaryDirectory(t);
  const path = join(directory, 'store.log');
  const file = open(directory);
  const errors: unknown[] = [];
  file.onError = (error) => errors.push(error);
  renameSync(path, `${path}.1`);
  mkdirSync(path);
  file.reopen();
  file.write('a');
  rmSync(path, { recursive: true });
  file.reopen();
  file.write('b');
  await file.close();
  assert.deepEqual([contents(directory), errors.length], [['b', 'a'], 1]);
});

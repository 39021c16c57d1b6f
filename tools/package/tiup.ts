/**
 * `npm run build:tiup [DIRECTORY]` builds the two packages that a TiUP mirror takes, for this machine's architecture:
 *
 *   tikv-server or pd-server    the single executable, which is that server under this name
 *   tessera                     a link to it, for the other commands
 *   tessera-VERSION-HASH/       its code, and the native checksum library
 *
 * TiUP unpacks an upgrade over the files of the running server, which loads some of its code on demand. Each build
 * therefore has a directory of its own.
 */
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { must } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import { ROOT } from '../house.ts';
import { buildExecutable, run } from './executable.ts';

const ADDONS = 'node_modules/@node-rs';
/** TiUP uses Go's names. */
const ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch;

const directory = resolve(process.argv[2] ?? '.');
mkdirSync(directory, { recursive: true });
const work = mkdtempSync(join(tmpdir(), 'tessera-tiup-'));
try {
  let executable = join(work, 'tessera');
  const code = must(await buildExecutable(executable, true), 'the code is unpacked');
  cpSync(join(ROOT, ADDONS), join(code, ADDONS), { recursive: true, dereference: true });
  for (const component of ['tikv', 'pd']) {
    const entry = `${component}-server`;
    renameSync(executable, join(work, entry));
    executable = join(work, entry);
    rmSync(join(work, 'tessera'), { force: true });
    symlinkSync(entry, join(work, 'tessera'));
    const file = join(directory, `tessera-${component}-v${VERSION}-${process.platform}-${ARCHITECTURE}.tar.gz`);
    run(work, 'tar', '--owner=0', '--group=0', '-czf', file, entry, 'tessera', code.slice(work.length + 1));
    console.log(`built ${file}`);
  }
} finally {
  rmSync(work, { recursive: true });
}

/**
 * `npm run build:executable [FILE]` builds `tessera` as one file that runs without Node.js installed. It is a Node
 * "single executable application": a copy of the running Node binary, for the same platform, with the built code
 * embedded.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { ROOT, readText } from '../house.ts';
import { bundle } from './bundle.ts';

const TARGET = 'node26';

export function run(cwd: string, program: string, ...args: readonly string[]): void {
  const { status, stdout, stderr, error } = spawnSync(program, args, { cwd, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${error?.message ?? ''}\n${stdout}${stderr}`);
}

/** Returns the files to embed, and an asset with the hash that identifies this build. */
async function assetsIn(work: string): Promise<Readonly<Record<string, string>>> {
  const app = join(work, 'app');
  // Optional dependencies are not bundled, because they are native addons.
  await bundle({ outDir: app, faces: {}, external: ['@node-rs/crc32', 'lmdb'], target: TARGET });
  // Without it the files would be CommonJS.
  writeFileSync(join(app, 'package.json'), '{ "type": "module" }\n');
  const names = readdirSync(app).sort();
  const hash = createHash('sha256');
  for (const name of names) hash.update(name).update(readFileSync(join(app, name)));
  const { version } = JSON.parse(readText('package.json')) as { readonly version: string };
  writeFileSync(join(work, 'build'), `${version}-${hash.digest('hex').slice(0, 16)}`);
  return { build: join(work, 'build'), ...Object.fromEntries(names.map((name) => [name, join(app, name)])) };
}

/** With `isUnpacked`, the code is also written next to the file, where the launcher finds it. Returns its directory then. */
export async function buildExecutable(file: string, isUnpacked = false): Promise<string | undefined> {
  const work = mkdtempSync(join(tmpdir(), 'tessera-executable-'));
  try {
    const main = join(work, 'launcher.cjs');
    await build({
      entryPoints: [join(ROOT, 'tools/package/launcher.ts')],
      outfile: main,
      bundle: true,
      format: 'cjs',
      platform: 'node',
      target: TARGET,
    });
    const made = join(work, 'tessera');
    const settings = {
      main,
      output: made,
      disableExperimentalSEAWarning: true,
      execArgv: ['--disable-warning=ExperimentalWarning'],
      assets: await assetsIn(work),
    };
    writeFileSync(join(work, 'sea.json'), JSON.stringify(settings));
    run(work, process.execPath, '--build-sea', 'sea.json');
    mkdirSync(join(file, '..'), { recursive: true });
    rmSync(file, { force: true });
    copyFileSync(made, file);
    if (!isUnpacked) return undefined;
    const code = join(file, '..', `tessera-${readFileSync(join(work, 'build'), 'utf8')}`);
    cpSync(join(work, 'app'), code, { recursive: true });
    return code;
  } finally {
    rmSync(work, { recursive: true });
  }
}

if (import.meta.main) {
  const file = resolve(process.argv[2] ?? `tessera-${process.platform}-${process.arch}`);
  await buildExecutable(file);
  console.log(`built ${file}`);
}

/**
 * Builds the console from `app`: one script and one style sheet, plus unchanged copies of the page and the icon. The
 * output is cached in `node_modules/.cache` under a hash of the inputs, so a checkout builds once per change.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const APP = 'packages/dashboard/app';
/** Inputs outside of `app`: the constants that it shares with PD, and the library versions. */
const SHARED = ['packages/dashboard/src/api.ts', 'package-lock.json'];
const KEPT = join(ROOT, 'node_modules/.cache/tessera-console');

export interface BuiltConsole {
  /** The content of each file, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The input files, relative to the repository root. Packaging uses them to collect the licences of libraries. */
  readonly inputs: readonly string[];
}

export async function buildConsole(): Promise<BuiltConsole> {
  const name = `${keyOfSources()}.json`;
  try {
    return JSON.parse(readFileSync(join(KEPT, name), 'utf8')) as BuiltConsole;
  } catch {
    const built = await build();
    keep(name, JSON.stringify(built));
    return built;
  }
}

function keyOfSources(): string {
  const hash = createHash('sha256');
  const sources = readdirSync(join(ROOT, APP), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  // This file determines the build options.
  for (const path of [...sources, ...SHARED.map((shared) => join(ROOT, shared)), fileURLToPath(import.meta.url)]) {
    hash.update(`${path.slice(ROOT.length)}\0`).update(readFileSync(path));
  }
  return hash.digest('hex').slice(0, 32);
}

/** Caches a build and removes older ones. A read-only checkout builds every time. */
function keep(name: string, text: string): void {
  try {
    mkdirSync(KEPT, { recursive: true });
    for (const old of readdirSync(KEPT)) rmSync(join(KEPT, old));
    const half = join(KEPT, `${name}.${process.pid}`);
    writeFileSync(half, text);
    renameSync(half, join(KEPT, name));
  } catch {
    // The cache is optional; the build itself succeeded.
  }
}

async function build(): Promise<BuiltConsole> {
  const esbuild = await import('esbuild');
  const { outputFiles, metafile } = await esbuild.build({
    absWorkingDir: ROOT,
    entryPoints: { app: `${APP}/main.tsx`, index: `${APP}/index.html`, icon: `${APP}/icon.svg` },
    outdir: APP,
    write: false,
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    // Browsers of the last three years.
    target: ['chrome120', 'firefox121', 'safari17.2'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    loader: { '.html': 'copy', '.svg': 'copy' },
    legalComments: 'none',
    metafile: true,
    logLevel: 'silent',
  });
  const files = Object.fromEntries(outputFiles.map(({ path, text }) => [path.replace(/^.*[\\/]/, ''), text]));
  return { files, inputs: Object.keys(metafile.inputs) };
}

/**
 * The entry points of the published package and their type declarations.
 *
 * tsc writes the declarations of the whole workspace into a temporary folder. Those that an entry point imports,
 * directly or indirectly, are copied from there.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { ROOT, readText } from '../house.ts';

/** The source file of each entry point, by the name of its file in `dist`. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  index: 'packages/client/src/index.ts',
  embedded: 'packages/embedded/src/index.ts',
  kv: 'packages/kv/src/index.ts',
  keyv: 'packages/kv/src/keyv.ts',
  level: 'packages/kv/src/level.ts',
  backup: 'packages/backup/src/program.ts',
  server: 'tools/package/server.ts',
};

/** Node runs the script itself, because on Windows `tsc` is a batch file, which only a shell can start. */
const TSC = join(ROOT, 'node_modules/typescript/bin/tsc');

interface Manifest {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string>>;
}

export function manifestOf(path: string): Manifest {
  return JSON.parse(readText(path)) as Manifest;
}

/** The source file that an import in `from` refers to, or undefined for a third-party package. */
function sourceOf(specifier: string, from: string): string | undefined {
  if (specifier.startsWith('.')) return posix.join(posix.dirname(from), specifier);
  const [, name, entry] = /^@tessera\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
  if (name === undefined) return undefined;
  const { exports } = manifestOf(`packages/${name}/package.json`);
  const target = exports[`.${entry ?? ''}`] ?? exports['./*']?.replace('*', (entry ?? '').slice(1));
  if (target === undefined) throw new Error(`${from} imports ${specifier}, which that package does not export`);
  return posix.join('packages', name, target);
}

/** `packages/client/src/client.ts` becomes `types/client/client`. */
function declarationName(path: string): string {
  const entry = Object.entries(ENTRY_POINTS).find(([, source]) => source === path && !source.startsWith('packages/'));
  return entry?.[0] ?? `types/${path.replace(/^packages\/([^/]+)\/src\//, '$1/').replace(/\.ts$/, '')}`;
}

export function buildDeclarations(outDir: string): void {
  const all = mkdtempSync(join(tmpdir(), 'tessera-declarations-'));
  try {
    const args = [TSC, '-p', 'tools/package/tsconfig.json', '--outDir', all];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' });
    if (status !== 0) throw new Error(`tsc: ${stdout}${stderr}`);
    const waiting = Object.values(ENTRY_POINTS);
    const seen = new Set(waiting);
    for (const path of waiting) {
      const name = declarationName(path);
      const text = readFileSync(join(all, path.replace(/\.ts$/, '.d.ts')), 'utf8');
      const moved = text.replace(
        /(\bfrom |\bimport\(|^import )(['"])([^'"]+)\2/gm,
        (whole, before: string, quote: string, to: string) => {
          const source = sourceOf(to, path);
          if (source === undefined) return whole;
          if (!seen.has(source)) {
            seen.add(source);
            waiting.push(source);
          }
          const target = posix.relative(posix.dirname(name), declarationName(source));
          return `${before}${quote}${target.startsWith('.') ? '' : './'}${target}.js${quote}`;
        },
      );
      // Tabs instead of tsc's four spaces make the installed package smaller.
      const indented = moved.replace(/^(?: {4})+/gm, (spaces) => '\t'.repeat(spaces.length / 4));
      write(join(outDir, `${name}.d.ts`), indented);
    }
    for (const [entry, path] of Object.entries(ENTRY_POINTS)) {
      const name = declarationName(path);
      if (name !== entry) write(join(outDir, `${entry}.d.ts`), `export * from './${name}.js';\n`);
    }
  } finally {
    rmSync(all, { recursive: true });
  }
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

/**
 * The entry points of the published package and their type declarations.
 *
 * tsc writes the declarations of the whole workspace into a temporary folder. Only the declarations that an entry
 * point refers to, directly or indirectly, are copied from there. They stay in their files, because a single file would have to
 * rename the types that share a name.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { ROOT, readText } from '../house.ts';
import { DeclarationFile } from './declaration-file.ts';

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

/** Returns the files that the entry points need by their source paths, each reduced to what is needed of it. */
function neededDeclarations(all: string): Map<string, DeclarationFile> {
  const parsed = new Map<string, DeclarationFile>();
  const fileOf = (path: string): DeclarationFile => {
    const file =
      parsed.get(path) ?? new DeclarationFile(readFileSync(join(all, path.replace(/\.ts$/, '.d.ts')), 'utf8'));
    parsed.set(path, file);
    return file;
  };
  const starOf = (star: string, path: string): string => sourceOf(star, path) as string;
  const exportsOf = (path: string): string[] => [
    ...fileOf(path).exported,
    ...fileOf(path).stars.flatMap((star) => exportsOf(starOf(star, path))),
  ];
  const needed = new Map<string, DeclarationFile>();
  const seen = new Set<string>();
  const need = (path: string, name: string): void => {
    if (seen.has(`${path} ${name}`)) return;
    seen.add(`${path} ${name}`);
    const file = fileOf(path);
    needed.set(path, file);
    if (name === '*') for (const exported of exportsOf(path)) need(path, exported);
    else if (file.exported.includes(name)) {
      for (const reference of file.keep(name)) {
        const source = sourceOf(reference.specifier, path);
        if (source !== undefined) need(source, reference.name);
      }
    } else {
      const star = file.stars.find((one) => exportsOf(starOf(one, path)).includes(name));
      if (star === undefined) throw new Error(`the declarations of ${path} do not export ${name}`);
      file.keepStar(star);
      need(starOf(star, path), name);
    }
  };
  for (const path of Object.values(ENTRY_POINTS)) need(path, '*');
  return needed;
}

export function buildDeclarations(outDir: string): void {
  const all = mkdtempSync(join(tmpdir(), 'tessera-declarations-'));
  try {
    const args = [TSC, '-p', 'tools/package/tsconfig.json', '--outDir', all];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' });
    if (status !== 0) throw new Error(`tsc: ${stdout}${stderr}`);
    for (const [path, file] of neededDeclarations(all)) {
      const name = declarationName(path);
      const moved = String(file).replace(
        /(\bfrom |\bimport\()(['"])([^'"]+)\2/gm,
        (whole, before: string, quote: string, to: string) => {
          const source = sourceOf(to, path);
          if (source === undefined) return whole;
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

/**
 * The repository's root, packages and source files, for use by the tools. They are read from the file system instead of
 * git, so that untracked files and checkouts without git are handled too.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

export const ROOT = join(import.meta.dirname, '..');

/** Third-party code, generated code and the output of other toolchains, which the tools do not check. */
const SKIPPED = ['node_modules', 'packages/proto/src/gen', 'bench/results', 'target', '.git'];

/** Paths below `ROOT` with forward slashes, sorted; `patterns` are globs. */
export function filesMatching(...patterns: readonly string[]): string[] {
  const skipped = (path: string): boolean =>
    SKIPPED.some((name) => (name.includes('/') ? path.startsWith(name) : path.split('/').includes(name)));
  return globSync([...patterns], { cwd: ROOT, exclude: (path) => skipped(path.split(sep).join('/')) })
    .map((path) => path.split(sep).join('/'))
    .filter((path) => !skipped(path))
    .sort();
}

/** Returns every TypeScript file that is not generated. */
export function sourceFiles(): string[] {
  return filesMatching('{packages,tools,tests,bench,sim,examples}/**/*.{ts,tsx}');
}

export function readText(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

/** Returns true for tests and for shared test code in `testing` folders. */
export function isTest(path: string): boolean {
  return /\.(test|fuzz|bench)\.ts$|\/testing\//.test(path);
}

export interface Package {
  /** Directory below `packages`, which is the name after `@tessera/` too. */
  readonly name: string;
  readonly dependencies: readonly string[];
  readonly devDependencies: readonly string[];
  /** Keys of "exports": `.`, `./node`, `./*`. */
  readonly faces: readonly string[];
}

interface Manifest {
  readonly dependencies?: Record<string, string>;
  readonly devDependencies?: Record<string, string>;
  readonly exports?: Record<string, string>;
}

export function readPackages(): Package[] {
  return filesMatching('packages/*/package.json').map((path) => {
    const manifest = JSON.parse(readText(path)) as Manifest;
    const [, name = ''] = path.split('/');
    return {
      name,
      dependencies: Object.keys(manifest.dependencies ?? {}),
      devDependencies: Object.keys(manifest.devDependencies ?? {}),
      faces: Object.keys(manifest.exports ?? {}),
    };
  });
}

export function exists(path: string): boolean {
  return existsSync(join(ROOT, path));
}

/** Returns the `NODE_OPTIONS` of test files, which the programs that they start inherit. */
export function testNodeOptions(): string {
  return `--require ${JSON.stringify(join(ROOT, 'tools/stripped-types.cjs'))} ${process.env['NODE_OPTIONS'] ?? ''}`;
}

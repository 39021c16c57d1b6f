/**
 * Checks that the packages in package-lock.json are installed. A missing dependency otherwise causes confusing failures
 * in other checks. Run `npm ci` to fix it.
 */
import { exists, readText } from './house.ts';

interface Lock {
  readonly packages: Readonly<
    Record<string, { readonly version?: string; readonly optional?: boolean; readonly link?: boolean }>
  >;
}

/** npm's record of the installed packages. */
const NOTE = 'node_modules/.package-lock.json';

/** Packages of `wanted` that `there` lacks or has in another version. A workspace package only needs its link. */
export function missingPackages(wanted: Lock, there: Lock): string[] {
  return Object.entries(wanted.packages)
    .filter(([path, entry]) => path.startsWith('node_modules/') && entry.optional !== true)
    .filter(([path, entry]) =>
      entry.link === true
        ? !exists(path)
        : there.packages[path]?.version !== entry.version || there.packages[path] === undefined,
    )
    .map(([path]) => path.slice('node_modules/'.length));
}

if (import.meta.main) {
  const wanted = JSON.parse(readText('package-lock.json')) as Lock;
  const missing = exists(NOTE) ? missingPackages(wanted, JSON.parse(readText(NOTE)) as Lock) : ['everything'];
  if (missing.length > 0) console.error(`run npm ci: not installed as package-lock.json has it: ${missing.join(', ')}`);
  process.exitCode = missing.length === 0 ? 0 : 1;
}

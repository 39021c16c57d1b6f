/** Released versions of the program, taken from the repository's own history. */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  renameSync,
  symlinkSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { ROOT } from '../../tools/house.ts';
import { SHORT_RUN_FLAGS } from './process.ts';

/** The commit of each release. */
export const RELEASES = {
  '0.1.0': 'f64bf0c',
  '0.2.0': 'ed09906',
  '0.3.0': '8107543',
  '0.4.0': '1f3cd58f',
  '0.5.0': 'f083f865',
  '0.6.0': 'b386b52c',
  '0.7.0': '8474134b',
  '0.8.0': '10cd5cf6',
  '0.9.0': 'b7bb629a',
  '0.10.0': 'a2b00385',
} as const;
export const PREVIOUS_RELEASE = Object.keys(RELEASES).at(-1) as keyof typeof RELEASES;

const SOURCES = ['packages', 'package.json'];

/** False in a checkout without history, such as a shallow clone or an archive. */
export function hasRelease(commit: string): boolean {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT, stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

/** Unpacks the release into `directory`, with the libraries of its own lock file. Returns its entry point. */
export function unpackRelease(commit: string, directory: string): string {
  const shared = process.env['TESSERA_RELEASES'];
  if (shared === undefined) extractRelease(commit, directory, SOURCES);
  else {
    const copy = sharedCopy(commit, shared);
    mkdirSync(directory, { recursive: true });
    for (const name of readdirSync(copy)) symlinkSync(join(copy, name), join(directory, name));
  }
  const program = join(directory, 'packages/cli/bin/tessera.js');
  return existsSync(program) ? program : join(directory, 'packages/cli/src/main.ts');
}

/** The tests of one run share a copy of each release, because the compile cache identifies a module by its path. */
function sharedCopy(commit: string, parent: string): string {
  const link = join(parent, commit);
  if (existsSync(link)) return realpathSync(link);
  const copy = mkdtempSync(`${link}-`);
  extractRelease(commit, copy, SOURCES);
  // A server that is killed saves nothing to the cache, so this fills it.
  execFileSync(process.execPath, [...SHORT_RUN_FLAGS, '-e', "import('@tessera/store'); import('@tessera/pd')"], {
    cwd: copy,
  });
  symlinkSync(copy, `${copy}.link`);
  renameSync(`${copy}.link`, link);
  return realpathSync(link);
}

/** Like {@link extractFiles}, and makes the copy runnable. */
export function extractRelease(commit: string, directory: string, paths: readonly string[] = []): void {
  extractFiles(commit, directory, paths);
  linkLibraries(installedLibraries(commit), directory);
}

/** Copies `paths` of the release, or all of its files, into `directory`. */
export function extractFiles(commit: string, directory: string, paths: readonly string[]): void {
  mkdirSync(directory, { recursive: true });
  const archive = execFileSync('git', ['archive', commit, ...paths], {
    cwd: ROOT,
    maxBuffer: 2 ** 28,
  });
  execFileSync('tar', ['x', '-C', directory], { input: archive });
}

/** Returns a directory in which the lock file of the release is installed. It is kept until the next `npm ci`. */
function installedLibraries(commit: string): string {
  const hash = execFileSync('git', ['rev-parse', `${commit}:package-lock.json`], { cwd: ROOT, encoding: 'utf8' });
  const cache = join(ROOT, 'node_modules/.cache/releases');
  const link = join(cache, hash.trim());
  if (existsSync(link)) return link;
  mkdirSync(cache, { recursive: true });
  const copy = mkdtempSync(`${link}-`);
  extractFiles(commit, copy, ['package.json', 'package-lock.json', ':(glob)packages/*/package.json']);
  execFileSync('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'], { cwd: copy });
  // Another process may be installing the same release.
  symlinkSync(basename(copy), `${copy}.link`);
  renameSync(`${copy}.link`, link);
  return link;
}

/** Lets a copy of the repository import its own packages, and the libraries in `installed`. */
function linkLibraries(installed: string, directory: string): void {
  const [from, to] = [join(installed, 'node_modules'), join(directory, 'node_modules')];
  mkdirSync(join(to, '@tessera'), { recursive: true });
  for (const name of readdirSync(from)) if (name !== '@tessera') symlinkSync(join(from, name), join(to, name));
  for (const name of readdirSync(join(directory, 'packages'))) {
    symlinkSync(join(directory, 'packages', name), join(to, '@tessera', name));
    const own = join(installed, 'packages', name, 'node_modules');
    if (existsSync(own)) cpSync(own, join(directory, 'packages', name, 'node_modules'), { recursive: true });
  }
}

// CI runs this file first, so that no test spends its time limit on the installation.
if (import.meta.main && hasRelease(RELEASES[PREVIOUS_RELEASE])) installedLibraries(RELEASES[PREVIOUS_RELEASE]);

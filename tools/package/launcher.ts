/**
 * The entry point of the single executable. It extracts the embedded code to a cache directory and starts it from
 * there, because worker threads must be loaded from files. Each build has its own directory, which is created
 * atomically. A package for TiUP has that directory next to the executable, so that it needs no cache.
 */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { getAsset, getAssetKeys, getRawAsset } from 'node:sea';
import { pathToFileURL } from 'node:url';
import { constants, Script } from 'node:vm';

/** The asset that identifies the build. All other assets are code files. */
const BUILD = 'build';

function unpacked(): string {
  const packaged = join(dirname(process.execPath), `tessera-${getAsset(BUILD, 'utf8')}`);
  if (existsSync(packaged)) return packaged;
  const caches = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'tessera');
  const directory = join(caches, getAsset(BUILD, 'utf8'));
  if (existsSync(directory)) return directory;
  mkdirSync(caches, { recursive: true, mode: 0o700 });
  const making = mkdtempSync(join(caches, 'making-'));
  try {
    for (const name of getAssetKeys()) {
      if (name !== BUILD) writeFileSync(join(making, name), new Uint8Array(getRawAsset(name)));
    }
    renameSync(making, directory);
  } catch (error) {
    rmSync(making, { recursive: true, force: true });
    // Another process may have extracted the files first.
    if (!existsSync(directory)) throw error;
  }
  return directory;
}

function start(): void {
  let directory: string;
  try {
    directory = unpacked();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    process.stderr.write(`tessera: cannot unpack itself: ${reason}: set XDG_CACHE_HOME to a directory for it\n`);
    process.exitCode = 1;
    return;
  }
  // Threads and stores of a playground inherit the environment.
  process.env['NODE_COMPILE_CACHE'] ??= join(directory, 'compiled');
  enableCompileCache(process.env['NODE_COMPILE_CACHE']);
  // The embedded script itself can import Node's own modules only.
  const options = { importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER };
  const load = new Script('(url) => import(url)', options).runInThisContext() as (url: string) => Promise<unknown>;
  void load(pathToFileURL(join(directory, 'main.js')).href);
}

start();

#!/usr/bin/env node
/**
 * Entry point of `tessera` in a checkout. It is JavaScript because Node would strip the types of a TypeScript entry
 * point before the compile cache can be enabled, and loading the TypeScript parser costs 0.1 s of CPU time. If the
 * cache is not writable, everything is compiled on each start.
 *
 * `npx tessera` runs under the user's Node. If that version is older than 26, this script delegates to the Node that
 * `npm ci` installed.
 */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, realpathSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';

const isRecent = Number.parseInt(process.versions.node, 10) >= 26;
if (isRecent && process.features.typescript) {
  const { directory } = nodeModule.enableCompileCache();
  // Worker threads do not inherit the compile cache, but they do inherit the environment.
  if (directory !== undefined) process.env['NODE_COMPILE_CACHE'] ??= directory;
  // Node's resolver accesses the disk for every import between our hundreds of modules, which takes a quarter of the
  // startup CPU time. This hook avoids those lookups.
  const entryPoints = new Map();
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      if (specifier.startsWith('.') && specifier.endsWith('.ts')) {
        return { url: new URL(specifier, context.parentURL).href, format: 'module-typescript', shortCircuit: true };
      }
      if (!specifier.startsWith('@tessera/')) return next(specifier, context);
      // A workspace package resolves to the same file from every importer.
      const found = entryPoints.get(specifier) ?? { ...next(specifier, context), shortCircuit: true };
      entryPoints.set(specifier, found);
      return found;
    },
  });
  await import('../src/main.ts');
} else {
  const ours = fileURLToPath(new URL('../../../node_modules/.bin/node', import.meta.url));
  // An earlier `npm ci` may have installed the old version that is running, which would delegate to itself forever.
  if (existsSync(ours) && (isRecent || realpathSync(ours) !== process.execPath)) delegateTo(ours);
  else {
    process.stderr.write(
      `tessera: a checkout needs Node 26 or newer, but this is ${process.version}; upgrade Node or, on Linux, run \`npm ci\` to install a suitable one\n`,
    );
    process.exitCode = 1;
  }
}

/**
 * Runs the command in a child process and waits for it to exit. A terminal sends Ctrl-C to the child directly, so
 * SIGINT is forwarded only without a terminal: a second SIGINT would make the child exit immediately.
 */
function delegateTo(node) {
  const child = spawn(node, process.argv.slice(1), { stdio: 'inherit' });
  process.on('SIGINT', () => hasTerminal() || child.kill('SIGINT'));
  process.on('SIGTERM', () => child.kill('SIGTERM'));
  process.on('SIGHUP', () => child.kill('SIGHUP'));
  child.on('exit', (code, signal) => {
    process.exitCode = code ?? (signal === 'SIGKILL' ? 137 : 1);
  });
}

function hasTerminal() {
  try {
    closeSync(openSync('/dev/tty'));
    return true;
  } catch {
    return false;
  }
}

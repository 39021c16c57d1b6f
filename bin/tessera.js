#!/usr/bin/env node
/**
 * Where the `tessera` program of the built package begins, in JavaScript that any Node reads, so that an old one can
 * say what it misses.
 * `npx tessera` takes this file in a checkout, too: there the sources are run.
 */
import { existsSync } from 'node:fs';
import * as nodeModule from 'node:module';

const sources = new URL('../packages/cli/bin/tessera.js', import.meta.url);
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
// Bun and Deno report a version of Node.js that says little about their features.
const isNode = !('bun' in process.versions || 'deno' in process.versions);
if (isNode && (major < 26 || (major === 26 && minor < 15))) {
  process.stderr.write(`tessera: needs Node 26.15 or newer, and this is ${process.version} (${process.execPath})\n`);
  process.exitCode = 1;
} else if (existsSync(sources)) {
  await import(sources.href);
} else {
  const { directory } = nodeModule.enableCompileCache();
  // Threads do not inherit the cache, but they do inherit the environment.
  if (directory !== undefined) process.env['NODE_COMPILE_CACHE'] ??= directory;
  await import('../dist/main.js');
}

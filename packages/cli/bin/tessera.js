#!/usr/bin/env node
/**
 * Entry point of `tessera` in a checkout. It is JavaScript because Node would strip the types of a TypeScript entry
 * point before the compile cache can be enabled, and loading the TypeScript parser costs 0.1 s of CPU time. If the
 * cache is not writable, everything is compiled on each start.
 */
import * as nodeModule from 'node:module';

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

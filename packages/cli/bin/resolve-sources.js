/**
 * Node's resolver accesses the disk for every import between our hundreds of modules, which takes a quarter of the
 * startup CPU time. Importing this module installs a hook that avoids those lookups.
 */
import { registerHooks } from 'node:module';

const entryPoints = new Map();
registerHooks({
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

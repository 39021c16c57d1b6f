/**
 * Lets all processes of a test run share the JavaScript of each TypeScript module. Node's compile cache strips
 * the types again for each path and each set of V8 flags, and saves nothing when a server is killed.
 * This file is JavaScript, because TypeScript would load the parser that it avoids.
 */
const { hash } = require('node:crypto');
const { mkdirSync, readFileSync, renameSync, writeFileSync } = require('node:fs');
const { flushCompileCache, registerHooks, stripTypeScriptTypes } = require('node:module');
const { join } = require('node:path');
const { threadId } = require('node:worker_threads');

const DIRECTORY = join(__dirname, '../node_modules/.cache/stripped-types', process.version);
const STARTED_MS = 5000;
/** The workspace modules by the importing package and the specifier. */
const resolved = new Map();

/** @type {(source: Buffer) => string} */
function strip(source) {
  // The function warns that it is experimental, and tests compare the standard error of their programs.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return stripTypeScriptTypes(source.toString());
  } finally {
    process.emitWarning = emitWarning;
  }
}

/** @type {(source: Buffer) => string} */
function cached(source) {
  const path = join(DIRECTORY, hash('sha1', source));
  try {
    return readFileSync(path, 'utf8');
  } catch {
    const [text, temporary] = [strip(source), `${path}.${process.pid}.${threadId}`];
    mkdirSync(DIRECTORY, { recursive: true });
    writeFileSync(temporary, text);
    renameSync(temporary, path);
    return text;
  }
}

if (process.features.typescript) {
  // Tests kill most of their servers.
  setTimeout(flushCompileCache, STARTED_MS).unref();
  registerHooks({
    // Node's resolver consults the file system for each import statement, which takes as long as loading the modules.
    resolve(specifier, context, next) {
      const { parentURL = '', conditions } = context;
      const owner = /^file:.*\/packages\/[\w-]+\/src\/(?=.*\.ts$)/.exec(parentURL)?.[0];
      if (owner === undefined || ![...conditions].includes('import')) return next(specifier, context);
      if (/^\..*\.ts$/.test(specifier))
        return { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true };
      if (!specifier.startsWith('@tessera/')) return next(specifier, context);
      const found = resolved.get(owner + specifier) ?? { ...next(specifier, context), shortCircuit: true };
      resolved.set(owner + specifier, found);
      return found;
    },
    load(url, context, next) {
      if (context.format !== 'module-typescript') return next(url, context);
      try {
        return { format: 'module', source: cached(readFileSync(new URL(url))), shortCircuit: true };
      } catch {
        // Node reports a syntax error with its position, and needs no writable cache.
        return next(url, context);
      }
    },
  });
}

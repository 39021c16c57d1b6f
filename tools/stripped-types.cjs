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

/** `npm run sim`. The commands are loaded after the hooks that change the product's sources. */
import { enableCompileCache } from 'node:module';
// biome-ignore lint/style/noRestrictedImports: a program of its own, not a part of a store
import { argv } from 'node:process';
import { makeGuardsRemovable } from './mutants/source-edits.ts';
import './runner/thresholds.ts';

// A failed job stores its stack, so a run would otherwise depend on the length of the checkout's path.
const ROOT = new URL('..', import.meta.url).href;
const formatStack = Error.prepareStackTrace;
Error.prepareStackTrace = (error, frames) => formatStack(error, frames).replaceAll(ROOT, '/');

// Stripping the types of all modules takes as long as several runs.
enableCompileCache();
if (argv.includes('--mutants')) makeGuardsRemovable();
await import('./runner/commands.ts');

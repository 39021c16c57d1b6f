/** `npm run sim`. The commands are loaded after the hooks that change the product's sources. */
// biome-ignore lint/style/noRestrictedImports: a program of its own, not a part of a store
import { argv } from 'node:process';
import { makeGuardsRemovable } from './mutants/source-edits.ts';
import './runner/thresholds.ts';

if (argv.includes('--mutants')) makeGuardsRemovable();
await import('./runner/commands.ts');

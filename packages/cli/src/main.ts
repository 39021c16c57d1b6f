/**
 * The `tessera` program: `playground`, `pd`, `store`, `ctl`. One subcommand a file; this one only parses.
 *
 * Exit codes: 0 done, 1 it failed (the reason is on stderr), 2 the command line or a config file is wrong.
 */
import { enableCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { SERVER_FLAGS } from './v8-flags.ts';

// A call of `ctl` ends before any of this would matter.
if (process.argv[2] !== 'ctl') for (const flag of SERVER_FLAGS) setFlagsFromString(flag);

// For users who start this file instead of `bin/tessera.js`.
enableCompileCache();

// `tessera ctl ... | head`: the reader has had enough. A server whose output goes nowhere goes on.
let outputCode = 0;
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE' && outputCode === 0) {
    outputCode = 1;
    process.exitCode = outputCode;
    process.stderr.write(`tessera: cannot write to standard output: ${error.message}\n`);
  }
  if (process.argv[2] === 'ctl') process.exit(outputCode);
});
// Nobody is left to be told.
process.stderr.on('error', () => {});

const { runCli } = await import('./cli.ts');
process.exitCode = (await runCli(process.argv.slice(2))) || outputCode;

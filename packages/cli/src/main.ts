/**
 * The main module of `tessera`. Each subcommand has its own file.
 *
 * Exit codes: 0 for success, 1 for a failure (the reason is on stderr), 2 for an invalid command line or config file.
 */
import { enableCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { commandArguments } from './common/server-names.ts';
import { memoryLaunch, missingSettings, relaunch, threadFlags } from './server/memory-launch.ts';
import { missingV8Flags } from './server/v8-flags.ts';

const args = commandArguments(process.argv);
const launch = memoryLaunch(args);
if (launch !== undefined) {
  relaunch(missingSettings(launch, process.env, process.execArgv));
  for (const flag of threadFlags(process.env, process.execArgv)) setFlagsFromString(flag);
}

// `ctl` exits before these flags would have any effect.
if (args[0] !== 'ctl') {
  for (const flag of missingV8Flags(process.execArgv)) setFlagsFromString(flag);
}

// For users who start this file instead of `bin/tessera.js`.
enableCompileCache();

// EPIPE, as in `tessera ctl ... | head`, is not a failure. `ctl` exits on any output error, but a server keeps running.
let outputCode = 0;
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE' && outputCode === 0) {
    outputCode = 1;
    process.exitCode = outputCode;
    process.stderr.write(`tessera: cannot write to standard output: ${error.message}\n`);
  }
  if (args[0] === 'ctl') process.exit(outputCode);
});
// An error on stderr cannot be reported anywhere.
process.stderr.on('error', () => {});

const { runCli } = await import('./cli.ts');
process.exitCode = (await runCli(args)) || outputCode;

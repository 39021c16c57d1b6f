/**
 * The `--stop-command` of `tessera migrate pd`. The cluster is paused while it runs, so its mistakes must be found before
 * the commit. Only a command that takes its signal from the placeholder can be tried without stopping anything.
 */
import { spawn } from 'node:child_process';
import { describeError } from '@tessera/base';
import type { PreflightFinding, StopCommand } from '@tessera/switchover';
import { UsageError } from '../common/failure.ts';

const SIGNAL = '{signal}';
/** Succeeds if the shell can run `$0`. For a path, `command -v` alone does not test the permission in every shell. */
const FIND_PROGRAM = 'case $0 in */*) test -f "$0" -a -x "$0";; *) command -v "$0" >/dev/null;; esac';

export function stopCommandOf(command: string): StopCommand {
  if (command.trim() === '') throw new UsageError('--stop-command must not be empty');
  return { check: () => check(command), run: () => run(command.replaceAll(SIGNAL, '9')) };
}

async function check(command: string): Promise<PreflightFinding[]> {
  const finding = (severity: PreflightFinding['severity'], message: string): PreflightFinding[] => [
    { check: 'stop-command', severity, message },
  ];
  const fails = (work: Promise<void>): Promise<string | undefined> => work.then(() => undefined, describeError);
  if (command.includes(SIGNAL)) {
    const reason = await fails(run(command.replaceAll(SIGNAL, '0')));
    return reason === undefined ? [] : finding('error', `in the trial with the signal 0, ${reason}`);
  }
  if (process.platform !== 'win32') {
    if (await fails(run('/bin/sh', ['-n', '-c', command])))
      return finding('error', 'the stop command has a syntax error');
    const program = /^\s*([\w./-]+)(?:[\s;]|$)/.exec(command)?.[1];
    if (program !== undefined && (await fails(run('/bin/sh', ['-c', FIND_PROGRAM, program]))))
      return finding('error', `the stop command begins with ${program}, which does not exist or is not executable`);
  }
  return finding(
    'warning',
    `the stop command was not tried: write "kill -${SIGNAL}" in it to have it tried before the commit`,
  );
}

/** Without `args`, the command is given to the shell. */
function run(command: string, args?: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    (args === undefined
      ? spawn(command, { shell: true, stdio: 'inherit' })
      : spawn(command, args, { stdio: 'inherit' })
    )
      .on('error', reject)
      .on('exit', (code, signal) =>
        code === 0 ? resolve() : reject(new Error(`the stop command ended with ${signal ?? `code ${code}`}`)),
      );
  });
}

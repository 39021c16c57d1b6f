/** Runs a program to completion with a time limit, and keeps its output for failure reports. */

import { spawnSync } from 'node:child_process';
import { Process } from '../support/process.ts';

export interface CommandResult {
  readonly code: number | null;
  readonly output: string;
  readonly timedOut: boolean;
}

export interface CommandOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

export async function runCommand(
  program: string,
  args: readonly string[],
  options: CommandOptions,
): Promise<CommandResult> {
  const running = new Process([program, ...args], { cwd: options.cwd, env: { ...process.env, ...options.env } });
  const timer = setTimeout(() => running.stop(), options.timeoutMs);
  const { code } = await running.finished;
  clearTimeout(timer);
  return { code, output: running.output, timedOut: running.child.killed };
}

/** Like {@link runCommand}, but throws with the end of the output if the program fails. */
export async function mustRun(program: string, args: readonly string[], options: CommandOptions): Promise<string> {
  const { code, output, timedOut } = await runCommand(program, args, options);
  if (code !== 0) {
    const why = timedOut ? `did not end within ${options.timeoutMs / 1000} s` : `ended with ${code}`;
    throw new Error(`${program} ${args.join(' ')} ${why}:\n${output.slice(-3000)}`);
  }
  return output;
}

/** True when `program` starts and succeeds with `args`. */
export function works(program: string, ...args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: 'ignore' }).status === 0;
}

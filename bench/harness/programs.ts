/** Builds the C and Go programs that some benchmarks need. */
import { spawnSync } from 'node:child_process';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../tools/house.ts';
import { BenchUnavailable } from './row.ts';

/** Builds tests/interop/go/NAME into `directory`, and returns the path of the program. */
export function buildGoProgram(name: string, directory: string): string {
  const program = join(directory, name);
  build(join(ROOT, 'tests/interop/go'), 'go', 'build', '-o', program, `./${name}`);
  return program;
}

/** Compiles bench/harness/NAME.c into `directory`, and returns the path of the result. */
export function buildCProgram(name: string, directory: string, ...flags: string[]): string {
  const program = join(directory, name);
  build(import.meta.dirname, 'cc', '-std=gnu23', '-O2', ...flags, '-o', program, `${name}.c`);
  return program;
}

export interface DiskFaults {
  /** The wrapper command of the processes that the rules affect. */
  readonly within: readonly string[];
  /** Replaces or removes the active rule. `disk-faults.c` describes the rules. */
  setRule(rule: string | undefined): void;
}

export function withDiskFaults(directory: string): DiskFaults {
  const library = buildCProgram('disk-faults', directory, '-shared', '-fPIC');
  const link = join(directory, 'rule');
  return {
    within: ['env', `LD_PRELOAD=${library}`, `TESSERA_DISK_FAULT=${link}`],
    setRule: (rule) => {
      rmSync(link, { force: true });
      if (rule !== undefined) symlinkSync(rule, link);
    },
  };
}

function build(cwd: string, command: string, ...args: string[]): void {
  const { status, stderr, error } = spawnSync(command, args, { cwd, encoding: 'utf8' });
  if (status !== 0) throw new BenchUnavailable(`it needs ${command}: ${error?.message ?? stderr}`);
}

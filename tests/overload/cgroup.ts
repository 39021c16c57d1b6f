/**
 * Memory cgroups for the servers of a test. They are created below the cgroup of this process, or below the directory in
 * `TESSERA_CGROUP`. With cgroup v2, that must be a directory in which the memory controller is delegated.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

function parentDirectory(): string {
  const own = readFileSync('/proc/self/cgroup', 'utf8');
  const v1 = /^\d+:memory:(.*)$/m.exec(own)?.[1];
  const path = v1 === undefined ? (/^0::(.*)$/m.exec(own)?.[1] ?? '') : `memory${v1}`;
  return process.env['TESSERA_CGROUP'] ?? join('/sys/fs/cgroup', path);
}

export class MemoryCgroup implements Disposable {
  readonly #directory: string;

  constructor(name: string, limitBytes: number) {
    this.#directory = join(parentDirectory(), `tessera-overload-${process.pid}-${name}`);
    mkdirSync(this.#directory);
    const isV1 = existsSync(join(this.#directory, 'memory.limit_in_bytes'));
    writeFileSync(join(this.#directory, isV1 ? 'memory.limit_in_bytes' : 'memory.max'), String(limitBytes));
    // Swapping would hide what the limit is about.
    writeFileSync(join(this.#directory, isV1 ? 'memory.swappiness' : 'memory.swap.max'), '0');
  }

  /** The wrapper command that starts a process in this cgroup. */
  get within(): string[] {
    return ['sh', '-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.#directory];
  }

  /** All processes must have exited. */
  [Symbol.dispose](): void {
    rmdirSync(this.#directory);
  }
}

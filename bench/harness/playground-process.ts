/** Starts `tessera playground` as a child process on free ports. */
import { join } from 'node:path';
import { cpuUsOf, type ServerProcess, startServer } from './server-process.ts';

const PROGRAM = join(import.meta.dirname, '../../packages/cli/bin/tessera.js');

export interface PlaygroundProcess extends ServerProcess {
  /** Returns the total CPU time of PD and all stores. */
  cpuUs(): number;
  /** `host:port` of the placement driver. */
  readonly pd: string;
}

/** Resolves when the ready line is printed. Rejects with the process's output if it exits before that. */
export async function startPlayground(extraArguments: readonly string[] = []): Promise<PlaygroundProcess> {
  const args = [PROGRAM, 'playground', '--pd-port', '0', '--store-port', '0', '--status-port', '0', ...extraArguments];
  const ready = /^((?: {2}store .*\n)+)(?:.*\n)*?ready: pd ([^\s,]+),/m;
  const { server, match } = await startServer(process.execPath, args, ready);
  const stores = [...(match[1] ?? '').matchAll(/pid (\d+)/g)].map(([, pid]) => Number(pid));
  const cpuUs = (): number => stores.reduce((sum, pid) => sum + cpuUsOf(pid), server.cpuUs());
  return { ...server, pd: match[2] ?? '', cpuUs };
}

/** Runs a playground store in a child process. */
import { ServerProcess } from './server-process.ts';

const READY = /^ready: store (\d+) (\S+), status (\S*)$/m;

export class StoreProcess {
  readonly id: number;
  readonly address: string;
  readonly statusAddress: string;
  /** The `tessera store` arguments that restart this store manually on the same addresses. */
  readonly args: readonly string[];
  readonly server: ServerProcess;

  private constructor(server: ServerProcess, args: readonly string[]) {
    this.server = server;
    const [, id, address = '', statusAddress = ''] = server.readyMatch;
    this.id = Number(id);
    this.address = address;
    this.statusAddress = statusAddress;
    const places: Readonly<Record<string, string>> = { '--addr': address, '--status-addr': statusAddress };
    this.args = args.map((word, i) => places[args[i - 1] ?? ''] ?? word);
  }

  /** Resolves when the store is ready, or rejects with its output if it exits first. `signal` aborts the startup. */
  static async start(args: readonly string[], signal: AbortSignal): Promise<StoreProcess> {
    const options = { args: ['store', ...args], ready: READY, what: 'a store', signal };
    return new StoreProcess(await ServerProcess.start(options), args);
  }
}

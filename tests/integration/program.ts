/** Runs the real program as a user does: `node packages/cli/bin/tessera.js ...`. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import type { Readable } from 'node:stream';

export const MAIN = join(import.meta.dirname, '../../packages/cli/bin/tessera.js');

export interface Finished {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** Resolves when the process exits. */
export async function run(args: readonly string[]): Promise<Finished> {
  const program = new Program(args);
  return program.finished;
}

const running = new Set<ChildProcess>();

/** Called at the end of a suite, so that a failed test leaves no servers running. */
export function killAll(): void {
  for (const child of running) child.kill('SIGKILL');
}

export class Program {
  readonly child: ChildProcess;
  readonly finished: Promise<Finished>;
  #out = '';
  #err = '';

  /** `within` is a wrapper command such as `ip netns exec NAME`. `main` is the entry point of another release. */
  constructor(args: readonly string[], within: readonly string[] = [], main = MAIN) {
    const [command = '', ...rest] = [...within, process.execPath, main, ...args];
    this.child = spawn(command, rest, { stdio: ['ignore', 'pipe', 'pipe'] });
    running.add(this.child);
    this.child.stdout?.on('data', (chunk) => {
      this.#out += chunk;
    });
    this.child.stderr?.on('data', (chunk) => {
      this.#err += chunk;
    });
    this.finished = new Promise((resolve) => {
      this.child.once('close', (code) => {
        running.delete(this.child);
        resolve({ code, out: this.#out, err: this.#err });
      });
    });
  }

  /** Resolves with the first match on standard output. Rejects if the process exits first. */
  waitFor(pattern: RegExp): Promise<RegExpExecArray> {
    return this.#wait(pattern, this.child.stdout, () => this.#out);
  }

  /** Like `waitFor`, but for standard error, where the logs go. */
  logged(pattern: RegExp): Promise<RegExpExecArray> {
    return this.#wait(pattern, this.child.stderr, () => this.#err);
  }

  #wait(pattern: RegExp, stream: Readable | null, text: () => string): Promise<RegExpExecArray> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const match = pattern.exec(text());
        if (match === null) return;
        stream?.off('data', look);
        resolve(match);
      };
      stream?.on('data', look);
      void this.finished.then(({ code, err }) => reject(new Error(`ended with ${code} before ${pattern}: ${err}`)));
      look();
    });
  }

  /** Sends the signal and resolves with the exit status. */
  stop(signal: NodeJS.Signals): Promise<Finished> {
    this.child.kill(signal);
    return this.finished;
  }
}

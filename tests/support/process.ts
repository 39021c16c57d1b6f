/** The child processes of all tests and benchmarks. A process that is still running when its parent exits is killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

/** Bounds the memory for a program that prints endlessly. */
const KEPT_CHARS_MAX = 64 << 20;
const REPORTED_CHARS = 3000;

export interface ProcessOptions {
  readonly cwd?: string | undefined;
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** The output is appended to this file instead of being kept in memory. */
  readonly logFile?: string;
  /** Opens standard input, and makes the output available to {@link Process.line}. */
  readonly isInteractive?: boolean;
  /** Signals also reach the descendants of the process. */
  readonly isGroup?: boolean;
}

export interface Finished {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/**
 * The V8 flags of the servers and commands in a test file. They exit within seconds, so the top-tier compilers would take a
 * quarter of their CPU time and save little. The flags also select a compile cache that is separate from that of the tests.
 */
export const SHORT_RUN_FLAGS: readonly string[] =
  process.env['NODE_TEST_CONTEXT'] === undefined ? [] : ['--no-opt', '--no-wasm-dynamic-tiering', '--no-wasm-tier-up'];

const running = new Set<Process>();

/** Called at the end of a suite, so that a failed test leaves no servers running. */
export function killAll(): void {
  for (const one of running) void one.stop();
}
process.once('exit', killAll);

export class Process implements AsyncDisposable {
  readonly child: ChildProcess;
  /** Never rejects. The reason for which a program cannot be started is in `err`. */
  readonly finished: Promise<Finished>;
  readonly #options: ProcessOptions;
  readonly #text = { out: '', err: '', both: '' };
  readonly #lines: AsyncIterator<string> | undefined;

  constructor([program = '', ...args]: readonly string[], options: ProcessOptions = {}) {
    const { cwd, env, logFile, isInteractive = false, isGroup = false } = options;
    this.#options = options;
    const output = logFile === undefined ? 'pipe' : openSync(logFile, 'a');
    this.child = spawn(program, args, {
      cwd,
      env,
      detached: isGroup,
      stdio: [isInteractive ? 'pipe' : 'ignore', output, output],
    });
    if (output !== 'pipe') closeSync(output);
    running.add(this);
    const keep = (stream: 'out' | 'err', chunk: unknown): void => {
      if (this.#text.both.length > KEPT_CHARS_MAX) return;
      this.#text[stream] += chunk;
      this.#text.both += chunk;
    };
    this.child.stdout?.setEncoding('utf8').on('data', (chunk) => keep('out', chunk));
    this.child.stderr?.setEncoding('utf8').on('data', (chunk) => keep('err', chunk));
    this.child.on('error', (error) => keep('err', error));
    if (isInteractive) this.#lines = createInterface(this.child.stdout as Readable)[Symbol.asyncIterator]();
    this.finished = new Promise((resolve) => {
      this.child.once('close', (code) => {
        running.delete(this);
        resolve({ code, out: this.#text.out, err: this.#text.err });
      });
    });
  }

  /** Starts a program that responds to each line of input with one line, and waits for its first line. */
  static async interactive(program: string, args: readonly string[]): Promise<Process> {
    const started = new Process([program, ...args], { isInteractive: true });
    await started.line();
    return started;
  }

  get pid(): number {
    return this.child.pid ?? -1;
  }

  get hasExited(): boolean {
    return !running.has(this);
  }

  /** Standard output and standard error so far. */
  get output(): string {
    const { logFile } = this.#options;
    return (logFile === undefined ? '' : readFileSync(logFile, 'utf8')) + this.#text.both;
  }

  /** Throws with the end of the output if the process has exited. */
  checkAlive(): void {
    if (this.hasExited) throw this.#exitError('unexpectedly');
  }

  #exitError(when: string): Error {
    const { spawnargs, exitCode, signalCode } = this.child;
    return new Error(
      `${spawnargs.join(' ')} ended with ${exitCode ?? signalCode} ${when}:\n${this.output.slice(-REPORTED_CHARS)}`,
    );
  }

  /** Resolves with the first match on standard output, or on `stream`. Rejects if the process exits first. */
  waitFor(pattern: RegExp, stream: 'out' | 'err' | 'both' = 'out'): Promise<RegExpExecArray> {
    const sources = [this.child.stdout, this.child.stderr];
    return new Promise((resolve, reject) => {
      const check = (): void => {
        const match = pattern.exec(this.#text[stream]);
        if (match === null) return;
        for (const source of sources) source?.off('data', check);
        resolve(match);
      };
      for (const source of sources) source?.on('data', check);
      void this.finished.then(() => reject(this.#exitError(`before ${pattern}`)));
      check();
    });
  }

  /** Like `waitFor`, but for standard error, where the logs go. */
  logged(pattern: RegExp): Promise<RegExpExecArray> {
    return this.waitFor(pattern, 'err');
  }

  /** Returns the next line of an interactive process. */
  async line(): Promise<string> {
    const next = await this.#lines?.next();
    if (next?.done === false) return next.value;
    await this.finished;
    throw this.#exitError('before the next line');
  }

  request(line: string): Promise<string> {
    this.child.stdin?.write(`${line}\n`);
    return this.line();
  }

  /** Resolves with the output when the process has exited with code 0, and rejects for any other. */
  async succeeds(): Promise<string> {
    if ((await this.finished).code !== 0) throw this.#exitError('instead of 0');
    return this.output;
  }

  /** Sends the signal and resolves with the exit status. */
  stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<Finished> {
    const { pid } = this.child;
    if (this.#options.isGroup === true && pid !== undefined && !this.hasExited) process.kill(-pid, signal);
    else this.child.kill(signal);
    return this.finished;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

/** The environment of TiDB and the other official programs. */
export const SERVER_ENV: NodeJS.ProcessEnv = {
  ...process.env,
  TZ: 'UTC',
  // No program may query a cloud's metadata service for credentials.
  AWS_EC2_METADATA_DISABLED: 'true',
  // By default, DDL waits for a minute after its owner was killed.
  tidb_manager_ttl: '20',
};

/** Any server that can be restarted, with its output in a file. Tessera's own clusters are in `cluster.ts`. */
export class Server {
  readonly name: string;
  readonly address: string;
  readonly logFile: string;
  command: readonly string[];
  #process: Process | undefined;

  constructor(directory: string, name: string, port: number, command: readonly string[]) {
    this.name = name;
    this.address = `127.0.0.1:${port}`;
    this.logFile = join(directory, `${name}.log`);
    this.command = command;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Whether the process has exited although the test has not killed or released it. */
  get hasExited(): boolean {
    return this.#process?.hasExited === true;
  }

  get log(): string {
    return readFileSync(this.logFile, 'utf8');
  }

  checkAlive(): void {
    this.#process?.checkAlive();
  }

  start(): this {
    this.#process = new Process(this.command, { env: SERVER_ENV, cwd: dirname(this.logFile), logFile: this.logFile });
    return this;
  }

  /** Resolves when the process has exited, which from now on is expected. */
  async exit(signal?: NodeJS.Signals): Promise<void> {
    const started = this.#process;
    this.#process = undefined;
    await (signal === undefined ? started?.finished : started?.stop(signal));
  }

  async restart(): Promise<void> {
    await this.exit('SIGKILL');
    this.start();
  }
}

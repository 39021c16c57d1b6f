/** Runs a server as a child process of the playground. It can be killed separately and always exits with its parent. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { isSea } from 'node:sea';
import { TesseraError } from '@tessera/base';
import { STOP_MESSAGE } from '../common/signals.ts';
import { memoryLaunch, missingSettings } from '../server/memory-launch.ts';
import { missingV8Flags } from '../server/v8-flags.ts';

/** The root of the package, which is closer to the built files than to this source file. */
const ROOT = import.meta.url.endsWith('.ts') ? '../..' : '..';
/** The V8 flags and the script for Node. The single executable takes neither. */
const SCRIPT = isSea() ? [] : [...missingV8Flags([]), join(import.meta.dirname, ROOT, 'bin/tessera.js')];
/** The maximum amount of startup output on stderr that is kept for an error message. */
const OUTPUT_CHARS_MAX = 4000;

export interface ServerOptions {
  /** The subcommand and its arguments. */
  readonly args: readonly string[];
  /** Matches the line that the server prints when it is ready. */
  readonly ready: RegExp;
  /** Names the server in error messages. */
  readonly what: string;
  /** Aborts the startup and stops the child. */
  readonly signal: AbortSignal;
}

export class ServerProcess {
  readonly args: readonly string[];
  /** The match of `ready`. */
  readonly readyMatch: readonly string[];
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, args: readonly string[], readyMatch: readonly string[]) {
    this.#child = child;
    this.args = args;
    this.readyMatch = readyMatch;
  }

  /** Resolves when the server is ready. If it exits before that, rejects with its stderr output. */
  static async start({ args, ready, what, signal }: ServerOptions): Promise<ServerProcess> {
    // A process with an IPC channel cannot re-execute itself. `NODE_OPTIONS` works for the single executable too.
    const launch = memoryLaunch(args);
    const missing = launch && missingSettings(launch, process.env, []);
    const NODE_OPTIONS = [process.env['NODE_OPTIONS'] ?? '', ...(missing?.flags ?? [])].join(' ').trim();
    // The child detects the exit of its parent through the IPC channel (see `serve.ts`).
    const child = spawn(process.execPath, [...SCRIPT, ...args], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // Ctrl-C goes to the terminal's whole process group. A detached server is stopped only by its parent.
      detached: true,
      windowsHide: true,
      env: { ...process.env, ...missing?.env, NODE_OPTIONS },
    });
    const stop = (): void => requestStop(child);
    signal.addEventListener('abort', stop, { once: true });
    try {
      return new ServerProcess(child, args, await readyLine(child, ready, what));
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Calls `callback` when the process exits for any reason. */
  onEnd(callback: (how: string) => void): void {
    this.#child.once('exit', (code, signal) => callback(signal ?? `exit code ${code}`));
  }

  /** Requests a graceful shutdown and waits for the process to exit. */
  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'exit');
    requestStop(this.#child);
    await ended;
  }
}

/** Windows has no signal that a process could handle. If the message cannot be sent, the child is already exiting. */
function requestStop(child: ChildProcess): void {
  if (process.platform === 'win32') child.send(STOP_MESSAGE, () => {});
  else child.kill('SIGTERM');
}

/** Waits for the ready line. Meanwhile stderr is buffered, to be printed on success or used as the error message. */
function readyLine(child: ChildProcess, ready: RegExp, what: string): Promise<RegExpExecArray> {
  const { promise, resolve, reject } = Promise.withResolvers<RegExpExecArray>();
  let out = '';
  let err = '';
  const onStderr = (chunk: Buffer): void => {
    err = (err + String(chunk)).slice(-OUTPUT_CHARS_MAX);
  };
  child.stderr?.on('data', onStderr);
  child.stdout?.on('data', (chunk: Buffer) => {
    out += String(chunk);
    const match = ready.exec(out);
    if (match === null) return;
    child.stderr?.off('data', onStderr);
    process.stderr.write(err);
    child.stderr?.pipe(process.stderr, { end: false });
    resolve(match);
  });
  child.once('error', reject);
  child.once('close', (code, signal) => {
    const output = err.trim().replace(/^tessera: /, '');
    reject(new TesseraError('CLI:ServerEnded', output === '' ? `${what} exited with ${signal ?? code}` : output));
  });
  return promise;
}

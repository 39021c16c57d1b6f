/** Runs the user's `tidb-server` on a playground, with its files in the playground's directory. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { describeError, TesseraError } from '@tessera/base';
import { sleep } from '@tessera/env';
import { UsageError } from '../common/failure.ts';
import type { Playground } from './playground-flags.ts';
import { freePort, isFree, someFreePort } from './ports.ts';

const STATUS_PORT = 10080;
const POLL_MS = 200;
/** TiDB waits longer than this for open transactions, but the stores must also stop within the playground's limit. */
const STOP_MS = 10_000;
const LOG_LINES_SHOWN = 5;

export class TidbProcess {
  readonly host: string;
  readonly port: number;
  readonly logFile: string;
  /** Resolves with the exit code or the signal when the process has exited. */
  readonly ended: Promise<string>;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, host: string, port: number, logFile: string) {
    this.#child = child;
    this.host = host;
    this.port = port;
    this.logFile = logFile;
    this.ended = new Promise((resolve) => child.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}`)));
  }

  /** Resolves when TiDB accepts SQL connections. On failure, no process is left running. */
  static async start(playground: Playground, program: string, pd: string): Promise<TidbProcess> {
    const { flags, env, signal } = playground;
    const directory = join(playground.dataDir, 'tidb');
    mkdirSync(directory, { recursive: true });
    const [config, logFile] = [join(directory, 'tidb.toml'), join(directory, 'tidb.log')];
    writeConfig(config, directory);
    const port = await sqlPort(playground);
    const args = Object.entries({
      store: 'tikv',
      path: pd,
      config,
      host: flags.host,
      'advertise-address': flags.host,
      P: port,
      'status-host': flags.host,
      status: flags.tidbPort === 0 ? await someFreePort(flags.host) : await freePort(flags.host, STATUS_PORT, port),
      'temp-dir': join(directory, 'temp'),
      'log-slow-query': join(directory, 'slow.log'),
    }).flatMap(([name, value]) => [`-${name}`, String(value)]);
    const tidb = new TidbProcess(await launch(program, args, logFile), flags.host, port, logFile);
    let exit: string | undefined;
    void tidb.ended.then((how) => (exit = how));
    try {
      while (!(await greets(flags.host, port))) {
        if (exit !== undefined) {
          const lines = readFileSync(logFile, 'utf8').trim().split('\n').slice(-LOG_LINES_SHOWN).join('\n');
          throw new TesseraError('CLI:ServerEnded', `${program} exited (${exit}) before it was ready:\n${lines}`);
        }
        await sleep(env.clock, POLL_MS, signal);
      }
    } catch (error) {
      await tidb.stop();
      throw error;
    }
    return tidb;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS);
    await this.ended;
    clearTimeout(timer);
  }
}

/** Keeps an existing file, in which the user may have changed TiDB's settings. */
function writeConfig(path: string, directory: string): void {
  const text = `socket = ""\ntmp-storage-path = ${JSON.stringify(join(directory, 'spill'))}\n`;
  if (!existsSync(path)) writeFileSync(path, text);
}

/** A port that another server has must fail here, because that server's greeting would pass for TiDB's. */
async function sqlPort({ flags: { host, tidbPort }, isNamed }: Playground): Promise<number> {
  if (tidbPort === 0) return await someFreePort(host);
  if (!isNamed('tidbPort')) return await freePort(host, tidbPort);
  if (await isFree(host, tidbPort)) return tidbPort;
  throw new TesseraError('CLI:NoFreePort', `${host}:${tidbPort} is in use: choose another --tidb-port`);
}

async function launch(program: string, args: readonly string[], logFile: string): Promise<ChildProcess> {
  const log = openSync(logFile, 'a');
  // Ctrl-C goes to the terminal's whole process group, but TiDB must stop before the stores do. On Windows, only a
  // child that is not detached exits with its parent.
  const detached = process.platform !== 'win32';
  const child = spawn(program, args, { stdio: ['ignore', log, log], detached, windowsHide: true });
  closeSync(log);
  await once(child, 'spawn').catch((error: unknown) => {
    throw new UsageError(`--tidb must name the tidb-server binary, but it cannot be run: ${describeError(error)}`);
  });
  if (detached) {
    // TiDB does not notice when the playground is killed. This shell does, because its input closes.
    const guard = spawn('/bin/sh', ['-c', `read _; kill -9 ${child.pid}`], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached,
    });
    guard.on('error', () => {});
    child.once('exit', () => guard.kill('SIGKILL'));
  }
  return child;
}

/** Whether a server on the port sends data, as a MySQL server does at once. */
function greets(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host, port, timeout: 1000 });
    socket.once('data', () => resolve(true)).once('close', () => resolve(false));
    for (const event of ['data', 'timeout', 'error']) socket.on(event, () => socket.destroy());
  });
}

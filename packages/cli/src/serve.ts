/** Runs a server until Ctrl-C or SIGTERM: creates the logger, starts the server and shuts it down gracefully. */
import { VERSION } from '@tessera/base/version';
import type { Env } from '@tessera/env';
import { createNodeEnv, createNodeLogger, type LogLevel, type NodeLogger } from '@tessera/env/node';
import type { StoreConfig } from '@tessera/store';
import { endAtOnce, STOP_MESSAGE, stopSignal } from './signals.ts';

export interface LogSettings {
  readonly level: string;
  readonly format: string;
  /** The log file. An empty string selects stderr. */
  readonly file: string;
}

export interface Server {
  /** Resolves with the fatal error if the server stops on its own. */
  readonly stopped?: Promise<Error | undefined>;
  evictLeaders?(): Promise<void>;
  close(): Promise<void>;
}

/** Creates a logger. TiKV's and PD's level and format names are mapped to the smaller set that we support. */
export function createLogger({ level, format, file }: LogSettings): NodeLogger {
  return createNodeLogger({
    level: (level === 'fatal' ? 'error' : level) as LogLevel,
    format: format === 'json' ? 'json' : 'text',
    ...(file === '' ? {} : { destination: file }),
  });
}

/** Returns the `createStore` option that writes the slow log to a separate file, if one is configured. */
export function slowLogOf(config: StoreConfig): { readonly slowLog?: NodeLogger } {
  const file = config['slow-log-file'];
  return file === '' ? {} : { slowLog: createLogger({ level: 'info', format: config['log.format'], file }) };
}

/** TiKV's `server.graceful-shutdown-timeout`. */
const STOP_LIMIT_MS = 20_000;

/**
 * Runs a server. After the first signal it has `stopLimitMs` to stop, even if it is still starting. The process then
 * exits regardless. No acknowledged write is lost, because all of them are on disk.
 */
export async function serve(
  name: string,
  settings: LogSettings,
  start: (env: Env, signal: AbortSignal) => Promise<Server>,
  stopLimitMs = STOP_LIMIT_MS,
): Promise<void> {
  const stop = Promise.race([stopSignal(), stopMessage()]);
  const log = createLogger(settings);
  endWithParent();
  log.info?.(`welcome to Tessera`, { component: name, version: VERSION, pid: process.pid });
  const stopping = new AbortController();
  using limit = new StopLimit(log, stopLimitMs);
  void stop.then(() => {
    limit.begin();
    stopping.abort();
  });
  let server: Server;
  try {
    server = await start(createNodeEnv({ log, profiles: true }), stopping.signal);
  } catch (error) {
    if (!stopping.signal.aborted) throw error;
    log.info?.('stopped while starting', { component: name });
    return;
  }
  const cause = await Promise.race(server.stopped === undefined ? [stop] : [stop, server.stopped]);
  log.info?.('stopping', { cause: cause instanceof Error ? cause.message : cause });
  limit.begin();
  await server.evictLeaders?.();
  await server.close();
  if (cause instanceof Error) throw cause;
  log.info?.('stopped', { component: name });
}

/** Resolves when the parent process requests a shutdown through the IPC channel. */
function stopMessage(): Promise<string> {
  return new Promise((resolve) => {
    process.on('message', (message) => {
      if (message === STOP_MESSAGE) resolve('request of the parent process');
    });
  });
}

/** Exits when the parent exits, so that a child never outlives the playground, even if the playground is killed. */
function endWithParent(): void {
  // The parent may have exited while this process was loading.
  if (process.send !== undefined && !process.connected) process.exit(1);
  process.once('disconnect', () => process.exit(1));
  // The IPC channel must not keep the process alive.
  process.channel?.unref();
}

class StopLimit implements Disposable {
  readonly #log: NodeLogger;
  readonly #limitMs: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(log: NodeLogger, limitMs: number) {
    this.#log = log;
    this.#limitMs = limitMs;
  }

  /** Starts the timer. Later calls have no effect. */
  begin(): void {
    this.#timer ??= setTimeout(() => {
      this.#log.error?.('graceful shutdown timed out; exiting', { limitMs: this.#limitMs });
      endAtOnce('SIGKILL');
    }, this.#limitMs);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }
}

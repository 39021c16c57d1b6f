/** Runs a server until Ctrl-C or SIGTERM: creates the logger, starts the server and shuts it down gracefully. */
import type { Logger } from '@tessera/base';
import { isError } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import type { Env } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { endAtOnce, onReopenSignal, STOP_MESSAGE, stopSignal } from '../common/signals.ts';
import { type LogConfig, ServerLog } from './server-log.ts';

export interface Server {
  /** Resolves with the fatal error if the server stops on its own. */
  readonly stopped?: Promise<Error | undefined>;
  evictLeaders?(): Promise<void>;
  close(): Promise<void>;
}

/** TiKV's `server.graceful-shutdown-timeout`. */
const STOP_LIMIT_MS = 20_000;

/**
 * Runs a server. After the first signal it has `stopLimitMs` to stop, even if it is still starting. The process then
 * exits regardless. No acknowledged write is lost, because all of them are on disk.
 */
export async function serve(
  name: string,
  config: LogConfig,
  start: (env: Env, signal: AbortSignal, logs: ServerLog) => Promise<Server>,
  stopLimitMs = STOP_LIMIT_MS,
): Promise<void> {
  const stop = Promise.race([stopSignal(), stopMessage()]);
  const logs = await ServerLog.open(config);
  const log = logs.own;
  // A server that logs to a terminal still ends with that terminal.
  if (logs.hasFiles || !process.stderr.isTTY) onReopenSignal(() => logs.reopen());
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
    server = await start(createNodeEnv({ log: logs.root, profiles: true }), stopping.signal, logs);
  } catch (error) {
    if (!stopping.signal.aborted) throw error;
    log.info?.('stopped while starting', { component: name });
    return;
  }
  const cause = await Promise.race(server.stopped === undefined ? [stop] : [stop, server.stopped]);
  log.info?.('stopping', { cause: isError(cause) ? cause.message : cause });
  limit.begin();
  await server.evictLeaders?.();
  await server.close();
  if (isError(cause)) throw cause;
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
  readonly #log: Logger;
  readonly #limitMs: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(log: Logger, limitMs: number) {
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

/**
 * Tracks whether the engine is usable. A failed sync, or the loss of both copies of a mirrored file, stops the engine
 * permanently and notifies the owner. Other corruption is passed to `repair/damage.ts`, and the engine continues.
 */
import { describeError, type Logger, silentLogger } from '@tessera/base';
import { EngineError, isCorruption } from '../../kv-engine.ts';

export class Health {
  closed = false;
  /** Called for each corruption that passes through {@link rethrow}. */
  onCorruption: ((error: EngineError) => void) | undefined;
  /** The error that stopped the engine. */
  #failure: EngineError | undefined;
  readonly #log: Logger;
  readonly #stopped: ((error: EngineError) => void) | undefined;

  constructor(log: Logger = silentLogger, stopped?: (error: EngineError) => void) {
    this.#log = log;
    this.#stopped = stopped;
  }

  check(): void {
    const failure = this.#failure;
    if (failure !== undefined) {
      const isCorrupt = failure.code === 'KV:Engine:MetadataLost';
      throw new EngineError(
        isCorrupt ? failure.code : 'KV:Engine:Io',
        isCorrupt ? failure.message : 'the engine stopped after a failed sync',
        { cause: failure, details: failure.details },
      );
    }
    if (this.closed) throw new EngineError('KV:Engine:Closed', 'the engine is closed');
  }

  /** Rethrows `error`, and stops the engine if it is fatal. */
  rethrow(error: unknown): never {
    if (error instanceof EngineError && isFatal(error)) this.#stop(error);
    else if (isCorruption(error)) this.onCorruption?.(error);
    throw error;
  }

  /** Logs the failure of background work. The next trigger retries the work unless the engine has stopped. */
  backgroundFailed(what: string, error: unknown): void {
    if (error instanceof EngineError && error.code === 'KV:Engine:Closed') return;
    this.#log.error?.(`${what} failed`, { error: describeError(error) });
  }

  #stop(error: EngineError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    const what = error.code === 'KV:Engine:MetadataLost' ? 'corrupt file' : 'failed sync';
    this.#log.error?.(`the storage engine stopped after a ${what}`, { error: describeError(error), ...error.details });
    // The owner of a closed engine no longer needs the notification.
    if (!this.closed) this.#stopped?.(error);
  }
}

function isFatal(error: EngineError): boolean {
  return error.code === 'KV:Engine:SyncFailed' || error.code === 'KV:Engine:MetadataLost';
}

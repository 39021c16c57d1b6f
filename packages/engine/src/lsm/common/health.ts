/**
 * Tracks whether the engine is usable. A failed sync, the loss of both copies of a mirrored file, or a failed assertion
 * in a flush or compaction stops the engine permanently and notifies the owner. Other corruption is passed to
 * `repair/damage.ts`, and the engine continues.
 */
import {
  AssertionError,
  describeError,
  type Logger,
  reportUnexpected,
  silentLogger,
  TesseraError,
} from '@tessera/base';
import { EngineError, isCorruption } from '../../kv-engine.ts';

/** What has stopped the engine, by the code of the fatal error. */
const FATAL: Readonly<Record<string, string>> = {
  'KV:Engine:SyncFailed': 'failed sync',
  'KV:Engine:MetadataLost': 'corrupt file',
  'KV:Engine:Internal': 'failed assertion',
};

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
        isCorrupt ? failure.message : `the engine stopped after a ${FATAL[failure.code]}`,
        { cause: failure, details: failure.details },
      );
    }
    if (this.closed) throw new EngineError('KV:Engine:Closed', 'the engine is closed');
  }

  /** Rethrows `error`, and stops the engine if it is fatal. */
  rethrow(error: unknown): never {
    if (error instanceof EngineError && error.code in FATAL) this.#stop(error);
    else if (isCorruption(error)) this.onCorruption?.(error);
    throw error;
  }

  /** Like {@link rethrow}, for work that changes the files. After a failed assertion, a retry could persist wrong data. */
  rethrowFromChange(error: unknown): never {
    if (!(error instanceof AssertionError)) return this.rethrow(error);
    this.reportIfBug(error);
    return this.rethrow(new EngineError('KV:Engine:Internal', `assertion failed: ${error.message}`, { cause: error }));
  }

  /** Logs `error` with its stack, unless it is a fault of the environment. */
  reportIfBug(error: unknown): void {
    reportUnexpected(this.#log, error, TesseraError);
  }

  /** Logs the failure of background work. The next trigger retries the work unless the engine has stopped. */
  backgroundFailed(what: string, error: unknown): void {
    if (error instanceof EngineError && error.code === 'KV:Engine:Closed') return;
    this.#log.error?.(`${what} failed`, { error: describeError(error) });
    this.reportIfBug(error);
  }

  #stop(error: EngineError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    const what = FATAL[error.code];
    this.#log.error?.(`the storage engine stopped after a ${what}`, { error: describeError(error), ...error.details });
    // The owner of a closed engine no longer needs the notification.
    if (!this.closed) this.#stopped?.(error);
  }
}

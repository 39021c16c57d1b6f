/**
 * The failure boundary around observers whose state is derived from the store's data: change feeds, the log backup and
 * resolved timestamps. An exception in one of them aborts that observer and never stops the store.
 *
 * The boundary cannot hide corruption of the store's own files, because the engine stops the store itself.
 */
import { describeError, type Logger } from '@tessera/base';

export interface Isolated {
  /**
   * Called after an exception, which may have left any state half updated. The observer must discard that state, so
   * that no checkpoint or resolved timestamp advances past a change that it has missed.
   */
  abort(error: unknown): void;
}

export function isolate(observer: Isolated, work: () => void): void {
  try {
    work();
  } catch (error) {
    observer.abort(error);
  }
}

/** Logs a failure once, although retries repeat it. Failures of the whole observer use region id 0. */
export class FailureLog {
  readonly #log: Logger;
  readonly #messages = new Map<number, string>();

  constructor(log: Logger) {
    this.#log = log;
  }

  get isFailing(): boolean {
    return this.#messages.size > 0;
  }

  /** Does nothing if the region's last failure was the same. */
  report(regionId: number, what: string, cause: unknown): void {
    const error = describeError(cause);
    if (this.#messages.get(regionId) === error) return;
    this.#messages.set(regionId, error);
    this.#log.warn?.(what, regionId === 0 ? { error } : { region: regionId, error });
  }

  /** The region has recovered, or has left this store. */
  clear(regionId: number): void {
    this.#messages.delete(regionId);
  }

  clearAll(): void {
    this.#messages.clear();
  }
}

/** Embedded databases and backup storage on one in-memory disk, in virtual time. */
import { fromUtf8, type Logger, must } from '@tessera/base';
import type { Client, RawChange, Watch } from '@tessera/client';
import { type EmbeddedOptions, openEmbedded } from '@tessera/embedded';
import { sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { openStorage, storageOf } from '@tessera/external-storage';

export class VirtualHost {
  /** The messages of all warnings and errors. */
  readonly warnings: string[] = [];
  /** The errors with which stores have stopped. */
  readonly failures: Error[] = [];
  readonly #clock = new ManualClock();
  readonly #log: Logger = {
    warn: (message) => void this.warnings.push(message),
    error: (message) => void this.warnings.push(message),
    child: () => this.#log,
  };
  readonly env = createMemoryEnv({ clock: this.#clock, log: this.#log });
  readonly #open: Client[] = [];

  /** Runs `work` while time passes, and then closes all databases. */
  static run(work: (host: VirtualHost) => Promise<void>): Promise<void> {
    const host = new VirtualHost();
    const closeAll = (): Promise<unknown> => Promise.all(host.#open.map((db) => db.close()));
    return withTime(host.#clock, work(host).finally(closeAll), 100);
  }

  async open(name: string, options: EmbeddedOptions = {}): Promise<Client> {
    const storeConfig = { 'log-backup.max-flush-interval': '1s', 'log-backup.min-ts-interval': '500ms' };
    const onFailure = (error: Error): void => void this.failures.push(error);
    const db = await openEmbedded(`/${name}`, { env: this.env, storeConfig, onFailure, ...options });
    this.#open.push(db);
    return db;
  }

  storage(name: string) {
    const place = storageOf(`/${name}`);
    return { place, storage: openStorage(this.env, place), random: this.env.random };
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.#clock, durationMs);
  }
}

/** Returns the next changes as `key=value`, `-key` or `kind start..end`. */
export async function nextChanges(watch: Watch<RawChange>, count: number): Promise<string[]> {
  const changes: string[] = [];
  while (changes.length < count) {
    const change = must((await watch.next()).value, 'the watch is open');
    if (change.kind === 'put') changes.push(`${fromUtf8(change.key)}=${fromUtf8(change.value)}`);
    else if (change.kind === 'delete') changes.push(`-${fromUtf8(change.key)}`);
    else changes.push(`${change.kind} ${fromUtf8(change.start)}..${fromUtf8(change.end)}`);
  }
  return changes;
}

/**
 * Persists the set of schedulers under TiKV PD's key prefix: the settings and pause of each, and the removal of a
 * default scheduler. A change takes effect, and is acknowledged, only after it is durable.
 */
import { fromUtf8, type Logger, nameHint } from '@tessera/base';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { type SchedulerConfig, SchedulerError, SchedulerNotFoundError } from './schedulers/scheduler.ts';
import { completeConfig, DEFAULT_SCHEDULERS, type SchedulerRecord, type Schedulers } from './schedulers/schedulers.ts';

type Saved = Partial<SchedulerRecord> & { readonly removed?: boolean };

export class SchedulerStore {
  readonly #storage: PdStorage;
  readonly #keys: Keys;
  readonly #schedulers: Schedulers;
  readonly #removed = new Set<string>();
  /** Wakes the coordinator after a change. */
  readonly #wake: () => void;

  constructor(storage: PdStorage, keys: Keys, schedulers: Schedulers, log: Logger, wake: () => void) {
    this.#storage = storage;
    this.#keys = keys;
    this.#schedulers = schedulers;
    this.#wake = wake;
    for (const name of DEFAULT_SCHEDULERS) schedulers.put(name, { config: {}, pausedUntilWallMs: 0 });
    for (const { key, value } of storage.list(keys.schedulerPrefix)) {
      const name = key.slice(keys.schedulerPrefix.length);
      try {
        this.#restore(name, JSON.parse(fromUtf8(value)) as Saved);
      } catch (error) {
        log.warn?.('ignoring an invalid saved scheduler', { name, error: String(error) });
      }
    }
    for (const name of schedulers.names()) this.#remind(name);
    schedulers.onProgress = (name) => {
      // If this write fails, the next leader repeats work that was already done.
      storage
        .change(() => this.#write(name, schedulers.record(name)))
        .catch((error: unknown) =>
          log.warn?.('failed to save the progress of a scheduler', { name, error: String(error) }),
        );
    };
  }

  #remind(name: string): void {
    const memory = this.#storage.get(this.#keys.schedulerMemoryPrefix + name);
    if (memory !== undefined) this.#schedulers.remind(name, JSON.parse(fromUtf8(memory)));
  }

  /** Persists the schedulers' learned state. State that is lost in a crash is learned again. */
  keepMemories(): void {
    const memories = [...this.#schedulers.memories()];
    if (memories.length === 0) return;
    const writes = memories.map(([name, memory]) => ({
      key: this.#keys.schedulerMemoryPrefix + name,
      value: JSON.stringify(memory),
    }));
    this.#storage.writeThen(writes, () => undefined);
  }

  #restore(name: string, saved: Saved): void {
    if (saved.removed === true) {
      this.#schedulers.remove(name);
      this.#removed.add(name);
    } else {
      const { config = {}, pausedUntilWallMs = 0, pausedAtWallMs } = saved;
      this.#schedulers.put(name, { config, pausedUntilWallMs, pausedAtWallMs });
    }
  }

  /** Returns the default schedulers that an administrator has removed. */
  disabled(): string[] {
    return [...this.#removed].sort();
  }

  /**
   * Adds, reconfigures or removes a scheduler. `change` receives the current config, or undefined if the scheduler does
   * not exist, and returns the new one, or undefined to remove it. It runs after all earlier changes have been applied,
   * so concurrent requests cannot overwrite each other. Rejects with {@link SchedulerError}.
   */
  async update(
    name: string,
    change: (config: SchedulerConfig | undefined) => SchedulerConfig | undefined,
  ): Promise<void> {
    await this.#storage.change(async () => {
      const record = this.#schedulers.record(name);
      const config = change(record?.config);
      if (config === undefined) await this.#remove(name);
      else await this.#save(name, { pausedUntilWallMs: 0, ...record, config: completeConfig(name, config) });
    });
  }

  /** Pauses a scheduler between two Unix times. An end of 0 resumes it. */
  async pause(name: string, pausedAtWallMs: number, pausedUntilWallMs: number): Promise<void> {
    await this.#storage.change(async () => {
      const record = this.#schedulers.record(name);
      if (record === undefined) throw new SchedulerNotFoundError(this.notFound(name));
      await this.#save(name, { ...record, pausedAtWallMs, pausedUntilWallMs });
    });
  }

  /** Returns the error message for a scheduler that is not enabled. */
  notFound(name: string): string {
    return `scheduler ${name} not found; ${nameHint(name, this.#schedulers.names(), 'enabled schedulers')}`;
  }

  async #remove(name: string): Promise<void> {
    if (!this.#schedulers.has(name)) throw new SchedulerNotFoundError(this.notFound(name));
    const isDefault = DEFAULT_SCHEDULERS.includes(name);
    const value = isDefault ? JSON.stringify({ removed: true }) : undefined;
    await this.#storage.write([{ key: this.#keys.scheduler(name), value }]);
    this.#schedulers.remove(name);
    if (isDefault) this.#removed.add(name);
    this.#wake();
  }

  async #save(name: string, record: SchedulerRecord): Promise<void> {
    await this.#write(name, record);
    const isNew = !this.#schedulers.has(name);
    this.#schedulers.put(name, record);
    if (isNew) this.#remind(name);
    this.#removed.delete(name);
    this.#wake();
  }

  async #write(name: string, record: SchedulerRecord | undefined): Promise<void> {
    if (record === undefined) return;
    await this.#storage.write([{ key: this.#keys.scheduler(name), value: JSON.stringify(record) }]);
  }
}

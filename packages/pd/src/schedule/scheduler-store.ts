/**
 * Persists the set of schedulers under TiKV PD's key prefix: the settings and pause of each, and the removal of a
 * default scheduler. A change is acknowledged only after it is durable.
 */
import { fromUtf8, type Logger } from '@tessera/base';
import type { Keys } from '../cluster/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { type SchedulerConfig, SchedulerError } from './schedulers/scheduler.ts';
import { DEFAULT_SCHEDULERS, type SchedulerRecord, type Schedulers } from './schedulers/schedulers.ts';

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
      this.#schedulers.put(name, { config: saved.config ?? {}, pausedUntilWallMs: saved.pausedUntilWallMs ?? 0 });
    }
  }

  /** Returns the default schedulers that an administrator has removed. */
  disabled(): string[] {
    return [...this.#removed].sort();
  }

  /** Adds a scheduler, or changes the settings of an existing one. Rejects with {@link SchedulerError}. */
  async put(name: string, config: SchedulerConfig): Promise<void> {
    await this.#storage.change(async () => {
      const record = this.#schedulers.record(name);
      await this.#save(name, { config, pausedUntilWallMs: record?.pausedUntilWallMs ?? 0 });
    });
  }

  /** Pauses a scheduler until the given Unix time. A time of 0 resumes it. */
  async pause(name: string, untilWallMs: number): Promise<void> {
    await this.#storage.change(async () => {
      const record = this.#schedulers.record(name);
      if (record === undefined) throw new SchedulerError(`scheduler ${name} not found`);
      await this.#save(name, { ...record, pausedUntilWallMs: untilWallMs });
    });
  }

  async remove(name: string): Promise<void> {
    await this.#storage.change(async () => {
      if (!this.#schedulers.has(name)) throw new SchedulerError(`scheduler ${name} not found`);
      const isDefault = DEFAULT_SCHEDULERS.includes(name);
      const value = isDefault ? JSON.stringify({ removed: true }) : undefined;
      await this.#storage.write([{ key: this.#keys.scheduler(name), value }]);
      this.#schedulers.remove(name);
      if (isDefault) this.#removed.add(name);
      this.#wake();
    });
  }

  async #save(name: string, record: SchedulerRecord): Promise<void> {
    // Apply the settings first to validate them, and restore the previous ones if the write fails.
    const before = this.#schedulers.record(name);
    const memory = this.#schedulers.memories().get(name);
    this.#schedulers.put(name, record);
    if (memory === undefined) this.#remind(name);
    else this.#schedulers.remind(name, memory);
    try {
      const value = JSON.stringify(this.#schedulers.record(name));
      await this.#storage.write([{ key: this.#keys.scheduler(name), value }]);
    } catch (error) {
      if (before === undefined) this.#schedulers.remove(name);
      else this.#schedulers.put(name, before);
      throw error;
    }
    this.#removed.delete(name);
    this.#wake();
  }
}

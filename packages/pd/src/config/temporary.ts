/**
 * Temporary settings (`POST /config?ttlSecond=300`). Backup and restore tools use them to slow down scheduling, and
 * must not leave it slow if they crash. Values expire by the wall clock, so a PD restart does not extend them. There is
 * no timer: expired values are dropped on read.
 */
import { fromUtf8, type Logger } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { PdStorage } from '../state/pd-storage.ts';

interface Entry {
  readonly value: unknown;
  /** The expiry time in Unix milliseconds. */
  readonly until: number;
}

export type Values = Readonly<Record<string, unknown>>;

const NOTHING: Values = {};

export class TemporarySettings {
  readonly #storage: PdStorage;
  readonly #key: string;
  readonly #clock: Clock;
  #entries: Readonly<Record<string, Entry>> = {};
  #values = NOTHING;
  /** The time at which the next entry of `#values` expires. */
  #changesMs = Number.POSITIVE_INFINITY;

  constructor(storage: PdStorage, key: string, clock: Clock, log: Logger) {
    this.#storage = storage;
    this.#key = key;
    this.#clock = clock;
    const saved = storage.get(key);
    if (saved === undefined) return;
    try {
      this.#take(JSON.parse(fromUtf8(saved)) as Record<string, Entry>);
    } catch (error) {
      log.warn?.('ignoring invalid saved temporary settings', { error: String(error) });
    }
  }

  /** The unexpired values by name. Returns the same object until a value changes or expires. */
  get values(): Values {
    if (this.#changesMs !== Number.POSITIVE_INFINITY && this.#clock.wallMs() >= this.#changesMs)
      this.#take(this.#entries);
    return this.#values;
  }

  #take(entries: Readonly<Record<string, Entry>>): void {
    const nowMs = this.#clock.wallMs();
    const alive = Object.entries(entries).filter(([, { until }]) => until > nowMs);
    this.#entries = Object.fromEntries(alive);
    this.#values = alive.length === 0 ? NOTHING : Object.fromEntries(alive.map(([name, { value }]) => [name, value]));
    this.#changesMs = Math.min(...alive.map(([, { until }]) => until));
  }

  /** Sets the values for `seconds`; 0 reverts them. Must be called inside `PdStorage.change`. */
  async set(values: Values, seconds: number): Promise<void> {
    const until = this.#clock.wallMs() + seconds * 1000;
    const next = { ...this.#entries };
    for (const [name, value] of Object.entries(values)) next[name] = { value, until };
    await this.#storage.write([{ key: this.#key, value: JSON.stringify(next) }]);
    this.#take(next);
  }
}

/**
 * The recent events of the cluster. They are a ring of keys in PD's replicated state, so a new leader continues the
 * list. Nothing waits for these writes: an event is lost if its write fails, and never delays what it describes.
 */

import { fromUtf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { ClusterEvent } from '@tessera/dashboard/api';
import type { Clock } from '@tessera/env';
import type { PdStorage, Write } from '../state/pd-storage.ts';

const PREFIX = PD_KEYS.events;
/** With {@link TEXT_MAX}, the ring takes at most about 200 KB of PD's state. */
export const EVENTS_MAX = 500;
const TEXT_MAX = 300;
/** A tool that repeats a request must not push all other events out of the ring. */
const REPEAT_MS = 60_000;

export type NewEvent = Omit<ClusterEvent, 'id' | 'atMs'> & { readonly atMs?: number };

export class EventLog {
  readonly #storage: PdStorage;
  readonly #clock: Clock;
  #last: ClusterEvent | undefined;

  constructor(storage: PdStorage, clock: Clock) {
    this.#storage = storage;
    this.#clock = clock;
    [this.#last] = this.all();
  }

  /** Returns the events, the last recorded first. */
  all(): ClusterEvent[] {
    return this.#storage
      .list(PREFIX)
      .flatMap(({ value }) => {
        const event = parseStored(value) as Partial<ClusterEvent> | undefined;
        return Number.isSafeInteger(event?.id) && typeof event?.what === 'string' ? (event as ClusterEvent) : [];
      })
      .sort((a, b) => b.id - a.id);
  }

  /** Appends `events`, atomically with the writes in `more`. */
  add(events: readonly NewEvent[], more: readonly Write[] = []): void {
    const writes = new Map<string, Write>();
    for (const { what: text, atMs = this.#clock.wallMs(), ...rest } of events) {
      const what = text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text;
      const last = this.#last;
      if (last?.what === what && last.user === rest.user && atMs - last.atMs < REPEAT_MS) continue;
      this.#last = { id: (last?.id ?? 0) + 1, atMs, what, ...rest };
      const key = `${PREFIX}${this.#last.id % EVENTS_MAX}`;
      writes.set(key, { key, value: JSON.stringify(this.#last) });
    }
    if (writes.size + more.length > 0) this.#storage.writeThen([...writes.values(), ...more], () => undefined);
  }
}

/** Clients of the etcd API can store any bytes under our keys, so invalid JSON is treated as absent. */
export function parseStored(bytes: Uint8Array | undefined): unknown {
  try {
    return bytes && JSON.parse(fromUtf8(bytes));
  } catch {
    return undefined;
  }
}

/**
 * The possible values of keys that have one writer. Each key has its last certain write, followed by the writes with an
 * unknown outcome. Such a write may take effect at any later time, but not after one that was called later.
 */
import { expect } from './part.ts';

export interface Write {
  /** It is unique, or undefined for a deletion. */
  readonly value: string | undefined;
  /** The earliest and the latest time at which the value expires. */
  readonly expiresMs?: readonly [number, number] | undefined;
  /** Whether a snapshot sees the write on all its keys or on none. */
  readonly isAtomic?: boolean;
  /** The time at which the call ended, if it was blocked. Reads that began until then need not have waited for it. */
  readonly blockedUntilMs?: number | undefined;
  /** The end of the first read that saw a later write. A read that overlaps it may still see this one. */
  readonly supersededMs?: number;
}

const ABSENT: Write = { value: undefined };

export class KeyModel {
  readonly #name: string;
  readonly #writes = new Map<number, readonly Write[]>();
  /** For the keys whose latest writes were blocked: those writes, preceded by the values that the key had before. */
  readonly #blocked = new Map<number, readonly Write[]>();

  constructor(name: string) {
    this.#name = name;
  }

  #of(key: number): readonly Write[] {
    return this.#writes.get(key) ?? [ABSENT];
  }

  get isCertain(): boolean {
    return [...this.#writes.values()].every((writes) =>
      writes.slice(0, -1).every((write) => write.supersededMs !== undefined),
    );
  }

  write(keys: readonly number[], write: Write, isCertain: boolean): void {
    for (const key of keys) {
      const blocked = this.#blocked.get(key);
      if (write.blockedUntilMs === undefined && isCertain) this.#blocked.delete(key);
      else if (write.blockedUntilMs !== undefined || blocked !== undefined)
        this.#blocked.set(key, [...(blocked ?? this.#of(key)), write]);
      this.#writes.set(key, isCertain ? [write] : [...this.#of(key), write]);
    }
  }

  /** Checks the values that a call has read between two times. */
  read(values: ReadonlyMap<number, string | undefined>, fromMs: number, toMs: number): void {
    const seen = new Set(values.values());
    for (const [key, value] of values) {
      const blocked = this.#blocked.get(key);
      const mayOvertake = blocked?.some(({ blockedUntilMs = -Infinity }) => fromMs <= blockedUntilMs) === true;
      const all = (mayOvertake ? (blocked as readonly Write[]) : this.#of(key)).filter(
        ({ supersededMs = Infinity }) => fromMs < supersededMs,
      );
      const applied = all.findLastIndex(
        (write) => write.isAtomic && write.value !== undefined && seen.has(write.value),
      );
      const writes = all.slice(Math.max(0, applied));
      const at = writes.findIndex(({ value: written, expiresMs = [Infinity, Infinity] }) =>
        written === value ? fromMs <= expiresMs[1] : value === undefined && toMs >= expiresMs[0],
      );
      if (at < 0) {
        const possible = writes.map(
          (write) => `${write.value?.trimEnd()}${write.expiresMs ? ` until ${write.expiresMs}` : ''}`,
        );
        expect(
          false,
          `${this.#name}: key ${key} is ${value?.trimEnd()} at ${toMs}, but must be ${possible.join(' or ')}`,
        );
      }
      if (mayOvertake) continue;
      this.#blocked.delete(key);
      const left = writes.slice(at);
      const superseded = all
        .slice(0, -left.length)
        .map((write) => ({ ...write, supersededMs: Math.min(toMs, write.supersededMs ?? toMs) }));
      this.#writes.set(key, [...superseded, ...left]);
    }
  }
}

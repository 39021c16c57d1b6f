/** Contended counters. Each increment returns a new value, between those that were acknowledged and those that may apply. */
import type { Prng } from '@tessera/base';
import type { KvTransaction } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { expect, LAYOUT, type Part, type SplitKey } from './part.ts';

interface Counter {
  readonly key: readonly [string, number];
  readonly returned: Set<number>;
  highest: number;
  /** The increments that were not refused. */
  possible: number;
}

export class Counters implements Part {
  readonly #counters = keysOf(0, 2).map(
    (i): Counter => ({ key: ['counters', i], returned: new Set(), highest: 0, possible: 0 }),
  );

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const counter = prng.pick(this.#counters);
    const callers = keysOf(0, prng.pick([1, 1, 3])).map(async () => {
      for (let left = prng.pick([1, 1, 4]); left > 0; left--) await this.#increment(app, counter, prng);
    });
    await Promise.all(callers);
  }

  async #increment(app: AppProcess, counter: Counter, prng: Prng): Promise<boolean> {
    const { key, highest, returned } = counter;
    const compareAndSet = async (tx: KvTransaction): Promise<number> => {
      const value = 1 + ((await tx.get<number>(key, { forUpdate: prng.chance(0.3) })) ?? 0);
      if (prng.chance(0.2)) await app.hesitate(prng);
      await tx.set(key, value);
      return value;
    };
    counter.possible++;
    const answer = await app.attempt(() =>
      prng.chance(0.5) ? app.db.increment(key) : app.db.transaction(compareAndSet, app.drawLimits(prng)),
    );
    if (answer.kind === 'refused') counter.possible--;
    if (answer.kind !== 'ok') return false;
    const { value } = answer;
    expect(!returned.has(value), `two increments of ${key} returned ${value}`);
    expect(
      value > highest && value <= counter.possible,
      `${key} is ${value}, after ${highest} and ${counter.possible} increments`,
    );
    returned.add(value);
    counter.highest = Math.max(counter.highest, value);
    return true;
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    return (await Promise.all(this.#counters.map((counter) => this.#increment(app, counter, prng)))).every(Boolean);
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.data.key(prng.pick(this.#counters).key), isRaw: false };
  }
}

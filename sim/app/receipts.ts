/** The keys that a transaction writes before and after a range. A range command must leave both of them, or neither. */
import { UndeterminedError } from '@tessera/client';
import type { AppProcess } from './app-process.ts';
import { expect } from './part.ts';

export class Receipts {
  readonly #prefix: string;
  readonly #outcomes = new Map<number, 'committed' | 'failed' | 'unknown'>();

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  #keysOf(id: number): [string, string] {
    return [`${this.#prefix}a/${id}`, `${this.#prefix}z/${id}`];
  }

  /** Runs a transaction that writes the given receipts, and records its outcome. */
  async issue(
    commit: (id: number, receipts: readonly (readonly [string, string])[]) => Promise<unknown>,
  ): Promise<void> {
    const id = this.#outcomes.size;
    this.#outcomes.set(id, 'unknown');
    try {
      await commit(
        id,
        this.#keysOf(id).map((key) => [key, 'receipt']),
      );
      this.#outcomes.set(id, 'committed');
    } catch (error) {
      if (!(error instanceof UndeterminedError)) this.#outcomes.set(id, 'failed');
      throw error;
    }
  }

  async check({ client }: AppProcess): Promise<void> {
    const outcomes = [...this.#outcomes];
    const snapshot = await client.snapshot();
    const receipts = await snapshot.batchGet(outcomes.flatMap(([id]) => this.#keysOf(id)));
    for (const [id, outcome] of outcomes) {
      const found = receipts.slice(2 * id, 2 * id + 2).filter((value) => value !== undefined).length;
      const allowed = { committed: [2], failed: [0], unknown: [0, 2] }[outcome];
      expect(
        allowed.includes(found),
        `transaction ${id} of ${this.#prefix} is ${outcome}, and has ${found} of 2 receipts`,
      );
    }
  }
}

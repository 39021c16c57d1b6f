/** The choices that configure a run. Each has its own generator, so they are independent, and a new one changes no other. */
import { crc32c, Prng, utf8 } from '@tessera/base';

export class Draws {
  /** The choices so far, for the trace. */
  readonly made = new Map<string, unknown>();
  readonly #run: string;

  constructor(scenario: string, seed: number) {
    this.#run = `${scenario} ${seed}`;
  }

  prng(name: string): Prng {
    return new Prng(crc32c(utf8(`${this.#run} ${name}`)));
  }

  pick<const T>(name: string, values: readonly T[]): T {
    const value = this.prng(name).pick(values);
    this.made.set(name, value);
    return value;
  }

  /** Returns one of `values` with this probability, and otherwise undefined. */
  maybe<const T>(name: string, probability: number, values: readonly T[]): T | undefined {
    return this.prng(`whether ${name}`).chance(probability) ? this.pick(name, values) : undefined;
  }

  chance(name: string, probability: number): boolean {
    return this.maybe(name, probability, [true]) ?? false;
  }

  /** Picks a value for each property. */
  each<T>(group: string, choices: { readonly [K in keyof T]?: readonly T[K][] }): Partial<T> {
    const entries = Object.entries(choices) as [string, readonly unknown[]][];
    return Object.fromEntries(
      entries.map(([key, values]) => [key, this.pick(`${group} ${key}`, values)]),
    ) as Partial<T>;
  }
}

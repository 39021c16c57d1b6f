/** The choices that configure a run. Each has its own generator, so they are independent, and a new one changes no other. */
import { crc32c, Prng, utf8 } from '@tessera/base';

export class Draws {
  /** The choices so far, for the trace. */
  readonly made = new Map<string, unknown>();
  readonly #run: string;
  readonly #costlyShare: number;

  /** The seed picks one of `costlyShares` for {@link costly}. */
  constructor(scenario: string, seed: number, costlyShares: readonly number[] = [1]) {
    this.#run = `${scenario} ${seed}`;
    this.#costlyShare = this.pick('share of costly choices', costlyShares);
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

  /**
   * Picks among values that can multiply the CPU time of a run. Only a share of such choices does so, and the others return
   * `cheap`. Most seeds thus have a few slow settings, and some have all.
   */
  costly<const T>(name: string, cheap: T, values: readonly T[]): T {
    return this.prng(`cost of ${name}`).chance(this.#costlyShare) ? this.pick(name, values) : this.pick(name, [cheap]);
  }

  /** Picks a value for each property. Those that are also in `cheap` are {@link costly}. */
  each<T>(group: string, choices: { readonly [K in keyof T]?: readonly T[K][] }, cheap: Partial<T> = {}): Partial<T> {
    const draw = ([key, values]: [string, readonly unknown[]]): [string, unknown] => {
      const name = `${group} ${key}`;
      return [key, key in cheap ? this.costly(name, cheap[key as keyof T], values) : this.pick(name, values)];
    };
    return Object.fromEntries((Object.entries(choices) as [string, readonly unknown[]][]).map(draw)) as Partial<T>;
  }
}

/**
 * Checks numbers that are allocated in ranges. Each must be unique, and a timestamp must exceed all that were returned
 * before it was requested.
 */

export interface Grant {
  readonly last: bigint;
  readonly count: number;
}

export class Grants {
  readonly #what: string;
  readonly #grows: boolean;
  readonly #given: { readonly first: bigint; readonly last: bigint }[] = [];
  #highest = 0n;
  #flaw: string | undefined;

  constructor(what: string, grows: boolean) {
    this.#what = what;
    this.#grows = grows;
  }

  /** Returns false if there is no response. */
  async ask(question: () => Promise<Grant | undefined>): Promise<boolean> {
    const floor = this.#highest;
    const grant = await question();
    if (grant === undefined) return false;
    const { last, count } = grant;
    const first = last - BigInt(count) + 1n;
    if (this.#grows && first <= floor) this.#flaw ??= `${this.#what} ${first} was given after ${floor}`;
    this.#given.push({ first, last });
    if (last > this.#highest) this.#highest = last;
    return true;
  }

  get flaw(): string | undefined {
    if (this.#flaw !== undefined) return this.#flaw;
    const sorted = [...this.#given].sort((a, b) => (a.first < b.first ? -1 : 1));
    const at = sorted.findIndex(({ first }, i) => i > 0 && first <= (sorted[i - 1]?.last ?? 0n));
    return at < 0 ? undefined : `${this.#what} ${sorted[at]?.first} was given twice`;
  }
}

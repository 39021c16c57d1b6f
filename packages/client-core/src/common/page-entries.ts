/**
 * Iterates over the entries of a sequence of pages. It behaves like an async generator that runs `yield* page` for each
 * page, but costs one promise per entry instead of four.
 */

const NO_ENTRIES: readonly never[] = [];

// HOT
export class PageEntries<Page, Entry> implements AsyncGenerator<Entry, void, undefined> {
  readonly #open: () => AsyncGenerator<Page, void, undefined>;
  readonly #entriesOf: (page: Page) => readonly Entry[];
  #pages: AsyncGenerator<Page, void, undefined> | undefined;
  #entries: readonly Entry[] = NO_ENTRIES;
  #at = 0;
  #isDone = false;
  /** The last call that is waiting for a page. As in a generator, later calls run after it. */
  #pending: Promise<unknown> | undefined;

  /** `open` is called by the first `next`, which rejects if it throws. */
  constructor(open: () => AsyncGenerator<Page, void, undefined>, entriesOf: (page: Page) => readonly Entry[]) {
    this.#open = open;
    this.#entriesOf = entriesOf;
  }

  next(): Promise<IteratorResult<Entry, void>> {
    if (this.#pending === undefined && this.#at < this.#entries.length) {
      return Promise.resolve({ value: this.#entries[this.#at++] as Entry, done: false });
    }
    return this.#inOrder(this.#advance);
  }

  return(): Promise<IteratorResult<Entry, void>> {
    return this.#inOrder(this.#finish);
  }

  async throw(error: unknown): Promise<IteratorResult<Entry, void>> {
    await this.return();
    throw error;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  #inOrder(step: (this: this) => Promise<IteratorResult<Entry, void>>): Promise<IteratorResult<Entry, void>> {
    const result = this.#pending === undefined ? step.call(this) : this.#pending.then(() => step.call(this));
    const settle = (): void => {
      if (this.#pending === settled) this.#pending = undefined;
    };
    const settled = result.then(settle, settle);
    this.#pending = settled;
    return result;
  }

  async #advance(): Promise<IteratorResult<Entry, void>> {
    while (this.#at >= this.#entries.length) {
      if (this.#isDone) return { value: undefined, done: true };
      // An exception ends the iteration.
      this.#isDone = true;
      this.#pages ??= this.#open();
      const page = await this.#pages.next();
      if (page.done === true) continue;
      this.#entries = this.#entriesOf(page.value);
      this.#at = 0;
      this.#isDone = false;
    }
    return { value: this.#entries[this.#at++] as Entry, done: false };
  }

  async #finish(): Promise<IteratorResult<Entry, void>> {
    this.#isDone = true;
    this.#entries = NO_ENTRIES;
    await this.#pages?.return();
    return { value: undefined, done: true };
  }
}

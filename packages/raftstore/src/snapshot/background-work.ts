/** Tracks background disk operations, so that shutdown can wait for them. */
export class BackgroundWork {
  readonly #works = new Set<Promise<unknown>>();

  add(work: Promise<unknown>): void {
    this.#works.add(work);
    const over = (): void => void this.#works.delete(work);
    work.then(over, over);
  }

  /** Resolves when all operations have settled, including any that they started. */
  async over(): Promise<void> {
    while (this.#works.size > 0) await Promise.allSettled(this.#works);
  }
}

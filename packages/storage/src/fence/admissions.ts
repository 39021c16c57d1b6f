/**
 * Counts the commands of one region that have passed its range fences, and may still add locks or versions. A new fence
 * takes effect when those that did not see it have ended. Later commands never wait here.
 */

/** The commands that were admitted between two calls of {@link Admissions.drain}. */
export class Admission {
  count = 0;
  onEmpty: (() => void) | undefined = undefined;

  leave(): void {
    if (--this.count === 0) this.onEmpty?.();
  }
}

export class Admissions {
  #current = new Admission();
  #drained: Promise<unknown> | undefined;

  /** HOT: the caller must call `leave` on the result once. */
  enter(): Admission {
    this.#current.count++;
    return this.#current;
  }

  /** Resolves when every command that has entered so far has left. */
  async drain(): Promise<void> {
    const last = this.#current;
    this.#current = new Admission();
    const emptied = last.count === 0 ? undefined : new Promise<void>((resolve) => (last.onEmpty = resolve));
    this.#drained = Promise.all([this.#drained, emptied]).then(() => {});
    await this.#drained;
  }
}

/** A component that is loaded and started on first use, so that a process that never uses it does not pay for it. */
export class OnDemand<T> {
  readonly #start: () => Promise<T>;
  #starting: Promise<T> | undefined;
  /** Undefined until the component has started. */
  value: T | undefined;

  constructor(start: () => Promise<T>) {
    this.#start = start;
  }

  /** Concurrent callers share one start. After a failed start, the next call tries again. */
  get(): Promise<T> {
    this.#starting ??= this.#start().then(
      (value) => (this.value = value),
      (error: unknown) => {
        this.#starting = undefined;
        throw error;
      },
    );
    return this.#starting;
  }
}

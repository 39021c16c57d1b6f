/**
 * An implementation of `AsyncDisposableStack` for Node.js 22, which lacks the class. esbuild injects it wherever
 * it is used. The polyfill of core-js would add 100 KB to the code that every process parses at its start.
 */
export class FallbackStack {
  /** Undefined once the stack has been disposed or moved. */
  #steps: (() => unknown)[] | undefined = [];

  get disposed(): boolean {
    return this.#steps === undefined;
  }

  #pending(): (() => unknown)[] {
    if (this.#steps === undefined) throw new ReferenceError('the AsyncDisposableStack has already been disposed');
    return this.#steps;
  }

  defer(step: () => unknown): void {
    this.#pending().push(step);
  }

  use<T extends Partial<AsyncDisposable & Disposable> | null | undefined>(resource: T): T {
    const dispose = resource?.[Symbol.asyncDispose] ?? resource?.[Symbol.dispose];
    this.defer(() => dispose?.call(resource));
    return resource;
  }

  adopt<T>(value: T, dispose: (value: T) => unknown): T {
    this.defer(() => dispose(value));
    return value;
  }

  move(): FallbackStack {
    const moved = new FallbackStack();
    moved.#steps = this.#pending();
    this.#steps = undefined;
    return moved;
  }

  /** Runs every step in reverse order. As in the standard, a later error suppresses an earlier one. */
  async disposeAsync(): Promise<void> {
    const steps = this.#steps ?? [];
    this.#steps = undefined;
    const errors: unknown[] = [];
    for (const step of steps.reverse()) {
      try {
        await step();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length === 0) return;
    throw errors.reduce((suppressed, error) =>
      Object.assign(new Error('An error was suppressed during disposal'), {
        name: 'SuppressedError',
        error,
        suppressed,
      }),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disposeAsync();
  }
}

const chosen = (globalThis as { AsyncDisposableStack?: unknown }).AsyncDisposableStack ?? FallbackStack;

export { chosen as AsyncDisposableStack };

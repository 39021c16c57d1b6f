/** A point at which one component of a higher layer plugs into a lower one, which does not import it. */
import { assert } from './assert.ts';

export class Hook<T> {
  #current: T | undefined;

  /** Undefined while nothing is installed. */
  get current(): T | undefined {
    return this.#current;
  }

  install(value: T): void {
    assert(this.#current === undefined, 'a hook has one user at a time');
    this.#current = value;
  }

  remove(): void {
    this.#current = undefined;
  }
}

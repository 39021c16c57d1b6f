/** The lifetime of a PD member: a scope for its periodic tasks, which any component can end with an error. */
import { Scope } from './scope.ts';

export class Lifetime extends Scope {
  readonly #stopping = Promise.withResolvers<Error | undefined>();
  /** Resolves when the member must shut down, with the error if there is one. */
  readonly stopping: Promise<Error | undefined> = this.#stopping.promise;

  /** The first call determines the reason. */
  stop(error: Error | undefined): void {
    this.end();
    this.#stopping.resolve(error);
  }
}

/** The lifetime of a PD member: its periodic tasks and its ordered shutdown. */
import { describeError } from '@tessera/base';
import type { Env } from '@tessera/env';
import { Scope } from './scope.ts';

export class Lifetime extends Scope {
  readonly #env: Env;
  readonly #undo: (() => Promise<void>)[];
  readonly stopped: Promise<Error | undefined>;
  #resolveStopped: (error: Error | undefined) => void = () => undefined;
  #ending: Promise<void> | undefined;

  /** `undo` holds the cleanup steps of all components. They run in reverse order. */
  constructor(env: Env, undo: (() => Promise<void>)[]) {
    super(env.clock);
    this.#env = env;
    this.#undo = undo;
    undo.push(async () => this.end());
    this.stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve;
    });
  }

  /** The first call determines the reason. All calls wait for the same shutdown. */
  stop(error: Error | undefined): Promise<void> {
    this.#ending ??= this.#stop(error);
    return this.#ending;
  }

  async #stop(error: Error | undefined): Promise<void> {
    const { log } = this.#env;
    this.end();
    for (const step of this.#undo.splice(0).reverse()) {
      await step().catch((cause: unknown) => log.warn?.('PD did not stop cleanly', { error: describeError(cause) }));
    }
    log.info?.('PD stopped', error === undefined ? {} : { error: describeError(error) });
    this.#resolveStopped(error);
  }
}

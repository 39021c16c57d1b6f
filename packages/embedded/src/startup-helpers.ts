/**
 * Runs the flushes of a database that is opening or closing on the event loop. Starting a helper thread costs about a
 * quarter of the CPU time and memory of opening a database, and a short-lived application may never need one.
 */
import { type Env, type Helpers, InlineHelpers, type Job, type JobCall } from '@tessera/env';

export class StartupHelpers implements Helpers {
  /** While the database is serving, all jobs run on helper threads, so that they do not delay the application. */
  isServing = false;
  readonly threads: number;
  readonly #pool: Helpers;
  readonly #inline: Helpers;

  constructor({ helpers, tasks }: Env) {
    this.#pool = helpers;
    this.threads = helpers.threads ?? 0;
    this.#inline = new InlineHelpers(tasks);
  }

  run<I, O>(job: Job<I, O>, input: I, call: JobCall): Promise<O> {
    return (call.urgent === true && !this.isServing ? this.#inline : this.#pool).run(job, input, call);
  }
}

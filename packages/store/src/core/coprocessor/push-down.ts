/**
 * The entry point for coprocessor requests. The coprocessor is loaded on first use, which shortens the store's startup.
 */
import { OnDemand } from '@tessera/base';
import type * as coprocessor from '@tessera/proto/coprocessor';
import { continueRequest, type Reply, type TxnStorage } from '@tessera/storage';
import { runWithTasks } from './batch-tasks.ts';
import type { StreamSink } from './evaluation.ts';
import type { ReaderPool } from './reader-pool.ts';
import type { CoprocessorContext } from './rows-task.ts';

type Loaded = typeof import('./coprocessor-read.ts');
type Answer = Reply<coprocessor.ResponseInit>;

/** All stores of a thread share the code. */
let loaded: Loaded | undefined;

/**
 * Loads the coprocessor, and calls `pause` between the steps. A simulation calls this in advance, because loading does not
 * follow its virtual time.
 */
export async function loadPushDown(pause = async (): Promise<void> => {}): Promise<Loaded> {
  if (loaded === undefined) {
    const { loadParts } = await import('@tessera/coprocessor/parts');
    await loadParts(pause);
    loaded = await import('./coprocessor-read.ts');
    await pause();
  }
  return loaded;
}

export class PushDown {
  /** The number of executors that have run, by name. */
  readonly steps = new Map<string, number>();
  readonly #dependencies: CoprocessorContext;
  #read: ReturnType<Loaded['coprocessorRead']> | undefined;
  readonly #code = new OnDemand(() =>
    loadPushDown(() => new Promise((resume) => this.#dependencies.tasks.short.enqueue(resume))),
  );

  constructor(dependencies: CoprocessorContext) {
    this.#dependencies = { ...dependencies, runs: (step) => this.steps.set(step, (this.steps.get(step) ?? 0) + 1) };
  }

  get readers(): ReaderPool {
    return this.#dependencies.readers;
  }

  run(txn: TxnStorage, request: coprocessor.Request, reply: Answer): void {
    this.#withCode(reply, ({ completeTimestamp, coprocessorRead }) => {
      completeTimestamp(request);
      this.#read ??= coprocessorRead(this.#dependencies);
      const read = this.#read;
      runWithTasks((one, answer) => txn.read(read, one, answer), this.#dependencies, request, reply);
    });
  }

  /** Sends messages to `sink`. `reply` receives the final response, which is either an error or empty. */
  stream(txn: TxnStorage, request: coprocessor.Request, sink: StreamSink, reply: Answer): void {
    this.#withCode(reply, ({ completeTimestamp, coprocessorRead }) => {
      completeTimestamp(request);
      txn.read(coprocessorRead(this.#dependencies, sink), request, reply);
    });
  }

  #withCode(reply: Answer, use: (code: Loaded) => void): void {
    if (this.#code.value !== undefined) {
      use(this.#code.value);
      return;
    }
    this.#code.get().then(
      (code) => this.#dependencies.tasks.short.enqueue(() => continueRequest(reply, () => use(code))),
      (error) => reply.done({ otherError: `failed to load the coprocessor module: ${(error as Error).message}` }),
    );
  }
}

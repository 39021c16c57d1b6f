/** Push-down for requests. Its code comes with the first of them: it would be a good part of what a store loads at its start. */
import type * as coprocessor from '@tessera/proto/coprocessor';
import { continueRequest, type Reply, type TxnStorage } from '@tessera/storage';
import { runWithTasks } from './batch-tasks.ts';
import type { CoprocessorWorld, StreamSink } from './coprocessor-read.ts';

type Loaded = typeof import('./coprocessor-read.ts');
type Answer = Reply<coprocessor.ResponseInit>;

/** For who must know when it comes: a simulation has a time of its own. */
export const loadPushDown = (): Promise<Loaded> => import('./coprocessor-read.ts');

export class PushDown {
  /** Steps of plans that were run, by name. */
  readonly steps = new Map<string, number>();
  readonly #world: CoprocessorWorld;
  #read: ReturnType<Loaded['coprocessorRead']> | undefined;
  #loaded: Loaded | undefined;
  #loading: Promise<Loaded> | undefined;

  constructor(world: CoprocessorWorld) {
    this.#world = { ...world, runs: (step) => this.steps.set(step, (this.steps.get(step) ?? 0) + 1) };
  }

  run(txn: TxnStorage, request: coprocessor.Request, reply: Answer): void {
    this.#withCode(reply, ({ coprocessorRead }) => {
      this.#read ??= coprocessorRead(this.#world);
      const read = this.#read;
      runWithTasks((one, answer) => txn.read(read, one, answer), this.#world, request, reply);
    });
  }

  /** Messages go to `sink`; `reply` gets what ends the stream: a failure, or that there was none. */
  stream(txn: TxnStorage, request: coprocessor.Request, sink: StreamSink, reply: Answer): void {
    this.#withCode(reply, ({ coprocessorRead }) => txn.read(coprocessorRead(this.#world, sink), request, reply));
  }

  #withCode(reply: Answer, use: (loaded: Loaded) => void): void {
    if (this.#loaded !== undefined) {
      use(this.#loaded);
      return;
    }
    this.#loading ??= loadPushDown();
    this.#loading.then(
      (loaded) => {
        this.#loaded = loaded;
        continueRequest(reply, () => use(loaded));
      },
      (error) => {
        this.#loading = undefined;
        reply.done({ otherError: `push-down cannot be loaded: ${(error as Error).message}` });
      },
    );
  }
}

/** A client-streaming call. Messages are processed in order, and a backlog applies backpressure to the client. */
import { SerialQueue } from '@tessera/base';
import { GrpcError, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { statusMessage } from './import-error.ts';

/** The maximum backlog. A few messages are enough to keep the network, the event loop and the disk busy. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024;

export interface StreamWork {
  /** The bytes are borrowed until the promise resolves. Returns undefined if there is nothing to wait for. */
  message(bytes: Uint8Array): Promise<void> | undefined;
  /** Called when the client has sent everything. Sends the response. */
  finish(): Promise<void>;
  /** Called after a failure or a cancellation. No other method is called afterwards. */
  abandon(): Promise<void>;
}

export class ClientStream implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #work: StreamWork;
  readonly #onEnd: (isOk: boolean) => void;
  #waitingBytes = 0;
  readonly #steps = new SerialQueue();
  /** The number of steps that have not completed. */
  #waitingSteps = 0;
  #over = false;

  /** `onEnd` is called exactly once, after all work has stopped. */
  constructor(call: ServerCall, work: StreamWork, onEnd: (isOk: boolean) => void) {
    this.#call = call;
    this.#work = work;
    this.#onEnd = onEnd;
  }

  message(bytes: Uint8Array): void {
    if (this.#over) return;
    // HOT: most messages of an upload are only copied, which needs no promise.
    const begun = this.#waitingSteps === 0 ? this.#begin(bytes) : () => this.#work.message(bytes);
    if (begun === undefined) return;
    const memory = this.#call.takeMemory();
    this.#waitingBytes += bytes.length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#call.pause();
    this.#then(async () => {
      await begun();
      const wasFull = this.#waitingBytes > WAITING_BYTES_MAX;
      this.#waitingBytes -= bytes.length;
      if (wasFull && this.#waitingBytes <= WAITING_BYTES_MAX) this.#call.resume();
    });
    // A step that follows a failure does not run.
    void this.#steps.idle().then(() => memory?.release());
  }

  /** Returns undefined if the message was processed synchronously. */
  #begin(bytes: Uint8Array): (() => Promise<void>) | undefined {
    try {
      const working = this.#work.message(bytes);
      // The caller awaits the promise and reports its failure.
      working?.catch(() => {});
      return working && (() => working);
    } catch (error) {
      return () => Promise.reject(error);
    }
  }

  halfClosed(): void {
    this.#then(async () => {
      await this.#work.finish();
      this.#over = true;
      this.#onEnd(true);
    });
  }

  cancelled(): void {
    this.#then(() => Promise.reject(new Error('the client cancelled the call')));
  }

  #then(step: () => Promise<void>): void {
    this.#waitingSteps++;
    void this.#steps.run(async () => {
      if (this.#over) return;
      try {
        await step();
        this.#waitingSteps--;
      } catch (error) {
        this.#over = true;
        // The call ends with the first error, whatever happens during the cleanup.
        await this.#work.abandon().catch(() => {});
        this.#onEnd(false);
        if (!this.#call.closed) {
          const status = error instanceof GrpcError ? error.status : Status.UNKNOWN;
          this.#call.finish(status, statusMessage(error));
        }
      }
    });
  }
}

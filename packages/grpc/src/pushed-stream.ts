/** A server-streaming call with backpressure. The sender awaits `ready` until the client has consumed enough. */
import type { ServerCall, StreamReceiver } from './types.ts';

export class PushedStream implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #begin: (request: Uint8Array, stream: PushedStream) => Promise<void>;
  #waiting: (() => void)[] = [];

  /** `begin` must finish the call and must not reject. */
  constructor(call: ServerCall, begin: (request: Uint8Array, stream: PushedStream) => Promise<void>) {
    this.#call = call;
    this.#begin = begin;
  }

  message(bytes: Uint8Array): void {
    void this.#begin(bytes.slice(), this);
  }

  halfClosed(): void {}

  drained(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }

  cancelled(): void {
    this.drained();
  }

  /** Waits until the call is writable. Returns false if the call is closed. */
  async ready(): Promise<boolean> {
    while (!this.#call.closed && !this.#call.writable) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    return !this.#call.closed;
  }
}

/**
 * Buffers the messages of a call whose handler is not known yet, because its token is being verified or its service is
 * being loaded, and then passes them to the handler.
 */
import { GrpcError, Status } from './status.ts';
import type { MethodEntry, ServerCall, StreamReceiver, UnaryHandler } from './types.ts';

export class HeldCall implements StreamReceiver {
  readonly #call: ServerCall;
  #messages: Uint8Array[] = [];
  #halfClosed = false;
  #cancelled = false;
  #receiver: StreamReceiver | undefined;

  /** `entry` resolves with the handler that will serve the call. */
  static entry(entry: Promise<MethodEntry>): MethodEntry {
    return { kind: 'stream', handler: (call) => new HeldCall(call, entry) };
  }

  constructor(call: ServerCall, entry: Promise<MethodEntry>) {
    this.#call = call;
    // Flow control limits the buffered data to one stream window.
    call.pause();
    entry.then((decided) => this.#begin(decided)).catch((error: unknown) => call.fail(error));
  }

  #begin(entry: MethodEntry): void {
    if (this.#cancelled) return;
    this.#receiver = entry.kind === 'stream' ? entry.handler(this.#call) : new UnaryReceiver(this.#call, entry.handler);
    for (const message of this.#messages) if (!this.#call.closed) this.#receiver.message(message);
    this.#messages = [];
    if (this.#halfClosed && !this.#call.closed) this.#receiver.halfClosed();
    this.#call.resume();
  }

  message(bytes: Uint8Array): void {
    if (this.#receiver === undefined) this.#messages.push(bytes);
    else this.#receiver.message(bytes);
  }

  halfClosed(): void {
    this.#halfClosed = true;
    this.#receiver?.halfClosed();
  }

  cancelled(): void {
    this.#cancelled = true;
    this.#receiver?.cancelled?.();
  }

  drained(): void {
    this.#receiver?.drained?.();
  }
}

/** Serves a call that was opened as a stream with a unary handler. */
export class UnaryReceiver implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #handler: UnaryHandler;
  #request: Uint8Array | undefined;

  constructor(call: ServerCall, handler: UnaryHandler) {
    this.#call = call;
    this.#handler = handler;
  }

  message(bytes: Uint8Array): void {
    if (this.#request === undefined) this.#request = bytes;
    else this.#call.fail(new GrpcError(Status.INTERNAL, 'more than one message in a unary call'));
  }

  halfClosed(): void {
    if (this.#request === undefined) this.#call.finish(Status.INTERNAL, 'unary call without a message');
    else this.#handler(this.#call, this.#request);
  }
}

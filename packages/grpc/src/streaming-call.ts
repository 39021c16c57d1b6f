/** A streaming call at the client. Messages wait in encoded form for the connection, and for the compression of earlier ones. */
import { DecodeError, type Method } from '@tessera/proto';
import { type CallOwner, ClientCallStream } from './client-call.ts';
import { GrpcError, type Metadata, Status } from './status.ts';
import type { ClientReceiver, ClientStream, StreamCompression, StreamOptions } from './types.ts';

export class StreamingCall<Q, QI, R, RI> extends ClientCallStream implements ClientStream<QI> {
  readonly #method: Method<Q, QI, R, RI>;
  readonly #receiver: ClientReceiver<R>;
  readonly #compression: StreamCompression | undefined;
  #isCompressing = false;
  /** The messages that have not been framed yet, oldest first. */
  #unframed: Uint8Array[] = [];
  #unframedBytes = 0;
  /** True if the sender is waiting for `drained`. */
  #starved = false;
  #halfClosed = false;
  #beginning = false;

  constructor(owner: CallOwner, method: Method<Q, QI, R, RI>, receiver: ClientReceiver<R>, options: StreamOptions) {
    super(owner, method.path, options);
    this.#method = method;
    this.#receiver = receiver;
    this.#compression = options.compression;
    this.sentEncoding = options.compression?.encoding;
  }

  override begin(): void {
    this.#beginning = true;
    super.begin();
    this.#beginning = false;
  }

  protected sendFirst(): void {
    while (!this.closed && !this.#isCompressing && this.#unframed.length > 0) {
      const bytes = this.#unframed[0] as Uint8Array;
      if (this.#compression !== undefined && bytes.length >= this.#compression.fromBytes)
        this.#compress(this.#compression, bytes);
      else this.#sendOldest(bytes, false);
    }
    if (this.closed) return;
    if (this.#halfClosed && this.#unframed.length === 0) this.endLocal();
    else if (this.#starved) this.connection.backlog.wait(this);
    this.#starved = false;
  }

  #compress({ encoding, compressor }: StreamCompression, bytes: Uint8Array): void {
    this.#isCompressing = true;
    compressor(encoding, bytes).then(
      (compressed) => {
        this.#isCompressing = false;
        if (this.closed) return;
        const isSmaller = compressed.length < bytes.length;
        this.#sendOldest(isSmaller ? compressed : bytes, isSmaller);
        this.sendFirst();
        this.connection.wrote();
      },
      (cause: unknown) => this.onSendFault(new GrpcError(Status.INTERNAL, `${encoding} compression failed`, { cause })),
    );
  }

  /** Sends `bytes` in place of the oldest waiting message. */
  #sendOldest(bytes: Uint8Array, isCompressed: boolean): void {
    this.#count(-(this.#unframed.shift() as Uint8Array).length);
    this.sendMessage(undefined, bytes, 0, isCompressed);
  }

  #count(bytes: number): void {
    this.#unframedBytes += bytes;
    this.owner.host.memory.unsent?.add(bytes);
  }

  override get bufferedBytes(): number {
    return this.#unframedBytes + (this.opened ? super.bufferedBytes : 0);
  }

  override get writable(): boolean {
    if (this.opened) return super.writable;
    if (this.#unframedBytes < this.owner.host.limits.streamBufferBytes) return true;
    this.#starved = true;
    return false;
  }

  send(message: QI): void {
    if (this.closed || this.#halfClosed) return;
    if (this.opened && this.#compression === undefined) {
      if (this.sendMessage(this.#method.request, message, 0)) this.connection.wrote();
      return;
    }
    const bytes = this.#method.request.encode(message);
    this.#unframed.push(bytes);
    this.#count(bytes.length);
    if (this.#unframedBytes > this.owner.host.limits.connectionBufferBytes) {
      this.onSendFault(new GrpcError(Status.RESOURCE_EXHAUSTED, 'too many bytes are waiting for the connection'));
    } else if (this.opened && !this.#isCompressing) {
      this.sendFirst();
      this.connection.wrote();
    }
  }

  halfClose(): void {
    if (this.closed || this.#halfClosed) return;
    this.#halfClosed = true;
    if (this.opened && this.#unframed.length === 0) this.endLocal();
  }

  protected onResponseHeaders(metadata: Metadata): void {
    this.#guard(() => this.#receiver.headers?.(metadata));
  }

  protected onMessage(message: Uint8Array): void {
    let response: R;
    try {
      response = this.#method.response.decode(message);
    } catch (cause) {
      if (!(cause instanceof DecodeError)) throw cause;
      this.onReceiveFault(new GrpcError(Status.INTERNAL, `malformed response: ${cause.message}`, { cause }));
      return;
    }
    try {
      this.#receiver.message(response);
    } catch (error) {
      this.failed('receiver of a stream failed', error);
      this.cancel();
    }
  }

  onDrained(): void {
    this.#guard(() => this.#receiver.drained?.());
  }

  protected onFinished(error: GrpcError | undefined, trailers: Metadata): void {
    this.#unframed = [];
    this.#count(-this.#unframedBytes);
    const end = (): void => {
      try {
        this.#receiver.end(error, trailers);
      } catch (cause) {
        this.failed('receiver of a stream failed', cause);
      }
    };
    // Defer the callback: the caller does not have the stream yet, and could not identify which stream ended.
    if (this.#beginning) this.owner.host.runLater({ runDeferred: end });
    else end();
  }

  #guard(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.failed('receiver of a stream failed', error);
      this.cancel();
    }
  }
}

/**
 * The service that the gRPC checkers call. Messages are google.protobuf.BytesValue (one bytes field), which every
 * language has or can easily encode, so protoc is not needed.
 *
 *   Echo      unary   returns the message; header `x-echo` is returned as a header, `x-echo-bin` as a trailer
 *   Fail      unary   "CODE TEXT": fails with that status
 *   Hang      unary   never responds
 *   Cancelled unary   returns how many Hang and Chat calls were cancelled so far
 *   Chat      bidi    echoes each message
 *   Upload    client  returns the number of bytes received
 *   Download  server  "COUNT SIZE": sends COUNT messages of SIZE bytes as fast as the client accepts them;
 *                     "COUNT SIZE MS": pauses for MS milliseconds after each
 *   Later     unary   "SIZE MS": returns SIZE bytes after MS milliseconds, while the client sends nothing
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { type GrpcServer, type Metadata, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { type MessageType, Reader, Writer } from '@tessera/proto';

/** The addresses of the service. */
export interface Ports {
  readonly plain: number;
  readonly tls: number;
  /** The PEM file of the CA that signed the certificate of `tls`, which is valid for localhost. */
  readonly caFile: string;
}

const BytesValue: MessageType<Uint8Array, Uint8Array> = {
  typeName: 'google.protobuf.BytesValue',
  read(reader) {
    let value: Uint8Array = new Uint8Array(0);
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === 10) value = reader.bytes();
      else reader.skip(tag);
    }
    return value;
  },
  decode: (bytes) => BytesValue.read(new Reader(bytes)),
  write(message, writer) {
    writer.tag(10);
    writer.bytes(message);
  },
  encode(message) {
    const writer = new Writer();
    BytesValue.write(message, writer);
    return writer.finish();
  },
};

export function method(name: string, clientStreaming = false, serverStreaming = false) {
  return {
    path: `/interop.Test/${name}`,
    clientStreaming,
    serverStreaming,
    request: BytesValue,
    response: BytesValue,
  };
}

export function addTestService(server: GrpcServer, clock: Clock): void {
  let cancelled = 0;
  const countCancelled = (): void => {
    cancelled++;
  };
  server.unary(method('Echo'), echo);
  server.unary(method('Fail'), (call, bytes) => {
    const [code = '2', ...words] = fromUtf8(BytesValue.decode(bytes)).split(' ');
    call.finish(Number(code) as Status, words.join(' '));
  });
  server.stream(method('Hang'), () => ({ message: () => {}, halfClosed: () => {}, cancelled: countCancelled }));
  server.unary(method('Cancelled'), (call) => call.reply(BytesValue, utf8(String(cancelled))));
  server.stream(method('Chat', true, true), (call) => ({
    message: (bytes) => call.send(BytesValue, BytesValue.decode(bytes)),
    halfClosed: () => call.finish(),
    cancelled: countCancelled,
  }));
  server.stream(method('Upload', true), (call) => new Upload(call));
  server.stream(method('Download', false, true), (call) => new Download(call, clock));
  server.unary(method('Later'), (call, bytes) => {
    const [size = 0, delayMs = 0] = numbersOf(bytes);
    clock.setTimer(delayMs, () => call.reply(BytesValue, filled(size)));
  });
}

/** Parses the numbers in a textual request. */
function numbersOf(bytes: Uint8Array): number[] {
  return fromUtf8(BytesValue.decode(bytes)).split(' ').map(Number);
}

function filled(size: number): Uint8Array {
  return new Uint8Array(size).fill(0x78);
}

function echo(call: ServerCall, bytes: Uint8Array): void {
  const header = call.metadata.get('x-echo');
  const trailer = call.metadata.get('x-echo-bin');
  if (header !== undefined) call.sendMetadata(new Map([['x-echo', header]]));
  const trailers: Metadata | undefined = trailer === undefined ? undefined : new Map([['x-echo-bin', trailer]]);
  call.send(BytesValue, BytesValue.decode(bytes));
  call.finish(Status.OK, '', trailers);
}

class Upload implements StreamReceiver {
  readonly #call: ServerCall;
  #count = 0;

  constructor(call: ServerCall) {
    this.#call = call;
  }

  message(bytes: Uint8Array): void {
    this.#count += BytesValue.decode(bytes).length;
  }

  halfClosed(): void {
    this.#call.reply(BytesValue, utf8(String(this.#count)));
  }
}

class Download implements StreamReceiver {
  readonly #call: ServerCall;
  readonly #clock: Clock;
  #left = 0;
  #pauseMs = 0;
  #body: Uint8Array = new Uint8Array(0);

  constructor(call: ServerCall, clock: Clock) {
    this.#call = call;
    this.#clock = clock;
  }

  message(bytes: Uint8Array): void {
    const [count = 0, size = 0, pauseMs = 0] = numbersOf(bytes);
    this.#left = count;
    this.#body = filled(size);
    this.#pauseMs = pauseMs;
    if (pauseMs === 0) this.drained();
    else this.#sendSlowly();
  }

  halfClosed(): void {}

  drained(): void {
    if (this.#pauseMs > 0) return;
    while (this.#left > 0 && this.#call.writable) {
      this.#left--;
      this.#call.send(BytesValue, this.#body);
    }
    if (this.#left === 0) this.#call.finish();
  }

  #sendSlowly(): void {
    if (this.#left-- === 0) {
      this.#call.finish();
      return;
    }
    this.#call.send(BytesValue, this.#body);
    this.#clock.setTimer(this.#pauseMs, () => this.#sendSlowly());
  }
}

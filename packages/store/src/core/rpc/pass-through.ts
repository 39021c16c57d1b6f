/** A message type that leaves bytes undecoded, for forwarded calls. */
import type { MessageType, Method, Reader, Writer } from '@tessera/proto';

const BYTES: MessageType<Uint8Array, Uint8Array> = {
  typeName: 'bytes',
  read: (reader: Reader) => reader.buffer.subarray(reader.position, reader.limit),
  decode: (bytes) => bytes,
  write: (message, writer: Writer) => writer.raw(message),
  encode: (message) => message,
};

/** Returns a method for `path` whose messages are passed through unchanged. */
export function passThrough(path: string, streaming: boolean): Method<Uint8Array, Uint8Array, Uint8Array, Uint8Array> {
  return { path, clientStreaming: streaming, serverStreaming: streaming, request: BYTES, response: BYTES };
}

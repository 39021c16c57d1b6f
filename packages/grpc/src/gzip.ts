/**
 * Message compression. It is synchronous: a message is handled in one step anyway, and the size limit bounds the time.
 */

import { deflateSync, gunzipSync, gzipSync, inflateSync } from 'node:zlib';
import { describeError } from '@tessera/base';
import { ConstantField } from './hpack-encoder.ts';
import { GrpcError, Status } from './status.ts';
import type { MessageEncoding } from './types.ts';

export const ENCODING_FIELDS = {
  gzip: new ConstantField('grpc-encoding', 'gzip'),
  deflate: new ConstantField('grpc-encoding', 'deflate'),
};

/** The accepted encodings. `deflate` is zlib's format, as in gRPC C-core. */
export const ACCEPTED_ENCODINGS = 'identity,gzip,deflate';

export function isAcceptedEncoding(encoding: string): boolean {
  return encoding === 'gzip' || encoding === 'identity' || encoding === 'deflate';
}

/** Stops at `limitBytes` of output, so that a small message cannot fill the memory. Throws GrpcError. */
export function decompress(encoding: string, bytes: Uint8Array, limitBytes: number): Uint8Array {
  try {
    const options = { maxOutputLength: Math.max(1, limitBytes) };
    const buffer = encoding === 'gzip' ? gunzipSync(bytes, options) : inflateSync(bytes, options);
    // Messages are plain arrays: a Buffer's `slice` would be a view.
    return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
  } catch (error) {
    if (error instanceof RangeError) {
      throw new GrpcError(Status.RESOURCE_EXHAUSTED, `message larger than ${limitBytes} bytes after decompression`);
    }
    throw new GrpcError(Status.INTERNAL, `bad ${encoding} message: ${describeError(error)}`);
  }
}

/** Uses level 1, because the network between stores and clients is rarely the bottleneck. */
export function compress(encoding: MessageEncoding, bytes: Uint8Array): Uint8Array {
  return (encoding === 'gzip' ? gzipSync : deflateSync)(bytes, { level: 1 });
}

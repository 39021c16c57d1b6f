/**
 * Plain TCP that bypasses Node's streams. For each read, a stream allocates 64 KiB and then a buffer of the right size.
 * For each write, it creates a request object and a tick. Together these are 2 to 13 % of the cost of a get.
 *
 * Node supports reading into a given buffer (`onread`) only for sockets that it has yet to create, and does not expose
 * a socket's descriptor. Both therefore need the undocumented `_handle`. If it is missing or the runtime is not Node,
 * these functions return undefined and the caller falls back to streams.
 */
import { writeSync } from 'node:fs';
import { Socket as NetSocket, type SocketConstructorOpts } from 'node:net';
import { isTlsSocket } from './lazy-tls.ts';
import { plainBytes } from './plain-bytes.ts';

/** The same read size as Node's. */
const READ_BYTES = 64 * 1024;
const IS_NODE = !('bun' in process.versions || 'deno' in process.versions);

interface WithHandle {
  _handle?: { readonly fd?: number; readonly useUserBuffer?: unknown } | null;
}

/** Returns undefined for TLS, and on Windows, where sockets are not file descriptors. */
export function descriptorOf(socket: NetSocket): number | undefined {
  const fd = IS_NODE && !isTlsSocket(socket) ? (socket as WithHandle)._handle?.fd : undefined;
  return fd !== undefined && fd >= 0 ? fd : undefined;
}

/**
 * Writes without blocking and returns the bytes accepted. Returns 0 on an error, which the stream then hits and
 * reports.
 */
export function writeNow(descriptor: number, bytes: Uint8Array): number {
  try {
    return writeSync(descriptor, bytes);
  } catch {
    return 0;
  }
}

/** The read buffer of all sockets on this thread. Each chunk is copied out before the next read. */
let scratch: Uint8Array | undefined;

// HOT: each chunk gets its own allocation. With a shared one, a view of a small chunk would keep many others alive.
function chunkOf(from: Uint8Array, length: number): Uint8Array {
  const chunk = plainBytes(Buffer.allocUnsafeSlow(length));
  chunk.set(from.subarray(0, length));
  return chunk;
}

/**
 * Replaces `socket`, which must be paused and have no listeners, with a new paused socket. The new socket passes data
 * to `onChunk` instead of emitting it, starting with any bytes that `socket` has already read.
 */
export function withDirectReads(socket: NetSocket, onChunk: (chunk: Uint8Array) => void): NetSocket | undefined {
  const handle = (socket as WithHandle)._handle;
  if (descriptorOf(socket) === undefined || typeof handle?.useUserBuffer !== 'function') return undefined;
  const first: Buffer | null = socket.read();
  if (first !== null) onChunk(plainBytes(first));
  (socket as WithHandle)._handle = null;
  socket.destroy();
  scratch ??= new Uint8Array(READ_BYTES);
  const callback = (length: number, from: Uint8Array): boolean => {
    onChunk(chunkOf(from, length));
    return true;
  };
  const options = { handle, allowHalfOpen: true, pauseOnCreate: true, onread: { buffer: scratch, callback } };
  return new NetSocket(options as unknown as SocketConstructorOpts);
}

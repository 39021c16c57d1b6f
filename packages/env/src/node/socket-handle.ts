/**
 * Plain TCP past Node's streams. For each read these ask for 64 KiB of memory and then for a buffer of the right size; for each write they make a request
 * object and a tick. Together that is 2 to 13 % of what a get costs.
 *
 * Node offers reads into a given buffer (`onread`) only to sockets that it has yet to make, and does not tell a socket's descriptor. Both need `_handle`,
 * which is not documented. Where it is missing or the runtime is not Node, everything here answers undefined and the streams do the work.
 */
import { writeSync } from 'node:fs';
import { Socket as NetSocket, type SocketConstructorOpts } from 'node:net';
import { TLSSocket } from 'node:tls';
import { plainBytes } from './plain-bytes.ts';

/** As much as Node reads at once. */
const READ_BYTES = 64 * 1024;
const IS_NODE = !('bun' in process.versions || 'deno' in process.versions);

interface WithHandle {
  _handle?: { readonly fd?: number; readonly useUserBuffer?: unknown } | null;
}

/** Undefined for TLS, and on Windows, where a socket is no file. */
export function descriptorOf(socket: NetSocket): number | undefined {
  const fd = IS_NODE && !(socket instanceof TLSSocket) ? (socket as WithHandle)._handle?.fd : undefined;
  return fd !== undefined && fd >= 0 ? fd : undefined;
}

/** How many of the bytes the kernel takes without waiting. None after a failure, which the stream will meet as well and report. */
export function writeNow(descriptor: number, bytes: Uint8Array): number {
  try {
    return writeSync(descriptor, bytes);
  } catch {
    return 0;
  }
}

/** All sockets of a thread read into it: a chunk is copied out before the next read. */
let scratch: Uint8Array | undefined;

// HOT: memory of its own. Were chunks to share it, whoever keeps a view of a short one would keep many others alive.
function chunkOf(from: Uint8Array, length: number): Uint8Array {
  const chunk = plainBytes(Buffer.allocUnsafeSlow(length));
  chunk.set(from.subarray(0, length));
  return chunk;
}

/**
 * A paused socket in the place of `socket`, which is paused and has no listeners. It gives what it reads to `onChunk` instead of emitting it, beginning
 * with what `socket` had read already.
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

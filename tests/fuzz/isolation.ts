/**
 * Cuts this process off from the real network. The servers use the in-memory network of their env for everything except
 * S3, whose client calls the global `fetch`. A fuzzed storage URL must not reach a real host.
 */
import { Socket } from 'node:net';

export function isolateFromNetwork(): void {
  globalThis.fetch = async () => new Response('<Error><Code>AccessDenied</Code></Error>', { status: 403 });
  // This covers any other client, including TLS and HTTP/2, and throws before a name is resolved.
  Socket.prototype.connect = () => {
    throw new Error('the fuzzer must not open a real connection');
  };
}

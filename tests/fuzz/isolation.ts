/**
 * Cuts this process off from the real network. The servers use the in-memory network of their env, and refuse to load a
 * cloud SDK on virtual time. This is a second barrier, because a fuzzed storage URL must never reach a real host.
 */
import { Socket } from 'node:net';

export function isolateFromNetwork(): void {
  process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
  process.env['METADATA_SERVER_DETECTION'] = 'none';
  // This covers every client, including fetch, TLS and HTTP/2, and throws before a name is resolved.
  Socket.prototype.connect = () => {
    throw new Error('the fuzzer must not open a real connection');
  };
}

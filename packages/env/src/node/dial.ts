/**
 * Opens TCP connections to host names, for gRPC, HTTP and the cloud SDKs. Node.js abandons every address of a name but the
 * last after 250 ms, which a distant server never meets. Here the attempts overlap instead, as in RFC 8305.
 */
import type { LookupAddress } from 'node:dns';
import { connect, isIP, type Socket, type SocketConstructorOpts } from 'node:net';

/** The Connection Attempt Delay of RFC 8305. */
const NEXT_ADDRESS_MS = 250;
/**
 * The result of a lookup is reused for this multiple of the time that the lookup took. A caller that has timed out thus gets
 * it on its next attempt, while a name server that responds promptly is queried for every connection.
 */
const REUSE_FACTOR = 2;

/** Lookups are shared, because each occupies a thread of the pool that also serves the disk. */
const lookups = new Map<string, Promise<string[]>>();

/** Returns the addresses of a host in the resolver's order, but with alternating families. The resolver limits the time. */
export function resolveHost(host: string): Promise<string[]> {
  if (isIP(host) !== 0) return Promise.resolve([host]);
  const shared = lookups.get(host);
  if (shared !== undefined) return shared;
  const dns = process.getBuiltinModule('node:dns');
  const startMs = performance.now();
  const lookup = new Promise<string[]>((resolve, reject) => {
    // These are the hints of `net.connect`.
    dns.lookup(host, { all: true, hints: process.platform === 'win32' ? 0 : dns.ADDRCONFIG }, (error, found) => {
      setTimeout(() => lookups.delete(host), REUSE_FACTOR * (performance.now() - startMs)).unref();
      if (error) reject(error);
      else resolve(alternateFamilies(found));
    });
  });
  lookups.set(host, lookup);
  return lookup;
}

function alternateFamilies(found: readonly LookupAddress[]): string[] {
  return [...Map.groupBy(found, ({ family }) => family).values()]
    .flatMap((ofFamily) => ofFamily.map(({ address }, rank) => ({ address, rank })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ address }) => address);
}

export interface DialOptions extends Pick<SocketConstructorOpts, 'allowHalfOpen'> {
  readonly port: number;
  readonly noDelay?: boolean;
}

/**
 * Resolves with the first socket that connects. Rejects with the error of the first address if none does, or with the reason
 * of the signal, which has no effect afterwards.
 */
export function dial(addresses: readonly string[], options: DialOptions, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const sockets: Socket[] = [];
    const errors: Error[] = [];
    let timer: NodeJS.Timeout | undefined;
    const finish = (winner: Socket | undefined, error?: unknown): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
      for (const socket of sockets) if (socket !== winner) socket.destroy();
      if (winner === undefined) reject(error);
      else resolve(winner.removeAllListeners('error').on('error', () => {}));
    };
    const abort = (): void => finish(undefined, signal.reason);
    const tryNext = (): void => {
      clearTimeout(timer);
      const index = sockets.length;
      const host = addresses[index];
      if (host === undefined) return;
      const socket: Socket = connect({ ...options, host }, () => finish(socket));
      sockets.push(socket);
      socket.on('error', (error) => {
        errors[index] = error;
        if (Object.keys(errors).length === addresses.length) finish(undefined, errors[0]);
        else tryNext();
      });
      timer = setTimeout(tryNext, NEXT_ADDRESS_MS);
    };
    signal.addEventListener('abort', abort);
    tryNext();
  });
}

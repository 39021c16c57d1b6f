/** Finds free ports, and retries if another process takes one first. */
import { createServer } from 'node:net';
import { hasCause, TesseraError } from '@tessera/base';
import { NetworkError } from '@tessera/env';

/** The distance between candidate ports. It keeps the ports of a second playground recognisable. */
const STEP = 10;
const TRIES = 100;

export function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, host, () => probe.close(() => resolve(true)));
  });
}

/** Returns `wanted` if it is free, or else the next free port in steps of ten. It skips the reserved port `other`. */
export async function freePort(host: string, wanted: number, other?: number): Promise<number> {
  for (let i = 0; i < TRIES; i++) {
    const port = wanted + i * STEP;
    if (port <= 65535 && port !== other && (await isFree(host, port))) return port;
  }
  throw new TesseraError('CLI:NoFreePort', `no free port near ${wanted} on ${host}`);
}

/** Returns a port chosen by the operating system. Another process may take it before it is used. */
export function someFreePort(host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const probe = createServer();
    probe.once('error', reject);
    probe.listen(0, host, () => {
      const address = probe.address();
      probe.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0));
    });
  });
}

/** The maximum number of attempts when another process takes a port between the check and the listen. */
const PORT_TRIES = 5;

function isTaken(error: unknown): boolean {
  // A server in a child process reports its failure as text.
  return hasCause(error, NetworkError, ({ errno }) => errno === 'EADDRINUSE') || /EADDRINUSE/.test(String(error));
}

/** Runs `listen`, and retries it if the ports that it picked are in use. With `named` ports, it does not retry. */
export async function onFreePorts<T>(named: boolean, listen: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await listen();
    } catch (error) {
      if (named || !isTaken(error) || attempt === PORT_TRIES) throw error;
    }
  }
}

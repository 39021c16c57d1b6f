/**
 * TCP proxies on the loopback interface that can cut the network between processes without special rights. Each server
 * advertises its proxy's address. A proxy finds the process behind each connection in /proc, so it needs Linux.
 *
 * A cut holds bytes back instead of dropping them, as TCP does until it gives up.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { type Member, unusedPort } from '../../../tests/support/cluster.ts';

/** The name of every process that is not a member of the cluster. */
const CLIENT = 'client';

interface Flow {
  readonly from: string;
  readonly to: string;
  readonly source: Socket;
}

export class Proxies {
  readonly #servers: Server[] = [];
  readonly #ports = new Map<string, number>();
  readonly #flows = new Set<Flow>();
  #isCut: (from: string, to: string) => boolean = () => false;
  /** The servers behind the proxies. Set it before any of them starts. */
  members: readonly Member[] = [];

  /** Opens the proxy of the member with this name. */
  async listen(name: string): Promise<void> {
    const port = await unusedPort();
    const server = createServer({ noDelay: true }, (socket) => this.#accept(socket, name));
    await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, '127.0.0.1', resolve));
    this.#servers.push(server);
    this.#ports.set(name, port);
  }

  addressOf(name: string): string {
    return `127.0.0.1:${this.#ports.get(name)}`;
  }

  /** Holds back the bytes between the processes that `isCut` selects by name, and releases all others. */
  cut(isCut: (from: string, to: string) => boolean): void {
    this.#isCut = isCut;
    for (const flow of this.#flows) this.#apply(flow);
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const { source } of this.#flows) source.destroy();
  }

  #accept(incoming: Socket, to: string): void {
    const from = this.#ownerOf(incoming);
    const port = this.members.find(({ name }) => name === to)?.port ?? 0;
    const outgoing = connect({ host: '127.0.0.1', port, noDelay: true });
    this.#forward({ from, to, source: incoming }, outgoing);
    this.#forward({ from: to, to: from, source: outgoing }, incoming);
  }

  #forward(flow: Flow, target: Socket): void {
    this.#flows.add(flow);
    flow.source.on('data', (chunk) => target.write(chunk));
    // Killing a store resets its connections. The close event follows.
    flow.source.on('error', () => {});
    flow.source.on('close', () => {
      this.#flows.delete(flow);
      target.destroy();
    });
    this.#apply(flow);
  }

  #apply({ from, to, source }: Flow): void {
    if (this.#isCut(from, to)) source.pause();
    else source.resume();
  }

  /** Returns the name of the member that holds the other end of the connection. */
  #ownerOf({ remotePort = 0, localPort = 0 }: Socket): string {
    const address = (port: number): string => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
    const row = readFileSync('/proc/net/tcp', 'utf8')
      .split('\n')
      .find((line) => line.includes(`${address(remotePort)} ${address(localPort)}`));
    const link = `socket:[${row?.trim().split(/\s+/)[9]}]`;
    return this.members.find(({ running, pid }) => running && holds(pid, link))?.name ?? CLIENT;
  }
}

function holds(pid: number, link: string): boolean {
  // The process may exit, and its descriptors may be closed, at any time.
  const orElse = <T>(read: () => T, fallback: T): T => {
    try {
      return read();
    } catch {
      return fallback;
    }
  };
  const descriptors = orElse(() => readdirSync(`/proc/${pid}/fd`), []);
  return descriptors.some((fd) => orElse(() => readlinkSync(`/proc/${pid}/fd/${fd}`), '') === link);
}

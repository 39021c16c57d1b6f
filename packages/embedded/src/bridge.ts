/** The owner's side of sharing: it connects the sockets of attached handles to its in-memory network. */
import { VERSION } from '@tessera/base/version';
import type { Clock, Socket, Timer } from '@tessera/env';
import { HEARTBEAT_MS, MessageSocket, PROTOCOL_VERSION, type Request, send } from './protocol.ts';
import type { Servers } from './servers.ts';

export class Bridge {
  readonly #clock: Clock;
  readonly #isExclusive: boolean;
  readonly #sockets = new Set<Socket>();
  /** The attached handles, each with the time for which it wants old versions to be kept. */
  readonly #sessions = new Map<Socket, number | undefined>();
  #servers: Servers | undefined;
  #heartbeat: Timer | undefined;

  constructor(clock: Clock, isExclusive: boolean) {
    this.#clock = clock;
    this.#isExclusive = isExclusive;
  }

  /** The option `keepVersionsMs` of every attached handle. */
  get retentionsMs(): (number | undefined)[] {
    return [...this.#sessions.values()];
  }

  /** Starts to admit handles, or stops if `servers` is undefined. Existing connections are not affected. */
  serve(servers: Servers | undefined): void {
    this.#servers = this.#isExclusive ? undefined : servers;
    this.#broadcast();
  }

  accept(accepted: Socket): void {
    const forget = (): void => {
      this.#sockets.delete(socket);
      this.#sessions.delete(socket);
    };
    const socket: Socket = new MessageSocket<Request>(accepted, (request) => this.#handle(socket, request), forget);
    this.#sockets.add(socket);
  }

  #handle(socket: Socket, request: Request): void {
    const servers = this.#servers;
    if (request.kind === 'session') {
      const { keepVersionsMs } = request;
      this.#sessions.set(socket, typeof keepVersionsMs === 'string' ? Number(keepVersionsMs) : undefined);
      this.#broadcast();
    } else if (request.kind === 'http' && servers !== undefined) {
      forward(servers, socket, request).catch(() => socket.destroy());
    } else if (request.kind !== 'stream' || servers?.network.accept(request.port, socket) !== true) socket.destroy();
  }

  #broadcast(): void {
    this.#heartbeat?.cancel();
    if (this.#sessions.size === 0) return;
    const settings = this.#servers?.settings;
    const status = { protocol: PROTOCOL_VERSION, version: VERSION, isExclusive: this.#isExclusive, settings };
    // A paused handle must not make messages accumulate.
    for (const socket of this.#sessions.keys()) if (socket.bufferedBytes === 0) send(socket, status);
    this.#heartbeat = this.#clock.setTimer(HEARTBEAT_MS, () => this.#broadcast());
  }

  /** Closes all connections, which makes the attached handles compete for the directory. */
  close(): void {
    this.#heartbeat?.cancel();
    for (const socket of this.#sockets) socket.destroy();
  }
}

async function forward({ network }: Servers, socket: Socket, request: Request & { kind: 'http' }): Promise<void> {
  const init = { method: request.method, headers: request.headers, body: Buffer.from(request.body, 'base64') };
  const { status, headers = {}, body } = await network.request(request.url, init);
  send(socket, { status, headers, body: Buffer.from(body).toString('base64') });
}

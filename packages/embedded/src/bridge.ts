/** The owner's side of sharing: it connects the sockets of attached handles to its in-memory network. */
import { releaseRefusal, VERSION } from '@tessera/base/version';
import { type IdleMode, type Socket, setTick, type Timer } from '@tessera/env';
import { LeaseRevocations } from './lease-revocations.ts';
import type { EmbeddedOptions } from './options.ts';
import {
  HEARTBEAT_MS,
  MessageSocket,
  PROTOCOL_VERSION,
  type Request,
  type Status,
  send,
  type Terms,
} from './protocol.ts';
import type { Servers } from './servers.ts';

/** What an attached handle needs from the owner. */
interface Session {
  readonly keepVersionsMs: number | undefined;
  /** The keys of `storeConfig` that the handle has set. */
  configuredKeys: readonly string[];
  readonly revocations: LeaseRevocations;
  /** Receives the response to the latest request for the handle's deadline. */
  onDue?: (inMs: number) => void;
}

export class Bridge {
  readonly #idle: IdleMode;
  readonly #options: EmbeddedOptions;
  readonly #isExclusive: boolean;
  readonly #configuredKeys: readonly string[];
  readonly #revokeOwnLeases: () => Promise<void>;
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Map<Socket, Session>();
  readonly #handover = Promise.withResolvers<void>();
  #isHandingOver = false;
  #servers: Servers | undefined;
  #heartbeat: Timer | undefined;
  /** The registrations with idle mode, which last while the servers run. */
  #idling: Disposable[] = [];

  /** `options` are those that the application has passed, without inherited settings. */
  constructor(idle: IdleMode, options: EmbeddedOptions, revokeOwnLeases: () => Promise<void>) {
    this.#revokeOwnLeases = revokeOwnLeases;
    this.#idle = idle;
    this.#options = options;
    this.#isExclusive = options.exclusive ?? true;
    this.#configuredKeys = Object.keys(options.storeConfig ?? {});
  }

  /** The option `keepVersionsMs` of every attached handle. */
  get retentionsMs(): (number | undefined)[] {
    return Array.from(this.#sessions.values(), ({ keepVersionsMs }) => keepVersionsMs);
  }

  /** Resolves when an attached handle wants to be the owner. */
  get handoverRequested(): Promise<void> {
    return this.#handover.promise;
  }

  /** Starts to admit handles, or stops if `servers` is undefined. Existing connections are not affected. */
  serve(servers: Servers | undefined): void {
    this.#servers = this.#isExclusive ? undefined : servers;
    const idle = this.#idle;
    for (const registration of this.#idling.splice(0)) registration[Symbol.dispose]();
    if (servers !== undefined)
      this.#idling = [
        idle.subscribe(() => this.#broadcast()),
        idle.addDeadline(() => this.#prepareHandlesForIdle()),
        idle.control(),
      ];
    this.#broadcast();
  }

  /** A paused handle does not respond, which keeps the database awake. */
  async #prepareHandlesForIdle(): Promise<number> {
    const responses = Array.from(this.#sessions, ([socket, session]) => {
      send(socket, { kind: 'deadline', changes: this.#idle.changes });
      return new Promise<number>((resolve) => {
        session.onDue = resolve;
      });
    });
    return Math.min(...(await Promise.all(responses)));
  }

  /** Resolves with true when all attached handles, apart from the one with the session `except`, have revoked their leases. */
  async revokeLeases(except?: Socket): Promise<boolean> {
    const others = [...this.#sessions].filter(([socket]) => socket !== except);
    return (await Promise.all(others.map(([, { revocations }]) => revocations.request()))).every(Boolean);
  }

  accept(accepted: Socket): void {
    const forget = (): void => {
      this.#sockets.delete(socket);
      this.#sessions.get(socket)?.revocations.close();
      this.#sessions.get(socket)?.onDue?.(0);
      // The handle may have required a longer retention.
      if (this.#sessions.delete(socket)) this.#idle.changed();
    };
    const socket: Socket = new MessageSocket<Request>(accepted, (request) => this.#handle(socket, request), forget);
    this.#sockets.add(socket);
  }

  #handle(socket: Socket, request: Request): void {
    const servers = this.#servers;
    const session = this.#sessions.get(socket);
    if (request.kind === 'session') {
      const { keepVersionsMs, followsIdle, version } = request;
      if (followsIdle !== true || releaseRefusal('the handle', version) !== undefined) {
        send(socket, { ...this.#status(), protocol: PROTOCOL_VERSION + 1, settings: undefined });
        return;
      }
      const relay = async (): Promise<boolean> =>
        (await Promise.all([this.revokeLeases(socket), this.#revokeOwnLeases()]))[0];
      this.#sessions.set(socket, {
        keepVersionsMs: typeof keepVersionsMs === 'string' ? Number(keepVersionsMs) : undefined,
        configuredKeys: [],
        revocations: new LeaseRevocations(socket, relay),
      });
      this.#idle.changed();
      this.#broadcast();
    } else if (request.kind === 'due' && session !== undefined) {
      session.onDue?.(Number(request.inMs) || 0);
    } else if (request.kind === 'member' && session !== undefined && Array.isArray(request.configuredKeys)) {
      session.configuredKeys = request.configuredKeys;
    } else if (request.kind === 'handover' && session !== undefined && !this.#isExclusive) {
      this.#isHandingOver = true;
      this.#handover.resolve();
    } else if ((request.kind === 'revoke' || request.kind === 'revoked') && session !== undefined) {
      session.revocations.receive(request);
    } else if (request.kind === 'http' && servers !== undefined) {
      forward(servers, socket, request).catch(() => socket.destroy());
    } else if (request.kind !== 'stream' || servers?.network.accept(request.port, socket) !== true) socket.destroy();
  }

  #broadcast(): void {
    this.#heartbeat?.cancel();
    if (this.#sessions.size === 0) return;
    const status = this.#status();
    // A paused handle must not make messages accumulate.
    for (const socket of this.#sessions.keys()) if (socket.bufferedBytes === 0) send(socket, status);
    this.#heartbeat = setTick(this.#idle.clock, HEARTBEAT_MS, () => this.#broadcast());
  }

  #status(): Status {
    return {
      protocol: PROTOCOL_VERSION,
      version: VERSION,
      isExclusive: this.#isExclusive,
      isIdle: this.#idle.isIdle,
      settings: this.#servers?.settings,
      terms: this.#terms(),
      revokesLeases: true,
    };
  }

  #terms(): Terms {
    const ofSessions = this.#sessions.values().flatMap(({ configuredKeys }) => configuredKeys);
    return {
      prefersAttached: this.#options.preferAttached ?? false,
      configuredKeys: [...new Set([...this.#configuredKeys, ...ofSessions])],
      isHandingOver: this.#isHandingOver,
    };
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

/** An attached handle's session with one owner, and its way to that owner's in-memory network. */
import { VERSION } from '@tessera/base/version';
import {
  type Clock,
  endsWithin,
  type IdleMode,
  type Network,
  NetworkError,
  type Owner,
  type Socket,
  setTick,
  type Timer,
} from '@tessera/env';
import { LeaseRevocations } from './lease-revocations.ts';
import {
  type DeadlineRequest,
  HEARTBEAT_MS,
  type HttpReply,
  MessageSocket,
  type Revocation,
  type Status,
  send,
} from './protocol.ts';

const HTTP_TIMEOUT_MS = 30_000;

export class Attachment {
  readonly #clock: Clock;
  readonly #idle: IdleMode;
  readonly #owner: Owner;
  readonly #session: Socket;
  readonly #revocations: LeaseRevocations;
  #changed = Promise.withResolvers<void>();
  #status: Status | undefined;
  #silentTicks = 0;
  /** The changes that this handle and the owner had counted at the last report of a deadline. */
  #reported: { readonly own: number; readonly owner: number } | undefined;
  #timer: Timer | undefined;

  /** `revokeLeases` revokes those of this handle. */
  constructor(
    idle: IdleMode,
    owner: Owner,
    socket: Socket,
    keepVersionsMs: number | undefined,
    revokeLeases: () => Promise<void>,
  ) {
    this.#clock = idle.clock;
    this.#idle = idle;
    this.#owner = owner;
    const onMessage = (message: Status | Revocation | DeadlineRequest): void => {
      if ('kind' in message) {
        if (message.kind === 'deadline') void this.#reportDeadline(message);
        else this.#revocations.receive(message);
        return;
      }
      // A consumer that has started since the report keeps polling, which wakes the owner.
      if (message.isIdle !== true) idle.wake();
      else if (this.#reported?.own === idle.changes) idle.enter();
      this.#status = message;
      this.#silentTicks = 0;
      this.#notify();
    };
    this.#session = new MessageSocket(socket, onMessage, () => this.close());
    this.#revocations = new LeaseRevocations(this.#session, () => revokeLeases().then(() => true));
    send(this.#session, {
      kind: 'session',
      keepVersionsMs: keepVersionsMs?.toString(),
      version: VERSION,
      knowsTerms: true,
      revokesLeases: true,
      followsIdle: true,
    });
    this.#tick();
  }

  async #reportDeadline({ changes }: DeadlineRequest): Promise<void> {
    if (changes !== this.#reported?.owner) this.#idle.changed();
    this.#reported = { own: this.#idle.changes, owner: changes };
    const inMs = String(await this.#idle.prepare());
    if (!this.isClosed) send(this.#session, { kind: 'due', inMs });
  }

  /** Reports the keys of `storeConfig` that this handle has set, so that no handover changes them. */
  confirmMembership(configuredKeys: readonly string[]): void {
    send(this.#session, { kind: 'member', configuredKeys });
  }

  /** The owner closes the session when it has released the directory. */
  requestHandover(): void {
    send(this.#session, { kind: 'handover' });
  }

  /** Resolves with true when all other handles have revoked their leases. */
  async revokeOtherLeases(): Promise<boolean> {
    return this.#status !== undefined && (await this.#revocations.request());
  }

  get ownerName(): string {
    return this.#owner.name;
  }

  /** The owner's latest message. */
  get status(): Status | undefined {
    return this.#status;
  }

  /** The time since the owner's latest message. It counts ticks, so that a pause of this process does not add to it. */
  get silenceMs(): number {
    return this.#silentTicks * HEARTBEAT_MS;
  }

  get isClosed(): boolean {
    return this.#timer === undefined;
  }

  /** Resolves when one of the properties above may have changed. */
  changed(): Promise<void> {
    return this.#changed.promise;
  }

  #tick(): void {
    this.#timer = setTick(this.#clock, HEARTBEAT_MS, () => {
      this.#silentTicks++;
      this.#tick();
      this.#notify();
    });
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  /** Resolves with undefined if the owner is gone. */
  async connect(port: number): Promise<Socket | undefined> {
    const socket = await this.#owner.connect();
    if (socket !== undefined) send(socket, { kind: 'stream', port });
    return socket;
  }

  readonly request: Network['request'] = async (url, init = {}) => {
    const { method = 'GET', headers = {}, body = '', timeoutMs = HTTP_TIMEOUT_MS } = init;
    const failure = (errno: string): Error =>
      new NetworkError(`${method} ${new URL(url).pathname} at`, this.#owner.name, errno);
    const connected = await this.#owner.connect();
    if (connected === undefined) throw failure('ECONNREFUSED');
    const reply = Promise.withResolvers<HttpReply>();
    const socket = new MessageSocket<HttpReply>(connected, reply.resolve, () => reply.reject(failure('ECONNRESET')));
    try {
      send(socket, { kind: 'http', url, method, headers, body: Buffer.from(body).toString('base64') });
      if (!(await endsWithin(this.#clock, timeoutMs, reply.promise))) throw failure('ETIMEDOUT');
      const response = await reply.promise;
      return { ...response, body: new Uint8Array(Buffer.from(response.body, 'base64')) };
    } finally {
      socket.destroy();
    }
  };

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#idle.changed();
    this.#revocations.close();
    this.#session.destroy();
    this.#notify();
  }
}

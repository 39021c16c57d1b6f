/**
 * A handle's role among all handles of a directory, and the network through which its client reaches the servers.
 *
 *   electing --> owner      runs the servers until the handle closes
 *     ^   \----> attached   uses the owner's servers
 *     +-------------/       the owner has closed or died
 *
 * The client sees one cluster at fixed addresses. To the client, a change of the owner is a restart of that cluster.
 * New connections wait for the election instead of failing, so the client's backoff does not add to the outage.
 */
import { join } from 'node:path';
import { describeError } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import { type Claim, type Env, type Network, NetworkError, type Ownership, orAborted, sleep } from '@tessera/env';
import { memoryOwnership } from '@tessera/env/memory';
import { nodeOwnership } from '@tessera/env/ownership';
import { readIdent } from '@tessera/store/ident';
import { Attachment } from './attachment.ts';
import { Bridge } from './bridge.ts';
import { EmbeddedError, type EmbeddedOptions } from './options.ts';
import { HEARTBEAT_MS, PROTOCOL_VERSION, type Settings } from './protocol.ts';
import { conflictWith, type Servers, startServers } from './servers.ts';

type Role =
  | { readonly kind: 'electing'; readonly problem?: string }
  | { readonly kind: 'owner'; readonly claim: Claim; readonly bridge: Bridge; readonly servers: Servers }
  | { readonly kind: 'attached'; readonly attachment: Attachment }
  | { readonly kind: 'closed' };

const POLL_MS = 10;
/** An owner publishes its socket right after it takes the lock. This allows for a starved process. */
const UNREACHABLE_MS = 3000;
const DEFAULT_TIMEOUT_MS = 20_000;
/** The pause after a failed takeover, in which other handles can try. */
const RETRY_MS = 500;

export interface MembershipEvents {
  /** The next owner does not know this handle yet, and may collect old versions without the usual delay. */
  onOwnerGone(): void;
  onTakeover(): void;
  /** The handle cannot be used any more, and must be closed. */
  onFailure(error: Error): void;
}

export class Membership {
  readonly #env: Env;
  readonly #directory: string;
  readonly #options: EmbeddedOptions;
  readonly #events: MembershipEvents;
  readonly #ownership: Ownership;
  readonly #closing = new AbortController();
  #role: Role = { kind: 'electing' };
  #following: Promise<void> | undefined;
  #hasFailed = false;

  constructor(env: Env, directory: string, options: EmbeddedOptions, events: MembershipEvents) {
    this.#env = env;
    this.#directory = directory;
    this.#options = options;
    this.#events = events;
    this.#ownership = nodeOwnership(env.disk) ?? memoryOwnership(env);
  }

  /** The servers, if this handle is the owner. */
  get servers(): Servers | undefined {
    return this.#role.kind === 'owner' ? this.#role.servers : undefined;
  }

  /** Whether this handle owns working servers, and no other handle is attached. */
  get isAlone(): boolean {
    return this.#role.kind === 'owner' && !this.#hasFailed && this.#role.bridge.retentionsMs.length === 0;
  }

  /** The longest retention that any handle has requested, or Infinity if none has. Only the owner knows it. */
  get keepVersionsMs(): number {
    if (this.#role.kind !== 'owner') return Infinity;
    const requested = [this.#options.keepVersionsMs, ...this.#role.bridge.retentionsMs].filter(
      (ms) => ms !== undefined,
    );
    return requested.length === 0 ? Infinity : Math.max(...requested);
  }

  /** Becomes the owner or attaches to it. Call `close` even if this fails. */
  async join(): Promise<Settings> {
    const settings = await this.#elect(this.#options);
    if (this.#role.kind !== 'attached') return settings;
    const conflict = conflictWith(settings, this.#env, this.#directory, this.#options);
    if (conflict !== undefined) {
      const owner = this.#role.attachment.ownerName;
      const message = `${this.#directory} is open in ${owner} with ${conflict}; use the same options, or close it there first`;
      throw new EmbeddedError('Embedded:Incompatible', message, undefined);
    }
    this.#following = this.#follow(settings);
    return settings;
  }

  async #elect(options: EmbeddedOptions): Promise<Settings> {
    const { signal, exclusive = true } = options;
    for (let waitedMs = 0; waitedMs < UNREACHABLE_MS; waitedMs += POLL_MS) {
      signal?.throwIfAborted();
      const settings = (await this.#own(options)) ?? (exclusive ? undefined : await this.#attach(options));
      if (settings !== undefined) return settings;
      if (exclusive) throw this.#locked('in this or another process; close it there first');
      await sleep(this.#env.clock, POLL_MS, signal);
    }
    throw this.#locked(
      'in another process that accepts no connections: it runs Tessera 0.3.0 or older, or on another machine, or the ' +
        'file system does not support sockets; close it there first',
    );
  }

  #locked(where: string): EmbeddedError {
    return new EmbeddedError('Embedded:Locked', `${this.#directory} is already open ${where}`, undefined);
  }

  /** Resolves with undefined if the directory has another owner. */
  async #own(options: EmbeddedOptions): Promise<Settings | undefined> {
    const bridge = new Bridge(this.#env.clock, options.exclusive ?? true);
    const fail = (error: Error): void => {
      this.#hasFailed = true;
      this.#events.onFailure(error);
    };
    const onLost = ({ message }: Error): void => fail(new EmbeddedError('Embedded:Lost', message, undefined));
    let claim: Claim | undefined;
    try {
      claim = await this.#ownership.claim(this.#directory, { onSocket: (socket) => bridge.accept(socket), onLost });
      if (claim === undefined) return undefined;
      const servers = await startServers({ ...this.#env, disk: claim.disk }, this.#directory, options);
      // A helper thread may notice the loss of the directory first, and stop the store with a disk error.
      void servers.failed.then((error) => {
        const loss = claim?.findLoss();
        if (loss === undefined) fail(error);
        else onLost(loss);
      });
      this.#role = { kind: 'owner', claim, bridge, servers };
      bridge.serve(servers);
      return servers.settings;
    } finally {
      if (this.#role.kind !== 'owner') {
        await claim?.release();
        bridge.close();
      }
    }
  }

  /** Resolves with undefined if there is no owner, or if it goes away before it serves. */
  async #attach({
    signal,
    keepVersionsMs,
    timeoutMs = DEFAULT_TIMEOUT_MS,
  }: EmbeddedOptions): Promise<Settings | undefined> {
    const owner = await this.#ownership.find(this.#directory);
    const socket = await owner?.connect();
    if (owner === undefined || socket === undefined) return undefined;
    const attachment = new Attachment(this.#env.clock, owner, socket, keepVersionsMs);
    try {
      for (; !attachment.isClosed; await orAborted(attachment.changed(), signal)) {
        if (attachment.silenceMs > timeoutMs + HEARTBEAT_MS) {
          throw new EmbeddedError('Embedded:Unresponsive', this.#describeSilence(attachment), undefined);
        }
        const { status } = attachment;
        if (status === undefined) continue;
        if (status.protocol !== PROTOCOL_VERSION) {
          const versions = `Tessera ${status.version}, which cannot share it with version ${VERSION}`;
          const message = `${this.#directory} is open in ${owner.name} with ${versions}; use the same version`;
          throw new EmbeddedError('Embedded:Incompatible', message, undefined);
        }
        if (status.isExclusive) {
          throw this.#locked(
            `exclusively in ${owner.name}; close it there, or open it there with { exclusive: false }`,
          );
        }
        if (status.settings === undefined) continue;
        this.#role = { kind: 'attached', attachment };
        return status.settings;
      }
      return undefined;
    } finally {
      if (this.#role.kind !== 'attached') attachment.close();
    }
  }

  #describeSilence({ ownerName, silenceMs }: Attachment): string {
    const causes = 'it is paused, stopped in a debugger, or its event loop is blocked';
    return `the owner of ${this.#directory}, ${ownerName}, has not responded for ${silenceMs} ms: ${causes}`;
  }

  /** Repeats the election whenever the owner goes away, until this handle is the owner or closes. Never rejects. */
  async #follow({ apiVersion, enableTtl, storeConfig, clusterId }: Settings): Promise<void> {
    const { signal } = this.#closing;
    const options = { ...this.#options, apiVersion, enableTtl, storeConfig, signal };
    while (!signal.aborted) {
      const role = this.#role;
      if (role.kind === 'owner') return this.#events.onTakeover();
      if (role.kind === 'attached') {
        if (role.attachment.isClosed) this.#role = { kind: 'electing' };
        else await role.attachment.changed();
        continue;
      }
      this.#events.onOwnerGone();
      try {
        const ident = await readIdent(this.#env.disk, join(this.#directory, 'store'));
        if (ident?.clusterId.toString() !== clusterId) {
          const message = `${this.#directory} was removed or replaced while it was open`;
          return this.#events.onFailure(new EmbeddedError('Embedded:Lost', message, undefined));
        }
        await this.#elect(options);
      } catch (error) {
        // The cause may pass, as a lack of descriptors or an exclusive owner does. Calls that time out report it.
        this.#role = { kind: 'electing', problem: `cannot take over ${this.#directory}: ${describeError(error)}` };
        await sleep(this.#env.clock, RETRY_MS, signal).catch(() => {});
      }
    }
  }

  readonly network: Network = {
    listen: ({ host, port }) => Promise.reject(new NetworkError('listen on', `${host}:${port}`, 'ENOTSUP')),
    connect: (target) =>
      this.#reach(
        target.timeoutMs,
        (network) => network.connect(target),
        (attachment) => attachment.connect(target.port),
      ),
    request: (url, init) =>
      this.#reach(
        init?.timeoutMs,
        (network) => network.request(url, init),
        (attachment) => attachment.request(url, init),
      ),
    describeOutage: () => {
      const role = this.#role;
      if (role.kind === 'electing') return role.problem ?? `${this.#directory} is changing its owner`;
      const isSilent = role.kind === 'attached' && role.attachment.silenceMs > HEARTBEAT_MS;
      return isSilent ? this.#describeSilence(role.attachment) : undefined;
    },
  };

  /** Waits until an owner is serving, and then calls the function for this handle's role. */
  async #reach<T>(
    timeoutMs: number | undefined,
    asOwner: (network: Network) => Promise<T>,
    asAttached: (attachment: Attachment) => Promise<T | undefined>,
  ): Promise<T> {
    for (let waitedMs = 0; waitedMs < (timeoutMs ?? DEFAULT_TIMEOUT_MS); waitedMs += POLL_MS) {
      const role = this.#role;
      if (role.kind === 'closed') throw new NetworkError('connect to', this.#directory, 'ECONNREFUSED');
      if (role.kind === 'owner') return await asOwner(role.servers.network);
      if (role.kind === 'attached' && role.attachment.status?.settings !== undefined) {
        const result = await asAttached(role.attachment);
        if (result !== undefined) return result;
      }
      await sleep(this.#env.clock, POLL_MS);
    }
    throw new NetworkError('connect to', this.#directory, 'ETIMEDOUT', this.network.describeOutage?.());
  }

  async close(): Promise<void> {
    this.#closing.abort();
    if (this.#role.kind === 'attached') this.#role.attachment.close();
    await this.#following;
    const role = this.#role;
    this.#role = { kind: 'closed' };
    // An election may have finished in the meantime.
    if (role.kind === 'attached') role.attachment.close();
    if (role.kind !== 'owner') return;
    role.bridge.serve(undefined);
    try {
      await role.servers.close();
    } catch (error) {
      // The cause has already been reported.
      if (!this.#hasFailed) throw error;
    } finally {
      await role.claim.release();
      role.bridge.close();
    }
  }
}

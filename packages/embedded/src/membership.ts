/**
 * A handle's role among all handles of a directory, and the network through which its client reaches the servers.
 *
 *   electing --claim---> owner     --hand over-->  electing     another handle has requested the directory
 *   electing --attach--> attached  --detach----->  electing     the owner has closed, died or handed over
 *   any role --close---> closed
 *
 * Invariants:
 * 1. Servers run only in the role `owner`, between the claim of the directory and its release.
 * 2. A handle starts the servers with the settings of its predecessors, and its own `storeConfig` on top of them.
 * 3. A handle requests a handover only to change keys of `storeConfig` that no open handle has set, or to relieve an owner
 *    that prefers to be attached. Keys stay set and a willing owner needs no relief, so a series of handovers ends.
 *
 * The client sees one cluster at fixed addresses. To the client, a change of the owner is a restart of that cluster.
 * New connections wait for the election instead of failing, so the client's backoff does not add to the outage.
 */

import { join } from 'node:path';
import { assert, describeError, probe } from '@tessera/base';
import { releaseRefusal } from '@tessera/base/version';
import { EmbeddedError } from '@tessera/client-core/embedded-error';
import {
  type Claim,
  type Env,
  type IdleMode,
  type Network,
  NetworkError,
  type Ownership,
  orAborted,
  sleep,
} from '@tessera/env';
import { memoryOwnership } from '@tessera/env/memory';
import { nodeOwnership } from '@tessera/env/ownership';
import { readIdent } from '@tessera/store/ident';
import { Attachment } from './attachment.ts';
import { Bridge } from './bridge.ts';
import type { EmbeddedOptions } from './options.ts';
import { HEARTBEAT_MS, type Settings, type Status } from './protocol.ts';
import { conflictsWith, type Servers, startServers, withAbsolutePaths } from './servers.ts';

type Role =
  | { readonly kind: 'electing'; readonly problem?: string }
  | { readonly kind: 'owner'; readonly claim: Claim; readonly bridge: Bridge; readonly servers: Servers }
  | { readonly kind: 'attached'; readonly attachment: Attachment }
  | { readonly kind: 'closed' };

type OwnerRole = Role & { readonly kind: 'owner' };

const POLL_MS = 10;
/** An owner publishes its socket right after it takes the lock. This allows for a starved process. */
const UNREACHABLE_MS = 3000;
const DEFAULT_TIMEOUT_MS = 20_000;
/** The pause after a failed takeover, in which other handles can try. */
const RETRY_MS = 500;
/** How long the other handles leave the directory to the one that has requested it. */
const HANDOVER_MS = 1000;
/** How long a handle with `preferAttached` leaves a free directory to the others. */
const RELUCTANCE_MS = 100;

export interface MembershipEvents {
  /** The next owner does not know this handle yet, and may collect old versions without the usual delay. */
  onOwnerGone(): void;
  onTakeover(): void;
  /** Another handle is migrating a table. Resolves when no commit of this handle relies on an earlier definition. */
  revokeLeases(): Promise<void>;
  /** The handle cannot be used any more, and must be closed. */
  onFailure(error: Error): void;
}

export class Membership {
  readonly #env: Env;
  readonly #idle: IdleMode;
  readonly #directory: string;
  readonly #options: EmbeddedOptions;
  readonly #events: MembershipEvents;
  readonly #ownership: Ownership;
  readonly #closing = new AbortController();
  #role: Role = { kind: 'electing' };
  #following: Promise<void> | undefined;
  #hasFailed = false;
  /** The settings of the latest owner that this handle has seen, which may be itself. */
  #settings: Settings | undefined;
  #hasRequestedHandover = false;

  constructor(env: Env, idle: IdleMode, directory: string, options: EmbeddedOptions, events: MembershipEvents) {
    this.#env = env;
    this.#idle = idle;
    this.#directory = directory;
    // The working directory may change before this handle becomes the owner.
    this.#options = { ...options, storeConfig: withAbsolutePaths(env, options.storeConfig) };
    this.#events = events;
    this.#ownership = env.ownership ?? nodeOwnership(env.disk) ?? memoryOwnership(env);
  }

  /** The servers, if this handle is the owner. */
  get servers(): Servers | undefined {
    return this.#role.kind === 'owner' ? this.#role.servers : undefined;
  }

  /** Whether this handle owns working servers, and no other handle is attached. */
  get isAlone(): boolean {
    return this.#role.kind === 'owner' && !this.#hasFailed && this.#role.bridge.retentionsMs.length === 0;
  }

  /** Resolves with true when all other handles have revoked their leases on table definitions. */
  async revokeOtherLeases(): Promise<boolean> {
    const role = this.#role;
    if (role.kind === 'attached') return await role.attachment.revokeOtherLeases();
    return role.kind === 'owner' && !this.#hasFailed && (await role.bridge.revokeLeases());
  }

  /** The longest retention that any handle has requested, or Infinity if none has. Only the owner knows it. */
  get keepVersionsMs(): number {
    if (this.#role.kind !== 'owner') return Infinity;
    // API V1 with TTL has no versions, and rejects the requests of a garbage collection.
    const { apiVersion, enableTtl } = this.#role.servers.settings;
    if (apiVersion === 1 && enableTtl) return Infinity;
    const requested = [this.#options.keepVersionsMs, ...this.#role.bridge.retentionsMs].filter(
      (ms) => ms !== undefined,
    );
    return requested.length === 0 ? Infinity : Math.max(...requested);
  }

  /** Whether this handle has taken the directory from a running owner, whose handles are about to attach. */
  get hasRequestedHandover(): boolean {
    return this.#hasRequestedHandover;
  }

  /** Becomes the owner or attaches to it. Call `close` even if this fails. */
  async join(): Promise<Settings> {
    const settings = await this.#elect(this.#options.signal, 0);
    const role = this.#role;
    if (role.kind === 'attached') this.#checkCompatible(role.attachment, settings);
    if (this.#options.exclusive === false) this.#following = this.#follow(settings.clusterId);
    return settings;
  }

  #checkCompatible({ ownerName, status }: Attachment, settings: Settings): void {
    const conflicts = conflictsWith(settings, this.#env, this.#directory, this.#options);
    const conflict = conflicts.find(({ key = '' }) => status?.terms.configuredKeys.includes(key)) ?? conflicts[0];
    if (conflict === undefined) return;
    const message = `${this.#directory} is open in ${ownerName} with ${conflict.description}; use the same options, or close it there first`;
    throw new EmbeddedError('Embedded:Incompatible', message, undefined);
  }

  #become(role: Role): void {
    const { kind } = this.#role;
    assert(kind !== 'closed' || role.kind === 'closed', 'a closed handle stays closed');
    assert(kind === 'electing' || role.kind === 'electing' || role.kind === 'closed', 'a role is won in an election');
    this.#role = role;
  }

  /** Claims the directory or attaches to its owner. For the first `yieldMs`, it only tries to attach. */
  async #elect(signal: AbortSignal | undefined, yieldMs: number): Promise<Settings> {
    const { exclusive = true } = this.#options;
    let claimsAfterMs = yieldMs;
    for (let waitedMs = 0; waitedMs < yieldMs + UNREACHABLE_MS; waitedMs += POLL_MS) {
      signal?.throwIfAborted();
      const owned = waitedMs < claimsAfterMs ? undefined : await this.#claim(signal);
      if (owned !== undefined) return owned;
      if (exclusive) throw this.#locked('in this or another process; close it there first');
      const attached = await this.#attach(signal);
      if (attached === 'handed over') claimsAfterMs = 0;
      else if (attached !== undefined) return attached;
      else await sleep(this.#env.clock, POLL_MS, signal);
    }
    throw this.#locked(
      `in another process that accepts no connections: it runs an early release of Tessera, or runs on another machine, or the ` +
        'file system does not support sockets; close it there first',
    );
  }

  #locked(where: string): EmbeddedError {
    return new EmbeddedError('Embedded:Locked', `${this.#directory} is already open ${where}`, undefined);
  }

  /** Resolves with undefined if the directory has another owner. */
  async #claim(signal: AbortSignal | undefined): Promise<Settings | undefined> {
    const bridge = new Bridge(this.#idle, this.#options, this.#events.revokeLeases);
    const onLost = ({ message }: Error): void => this.#fail(new EmbeddedError('Embedded:Lost', message, undefined));
    let claim: Claim | undefined;
    try {
      claim = await this.#ownership.claim(this.#directory, { onSocket: (socket) => bridge.accept(socket), onLost });
      if (claim === undefined) return undefined;
      const servers = await startServers(
        { ...this.#env, disk: claim.disk },
        this.#directory,
        this.#serverOptions(signal),
      );
      // A helper thread may notice the loss of the directory first, and stop the store with a disk error.
      void servers.failed.then((error) => {
        const loss = claim?.findLoss();
        if (loss === undefined) this.#fail(error);
        else onLost(loss);
      });
      this.#settings = servers.settings;
      this.#become({ kind: 'owner', claim, bridge, servers });
      bridge.serve(servers);
      return servers.settings;
    } finally {
      if (this.#role.kind !== 'owner') {
        await claim?.release();
        bridge.close();
      }
    }
  }

  #serverOptions(signal: AbortSignal | undefined): EmbeddedOptions {
    const own = { ...this.#options, ...(signal && { signal }) };
    if (this.#settings === undefined) return own;
    const { apiVersion, enableTtl, storeConfig } = this.#settings;
    return { ...own, apiVersion, enableTtl, storeConfig: { ...storeConfig, ...own.storeConfig } };
  }

  /** Resolves with undefined if there is no owner, or if it goes away before it serves. */
  async #attach(signal: AbortSignal | undefined): Promise<Settings | 'handed over' | undefined> {
    const { keepVersionsMs, storeConfig = {}, timeoutMs = DEFAULT_TIMEOUT_MS } = this.#options;
    const owner = await this.#ownership.find(this.#directory);
    const socket = await owner?.connect();
    if (owner === undefined || socket === undefined) return undefined;
    const attachment = new Attachment(this.#idle, owner, socket, keepVersionsMs, this.#events.revokeLeases);
    let isWaitingForHandover = false;
    try {
      for (; !attachment.isClosed; await orAborted(attachment.changed(), signal)) {
        if (attachment.silenceMs > timeoutMs + HEARTBEAT_MS) {
          throw new EmbeddedError('Embedded:Unresponsive', this.#describeSilence(attachment), undefined);
        }
        const { status } = attachment;
        if (status === undefined) continue;
        const refusal = releaseRefusal(`${this.#directory} is open in ${owner.name}, which`, status.version);
        if (refusal !== undefined) throw new EmbeddedError('Embedded:Incompatible', refusal, undefined);
        if (status.isExclusive) {
          throw this.#locked(
            `exclusively in ${owner.name}; close it there, or open it there with { exclusive: false }`,
          );
        }
        const { settings } = status;
        if (settings === undefined || isWaitingForHandover) continue;
        this.#settings = { ...settings, storeConfig: { ...this.#settings?.storeConfig, ...settings.storeConfig } };
        if (this.#shouldReplaceOwner(status, settings)) {
          attachment.requestHandover();
          this.#hasRequestedHandover = isWaitingForHandover = true;
          continue;
        }
        attachment.confirmMembership(Object.keys(storeConfig));
        this.#become({ kind: 'attached', attachment });
        return settings;
      }
      return isWaitingForHandover ? 'handed over' : undefined;
    } finally {
      if (this.#role.kind !== 'attached') attachment.close();
    }
  }

  #shouldReplaceOwner({ terms }: Status, settings: Settings): boolean {
    if (this.#options.keepsOwner === true) return false;
    const conflicts = conflictsWith(settings, this.#env, this.#directory, this.#options);
    if (conflicts.some(({ key }) => key === undefined || terms.configuredKeys.includes(key))) return false;
    return conflicts.length > 0 || (terms.prefersAttached && this.#options.preferAttached !== true);
  }

  #describeSilence({ ownerName, silenceMs }: Attachment): string {
    const causes = 'it is paused, stopped in a debugger, or its event loop is blocked';
    return `the owner of ${this.#directory}, ${ownerName}, has not responded for ${silenceMs} ms: ${causes}`;
  }

  /** Repeats the election whenever the owner changes, until this handle closes. Never rejects. */
  async #follow(clusterId: string): Promise<void> {
    const { signal } = this.#closing;
    for (let yieldMs = 0; !signal.aborted;) {
      const role = this.#role;
      if (role.kind === 'owner') yieldMs = await this.#handOverOnRequest(role);
      else if (role.kind === 'attached') yieldMs = await this.#detachWhenOwnerGoes(role.attachment);
      else if (this.#hasFailed) return;
      else await this.#electAgain(clusterId, yieldMs);
    }
  }

  /** Resolves with the time for which the next election leaves the directory to other handles. */
  async #handOverOnRequest(role: OwnerRole): Promise<number> {
    const { signal } = this.#closing;
    await orAborted(role.bridge.handoverRequested, signal).catch(() => {});
    if (signal.aborted) return 0;
    this.#become({ kind: 'electing' });
    probe('an owner handed over its directory');
    await this.#stopServers(role).catch((error: Error) => this.#fail(error));
    return HANDOVER_MS;
  }

  /** Resolves with the time for which the next election leaves the directory to other handles. */
  async #detachWhenOwnerGoes(attachment: Attachment): Promise<number> {
    while (!attachment.isClosed) await attachment.changed();
    this.#become({ kind: 'electing' });
    if (attachment.status?.terms.isHandingOver === true) return HANDOVER_MS;
    return this.#options.preferAttached === true ? RELUCTANCE_MS : 0;
  }

  async #electAgain(clusterId: string, yieldMs: number): Promise<void> {
    const { signal } = this.#closing;
    this.#events.onOwnerGone();
    try {
      const ident = await readIdent(this.#env.disk, join(this.#directory, 'store'));
      if (ident?.clusterId.toString() !== clusterId) {
        const message = `${this.#directory} was removed or replaced while it was open`;
        return this.#fail(new EmbeddedError('Embedded:Lost', message, undefined));
      }
      await this.#elect(signal, yieldMs);
      if (this.#role.kind === 'owner') this.#events.onTakeover();
    } catch (error) {
      // The cause may pass, as a lack of descriptors or an exclusive owner does. Calls that time out report it.
      this.#become({ kind: 'electing', problem: `cannot take over ${this.#directory}: ${describeError(error)}` });
      await sleep(this.#env.clock, RETRY_MS, signal).catch(() => {});
    }
  }

  #fail(error: Error): void {
    this.#hasFailed = true;
    this.#events.onFailure(error);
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
    this.#become({ kind: 'closed' });
    // An election may have finished in the meantime.
    if (role.kind === 'attached') role.attachment.close();
    if (role.kind === 'owner') await this.#stopServers(role);
  }

  /** The connections close last, so that the attached handles find the directory free. */
  async #stopServers(role: OwnerRole): Promise<void> {
    assert(this.#role !== role, 'the direct path declines requests before the servers stop');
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

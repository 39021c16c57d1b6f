/**
 * Limits the accepted connections of all ports of a thread, so that storage always has file descriptors and memory.
 *
 * At the limit, an old connection is closed for each new one. Rejecting the new one would let leaked connections lock out
 * other stores, PD members and operators. The victim is, in this order of preference:
 *
 *   1. the oldest connection that has never made a request, unless it is new and there are few of its kind;
 *   2. a client's connection that has been idle the longest, as estimated by the second-chance algorithm;
 *   3. a connection that carries raft messages or heartbeats, chosen in the same way.
 */
import type { Logger } from '@tessera/base';
import type { ConnectionRole } from '../network.ts';
import type { Clock } from '../ports.ts';

/** The time that a new connection has for its handshake and first request before it counts as leaked. */
const GRACE_MS = 5000;
/** A flood of new connections displaces working ones only until it has this fraction of the limit. */
const NEW_SHARE = 1 / 4;
const WARNING_INTERVAL_MS = 10_000;
/** Covers the runtime, raft log segments, compactions, snapshots and outgoing connections of one store. */
const RESERVED_DESCRIPTORS = 192;

/** Returns the limit for each of `loops` store threads. Half of all descriptors are for SST files. */
export function connectionsMaxFor(descriptors: number, loops: number): number {
  const share = descriptors / loops;
  return Math.ceil(Math.max(share / 4, share / 2 - RESERVED_DESCRIPTORS));
}

type Queues = Readonly<Record<ConnectionRole | 'new', Set<ConnectionSlot>>>;

/** The place of one connection. Its socket object changes with the TLS handshake and with protocol detection. */
export class ConnectionSlot {
  readonly acceptedMs: number;
  readonly #queues: Queues;
  #role: keyof Queues = 'new';
  #socket: LimitedSocket | undefined;
  #isActive = false;

  constructor(queues: Queues, acceptedMs: number) {
    this.acceptedMs = acceptedMs;
    this.#queues = queues;
    queues.new.add(this);
  }

  follow(socket: LimitedSocket): void {
    this.#socket = socket;
    socket.once('close', () => {
      if (this.#socket === socket) this.#queues[this.#role].delete(this);
    });
  }

  // HOT: called for each received chunk.
  touch(): void {
    this.#isActive = true;
  }

  /** Returns whether the connection was touched since the last call. */
  takeActivity(): boolean {
    const wasActive = this.#isActive;
    this.#isActive = false;
    return wasActive;
  }

  // HOT: called for each request.
  usedBy(role: ConnectionRole): void {
    if (role === this.#role || this.#role === 'cluster' || !this.#queues[this.#role].delete(this)) return;
    this.#role = role;
    // Only traffic after the first request shows that the connection was not abandoned.
    this.#isActive = false;
    this.#queues[role].add(this);
  }

  evict(): void {
    this.#queues[this.#role].delete(this);
    this.#socket?.destroy();
  }
}

interface LimitedSocket {
  once(event: 'close', listener: () => void): unknown;
  destroy(): unknown;
}

export class ConnectionLimit {
  #max: number;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #queues: Queues = { new: new Set(), client: new Set(), cluster: new Set() };
  #evictions = 0;
  #nextWarningMs = 0;

  constructor(max: number, clock: Clock, log: Logger) {
    this.#max = max;
    this.#clock = clock;
    this.#log = log;
  }

  lowerTo(max: number): void {
    this.#max = Math.min(this.#max, max);
  }

  admit(socket: LimitedSocket): ConnectionSlot {
    const queues = this.#queues;
    const nowMs = this.#clock.monotonicMs();
    if (queues.new.size + queues.client.size + queues.cluster.size >= this.#max) this.#evictOne(nowMs);
    const slot = new ConnectionSlot(queues, nowMs);
    slot.follow(socket);
    return slot;
  }

  #evictOne(nowMs: number): void {
    const queues = this.#queues;
    const [oldest] = queues.new;
    const isLeaked = nowMs - (oldest?.acceptedMs ?? nowMs) > GRACE_MS || queues.new.size > this.#max * NEW_SHARE;
    (isLeaked ? oldest : (idlest(queues.client) ?? oldest ?? idlest(queues.cluster)))?.evict();
    this.#evictions++;
    if (nowMs < this.#nextWarningMs) return;
    this.#nextWarningMs = nowMs + WARNING_INTERVAL_MS;
    this.#log.warn?.(
      'too many connections: closing idle ones; find the client that leaks them, or raise ulimit -n and the memory limit',
      {
        limit: this.#max,
        closed: this.#evictions,
      },
    );
  }
}

function idlest(queue: Set<ConnectionSlot>): ConnectionSlot | undefined {
  for (const slot of queue) {
    if (!slot.takeActivity()) return slot;
    queue.delete(slot);
    queue.add(slot);
  }
  return undefined;
}

/** One end of a simulated connection. All events reach the owner through its process. */
import { assert, copyBytes, type Prng } from '@tessera/base';
import { NetworkError, type Socket, type SocketEvents } from '@tessera/env';
import type { Links } from './links.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimProcess } from './sim-process.ts';

export function hostOf(id: number): string {
  return `10.0.0.${id}`;
}

/** The part of the network that a socket needs. */
interface Internet {
  readonly scheduler: Scheduler;
  readonly links: Links;
  readonly prng: Prng;
  forget(process: SimProcess, socket: SimSocket): void;
}

export interface Endpoint {
  readonly id: number;
  readonly process: SimProcess;
}

/** Undefined bytes mark the end of the stream. */
interface Segment {
  readonly bytes: Uint8Array | undefined;
  readonly arrivesMs: number;
}

/** The retransmission interval on a partitioned link. */
export const RETRANSMIT_MS = 250;
/** The size of the kernel's send buffer, which accepts bytes without backpressure. */
const KERNEL_BYTES = 256 * 1024;
/** A connection times out if its bytes are not delivered within this time. */
const GIVE_UP_MS = 15_000;
/** The probability that a chunk is delivered in two parts. */
const SPLIT_CHANCE = 0.1;

export class SimSocket implements Socket {
  readonly peerAddress: string;
  readonly alpnProtocol = undefined;
  readonly peerCommonName = undefined;
  readonly #net: Internet;
  readonly #self: Endpoint;
  /** True if the other machine loses power when its process dies, so that it sends nothing. */
  readonly #peerFellSilent: boolean;
  #peer!: SimSocket;
  #events: SocketEvents | undefined;
  /** The segments in flight, in order. */
  readonly #wire: Segment[] = [];
  #underWay = false;
  #stuckSinceMs: number | undefined;
  /** Segments that have arrived and that the owner has not read. */
  readonly #inbox: (Uint8Array | undefined)[] = [];
  #inFlightBytes = 0;
  #paused = false;
  #finished = false;
  /** True once the peer's end of stream has been delivered. */
  #ended = false;
  #closed = false;

  private constructor(net: Internet, self: Endpoint, peerAddress: string) {
    this.#net = net;
    this.#self = self;
    this.peerAddress = peerAddress;
    this.#peerFellSilent = net.prng.chance(0.5);
  }

  static pair(net: Internet, from: Endpoint, to: Endpoint, address: string): [client: SimSocket, server: SimSocket] {
    const client = new SimSocket(net, from, address);
    const server = new SimSocket(net, to, `${hostOf(from.id)}:0`);
    client.#peer = server;
    server.#peer = client;
    return [client, server];
  }

  /** True once the owner has closed its sending side. */
  get finished(): boolean {
    return this.#finished;
  }

  get bufferedBytes(): number {
    return Math.max(0, this.#inFlightBytes - KERNEL_BYTES);
  }

  attach(events: SocketEvents): void {
    assert(this.#events === undefined, 'a socket is attached once');
    this.#events = events;
    if (this.#closed) this.#later(() => events.closed(undefined));
    else this.#later(() => this.#take());
  }

  #later(run: () => void): void {
    this.#self.process.after(0, 'net', run);
  }

  write(bytes: Uint8Array, done?: () => void): void {
    if (done !== undefined) this.#later(done);
    if (this.#closed) return;
    if (this.#finished) {
      this.#close(new NetworkError('connection to', this.peerAddress, 'EPIPE'));
      return;
    }
    const { prng } = this.#net;
    const cut = bytes.length > 1 && prng.chance(SPLIT_CHANCE) ? prng.int(1, bytes.length) : 0;
    if (cut > 0) this.#push(copyBytes(bytes.subarray(0, cut)));
    this.#push(copyBytes(bytes.subarray(cut)));
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#later(() => this.#take());
  }

  end(): void {
    if (this.#finished || this.#closed) return;
    this.#finished = true;
    this.#push(undefined);
  }

  destroy(): void {
    if (this.#closed) return;
    this.#close(undefined);
    this.reset();
  }

  /** Sends a reset to the peer, unless the link is partitioned. */
  reset(): void {
    const { links, scheduler } = this.#net;
    const peer = this.#peer;
    scheduler.after(links.delayMs(this.#self.id, peer.#self.id), () => {
      if (!links.reaches(this.#self.id, peer.#self.id)) return;
      peer.#later(() => peer.#close(new NetworkError('connection to', peer.peerAddress, 'ECONNRESET')));
    });
  }

  // ---- transmission

  #push(bytes: Uint8Array | undefined): void {
    const { links, scheduler } = this.#net;
    const arrivesMs = scheduler.nowMs + links.delayMs(this.#self.id, this.#peer.#self.id);
    this.#inFlightBytes += bytes?.length ?? 0;
    this.#wire.push({ bytes, arrivesMs });
    this.#pump();
  }

  /** Delivers one segment at a time, so a late segment delays those after it. */
  #pump(): void {
    const [next] = this.#wire;
    if (this.#underWay || next === undefined) return;
    this.#underWay = true;
    const { scheduler } = this.#net;
    scheduler.after(next.arrivesMs - scheduler.nowMs, () => this.#arrive());
  }

  #arrive(): void {
    const { links, scheduler } = this.#net;
    const peer = this.#peer;
    this.#underWay = false;
    if (this.#closed && !this.#finished) return;
    const deaf = !peer.#self.process.alive && this.#peerFellSilent;
    if (deaf || !links.reaches(this.#self.id, peer.#self.id)) {
      this.#stuckSinceMs ??= scheduler.nowMs;
      if (scheduler.nowMs - this.#stuckSinceMs > GIVE_UP_MS) {
        this.#later(() => this.#close(new NetworkError('connection to', this.peerAddress, 'ETIMEDOUT')));
        return;
      }
      this.#underWay = true;
      scheduler.after(RETRANSMIT_MS, () => this.#arrive());
      return;
    }
    this.#stuckSinceMs = undefined;
    const segment = this.#wire.shift();
    if (segment === undefined) return;
    if (!peer.#self.process.alive || peer.#closed) {
      peer.reset();
      return;
    }
    peer.#later(() => {
      peer.#inbox.push(segment.bytes);
      peer.#take();
    });
    this.#pump();
  }

  /** Delivers the received segments to the owner. */
  #take(): void {
    while (this.#inbox.length > 0 && !this.#paused && !this.#closed && this.#events !== undefined) {
      const bytes = this.#inbox.shift();
      if (bytes === undefined) {
        this.#takeEnd(this.#events);
        continue;
      }
      this.#peer.#taken(bytes.length);
      if (bytes.length > 0) this.#events.data(bytes);
    }
  }

  #takeEnd(events: SocketEvents): void {
    this.#ended = true;
    if (events.ended === undefined) this.end();
    else events.ended();
    this.#closeIfOver();
    this.#peer.#closeIfOver();
  }

  /** Closes the socket once both directions have ended. */
  #closeIfOver(): void {
    if (this.#ended && this.#peer.#ended) this.#later(() => this.#close(undefined));
  }

  #taken(bytes: number): void {
    const full = this.bufferedBytes > 0;
    this.#inFlightBytes -= bytes;
    if (full && this.bufferedBytes === 0) this.#later(() => this.#notifyDrained());
  }

  #notifyDrained(): void {
    if (!this.#closed && this.bufferedBytes === 0) this.#events?.drained?.();
  }

  #close(error: Error | undefined): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#net.forget(this.#self.process, this);
    this.#later(() => this.#events?.closed(error));
  }
}

/**
 * The socket port over net.Socket or tls.TLSSocket. HOT: one `data` call per read event, one system call per
 * `write`. The stream is opened half-closable: without a handler for `ended`, our direction is closed with the peer's.
 */
import { isIPv6, type Socket as NetSocket, SocketAddress } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { assert } from '@tessera/base';
import { errnoOf, NetworkError } from '../faults.ts';
import type { ConnectionRole, PeerNames, Socket, SocketEvents } from '../network.ts';
import type { ConnectionSlot } from './connection-limit.ts';
import { isTlsSocket } from './lazy-tls.ts';
import { received } from './memory.ts';
import { plainBytes } from './plain-bytes.ts';
import { realMonotonicMs, realTimers } from './real-timers.ts';
import { descriptorOf, withDirectReads, writeNow } from './socket-handle.ts';

/** A chunk of this size, which is that of a TLS record, is probably followed by more. */
const BURST_BYTES = 16 * 1024;
/** A connection is read for this long in one iteration of the event loop. */
const BURST_MS = 1;

export function joinAddress(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the names in the peer's verified certificate. The socket must not be destroyed yet. */
export function peerNames(socket: NetSocket): PeerNames {
  if (!isTlsSocket(socket) || !socket.authorized) return { peerCommonName: undefined };
  // The result is null on a closed socket, despite the declared type.
  const certificate = socket.getPeerCertificate() as ReturnType<TLSSocket['getPeerCertificate']> | null;
  const name: string | string[] | undefined = certificate?.subject?.CN;
  // Node writes a value that contains special characters as a JSON string, in which commas are escaped.
  const peerAltNames = (certificate?.subjectaltname?.split(', ') ?? []).flatMap((entry): string[] => {
    const [, value] = /^(?:DNS|IP Address|URI|email):(.*)$/s.exec(entry) ?? [];
    if (value === undefined) return [];
    if (!entry.startsWith('IP')) return [value.startsWith('"') ? JSON.parse(value) : value];
    // OpenSSL writes IPv6 addresses in full, whereas people write the short form of RFC 5952.
    return isIPv6(value) ? [new SocketAddress({ address: value, family: 'ipv6' }).address] : [value];
  });
  return { peerCommonName: Array.isArray(name) ? name[0] : name, peerAltNames };
}

export class NodeSocket implements Socket {
  readonly peerAddress: string;
  readonly alpnProtocol: string | undefined;
  readonly peerCommonName: string | undefined;
  readonly peerAltNames: readonly string[] | undefined;
  readonly #socket: NetSocket;
  readonly #slot: ConnectionSlot | undefined;
  #events: SocketEvents | undefined;
  #error: Error | undefined;
  #closed = false;
  /** If undefined, all writes go through the stream. */
  readonly #descriptor: number | undefined;
  /** Chunks that were read but not delivered yet. Reading stops while there are any. */
  readonly #held: Uint8Array[] = [];
  #paused = true;
  #burstEndMs: number | undefined;

  /** Takes ownership of `given`, which must be connected and paused. */
  constructor(given: NetSocket, slot?: ConnectionSlot) {
    this.peerAddress = joinAddress(given.remoteAddress ?? '', given.remotePort ?? 0);
    this.alpnProtocol = (isTlsSocket(given) && given.alpnProtocol) || undefined;
    const names = peerNames(given);
    this.peerCommonName = names.peerCommonName;
    this.peerAltNames = names.peerAltNames;
    const socket = withDirectReads(given, (chunk) => this.#read(chunk)) ?? given;
    this.#socket = socket;
    this.#slot = slot;
    slot?.follow(socket);
    this.#descriptor = descriptorOf(socket);
    socket.on('error', (error) => {
      this.#error ??= new NetworkError('connection to', this.peerAddress, errnoOf(error, 'EIO'), error);
    });
    socket.on('close', () => {
      this.#closed = true;
      this.#events?.closed(this.#error);
    });
  }

  get attached(): boolean {
    return this.#events !== undefined;
  }

  get bufferedBytes(): number {
    return this.#socket.writableLength;
  }

  attach(events: SocketEvents): void {
    assert(this.#events === undefined, 'a socket is attached once');
    this.#events = events;
    if (this.#closed) {
      realTimers.setImmediate(() => events.closed(this.#error));
      return;
    }
    const socket = this.#socket;
    socket.on('data', (chunk: Buffer) => this.#read(plainBytes(chunk)));
    socket.on('end', () => {
      if (events.ended === undefined) socket.end();
      else events.ended();
    });
    this.resume();
  }

  #read(chunk: Uint8Array): void {
    if (this.#paused || this.#held.length > 0) {
      this.#held.push(chunk);
      // A stream that is resumed and paused in the same tick still starts reading.
      if (this.#events !== undefined) this.#socket.pause();
      return;
    }
    this.#deliver(chunk);
    if (chunk.length >= BURST_BYTES) this.#limitBurst();
  }

  /**
   * libuv reads up to 2 MiB before it turns to the next connection. That takes 100 ms while V8 marks the heap, because each
   * new buffer then costs a marking step.
   */
  #limitBurst(): void {
    if (this.#burstEndMs === undefined) {
      this.#burstEndMs = realMonotonicMs() + BURST_MS;
      realTimers.setImmediate(() => {
        this.#burstEndMs = undefined;
        if (!this.#paused && this.#held.length === 0 && !this.#socket.destroyed) this.#socket.resume();
      });
    } else if (realMonotonicMs() >= this.#burstEndMs) this.#socket.pause();
  }

  #deliver(chunk: Uint8Array): void {
    this.#slot?.touch();
    this.#events?.data(chunk);
    received(chunk.length);
  }

  write(bytes: Uint8Array, done?: () => void): void {
    const socket = this.#socket;
    const isFree = this.#descriptor !== undefined && socket.writable && socket.writableLength === 0;
    const taken = isFree ? writeNow(this.#descriptor, bytes) : 0;
    if (taken > 0 && taken === bytes.length) {
      done?.();
      return;
    }
    socket.write(
      taken === 0 ? bytes : bytes.subarray(taken),
      done === undefined
        ? this.#written
        : () => {
            done();
            this.#written();
          },
    );
  }

  /** Shared by all writes, so that a write without `done` allocates nothing. */
  readonly #written = (): void => {
    if (this.#socket.writableLength === 0 && !this.#socket.destroyed) this.#events?.drained?.();
  };

  usedBy(role: ConnectionRole): void {
    this.#slot?.usedBy(role);
  }

  pause(): void {
    this.#paused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#paused = false;
    if (this.#held.length === 0) this.#socket.resume();
    else realTimers.setImmediate(() => this.#release());
  }

  #release(): void {
    while (!this.#paused && !this.#socket.destroyed) {
      const chunk = this.#held.shift();
      if (chunk === undefined) {
        this.#socket.resume();
        return;
      }
      this.#deliver(chunk);
    }
  }

  end(): void {
    this.#socket.end();
  }

  linger(limitMs: number): void {
    if (this.#socket.destroyed) return;
    const timer = realTimers.setTimeout(() => this.destroy(), limitMs).unref();
    this.#socket.once('close', () => realTimers.clearTimeout(timer));
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

/**
 * The messages between an attached handle and the owner of a directory. Each is one line of JSON. The first message on a
 * connection states its purpose:
 *
 *   session   lasts as long as the handle is attached; the owner sends its {@link Status} at once and then periodically
 *   stream    the remaining bytes belong to a connection to a port of the owner's in-memory network
 *   http      one HTTP request on that network, followed by its {@link HttpReply}
 *
 * The owner also accepts these messages in a session:
 *
 *   member    the handle has accepted the settings, and relies on the keys of `storeConfig` that it has set
 *   handover  the handle wants to be the owner; the owner stops its servers, and lets that handle claim the directory
 *
 * A session also carries the messages of `lease-revocations.ts` in both directions.
 *
 * A handle enters and leaves idle mode with the owner, which sends no periodic status in that mode:
 *
 *   deadline  the owner is about to become idle, and requests the time until the handle has work
 *   due       the handle's response
 */
import { fromUtf8, utf8 } from '@tessera/base';
import type { Socket, SocketEvents } from '@tessera/env';

/** An owner refuses a handle by sending it a status with another protocol version, which every release reports. */
export const PROTOCOL_VERSION = 1;
export const HEARTBEAT_MS = 250;
/** An HTTP body of 64 MiB in base64. A longer message closes the connection. */
const MESSAGE_BYTES_MAX = 96 * 1024 * 1024;
const NEWLINE = 10;

type Headers = Readonly<Record<string, string>>;

export type Revocation =
  | { readonly kind: 'revoke'; readonly id: number }
  | { readonly kind: 'revoked'; readonly id: number; readonly isComplete: boolean };

/** `changes` is the owner's count, by which the handle knows whether its cached deadlines are valid. */
export interface DeadlineRequest {
  readonly kind: 'deadline';
  readonly changes: number;
}

export type Request =
  | {
      readonly kind: 'session';
      /** It is a string because JSON has no Infinity. */
      readonly keepVersionsMs: string | undefined;
      /** Absent before `SINCE.announcedReleases`, whose predecessor needs the three flags below. */
      readonly version?: string;
      readonly knowsTerms?: true;
      readonly revokesLeases?: true;
      readonly followsIdle?: true;
    }
  | { readonly kind: 'due'; readonly inMs: string }
  | Revocation
  | { readonly kind: 'member'; readonly configuredKeys: readonly string[] }
  | { readonly kind: 'handover' }
  | { readonly kind: 'stream'; readonly port: number }
  | {
      readonly kind: 'http';
      readonly url: string;
      readonly method: string;
      readonly headers: Headers;
      readonly body: string;
    };

export interface HttpReply {
  readonly status: number;
  readonly headers: Headers;
  /** Bodies are encoded in base64. */
  readonly body: string;
}

/** What all handles of a directory have in common. A handle that takes over starts the servers with them. */
export interface Settings {
  readonly clusterId: string;
  readonly apiVersion: 1 | 2;
  readonly enableTtl: boolean;
  readonly storeConfig: Readonly<Record<string, unknown>>;
  readonly entryBytesMax: number;
  /** Where the owner serves the web console, if it does so on a fixed port. */
  readonly consoleAddress: string | undefined;
}

/** What a handle needs to know to decide whether it should replace the owner. */
export interface Terms {
  /** Whether the owner has the option `preferAttached`. */
  readonly prefersAttached: boolean;
  /** The keys of `storeConfig` on whose current values an open handle relies. */
  readonly configuredKeys: readonly string[];
  /** Whether a handle has requested the directory, so that the others should not compete for it. */
  readonly isHandingOver: boolean;
}

export interface Status {
  /** `protocol` and `version` must keep their meaning in all versions of the protocol. */
  readonly protocol: number;
  readonly version: string;
  readonly isExclusive: boolean;
  readonly isIdle?: boolean;
  /** Absent while the owner is starting or closing. */
  readonly settings: Settings | undefined;
  readonly terms: Terms;
  /** Only the release before `SINCE.announcedReleases` reads it. */
  readonly revokesLeases?: true;
}

export function send(socket: Socket, message: Request | DeadlineRequest | Status | HttpReply): void {
  const json = JSON.stringify(message, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
  socket.write(utf8(`${json}\n`));
}

/** Reads messages from a socket. Once `attach` is called, it is an ordinary socket for the bytes that follow. */
export class MessageSocket<Message> implements Socket {
  readonly peerAddress = '127.0.0.1:0';
  readonly alpnProtocol = undefined;
  readonly peerCommonName = undefined;
  readonly #socket: Socket;
  readonly #onMessage: (message: Message) => void;
  #events: SocketEvents | undefined;
  #parts: Uint8Array[] = [];
  #sizeBytes = 0;

  constructor(socket: Socket, onMessage: (message: Message) => void, onClosed: () => void) {
    this.#socket = socket;
    this.#onMessage = onMessage;
    socket.attach({
      data: (chunk) => this.#read(chunk),
      drained: () => this.#events?.drained?.(),
      ended: () => (this.#events?.ended === undefined ? socket.end() : this.#events.ended()),
      closed: (error) => {
        onClosed();
        this.#events?.closed(error);
      },
    });
  }

  #read(chunk: Uint8Array): void {
    let rest = chunk;
    while (this.#events === undefined && rest.length > 0) {
      const end = rest.indexOf(NEWLINE) + 1;
      const part = end === 0 ? rest : rest.subarray(0, end);
      rest = rest.subarray(part.length);
      this.#parts.push(part);
      this.#sizeBytes += part.length;
      if (end === 0 && this.#sizeBytes <= MESSAGE_BYTES_MAX) return;
      const message = end === 0 ? undefined : parse(Buffer.concat(this.#parts));
      this.#parts = [];
      this.#sizeBytes = 0;
      if (typeof message !== 'object' || message === null) {
        this.destroy();
        return;
      }
      this.#onMessage(message as Message);
    }
    if (rest.length > 0) this.#events?.data(rest);
  }

  get bufferedBytes(): number {
    return this.#socket.bufferedBytes;
  }

  attach(events: SocketEvents): void {
    this.#events = events;
  }

  write(bytes: Uint8Array, done?: () => void): void {
    this.#socket.write(bytes, done);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

function parse(line: Uint8Array): unknown {
  try {
    return JSON.parse(fromUtf8(line));
  } catch {
    // The peer does not speak this protocol.
    return undefined;
  }
}

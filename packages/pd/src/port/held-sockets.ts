/**
 * Accepts connections for a server that cannot respond yet, and passes them on later. A client then waits as it does
 * for a slow server. An error would end its watches, and a refused connection would increase its backoff.
 */
import type { Socket, SocketEvents } from '@tessera/env';

export class HeldSockets {
  readonly #accept: (socket: Socket) => void;
  /** The chunks that arrived before each socket was paused. Undefined after {@link release}. */
  #held: Map<Socket, { readonly chunks: Uint8Array[]; events?: SocketEvents }> | undefined = new Map();

  constructor(accept: (socket: Socket) => void) {
    this.#accept = accept;
  }

  onSocket(socket: Socket): void {
    if (this.#held === undefined) {
      this.#accept(socket);
      return;
    }
    const entry: { readonly chunks: Uint8Array[]; events?: SocketEvents } = { chunks: [] };
    this.#held.set(socket, entry);
    socket.attach({
      data: (chunk) => {
        if (entry.events !== undefined) return entry.events.data(chunk);
        entry.chunks.push(new Uint8Array(chunk));
        socket.pause();
      },
      drained: () => entry.events?.drained?.(),
      closed: (error) => {
        this.#held?.delete(socket);
        entry.events?.closed(error);
      },
    });
  }

  close(): void {
    for (const socket of [...(this.#held?.keys() ?? [])]) socket.destroy();
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const [socket, entry] of held) {
      const attach = (events: SocketEvents): void => {
        entry.events = events;
      };
      socket.resume();
      this.#accept(withAttach(socket, attach));
      for (const chunk of entry.chunks.splice(0)) entry.events?.data(chunk);
    }
  }
}

/** A socket takes its callbacks only once, so the server attaches to a stand-in. */
function withAttach(socket: Socket, attach: Socket['attach']): Socket {
  return new Proxy(socket, {
    get: (target, name) => {
      const value: unknown = name === 'attach' ? attach : Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

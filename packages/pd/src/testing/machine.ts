/**
 * The environment of one member in a multi-member test. The member can be killed at any point, or partitioned from the
 * other members. Clients stay connected during a partition.
 */
import {
  type Clock,
  type ConnectOptions,
  createTasks,
  type Env,
  type Listener,
  type Network,
  NetworkError,
  type Socket,
  type SocketEvents,
} from '@tessera/env';

export class Machine {
  /** The offset of this machine's wall clock. */
  wallOffsetMs = 0;
  #killed = false;
  #cut = false;
  readonly #sockets = new Set<Socket>();
  readonly #listeners = new Set<Listener>();

  /** Returns the environment for the member. After {@link kill}, its timers and tasks no longer run. */
  wrapEnv(env: Env): Env {
    const clock: Clock = {
      wallMs: () => env.clock.wallMs() + this.wallOffsetMs,
      monotonicMs: () => env.clock.monotonicMs(),
      setTimer: (delayMs, callback) => env.clock.setTimer(delayMs, () => this.#killed || callback()),
    };
    const tasks = createTasks(clock, (task) => env.tasks.defer(() => this.#killed || task()));
    return { ...env, clock, tasks, network: this.#network(env) };
  }

  kill(): void {
    this.#killed = true;
    for (const listener of this.#listeners) void listener.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /**
   * Starts or heals a partition. During it, bytes are dropped and connections time out. Healing closes all old sockets.
   */
  cut(isCut: boolean): void {
    this.#cut = isCut;
    if (!isCut) for (const socket of this.#sockets) socket.destroy();
  }

  #network({ network, clock }: Env): Network {
    return {
      listen: async (options) => {
        const { onSocket } = options;
        const isForMembers = options.onHttpRequest === undefined;
        const listener = await network.listen({
          ...options,
          ...(onSocket === undefined ? {} : { onSocket: (socket) => onSocket(this.#watched(socket, isForMembers)) }),
        });
        this.#listeners.add(listener);
        return listener;
      },
      connect: async (options: ConnectOptions) => {
        if (this.#cut) {
          await new Promise<void>((resolve) => clock.setTimer(options.timeoutMs ?? 10_000, resolve));
          throw new NetworkError('connect to', `${options.host}:${options.port}`, 'ETIMEDOUT');
        }
        return this.#watched(await network.connect(options), true);
      },
      request: async (url, init) => {
        if (this.#cut) throw new NetworkError('request', url, 'ETIMEDOUT');
        return await network.request(url, init);
      },
    };
  }

  #watched(socket: Socket, canBeCut: boolean): Socket {
    this.#sockets.add(socket);
    const isCut = (): boolean => this.#cut && canBeCut;
    const attach = (events: SocketEvents): void => {
      socket.attach({
        data: (chunk) => isCut() || events.data(chunk),
        drained: () => events.drained?.(),
        ...(events.ended === undefined ? {} : { ended: () => events.ended?.() }),
        closed: (error) => {
          this.#sockets.delete(socket);
          if (!this.#killed) events.closed(error);
        },
      });
    };
    return {
      peerAddress: socket.peerAddress,
      alpnProtocol: socket.alpnProtocol,
      peerCommonName: socket.peerCommonName,
      get bufferedBytes(): number {
        return socket.bufferedBytes;
      },
      attach,
      write: (bytes, done) => (isCut() ? done?.() : socket.write(bytes, done)),
      pause: () => socket.pause(),
      resume: () => socket.resume(),
      end: () => socket.end(),
      destroy: () => socket.destroy(),
    };
  }
}

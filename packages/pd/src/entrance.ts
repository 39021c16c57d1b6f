/** Opens the client port of a member, and decides what happens to calls that arrive before the member serves. */
import { type MethodEntry, Status } from '@tessera/grpc';
import type { Leadership } from './leadership.ts';
import { type ClientPort, type ClientPortOptions, openClientPort } from './port/client-port.ts';

const STARTING: MethodEntry = {
  kind: 'unary',
  handler: (call) => call.finish(Status.UNAVAILABLE, 'server not started'),
};

export class Entrance {
  /** Routes the calls once it is set. */
  leadership: Leadership | undefined;
  /** The port of TiKV's PD, if this member has taken it. */
  takenPort: ClientPort | undefined;
  readonly #options: ClientPortOptions;
  #held: PromiseWithResolvers<void> | undefined;

  constructor(options: Omit<ClientPortOptions, 'route' | 'http'>) {
    this.#options = {
      ...options,
      route: (path) => {
        if (this.#held !== undefined) return undefined;
        return this.leadership === undefined ? STARTING : this.leadership.route(path);
      },
      http: (request) => {
        options.env.clock.idle?.changed();
        return this.leadership?.http(request) ?? { status: 503, body: 'starting' };
      },
    };
  }

  /** Takes the port of TiKV's PD, and holds calls until {@link releaseCalls}. An error would end the watches of clients. */
  async takePort(): Promise<void> {
    this.#held ??= Promise.withResolvers();
    this.takenPort ??= await openClientPort(this.#options);
    this.takenPort.server.loadMethods = async () => await this.#held?.promise;
  }

  async open(): Promise<ClientPort> {
    return this.takenPort ?? (await openClientPort(this.#options));
  }

  releaseCalls(): void {
    this.#held?.resolve();
    this.#held = undefined;
  }
}

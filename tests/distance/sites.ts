/**
 * Sites with a fixed delay between them, and a distant bucket, in virtual time. Computing takes no virtual time, so the
 * duration of some work divided by the round-trip time is its number of consecutive round trips. Background traffic does
 * not change that number, but a pause of the work itself counts. Bandwidth is unlimited, and TCP handshakes are free.
 *
 *   await Sites.run(async (sites) => {
 *     await using cluster = await InProcessCluster.start({ env: sites.envAt('cluster') });
 *     await using client = await connect({ pdEndpoints: [cluster.pdUrl], env: sites.envAt('application') });
 *     const counts = await sites.measure(() => client.raw.get('key'));
 *   });
 *
 * All sites share one disk and one range of ports, so a standby needs its own directory and addresses. Every local backup
 * storage behaves like a bucket: each of its methods is one request, and takes one round trip from any site.
 */
import { mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { copyBytes, isBytes } from '@tessera/base';
import { type Network, type Socket, sleep } from '@tessera/env';
import { createMemoryEnv, type MemoryEnv } from '@tessera/env/memory';
import { type ExternalStorage, openStorage, storageOf } from '@tessera/external-storage';

export interface Counts {
  readonly roundTrips: number;
  readonly bucketRequests: number;
  /** The bytes between the sites, and to and from the bucket. */
  readonly bytes: number;
}

const RUN_MS_MAX = 3_600_000;

export class Sites {
  /** The current round-trip time. It is 0 outside {@link measure}, unless a test sets it. */
  rttMs = 0;
  readonly #env: MemoryEnv;
  readonly #siteOfPort = new Map<number, string>();
  /** The connections that have not been accepted yet, oldest first. */
  readonly #connecting = new Set<{ readonly port: number; readonly site: string }>();
  #bytes = 0;
  #bucketRequests = 0;

  private constructor(seed: number) {
    this.#env = createMemoryEnv({ seed });
  }

  /** Runs `work`, and advances the clock only while nothing else can run. */
  static async run<T>(work: (sites: Sites) => Promise<T>, seed = 1): Promise<T> {
    const sites = new Sites(seed);
    using _ = sites.#delayBuckets();
    const { clock } = sites.#env;
    let isDone = false;
    const result = work(sites).finally(() => (isDone = true));
    result.catch(() => {});
    for (await setImmediate(); !isDone; await setImmediate()) {
      if (clock.monotonicMs() > RUN_MS_MAX) throw new Error('the work did not finish in one virtual hour');
      // A dynamic import reads files in real time.
      if (!process.getActiveResourcesInfo().some((name) => /^(FS|Close)Req/.test(name))) clock.advanceToNextTimer();
    }
    return await result;
  }

  /** Returns what `work` costs. A long `rttMs` makes its pauses count less, and a short one avoids periodic work. */
  async measure(work: () => Promise<unknown>, rttMs = 50): Promise<Counts> {
    const { clock } = this.#env;
    await setImmediate();
    const [startMs, bytes, requests, before] = [clock.monotonicMs(), this.#bytes, this.#bucketRequests, this.rttMs];
    this.rttMs = rttMs;
    await work().finally(() => (this.rttMs = before));
    return {
      roundTrips: Math.round((clock.monotonicMs() - startMs) / rttMs),
      bucketRequests: this.#bucketRequests - requests,
      bytes: this.#bytes - bytes,
    };
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.#env.clock, durationMs);
  }

  /** Returns the environment of a server or client at `site`. */
  envAt(site: string): MemoryEnv {
    const { network } = this.#env;
    const isFar = (port: number): boolean => this.#siteOfPort.get(port) !== site;
    const listen: Network['listen'] = async (options) => {
      const onSocket = (socket: Socket): void => {
        const caller = [...this.#connecting].find(({ port }) => port === listener.port);
        if (caller !== undefined) this.#connecting.delete(caller);
        options.onSocket?.(caller?.site === site ? socket : this.#delayed(socket));
      };
      const listener = await network.listen({ ...options, ...(options.onSocket && { onSocket }) });
      this.#siteOfPort.set(listener.port, site);
      return listener;
    };
    const connect: Network['connect'] = async (options) => {
      const caller = { port: options.port, site };
      this.#connecting.add(caller);
      const socket = await network.connect(options).finally(() => this.#connecting.delete(caller));
      return isFar(options.port) ? this.#delayed(socket) : socket;
    };
    const request: Network['request'] = async (url, init) => {
      if (!isFar(Number(new URL(url).port))) return await network.request(url, init);
      await this.#travel(init?.body?.length ?? 0);
      const response = await network.request(url, init);
      await this.#travel(response.body.length);
      return response;
    };
    return { ...this.#env, network: Object.assign(Object.create(network), { listen, connect, request }) };
  }

  async #travel(bytes: number): Promise<void> {
    this.#bytes += bytes;
    if (this.rttMs > 0) await this.sleep(this.rttMs / 2);
  }

  /** Delays what `socket` sends, and keeps its order when the delay changes. */
  #delayed(socket: Socket): Socket {
    const { clock, tasks } = this.#env;
    const [write, end] = [socket.write.bind(socket), socket.end.bind(socket)];
    const inFlight: (() => void)[] = [];
    const send = (deliver: () => void): void => {
      inFlight.push(deliver);
      const arrive = (): void => {
        for (const one of inFlight.splice(0, inFlight.indexOf(deliver) + 1)) one();
      };
      if (this.rttMs > 0) clock.setTimer(this.rttMs / 2, arrive);
      else arrive();
    };
    socket.write = (bytes, done) => {
      const copy = copyBytes(bytes);
      this.#bytes += copy.length;
      send(() => write(copy));
      if (done !== undefined) tasks.defer(done);
    };
    socket.end = () => send(() => end());
    return socket;
  }

  /** Servers open their storage themselves, so the delay is added to its class. */
  #delayBuckets(): Disposable {
    const local: ExternalStorage = Object.getPrototypeOf(openStorage(this.#env, storageOf('/bucket')));
    const undo = new DisposableStack();
    const remote = mock.getter(local, 'remote', () => undefined);
    undo.defer(() => remote.mock.restore());
    const request = async (body: unknown, send: () => Promise<unknown>): Promise<unknown> => {
      this.#bucketRequests++;
      await this.#travel(sizeOf(body));
      const response = send();
      await this.#travel(await response.then(sizeOf, () => 0));
      return await response;
    };
    for (const name of ['write', 'read', 'exists', 'list', 'remove'] as const) {
      const method = local[name];
      undo.defer(() => Reflect.set(local, name, method));
      Reflect.set(local, name, function (this: ExternalStorage, ...args: unknown[]) {
        return request(args[1], () => Reflect.apply(method, this, args));
      });
    }
    return undo;
  }
}

function sizeOf(body: unknown): number {
  return [body].flat().reduce((sum: number, part) => sum + (isBytes(part) ? part.length : 0), 0);
}

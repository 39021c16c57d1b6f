/** Three in-memory members that have separate disks and share a network and a clock. */
import { type Logger, Prng, silentLogger } from '@tessera/base';
import type { Env } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk, MemoryNetwork, microtasks } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { type CallOptions, GrpcClient } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as pdpb from '@tessera/proto/pdpb';
import { defaultPdConfig } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import type { Pd } from '../pd-api.ts';
import { createPd } from './create-pd.ts';
import { useInstantScrypt } from './instant-scrypt.ts';
import { Machine } from './machine.ts';

/** The tasks of the real event loop. All in-memory work completes between two of them. */
const { tasks } = createNodeEnv({ log: silentLogger });
const STEP_MS = 20;
/** The event-loop iterations per step: enough for message round trips, disk writes and their consequences. */
const ITERATIONS = 12;

export class Trio {
  readonly clock = new ManualClock();
  readonly network = new MemoryNetwork(microtasks);
  readonly disks: MemoryDisk[] = [];
  readonly running = new Map<number, Pd>();
  readonly machines = new Map<number, Machine>();
  readonly clients = new Map<number, GrpcClient>();
  readonly #log: Logger;

  constructor(log: Logger = silentLogger) {
    this.#log = log;
    useInstantScrypt();
  }

  static names = ['pd1', 'pd2', 'pd3', 'pd4'];

  env(i: number): Env {
    const machine = new Machine();
    this.machines.set(i, machine);
    this.disks[i] ??= new MemoryDisk({ clock: this.clock });
    const log = this.#log.child({ member: Trio.names[i] ?? '' });
    const env = createMemoryEnv({
      clock: this.clock,
      network: this.network,
      disk: this.disks[i],
      random: new Prng(i + 1),
      log,
    });
    return machine.wrapEnv(env);
  }

  config(i: number, changes: Partial<PdConfig> = {}): PdConfig {
    return defaultPdConfig({
      name: Trio.names[i] ?? '',
      'data-dir': 'pd',
      'client-urls': `http://127.0.0.1:${2379 + 10 * i}`,
      'peer-urls': `http://127.0.0.1:${2380 + 10 * i}`,
      'initial-cluster': [0, 1, 2].map((j) => `${Trio.names[j]}=http://127.0.0.1:${2380 + 10 * j}`).join(','),
      ...changes,
    });
  }

  /** Advances the clock while the members run. */
  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += STEP_MS) {
      this.clock.advance(STEP_MS);
      for (let iteration = 0; iteration < ITERATIONS; iteration++)
        await new Promise<void>((resolve) => tasks.defer(resolve));
    }
  }

  /** Advances the clock until `promise` settles. */
  async during<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    let settled = false;
    const end = promise.finally(() => {
      settled = true;
    });
    end.catch(() => undefined);
    for (let passedMs = 0; !settled; passedMs += STEP_MS) {
      if (passedMs > limitMs) throw new Error(`not done after ${limitMs} ms`);
      await this.pass(STEP_MS);
    }
    return await end;
  }

  async start(members: readonly number[] = [0, 1, 2], changes: Partial<PdConfig> = {}): Promise<void> {
    const starting = members.map(async (i) => {
      this.running.set(i, await createPd(this.env(i), this.config(i, changes)));
    });
    await this.during(Promise.all(starting));
  }

  async stop(i: number): Promise<void> {
    const pd = this.running.get(i);
    this.running.delete(i);
    if (pd !== undefined) await this.during(pd.close());
  }

  /** Returns a client of member `i` that reconnects automatically. */
  client(i: number): GrpcClient {
    const known = this.clients.get(i);
    if (known !== undefined) return known;
    const { clock, network } = this;
    const address = { host: '127.0.0.1', port: 2379 + 10 * i, keepaliveMs: 0, backoffMinMs: 1, backoffMaxMs: 20 };
    const client = new GrpcClient({ clock, network, tasks: microtasks, log: this.#log, ...address });
    this.clients.set(i, client);
    return client;
  }

  /** Returns the index of the leader according to member `i`. */
  async leader(i: number): Promise<number> {
    const { leader } = await this.during(this.client(i).unary(pdpb.PD.GetMembers, {}));
    return Trio.names.indexOf(leader?.name ?? '');
  }

  /** Makes a unary call to member `i`, with the cluster ID in its header. */
  call<Q, QI extends { header?: unknown }, R, RI>(
    i: number,
    method: Method<Q, QI, R, RI>,
    request: Omit<QI, 'header'>,
    options: CallOptions = {},
  ): Promise<R> {
    const clusterId = [...this.running.values()][0]?.clusterId ?? 0n;
    return this.during(this.client(i).unary(method, { header: { clusterId }, ...request } as unknown as QI, options));
  }

  /** Gets a timestamp from member `i`. */
  async timestamp(i: number): Promise<bigint> {
    const { timestamp } = await this.call(i, pdpb.PD.GetMinTS, {});
    return (BigInt(timestamp?.physical ?? 0) << 18n) + BigInt(timestamp?.logical ?? 0);
  }

  async http(i: number, path: string, method = 'GET', body?: unknown): Promise<{ status: number; json: unknown }> {
    const init = body === undefined ? { method } : { method, body: JSON.stringify(body) };
    const url = `http://127.0.0.1:${2379 + 10 * i}${path.startsWith('/dashboard/') ? '' : '/pd/api/v1'}${path}`;
    const response = await this.during(this.network.request(url, init));
    const text = Buffer.from(response.body).toString();
    return { status: response.status, json: text === '' ? undefined : JSON.parse(text) };
  }

  /** Simulates a power loss: the other members are not notified, and only synced data survives. */
  kill(i: number): void {
    this.machines.get(i)?.kill();
    this.disks[i] = (this.disks[i] as MemoryDisk).afterCrash();
    this.running.delete(i);
  }

  async close(): Promise<void> {
    for (const client of this.clients.values()) client.close();
    for (const i of [...this.running.keys()]) await this.stop(i);
  }
}

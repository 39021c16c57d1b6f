/**
 * Machines for PD members and stores, with an application that checks the guarantees which no procedure for members may
 * break: timestamps only grow, whichever member issues them, and a new client reads the last acknowledged write.
 */
import { describeError, fromUtf8, must, Prng, TesseraError } from '@tessera/base';
import { type ClientEnv, connect } from '@tessera/client';
import { composeTimestamp } from '@tessera/codec/timestamp';
import { sleep } from '@tessera/env';
import type { PdConfig } from '@tessera/pd';
import { PD } from '@tessera/proto/pdpb';
import { CheckFailure } from '../checks/check-failure.ts';
import {
  type NodeOptions,
  ProductPd,
  ProductStore,
  pdEndpoints,
  pdMachines,
  StoreRegistry,
} from '../clusters/product-nodes.ts';
import { ClientMachine } from '../copy/two-clusters.ts';
import { Links } from '../world/links.ts';
import { Scheduler } from '../world/scheduler.ts';
import { MachineClock } from '../world/sim-clock.ts';
import { SimDisk } from '../world/sim-disk.ts';
import { SimInternet } from '../world/sim-internet.ts';
import { hostOf } from '../world/sim-socket.ts';
import { MemberClients } from './member-clients.ts';

const MACHINES = 7;
const APPLICATION_ID = 200;
const CALL_MS = 4000;

/** A machine for a member. A `former` one has the disk and the options of a member that was removed or given up. */
export interface Slot {
  readonly pd: ProductPd;
  role: 'empty' | 'member' | 'former';
  /** The options with which a supervisor starts it. */
  options: Partial<PdConfig>;
}

export class MemberSite {
  readonly scheduler = new Scheduler();
  readonly prng: Prng;
  readonly slots: readonly Slot[];
  readonly stores: readonly ProductStore[];
  readonly env: ClientEnv;
  readonly members: MemberClients;
  readonly trace: string[] = [];
  clusterId = 0n;
  /** The number of acknowledged increments, and the highest timestamp that anything has received. */
  counter = 0;
  #newestTs = 0n;
  isApplicationPaused = false;
  readonly #links: Links;
  readonly #internet: SimInternet;
  readonly #registry = new StoreRegistry();
  #failure: { readonly error: unknown } | undefined;

  constructor(seed: number) {
    const prng = new Prng(seed);
    this.prng = prng;
    this.#links = new Links(this.scheduler, new Prng(prng.u32()), prng.pick([1, 1, 10]), 0);
    this.#internet = new SimInternet(this.scheduler, this.#links, new Prng(prng.u32()));
    const count = prng.pick([1, 1, 3]);
    const sizes = { memtableBytes: 2 ** 20, segmentBytes: 2 ** 20, raftstore: {} };
    this.stores = Array.from({ length: count }, (_, i) => {
      const options = { ...this.#nodeOptions(1 + i, 0), pds: pdEndpoints(MACHINES) };
      return new ProductStore(options, { 'raftstore.pd-store-heartbeat-tick-interval': 2000 }, sizes, {});
    });
    this.slots = pdMachines(MACHINES).map((id) => {
      const options = {
        ...this.#nodeOptions(id, prng.pick([0, 0, 0, 2000])),
        failed: (_: unknown, error: unknown) => this.#exited(slot, error),
      };
      const config = { name: `pd${id}`, 'peer-urls': `http://${hostOf(id)}:2380`, 'replication.max-replicas': count };
      const slot: Slot = { pd: new ProductPd(options, config), role: 'empty', options: {} };
      return slot;
    });
    this.env = new ClientMachine(this.#nodeOptions(APPLICATION_ID, 0)).start();
    this.members = new MemberClients(this.env, pdMachines(MACHINES).map(hostOf));
  }

  #nodeOptions(id: number, clockAheadMs: number): NodeOptions {
    return {
      id,
      scheduler: this.scheduler,
      prng: new Prng(this.prng.u32()),
      diskSpeed: { latencyMs: this.prng.pick([0.5, 5]), hiccup: 0 },
      clock: new MachineClock(this.scheduler, 1, clockAheadMs),
      internet: this.#internet,
      failed: (_, error) => this.fail(error),
    };
  }

  with(role: Slot['role']): Slot[] {
    return this.slots.filter((slot) => slot.role === role);
  }

  note(text: string): void {
    this.trace.push(`${(this.scheduler.nowMs / 1000).toFixed(3)} ${text}`);
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  /** Starts a member unless it is running. `once` are options for this start only. */
  launch(slot: Slot, once: Partial<PdConfig> = {}): void {
    if (!slot.pd.down) return;
    this.note(`${slot.role} ${slot.pd.id} starts with ${Object.keys({ ...slot.options, ...once })}`);
    slot.pd.start({ ...slot.options, ...once }).catch((error: unknown) => this.#exited(slot, error));
  }

  #exited(slot: Slot, error: unknown): void {
    this.note(`${slot.role} ${slot.pd.id} exits: ${describeError(error).slice(0, 160)}`);
    slot.pd.kill();
    const isRejected = error instanceof TesseraError && /ErrSuperseded|ErrRemoved/.test(error.code);
    if (slot.role === 'member' || !isRejected) this.fail(error);
  }

  wipe(slot: Slot, options: Partial<PdConfig>): void {
    slot.pd.putBack(new SimDisk());
    Object.assign(slot, { role: 'member', options });
  }

  /** Resolves when the stores that were down serve. */
  launchStores(): Promise<unknown> {
    return Promise.all(this.stores.filter((store) => store.down).map((store) => store.start(this.#registry)));
  }

  async startStores(): Promise<void> {
    await this.wait('the start of the stores', this.launchStores());
  }

  /** Cuts the machines off from all other servers, until {@link heal}. The application may still reach both sides. */
  isolate(slots: readonly Slot[], fromApplication: boolean): void {
    const inside = slots.map(({ pd }) => pd.id);
    const outside = [...pdMachines(MACHINES), ...this.stores.map(({ id }) => id)];
    if (fromApplication) outside.push(APPLICATION_ID);
    for (const one of inside) {
      for (const other of outside.filter((id) => !inside.includes(id))) {
        this.#links.cut(one, other, Number.POSITIVE_INFINITY);
        this.#links.cut(other, one, Number.POSITIVE_INFINITY);
      }
    }
  }

  heal(): void {
    this.#links.heal();
  }

  /** Moves PD's timestamps past all that were issued. `pd-recover` cannot know them, so that is the operator's task. */
  async resetTimestamps(clientUrl: string): Promise<void> {
    const body = JSON.stringify({ tso: `${this.#newestTs + composeTimestamp(30_000, 0)}`, 'force-use-larger': true });
    await this.wait(
      'the reset',
      this.env.network.request(`${clientUrl}/pd/api/v1/admin/reset-ts`, { method: 'POST', body }),
    );
  }

  startApplication(): void {
    const repeat = async (pauseMsMax: number, step: () => Promise<void>): Promise<void> => {
      for (;;) {
        if (!this.isApplicationPaused)
          await step().catch((error: unknown) => error instanceof TesseraError || this.fail(error));
        await sleep(this.env.clock, this.prng.int(1, pauseMsMax));
      }
    };
    void repeat(1500, () => this.#increment());
    for (const i of this.slots.keys()) void repeat(300, () => this.#askForTimestamp(i));
  }

  /** Each increment has a new client, which has seen nothing that would make it reject a member. */
  async #increment(): Promise<void> {
    const all = pdEndpoints(MACHINES);
    const former = all.filter((_, i) => this.slots[i]?.role === 'former');
    const usesFormer = former.length > 0 && this.prng.chance(0.3);
    const client = await connect({ pdEndpoints: usesFormer ? former : all, env: this.env, timeoutMs: CALL_MS });
    try {
      this.clusterId = client.pd.clusterId;
      const [counter, newestTs] = [this.counter, this.#newestTs];
      const ts = await client.pd.getTimestamp({ timeoutMs: CALL_MS });
      this.#checkTimestamp('a new client', ts, newestTs);
      const read = Number(fromUtf8((await (await client.snapshot(ts)).get('counter')) ?? new Uint8Array(0)));
      if (read < counter) this.fail(new CheckFailure('stale read', `a new client reads ${read} after ${counter}`));
      await client.transaction((txn) => txn.put('counter', `${read + 1}`));
      this.counter = read + 1;
    } finally {
      await client.close();
    }
  }

  /** TiKV's clients compare no generations. */
  async #askForTimestamp(i: number): Promise<void> {
    const { pd, role } = must(this.slots[i], 'the index is in range');
    if (pd.down || this.clusterId === 0n) return;
    const newestTs = this.#newestTs;
    const response = await this.members.askStream(i, PD.Tso, { header: { clusterId: this.clusterId }, count: 1 });
    const { physical = 0, logical = 0 } = response?.timestamp ?? {};
    if (physical > 0)
      this.#checkTimestamp(`a client of ${role} ${pd.id}`, composeTimestamp(physical, logical), newestTs);
  }

  #checkTimestamp(receiver: string, ts: bigint, earlierTs: bigint): void {
    if (ts <= earlierTs) this.fail(new CheckFailure('timestamps', `${receiver} receives ${ts} after ${earlierTs}`));
    if (ts > this.#newestTs) this.#newestTs = ts;
  }

  /** Advances virtual time by `forMs`, or until `done` is true. Returns `done`. */
  async pass(forMs: number, done: () => boolean = () => false): Promise<boolean> {
    this.scheduler.after(0, () => undefined);
    await this.scheduler.run(this.scheduler.nowMs + forMs, () => this.#failure !== undefined || done());
    if (this.#failure !== undefined) throw this.#failure.error;
    return done();
  }

  async until(what: string, done: () => boolean): Promise<void> {
    if (!(await this.pass(90_000, done))) throw new CheckFailure('liveness', `${what} did not finish within 90 s`);
  }

  async wait<T>(what: string, promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await this.until(what, () => isSettled);
    return await promise;
  }
}

/** PD and three stores with `security.users` enabled, on virtual time and without faults. */

import type { Grant } from '@tessera/access';
import { USER_HEADER } from '@tessera/access/cluster';
import { must, Prng, silentLogger, utf8 } from '@tessera/base';
import { type Client, type ClientEnv, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { countedTasks } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { KV } from '@tessera/proto/etcdserverpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { PD } from '@tessera/proto/pdpb';
// Stores import this module on demand. Loading a file takes real time, which would let virtual time run ahead.
import '@tessera/store/txn-screen';
import { CLUSTER_TOKEN, putUsers, SECURITY, tokenOf, writeSecrets } from '../clusters/features.ts';
import {
  type NodeOptions,
  PD_ID,
  PD_PORT,
  ProductPd,
  ProductStore,
  pdEndpoints,
  StoreRegistry,
} from '../clusters/product-nodes.ts';
import { Links } from '../world/links.ts';
import { Scheduler } from '../world/scheduler.ts';
import { MachineClock, SimClock } from '../world/sim-clock.ts';
import { SimInternet } from '../world/sim-internet.ts';
import { SimProcess } from '../world/sim-process.ts';
import { hostOf } from '../world/sim-socket.ts';

const CLIENT_ID = 200;
const WAIT_MS = 120_000;

export class SecuredCluster {
  readonly scheduler = new Scheduler();
  readonly prng: Prng;
  readonly env: ClientEnv;
  readonly #process = new SimProcess(this.scheduler);
  readonly #pd: ProductPd;
  readonly #stores: ProductStore[];
  readonly #channels = new Map<string, GrpcClient>();
  readonly #addresses = new Map<number, string>();
  #client: Client | undefined;
  #failure: unknown;

  constructor(seed: number) {
    const { scheduler } = this;
    const prng = new Prng(seed);
    this.prng = prng;
    const internet = new SimInternet(scheduler, new Links(scheduler, new Prng(prng.u32()), 1, 0), new Prng(prng.u32()));
    const node = (id: number): NodeOptions => ({
      id,
      scheduler,
      prng: new Prng(prng.u32()),
      diskSpeed: { latencyMs: 0.5, hiccup: 0 },
      clock: new MachineClock(scheduler, 1, 0),
      internet,
      failed: (_, error) => {
        this.#failure ??= error;
      },
    });
    this.#pd = new ProductPd(node(PD_ID), SECURITY);
    const sizes = { memtableBytes: 2 ** 20, segmentBytes: 2 ** 20, raftstore: {} };
    this.#stores = [1, 2, 3].map((id) => new ProductStore(node(id), SECURITY, sizes, {}));
    this.env = {
      clock: new SimClock(new MachineClock(scheduler, 1, 0), this.#process),
      tasks: countedTasks((task) => this.#process.after(0, 'task', task)),
      network: internet.networkOf(CLIENT_ID, this.#process),
      random: prng,
      log: silentLogger,
    };
  }

  /** Starts the servers, creates the users, and splits the regions at `boundaries`. */
  async start(users: Readonly<Record<string, readonly Grant[]>>, boundaries: readonly string[]): Promise<void> {
    for (const { disk } of [this.#pd, ...this.#stores]) await writeSecrets(disk);
    await this.#pd.start();
    await this.pdChannel().unary(KV.Put, putUsers(users));
    const registry = new StoreRegistry();
    for (const store of this.#stores) await store.start(registry);
    this.#client = await connect({ pdEndpoints: pdEndpoints(), env: this.env, token: CLUSTER_TOKEN });
    const { pd } = this.#client;
    for (const { id, address } of await pd.getAllStores()) this.#addresses.set(id, address);
    while (((await pd.getRegion(utf8('')))?.region.peers.length ?? 0) < 3) await this.sleep(500);
    await this.sleep(2000);
    await pd.call(PD.SplitRegions, { splitKeys: boundaries.map((key) => encodeBytes(utf8(key))), retryLimit: 5 });
    // Leaders on different stores make the stores verify outcomes over the network.
    const storeIds = [...this.#addresses.keys()];
    for (const [i, key] of boundaries.entries()) {
      const { regionId } = await this.contextOf(utf8(key));
      const body = JSON.stringify({ name: 'transfer-leader', region_id: regionId, to_store_id: storeIds[i % 3] });
      const headers = { authorization: `Bearer ${CLUSTER_TOKEN}` };
      await this.env.network.request(`http://${pdEndpoints()[0]}/pd/api/v1/operators`, {
        method: 'POST',
        body,
        headers,
      });
    }
    await this.sleep(3000);
  }

  /** A client with all rights. */
  get client(): Client {
    return must(this.#client, 'the cluster is started');
  }

  /** Servers verify the token on another thread, so the order of events is not reproducible from here on. */
  connectAs(user: string): Promise<Client> {
    const token = tokenOf(user);
    return connect({ pdEndpoints: pdEndpoints(), env: this.env, token, timeoutMs: WAIT_MS / 4 });
  }

  async contextOf(key: Uint8Array): Promise<kvrpcpb.ContextInit> {
    const { region, leader } = must(await this.client.pd.getRegion(encodeBytes(key)), 'PD knows all regions');
    return { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader ?? region.peers[0] };
  }

  /** A connection to the store in `context`, with the rights of `user` or else with all rights. */
  storeChannel(context: kvrpcpb.ContextInit, user?: string): GrpcClient {
    return this.#channel(must(this.#addresses.get(context.peer?.storeId ?? 0), 'a known store'), user);
  }

  pdChannel(user?: string): GrpcClient {
    return this.#channel(`${hostOf(PD_ID)}:${PD_PORT}`, user);
  }

  /** The cluster token together with a user's name has exactly that user's rights, and needs no hashing. */
  #channel(address: string, user: string | undefined): GrpcClient {
    const [host = '', port] = address.split(':');
    const metadata = new Map(user === undefined ? [] : [[USER_HEADER, user]]);
    const id = `${address} ${user}`;
    const channel =
      this.#channels.get(id) ??
      new GrpcClient({ ...this.env, host, port: Number(port), token: CLUSTER_TOKEN, metadata });
    this.#channels.set(id, channel);
    return channel;
  }

  sleep(ms: number): Promise<void> {
    return this.scheduler.sleep(ms);
  }

  /** Advances virtual time until `work` settles. Rejects if a server stops. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    let isSettled = false;
    const result = this.sleep(0)
      .then(work)
      .finally(() => {
        isSettled = true;
      });
    result.catch(() => undefined);
    const tick = (): void => this.scheduler.after(isSettled ? 0 : 10, () => isSettled || tick());
    tick();
    await this.scheduler.run(this.scheduler.nowMs + WAIT_MS, () => isSettled || this.#failure !== undefined);
    if (this.#failure !== undefined) throw this.#failure;
    if (!isSettled) throw new Error(`the simulation did not finish within ${WAIT_MS} ms of virtual time`);
    return await result;
  }

  stop(): void {
    this.#process.kill();
    for (const node of [...this.#stores, this.#pd]) node.kill();
  }
}

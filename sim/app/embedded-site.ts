/** A machine whose processes share the directory of an embedded database. */
import type { Prng } from '@tessera/base';
import { type Disk, type Network, NetworkError, type Ownership } from '@tessera/env';
import { open } from '@tessera/kv';
import { Features } from '../clusters/features.ts';
import { StoreRegistry } from '../clusters/product-nodes.ts';
import type { SmallSizes } from '../clusters/small-engines.ts';
import type { PlannedRun } from '../runner/planned-run.ts';
import { drawSettings } from '../runner/settings.ts';
import { machineOfClient } from '../txn/fleet.ts';
import { Links } from '../world/links.ts';
import { SimDisk } from '../world/sim-disk.ts';
import { SimInternet } from '../world/sim-internet.ts';
import type { SimProcess } from '../world/sim-process.ts';
import { hostOf } from '../world/sim-socket.ts';
import { type DiskSpeed, SlowDisk } from '../world/slow-disk.ts';
import type { AppProcess, Handle, Site } from './app-process.ts';
import { portsOf } from './cluster-site.ts';

export class EmbeddedSite implements Site {
  readonly registry = new StoreRegistry();
  readonly diskSpeed: DiskSpeed;
  readonly #run: PlannedRun;
  readonly #internet: SimInternet;
  readonly #sizes: SmallSizes;
  disk = new SimDisk();
  /** The process that has claimed the directory. */
  owner: AppProcess | undefined;
  /** The number of claims so far. It is also the port of the current owner. */
  claims = 0;

  constructor(run: PlannedRun) {
    const { scheduler, draws, scenario } = run;
    this.#run = run;
    this.#internet = new SimInternet(
      scheduler,
      new Links(scheduler, draws.prng('links'), 0.2, 0.02),
      draws.prng('sockets'),
    );
    this.diskSpeed = { latencyMs: draws.pick('disk latency', [0.1, 1, 5]), hiccup: 0.01 };
    this.#sizes = drawSettings(draws, scenario);
  }

  get process(): SimProcess | undefined {
    return this.owner?.process;
  }

  async open(app: AppProcess): Promise<Handle> {
    const { draws, scenario, prng } = this.#run;
    const ports = portsOf(app, this.#internet);
    // A process that is not the owner outlives the disk object, which is replaced when an owner ends.
    const disk = new Proxy({} as Disk, {
      get: (_, name: keyof Disk) => {
        const member = (this.disk as Disk)[name];
        return typeof member === 'function' ? member.bind(this.disk) : member;
      },
    });
    const env = { ...ports, disk, ownership: this.#ownershipOf(app, ports.network) };
    this.registry.set(env.tasks, {
      sizes: this.#sizes,
      observer: {},
      process: app.process,
      store: undefined,
    });
    const db = await open('/data', {
      env,
      timeoutMs: app.timeoutMs,
      maxGcHoldMs: app.maxGcHoldMs,
      ...(scenario.apiVersion === 2 && { keyspace: 'DEFAULT' }),
      preferAttached: prng.chance(this.owner === undefined ? 0.8 : 0.2),
      storeConfig: {
        ...new Features(draws, true).encryption,
        'gc.enable-compaction-filter': draws.chance('compaction filter', 0.5),
      },
      onError: (error) => app.report(error),
    });
    return { env, db, client: db.client };
  }

  #ownershipOf(app: AppProcess, network: Network): Ownership {
    const { prng } = this.#run;
    return {
      find: async () => {
        if (this.owner === undefined) return undefined;
        const target = { host: hostOf(machineOfClient(this.owner.id)), port: this.claims };
        const refused = (error: unknown): undefined => {
          if (!(error instanceof NetworkError)) throw error;
        };
        return { name: `process ${this.owner.id}`, connect: () => network.connect(target).catch(refused) };
      },
      claim: async (_, { onSocket }) => {
        if (this.owner !== undefined || !app.process.alive) return undefined;
        this.owner = app;
        this.#run.trace.note(`application ${app.id} owns the directory`);
        const listener = await network.listen({ host: '', port: ++this.claims, onSocket });
        const release = async (): Promise<void> => {
          if (this.owner === app) this.owner = undefined;
          await listener.close();
        };
        return { disk: new SlowDisk(this.disk, app.process, prng, this.diskSpeed), findLoss: () => undefined, release };
      },
    };
  }

  ended(process: SimProcess): void {
    this.#internet.ended(process, true);
    if (this.process !== process) return;
    this.owner = undefined;
    if (!this.disk.off) this.disk = this.disk.kill();
  }

  /** All processes must have ended. */
  cutPower(prng: Prng): void {
    this.disk = this.disk.cutPower(prng.u32());
  }
}

/** Applications that connect to a cluster, each from its own machine. */
import { Prng, silentLogger } from '@tessera/base';
import { connect } from '@tessera/client';
import { type Env, InlineHelpers } from '@tessera/env';
import { countedTasks, MemoryDisk } from '@tessera/env/memory';
import { open } from '@tessera/kv';
import type { Features } from '../clusters/features.ts';
import { pdEndpoints } from '../clusters/product-nodes.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { machineOfClient } from '../txn/fleet.ts';
import { MachineClock, SimClock } from '../world/sim-clock.ts';
import type { SimInternet } from '../world/sim-internet.ts';
import type { SimProcess } from '../world/sim-process.ts';
import type { AppProcess, Handle, Site } from './app-process.ts';

/** Returns the ports of a process, except for its disk. */
export function portsOf({ id, process, run }: AppProcess, internet: SimInternet): Omit<Env, 'disk'> {
  const tasks = countedTasks((task) => process.after(0, 'task', task));
  return {
    clock: new SimClock(new MachineClock(run.scheduler, 1, run.scheduler.nowMs, 0), process),
    tasks,
    helpers: new InlineHelpers(tasks),
    network: internet.networkOf(machineOfClient(id), process),
    random: new Prng(run.prng.u32()),
    log: silentLogger,
  };
}

export class ClusterSite implements Site {
  readonly #internet: SimInternet;
  readonly #scenario: Scenario;
  readonly #features: Features;

  constructor(internet: SimInternet, scenario: Scenario, features: Features) {
    this.#internet = internet;
    this.#scenario = scenario;
    this.#features = features;
  }

  async open(app: AppProcess): Promise<Handle> {
    const { pds, apiVersion, load } = this.#scenario;
    const env = { ...portsOf(app, this.#internet), disk: new MemoryDisk() };
    const credentials = this.#features.ofClient(app.id);
    const { timeoutMs, maxGcHoldMs } = app;
    const common = { env, timeoutMs, ...(maxGcHoldMs !== undefined && { maxGcHoldMs }) };
    const client = await connect({ ...common, ...credentials, pdEndpoints: pdEndpoints(pds), apiVersion });
    if (load === 'raw' && apiVersion === 1) return { env, client, db: undefined };
    const query = apiVersion === 2 && app.id % 2 === 0 ? '?keyspace=DEFAULT' : '';
    const options = { ...common, token: credentials.token, onError: (error: unknown) => app.report(error) };
    return { env, client, db: await open(`tessera://${pdEndpoints(pds).join()}${query}`, options) };
  }

  ended(process: SimProcess): void {
    this.#internet.ended(process, true);
  }
}

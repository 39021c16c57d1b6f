/** The workload of an application: processes that run the drawn parts, and that stall, close and are killed. */

import type { Prng } from '@tessera/base';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Load } from '../runner/load.ts';
import { CLIENTS, type PlannedRun } from '../runner/planned-run.ts';
import type { AppPart, Scenario } from '../scenarios/scenario.ts';
import type { SharedPlace } from '../world/shared-place.ts';
import { AppProcess, type Site, type Stalls } from './app-process.ts';
import { BULK_DRIVER, RAW_DRIVER } from './client-drivers.ts';
import { Counters } from './counters.ts';
import { EntryRules } from './entry-rules.ts';
import { Flashbacks } from './flashbacks.ts';
import { checkIdleDeadlines } from './idle-deadlines.ts';
import { Imports } from './imports.ts';
import { JobLifecycles } from './job-lifecycles.ts';
import { ENTRY_DRIVERS, TABLE_DRIVER } from './kv-drivers.ts';
import { LargeTransactions } from './large-transactions.ts';
import { LockLifecycles } from './lock-lifecycles.ts';
import { Locks } from './locks.ts';
import { checkLongRead } from './long-reads.ts';
import { Migrations } from './migrations.ts';
import { OrderedCalls } from './ordered-calls.ts';
import { OrderedQueries } from './ordered-queries.ts';
import { LAYOUT, type Part, type QuietCheck, type SplitKey } from './part.ts';
import { Queues } from './queues.ts';
import { RangeCommands } from './range-commands.ts';
import { ENTRY_SLOTS, Slots, TABLE_SLOTS } from './slots.ts';
import { TableDrops } from './table-drops.ts';

/** The share of the calls before which a process is killed, closed or stalled. */
const DISTURBED_SHARE = 0.015;

/** The retention is shorter than the stalls of the processes. */
const COLLECTOR: Part = {
  async act(app, prng) {
    app.run.causes.add('gc');
    await app.client.gc({ keepMs: prng.pick([500, 3000]), timeoutMs: app.timeoutMs });
    if (prng.chance(0.3)) await app.db.removeExpired();
    await app.sleep(400);
  },
  async finish(app) {
    app.run.causes.add('gc');
    return (await app.client.gc({ keepMs: 5000, timeoutMs: app.timeoutMs })).safePoint > 0n;
  },
  splitKey: () => ({ key: LAYOUT.data.key(['m']), isRaw: false }),
};

function partsOf(name: AppPart, { load, ages, parts }: Scenario, place: SharedPlace | undefined): Part[] {
  const hasTables = load === 'application';
  // These parts use new keys in every operation, and the check of aging needs a bounded set.
  const unlessAging = (part: Part): Part[] => (ages === true ? [] : [part]);
  switch (name) {
    case 'ordered':
      return [...ENTRY_DRIVERS, ...(hasTables ? [TABLE_DRIVER] : [])].map((driver) => new OrderedCalls(driver));
    case 'queries':
      return [new OrderedQueries()];
    case 'raw':
      return [new OrderedCalls(RAW_DRIVER)];
    case 'bulk':
      return [new OrderedCalls(BULK_DRIVER), new LargeTransactions()];
    case 'imports':
      return [new Imports()];
    case 'ranges':
      // A flashback holds GC back until it has been finished.
      return [
        new RangeCommands(load === 'application' && parts?.includes('gc') !== true, place),
        ...(hasTables ? unlessAging(new TableDrops()) : []),
      ];
    case 'slots':
      return [ENTRY_SLOTS, ...(hasTables ? [TABLE_SLOTS] : [])].map((kind) => new Slots(kind));
    case 'counters':
      return [new Counters(), ...unlessAging(new EntryRules())];
    case 'locks':
      return [new Locks(), ...unlessAging(new LockLifecycles())];
    case 'queues':
      return [new Queues(), ...unlessAging(new JobLifecycles())];
    case 'migrations':
      return [new Migrations()];
    case 'flashbacks':
      return [new Flashbacks()];
    case 'gc':
      return [COLLECTOR];
  }
}

export class Application implements Load {
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0, undecided: 0 };
  readonly #run: PlannedRun;
  readonly #site: Site;
  readonly #parts: readonly (readonly Part[])[];
  readonly #processes = new Map<number, AppProcess>();
  /** The processes that are running an operation of each part. */
  readonly #busy: ReadonlyMap<Part, Set<number>>;
  readonly #stalls: Stalls = { longUntilMs: 0 };
  #isCalm = false;

  constructor(run: PlannedRun, site: Site, place?: SharedPlace) {
    const { parts = [] } = run.scenario;
    this.#run = run;
    this.#site = site;
    this.#parts = parts.map((name) => partsOf(name, run.scenario, place));
    this.#busy = new Map(this.#parts.flat().map((part) => [part, new Set()]));
  }

  /** The timers of all processes. */
  get timers(): number {
    return [...this.#processes.values()].reduce((sum, { process }) => sum + process.timers, 0);
  }

  #processOf(id: number): AppProcess {
    let app = this.#processes.get(id);
    if (app?.process.alive !== true) app = new AppProcess(id, this.#run, this.#site, this.#stalls);
    this.#processes.set(id, app);
    app.isCalm = this.#isCalm;
    return app;
  }

  act(prng: Prng, id: number): void {
    const app = this.#processOf(id);
    if (app.process.paused) return;
    if (!this.#isCalm && prng.chance(DISTURBED_SHARE)) {
      prng.pick([() => app.kill(), () => void app.close(), () => app.stall(prng)])();
      return;
    }
    const part = prng.pick(prng.pick(this.#parts));
    if (this.#busy.get(part)?.has(id) === false) void this.#call(app, part, () => part.act(app, prng));
  }

  async #call<T>(app: AppProcess, part: Part, work: () => Promise<T>): Promise<T | undefined> {
    this.#busy.get(part)?.add(app.id);
    this.counts.calls++;
    await app.opened;
    const answer = await app.attempt(work);
    this.counts[answer.kind]++;
    this.#busy.get(part)?.delete(app.id);
    return answer.kind === 'ok' ? answer.value : undefined;
  }

  lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    this.#isCalm = true;
    for (const app of this.#processes.values()) app.isCalm = true;
    return [...this.#busy].map(([part, busy]) => async () => {
      const app = this.#processOf(0);
      if (busy.size > 0 || app.process.paused) return false;
      return (await this.#call(app, part, () => part.finish(app, prng))) === true;
    });
  }

  /** Runs the drawn checks that need a database without faults and other calls. */
  async checkQuietly(): Promise<void> {
    const { draws, scenario, prng } = this.#run;
    const { isDrawn, isEmbedded, load, parts = [], pds = 1 } = scenario;
    if (isDrawn !== true || load !== 'application') return;
    const checks: QuietCheck[] = [];
    // PD's members have unrelated clocks, by which they measure the TTL of a hold.
    if (parts.includes('gc') && pds === 1 && draws.chance('long read', 0.3)) checks.push(checkLongRead);
    if (isEmbedded === true && draws.chance('idle deadlines', 0.4)) checks.push(checkIdleDeadlines);
    for (const check of checks) {
      const attempt = async (): Promise<boolean> => {
        const [app, other] = [this.#processOf(CLIENTS), this.#processOf(CLIENTS + 1)];
        if (this.#stalls.longUntilMs > this.#run.scheduler.nowMs || !(await app.opened) || !(await other.opened))
          return false;
        return (await app.attempt(() => check(app, other, prng))).kind === 'ok';
      };
      await this.#run.serveLastCalls({ lastCalls: () => [attempt], checkHistory: () => {} });
    }
  }

  /** Any other violation fails the run as soon as it is seen. */
  checkHistory(): void {
    for (const [part, [id]] of this.#busy)
      if (id !== undefined)
        throw new CheckFailure('liveness', `${part.constructor.name} never ends in application ${id}`);
  }

  splitKey(prng: Prng): SplitKey {
    return prng.pick(prng.pick(this.#parts)).splitKey(prng);
  }

  killAll(): void {
    for (const app of this.#processes.values()) app.kill();
  }

  /** Closes all processes, and describes any leak. */
  async close(): Promise<string | undefined> {
    for (const app of this.#processes.values()) {
      const timers = await app.close();
      if (timers > 0) return `application ${app.id} left ${timers} timers`;
    }
    return undefined;
  }
}

/**
 * Runs a drawn program (`draw-program.ts`) in virtual time and at a distance from its cluster. It uses only calls that the
 * previous release's manual teaches, and none that `breaks.ts` lists.
 */
import { type Database, type KvTransaction, op, open } from '@tessera/kv';
import { Sites } from '../distance/sites.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import type { Actor, CallName, Program, ProgramPhase, Step, TransactionStep } from './draw-program.ts';

export interface ActorOutcome {
  /** The mean duration of its tasks. It is absent if they did not end. An embedded database has only its waits. */
  readonly roundTrips?: number;
  readonly tasks: number;
  /** The distinct names of its errors. */
  readonly errors: readonly string[];
}

export interface ProgramOutcome {
  /** The outcomes of each phase's actors. The program stops after a phase that has not ended. */
  readonly phases: readonly (readonly ActorOutcome[])[];
  readonly cpuMs: readonly number[];
}

const RTT_MS = 20;
const PHASE_MS_MAX = 120_000;
/** The own rows of a loop are reused after this many tasks. */
const LOOP_ROWS = 8;
const USERS = {
  name: 'users',
  columns: { tenant: 'int', id: 'int', email: 'text', name: 'text', score: 'int' },
  primaryKey: ['tenant', 'id'],
  uniqueIndexes: { byEmail: ['tenant', 'email'] },
} as const;

const openUsers = (db: Database) => db.table(USERS);
const rowOf = (tenant: number, id: number) => ({
  tenant,
  id,
  email: `${id}@example.com`,
  name: `user ${id}`,
  score: 0,
});
const SCORE = { score: op.increment(1) };

interface Handle {
  readonly db: Database;
  readonly users: Awaited<ReturnType<typeof openUsers>>;
}

const CALLS: Record<CallName, (handle: Handle, tenant: number, id: number) => Promise<unknown>> = {
  set: ({ db }, tenant, id) => db.set([tenant, id], 1),
  increment: ({ db }, tenant, id) => db.increment([tenant, id]),
  delete: ({ db }, tenant, id) => db.delete([tenant, id]),
  async watchedSet({ db }, tenant, id) {
    await using watch = db.watch({ key: [tenant, id] });
    await watch.ready;
    await db.set([tenant, id], 1);
    await watch.next();
  },
  async lockedSet({ db }, tenant, id) {
    await using _ = await db.lock([tenant, id], { waitMs: PHASE_MS_MAX });
    await db.set([tenant, id], 1);
  },
  async job({ db }, tenant, id) {
    const queue = db.queue(`${tenant}/${id}`);
    await queue.enqueue(id);
    await (await queue.take())?.ack();
  },
  get: ({ db }, tenant, id) => db.get([tenant, id]),
  getMany: ({ db }, tenant, id) => db.getMany([[tenant, id], 'missing']),
  list: ({ db }, tenant) => db.list({ prefix: [tenant] }).toArray(),
  listLast: ({ db }, tenant) => db.list({ prefix: [tenant], reverse: true, limit: 2 }).toArray(),
  page: ({ db }, tenant) => db.list({ prefix: [tenant], limit: 5 }).page(),

  upsert: ({ users }, tenant, id) => users.upsert(rowOf(tenant, id)),
  update: ({ users }, tenant, id) => users.patch([tenant, id], SCORE),
  updateByEmail: ({ users }, tenant, id) => users.filter({ tenant, email: rowOf(tenant, id).email }).patch(SCORE),
  updateByName: ({ users }, tenant, id) => users.filter({ tenant, name: rowOf(tenant, id).name }).patch(SCORE),
  deleteByEmail: ({ users }, tenant, id) => users.filter({ tenant, email: rowOf(tenant, id).email }).delete(),
  getRow: ({ users }, tenant, id) => users.get([tenant, id]),
  findByEmail: ({ users }, tenant, id) => users.filter({ tenant, email: rowOf(tenant, id).email }).first(),
  newest: ({ users }) => users.orderBy('tenant', 'desc').limit(2).all(),
  count: ({ users }, tenant) => users.filter({ tenant }).count(),
  ofTenant: ({ users }, tenant) => users.filter({ tenant }).page({ limit: 5 }),
  byScore: ({ users }, tenant) => users.filter({ tenant }).orderBy('score', 'desc').limit(3).all(),
  groups: ({ users }, tenant) => users.filter({ tenant }).groupBy('score').aggregate({ rows: 'count' }),

  put: ({ db }, tenant, id) => db.client.raw.put(`raw/${tenant}/${id}`, 'value'),
  rawDelete: ({ db }, tenant, id) => db.client.raw.delete(`raw/${tenant}/${id}`),
  batchPut: ({ db }, tenant, id) =>
    db.client.raw.batchPut([id, 'latest'].map((name) => [`raw/${tenant}/${name}`, 'value'])),
  rawGet: ({ db }, tenant, id) => db.client.raw.get(`raw/${tenant}/${id}`),
  batchGet: ({ db }, tenant, id) => db.client.raw.batchGet([`raw/${tenant}/${id}`, 'missing']),
  batchScan: ({ db }, tenant) => db.client.raw.batchScan([{ prefix: `raw/${tenant}/` }], 5),
};

/** One phase, whose index is its tenant. The hot row has the ID 0. */
class PhaseRun {
  readonly #sites: Sites;
  readonly #handles: readonly Handle[];
  readonly #phase: ProgramPhase;
  readonly #tenant: number;
  #isOver = false;

  constructor(sites: Sites, handles: readonly Handle[], phase: ProgramPhase, tenant: number) {
    this.#sites = sites;
    this.#handles = handles;
    this.#phase = phase;
    this.#tenant = tenant;
  }

  async createRows(): Promise<void> {
    if (this.#phase.api !== 'table') return;
    const ids = this.#phase.actors.flatMap(({ tasks }, actor) =>
      Array.from({ length: tasks === 'loop' ? LOOP_ROWS : tasks }, (_, task) => ownRow(actor, task)),
    );
    await this.#handles[0]?.users.insert([0, ...ids].map((id) => rowOf(this.#tenant, id)));
  }

  async run(): Promise<ActorOutcome[]> {
    const { actors } = this.#phase;
    const outcomes = actors.map(() => ({ tasks: 0, errors: [] }) as Mutable<ActorOutcome>);
    const runs = actors.map((actor, i) => this.#runActor(actor, i, outcomes[i] as Mutable<ActorOutcome>));
    const finite = [this.#pause(50), ...runs.filter((_, i) => actors[i]?.tasks !== 'loop')];
    const ended = Promise.withResolvers<unknown>();
    const limit = this.#clock.setTimer(PHASE_MS_MAX, () => ended.resolve(undefined));
    void Promise.all(finite).then(() => {
      this.#isOver = true;
      return Promise.all(runs).then(ended.resolve);
    });
    await ended.promise;
    limit.cancel();
    this.#isOver = true;
    return structuredClone(outcomes);
  }

  get #clock() {
    return this.#sites.envAt('application').clock;
  }

  #pause(roundTrips: number): Promise<void> {
    return this.#sites.sleep(roundTrips * RTT_MS);
  }

  async #runActor(actor: Actor, index: number, outcome: Mutable<ActorOutcome>): Promise<void> {
    const clock = this.#clock;
    let totalMs = 0;
    const runTask = async (task: number): Promise<void> => {
      const startMs = clock.monotonicMs();
      const run = (step: Step): Promise<unknown> =>
        this.#runStep(this.#handles[actor.handle] as Handle, step, ownRow(index, task)).catch(({ name }: Error) => {
          if (!outcome.errors.includes(name)) outcome.errors = [...outcome.errors, name];
        });
      if (actor.overlaps) await Promise.all(actor.steps.map(run));
      else for (const step of actor.steps) await run(step);
      totalMs += clock.monotonicMs() - startMs;
      outcome.tasks++;
    };
    await this.#pause(actor.delayRoundTrips);
    if (actor.tasks === 'loop') {
      do await runTask(outcome.tasks % LOOP_ROWS).then(() => this.#pause(1));
      while (!this.#isOver);
    } else {
      const tasks: Promise<void>[] = [];
      // Like the handlers of a server, each task starts on its own.
      while (tasks.length < actor.tasks) await tasks.push(runTask(tasks.length));
      await Promise.all(tasks);
    }
    outcome.roundTrips = Math.round(totalMs / outcome.tasks / RTT_MS);
  }

  #runStep(handle: Handle, step: Step, own: number): Promise<unknown> {
    const id = step.row === 'hot' ? 0 : own;
    return step.name === 'transaction'
      ? this.#transact(handle, step, id, own)
      : CALLS[step.name](handle, this.#tenant, id);
  }

  #transact(handle: Handle, step: TransactionStep, id: number, own: number): Promise<unknown> {
    const { db, users } = handle;
    const key = [this.#tenant, id] as const;
    const meanwhile = async (): Promise<void> => {
      await this.#pause(step.pauseRoundTrips);
      for (const call of step.outside) await this.#runStep(handle, call, own);
    };
    // The previous release has no `outside`.
    const outside = (tx: { outside?<T>(work: () => T): T }): Promise<void> => tx.outside?.(meanwhile) ?? meanwhile();
    if (step.mode === 'pessimistic')
      return db.client.transaction(
        (txn) =>
          users
            .within(txn)
            .patch(key, SCORE)
            .then(() => outside(txn)),
        {
          pessimistic: true,
        },
      );
    const change = (tx: KvTransaction): Promise<unknown> =>
      this.#phase.api === 'table' ? users.within(tx).patch(key, SCORE) : tx.increment([...key]);
    return db.transaction((tx) => change(tx).then(() => outside(tx)), { isolation: step.mode });
  }
}

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

function ownRow(actor: number, task: number): number {
  return 10_000 * (actor + 1) + task;
}

export function runProgram({ seed, location, handles: count, phases }: Program): Promise<ProgramOutcome> {
  return Sites.run(async (sites) => {
    const parts = new AsyncDisposableStack();
    if (location === 'cluster') parts.use(await InProcessCluster.start({ env: sites.envAt('cluster') }));
    const handles: Handle[] = [];
    while (handles.length < count) {
      const target = location === 'cluster' ? 'tessera://127.0.0.1:2379' : '/data';
      const db = parts.use(await open(target, { env: sites.envAt('application'), onError: () => {} }));
      handles.push({ db, users: await openUsers(db) });
    }
    const outcome = { phases: [] as ActorOutcome[][], cpuMs: [] as number[] };
    for (const [tenant, phase] of phases.entries()) {
      const run = new PhaseRun(sites, handles, phase, tenant);
      sites.rttMs = 0;
      await run.createRows();
      const before = process.cpuUsage();
      // Background work of the previous phase ends first.
      await sites.sleep(500 + phase.idleMs);
      sites.rttMs = location === 'cluster' ? RTT_MS : 0;
      const actors = await run.run();
      const { user, system } = process.cpuUsage(before);
      outcome.phases.push(actors);
      outcome.cpuMs.push(Math.round((user + system) / 1000));
      // Calls that do not end could also keep the handles from closing. They stop together with the virtual clock.
      if (actors.some(({ roundTrips }) => roundTrips === undefined)) return outcome;
    }
    await parts.disposeAsync();
    return outcome;
  }, seed);
}

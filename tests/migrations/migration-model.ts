/**
 * Draws the releases of an application, and deploys them to one database with kills, paused runners, bugs, edits of the
 * unfinished migration, rebuilt code, merged branches, baselines and starts of earlier releases.
 * After each release, the schema, the rows and the entries must
 * equal a plain reference, and so must those of a new database that runs the same list.
 *
 *   npm run suite -- migrations [SEED] [--minutes N] [--trace]
 */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Prng } from '@tessera/base';
import { coreOf } from '@tessera/client/testing/internals';
import { sleep } from '@tessera/env';
import { type Database, type KvMigration, type KvMigrator, MigrationError, open, TableChangedError } from '@tessera/kv';
import { MigrationLog } from '@tessera/tables/testing';
import { TestCluster } from '../support/client/test-cluster.ts';
import {
  baselineOf,
  type DrawnStep,
  definitionOf,
  type Edits,
  type PlainRow,
  type Reference,
  StepDrawer,
} from './migration-reference.ts';

const RELEASES = 6;
const HISTORY_MS_MAX = 7_200_000;
const REFUSAL = /was recorded as/;

/** A step as it is written in a release. One that is `abandoned` has left the effect on its first `count` rows. */
interface Written extends Edits {
  readonly step: DrawnStep;
  readonly abandoned?: { readonly id: string; readonly count: number };
}

interface Listed {
  readonly name: string;
  readonly steps: readonly Written[];
  readonly replaces?: readonly string[];
}

/** Runs in the runner's next transitions: just before each commits, and just after with the last completed step. */
type Interruption = (lastStep?: string) => Promise<void>;

/** Writes `up` as a developer would: one statement for each step, with its callback in place. */
function compileUp(steps: readonly Written[], db: Database, build: number): KvMigration['up'] {
  const values: unknown[] = [];
  const textOf = (value: unknown): string =>
    typeof value === 'function' ? `${value}` : `values[${values.push(value) - 1}]`;
  const statements: string[] = [];
  const record = (method: string, args: unknown[]): unknown =>
    statements.push(`await m.${method}(${args.map(textOf).join(', ')});`);
  const m = new Proxy({} as KvMigrator, {
    get:
      (_, method: string) =>
      (...args: unknown[]) =>
        record(method, args),
  });
  for (const one of steps) {
    if (one.abandoned !== undefined) void m.abandon(one.abandoned.id);
    else if (one.step.source !== undefined) statements.push(one.step.source);
    else void one.step.run?.(m, { ...one, build });
  }
  const source = `return async function up(m) {\n${statements.join('\n')}\n}`;
  return new Function('db, values', source)(db, values);
}

export class MigrationModel {
  readonly trace: string[] = [];
  readonly #prng: Prng;
  readonly #counts: Map<string, number>;
  readonly #drawer: StepDrawer;
  #list: readonly Listed[] = [];
  /** The migrations of each release, and its tables as it declares them. */
  readonly #releases: { readonly list: readonly Listed[]; readonly tables: Reference['tables'] }[] = [];
  #reference: Reference = { tables: {}, todo: {}, done: {} };
  #cluster!: TestCluster;
  #interruption: Interruption | undefined;
  #isLockExpired = false;
  #hasAdoptedBackfill = false;
  #isAnticipated = false;
  #build = 0;
  #lastId = 0;

  constructor(seed: number, counts: Map<string, number>) {
    this.#prng = new Prng(seed);
    this.#counts = counts;
    this.#drawer = new StepDrawer(this.#prng);
  }

  async run(): Promise<void> {
    // The virtual clock cannot wait for code to load.
    await using loader = await open(':memory:');
    await loader.migrate([
      { name: 'load', up: (m) => m.createTable({ name: 't', columns: { id: 'int' }, primaryKey: 'id' }) },
    ]);
    await loader.table({ name: 'u', columns: { id: 'int' }, primaryKey: 'id' });
    await loader.close();
    this.#cluster = await TestCluster.start();
    const mocks = this.#intercept();
    try {
      // The clock advances only while nothing else can run.
      const { clock } = this.#cluster.env;
      let isDone = false;
      const done = this.#history().finally(() => (isDone = true));
      done.catch(() => {});
      for (await setImmediate(); !isDone; await setImmediate())
        assert.ok(clock.advanceToNextTimer() && clock.monotonicMs() < HISTORY_MS_MAX, 'the history does not end');
      await done;
    } finally {
      for (const one of mocks) one.mock.restore();
      await this.#cluster.stop();
    }
  }

  #intercept(): { readonly mock: { restore(): void } }[] {
    const { advance, lockKey } = MigrationLog.prototype;
    const model = this;
    const interrupted: typeof advance = async function (this: MigrationLog, seen, transact, effect) {
      const record = await (advance<never>).call(this, seen, transact as never, async (txn, tx) => {
        const changes = await effect(txn, tx);
        await model.#interruption?.();
        return changes;
      });
      await model.#interruption?.(record.steps.at(-1));
      return record;
    };
    return [
      mock.method(process, 'emitWarning', () => {}),
      mock.method(MigrationLog.prototype, 'advance', interrupted),
      mock.method(MigrationLog.prototype, 'lockKey', async function (this: MigrationLog) {
        return model.#isLockExpired ? Uint8Array.of(1) : await lockKey.call(this);
      }),
    ];
  }

  #note(event: string, detail = ''): void {
    this.#counts.set(event, (this.#counts.get(event) ?? 0) + 1);
    this.trace.push(`${event} ${detail}`);
  }

  /** Starts a process. A namespace stands for a new database. */
  async #start(namespace?: string): Promise<Database> {
    const { env, pd } = this.#cluster;
    const options = { env, onError: () => {}, ...(namespace && { app: namespace }) };
    const db = await open(`tessera://${new URL(pd.endpoints[0] as string).host}`, options);
    coreOf(db.client).limitBatchSize(this.#prng.pick([2, 3, 5]));
    return db;
  }

  #migrations(db: Database, list: readonly Listed[]): KvMigration[] {
    return list.map(({ steps, ...rest }) => ({ ...rest, up: compileUp(steps, db, this.#build) }));
  }

  #listWith(steps: readonly Written[]): Listed[] {
    return [...this.#list, { name: `release-${this.#releases.length}`, steps }];
  }

  async #history(): Promise<void> {
    for (let release = 0; release < RELEASES; release++) {
      const steps = await this.#deploy(await this.#drawRelease());
      this.#list = this.#listWith(steps);
      if (!this.#isAnticipated && this.#prng.chance(0.6)) await this.#merge();
      for (const { step, abandoned } of steps) step.apply(this.#reference, abandoned?.count);
      if (this.#prng.chance(0.15)) await this.#replaceWithBaseline();
      this.#releases.push({ list: this.#list, tables: structuredClone(this.#reference.tables) });
      await this.#verify(this.#reference);
      await this.#write();
      if (this.#prng.chance(0.7)) await this.#rollBack();
      await this.#verify(this.#reference);
      if (release === RELEASES - 1 || this.#prng.chance(0.2)) await this.#verifyNewDatabase(`new${release}`);
    }
  }

  /**
   * Merges a branch in front of the migration that was just applied, which the reference still lacks. It is either
   * refused without a write, or has the effect that it has in the order of the list.
   */
  async #merge(): Promise<void> {
    const forgetStep = this.#drawer.savepoint();
    const step = this.#drawer[this.#prng.pick(['data', 'data', 'schema', 'schema', 'conditional'] as const)](
      this.#reference,
    );
    const list = this.#list.toSpliced(-1, 0, { name: `branch-${this.#releases.length}`, steps: [{ step }] });
    await using db = await this.#start();
    const before = await this.#read(db);
    const failure = await db.migrate(this.#migrations(db, list)).then(() => undefined, String);
    this.#note(failure === undefined ? 'merge applied' : 'merge refused', `${step.title} ${failure}`);
    if (failure === undefined) {
      step.apply(this.#reference);
      this.#list = list;
    } else {
      forgetStep();
      assert.match(failure, /which follows it in the list/);
      assert.deepEqual(await this.#read(db), before);
    }
  }

  async #replaceWithBaseline(): Promise<void> {
    this.#note('baseline');
    const replaces = this.#list.flatMap(({ name, replaces = [] }) => [name, ...replaces]);
    this.#list = [
      { name: `baseline-${this.#releases.length}`, steps: [{ step: baselineOf(this.#reference) }], replaces },
    ];
    await using db = await this.#start();
    await db.migrate(this.#migrations(db, this.#list));
  }

  async #drawRelease(): Promise<Written[]> {
    const [prng, drawer] = [this.#prng, this.#drawer];
    const scratch = structuredClone(this.#reference);
    const steps: Written[] = [];
    for (let count = prng.int(1, 6); steps.length < count;) {
      const mayLoop = steps.every(({ step }) => step.kind !== 'loop') && prng.chance(0.1);
      const step = mayLoop ? drawer.loop() : prng.chance(0.4) ? drawer.data(scratch) : drawer.schema(scratch);
      step.apply(scratch);
      steps.push({ step });
    }
    this.#note('release', steps.map(({ step }) => step.title).join('; '));
    const first = steps[0]?.step;
    this.#hasAdoptedBackfill = false;
    this.#isAnticipated = false;
    if (first?.anticipate !== undefined && prng.chance(0.7)) {
      this.#note('definition before its step');
      this.#isAnticipated = true;
      first.anticipate(this.#reference);
      this.#hasAdoptedBackfill = first.kind === 'backfill';
      await this.#write();
    }
    return steps;
  }

  /** Runs `migrate` in a new process. Returns the message of its failure, 'killed', or undefined. */
  async #migrate(steps: readonly Written[], interrupt?: (db: Database) => Interruption): Promise<string | undefined> {
    await using db = await this.#start();
    const { closed } = coreOf(db.client);
    if (interrupt !== undefined) this.#interruption = interrupt(db);
    try {
      await db.migrate(this.#migrations(db, this.#listWith(steps)));
      return undefined;
    } catch (error) {
      if (closed.aborted) return 'killed';
      if (!(error instanceof MigrationError)) throw error;
      return error.message;
    } finally {
      if (interrupt !== undefined) this.#interruption = undefined;
    }
  }

  /** Calls `action` once, around one of the next transitions. */
  #atSomeTransition(action: () => Promise<unknown>): Interruption {
    let left = this.#prng.int(0, this.#prng.pick([6, 40]));
    return async () => void (left-- === 0 && (await action()));
  }

  /** Deploys a release until its migration is applied, and returns the steps that it has by then. */
  async #deploy(drawn: readonly Written[]): Promise<readonly Written[]> {
    const prng = this.#prng;
    let steps = drawn;
    const buggy = steps.findIndex(({ step }) => (step.kind === 'data' || step.kind === 'backfill') && prng.chance(0.4));
    if (buggy >= 0)
      steps = steps.with(buggy, { ...(steps[buggy] as Written), failsFrom: prng.int(0, this.#lastId + 1) });
    for (let attempt = 0; attempt < 40; attempt++) {
      const failure = await (attempt < 4 ? this.#migrateWithFault(steps) : this.#migrate(steps));
      if (failure === undefined) return steps.map(({ failsFrom: _, ...fixed }) => fixed);
      this.trace.push(`  ${failure}`);
      if (prng.chance(0.3)) await this.#rollBack();
      if (failure.includes('a bug')) steps = this.#correct(steps, failure);
      else assert.equal(failure, 'killed');
      if (failure === 'killed' && prng.chance(0.25)) {
        this.#note('rebuild');
        this.#build++;
      }
      const edited = this.#mayEdit(steps) && prng.chance(0.6) ? this.#edit(steps) : undefined;
      if (edited !== undefined && (await this.#tryEdit(edited)) === undefined) return edited;
    }
    return assert.fail('the migration does not finish');
  }

  async #migrateWithFault(steps: readonly Written[]): Promise<string | undefined> {
    const prng = this.#prng;
    if (prng.chance(0.7)) {
      const kill = (db: Database) => (): Promise<void> => {
        this.#note('kill');
        return db.client.close();
      };
      if (steps.some(({ step }) => step.kind === 'loop') && prng.chance(0.5)) {
        // A loop is most easily misread after its first transaction or the following transition.
        let left = prng.int(0, 2);
        return await this.#migrate(steps, (db) => async (lastStep) => {
          if (lastStep === 'transaction()' && left-- === 0) await kill(db)();
        });
      }
      return await this.#migrate(steps, (db) => this.#atSomeTransition(kill(db)));
    }
    // The second process takes over during the pause, and is still running or has finished when the first continues.
    let second: Promise<string | undefined> | undefined;
    const pause = async (): Promise<void> => {
      this.#note('pause');
      this.#isLockExpired = true;
      second = this.#migrate(steps);
      await sleep(this.#cluster.env.clock, prng.pick([50, 3000, 12_000, 60_000]));
    };
    const failures = [await this.#migrate(steps, () => this.#atSomeTransition(pause)), await second];
    this.#isLockExpired = false;
    for (const failure of failures) assert.ok(!failure || failure.includes('a bug'), failure);
    return failures.slice(0, second === undefined ? 1 : 2).includes(undefined) ? undefined : failures[0];
  }

  /** Removes the bug. A step that has changed part of its data may be abandoned instead. */
  #correct(steps: readonly Written[], failure: string): readonly Written[] {
    const at = steps.findIndex(({ failsFrom }) => failsFrom !== undefined);
    const { step } = steps[at] as Written;
    const [, count, id] = /stopped after (\d+) .*abandon\('(.+?)'/.exec(failure) ?? [];
    const isAbandoned = id !== undefined && this.#prng.chance(0.4);
    this.#note(isAbandoned ? 'abandoned' : 'bug corrected');
    return steps.with(at, isAbandoned ? { step, abandoned: { id, count: Number(count) } } : { step });
  }

  /**
   * The reference applies steps in their order. It cannot express a step that runs after work which the record does not
   * hold in place: transactions with ids of their own, and the values that a failed backfill keeps in an adopted column.
   */
  #mayEdit(steps: readonly Written[]): boolean {
    const isLoose = ({ step, failsFrom }: Written): boolean => failsFrom !== undefined || step.kind === 'loop';
    return !steps.some(isLoose) && !this.#hasAdoptedBackfill;
  }

  /** Inserts or removes a step that changes data. */
  #edit(steps: readonly Written[]): readonly Written[] {
    const at = this.#prng.int(0, steps.length);
    const { step, abandoned } = steps[at] as Written;
    if (step.kind === 'data' && abandoned === undefined && this.#prng.chance(0.4)) return steps.toSpliced(at, 1);
    const scratch = structuredClone(this.#reference);
    for (const earlier of steps.slice(0, at)) earlier.step.apply(scratch);
    return steps.toSpliced(at, 0, { step: this.#drawer.data(scratch) });
  }

  /** An edited migration is either applied, and must then have the effect of its steps, or refused without a write. */
  async #tryEdit(steps: readonly Written[]): Promise<string | undefined> {
    await using db = await this.#start();
    const before = [await this.#read(db), await db.migrations()];
    const failure = await this.#migrate(steps);
    this.#note(
      failure === undefined ? 'edit applied' : 'edit refused',
      `${steps.map(({ step }) => step.title).join('; ')} ${failure}`,
    );
    if (failure === undefined) return undefined;
    assert.match(failure, REFUSAL);
    assert.deepEqual([await this.#read(db), await db.migrations()], before);
    return failure;
  }

  /** Starts an earlier release, which may be unable to open a table. */
  async #rollBack(): Promise<void> {
    if (this.#releases.length === 0) return;
    const { list, tables } = this.#prng.pick(this.#releases);
    this.#note('rollback', `to ${list.at(-1)?.name}`);
    await using db = await this.#start();
    assert.deepEqual(await db.migrate(this.#migrations(db, list)), []);
    for (const [name, table] of Object.entries(tables)) {
      try {
        await (await db.table(definitionOf(name, table))).count();
        this.#note('rollback opened');
      } catch (error) {
        if (!(error instanceof TableChangedError)) throw error;
      }
    }
  }

  /** The application inserts rows, which omit some of the columns that have a default, and entries. */
  async #write(): Promise<void> {
    const prng = this.#prng;
    await using db = await this.#start();
    for (const [name, table] of Object.entries(this.#reference.tables)) {
      const handle = await db.table(definitionOf(name, table));
      await handle.indexBuild?.done;
      for (let count = prng.pick([0, 3, 6]); count > 0; count--) {
        const id = ++this.#lastId;
        const row: PlainRow = { id, code: id, n: id, at: new Date(this.#cluster.env.clock.wallMs()) };
        for (const [column, type] of Object.entries(table.columns)) {
          const mayOmit = type.endsWith('?') || column in table.defaults;
          if (!(mayOmit && prng.chance(0.5))) row[column] ??= type.startsWith('text') ? `${id}` : id;
        }
        await handle.insert(row as never);
        const nulls = Object.fromEntries(Object.keys(table.columns).map((column) => [column, null]));
        table.rows.push({ ...nulls, ...table.defaults, ...row });
      }
    }
    // With two entries, a kill between the calls of a loop leaves one call that looks like the completed one.
    for (let count = prng.pick([2, 2, 3]); count > 0; count--) {
      const id = ++this.#lastId;
      const isWaiting = Object.keys(this.#reference.todo).length >= 2 && prng.chance(0.8);
      for (const prefix of isWaiting ? (['done'] as const) : (['todo', 'done'] as const))
        await db.set([prefix, id], (this.#reference[prefix][id] = id));
    }
  }

  async #read(db: Database): Promise<object> {
    const tables: Record<string, object> = {};
    for (const { name, definition } of await db.tables()) {
      if (name.includes('/') || name === 'tessera_migrations') continue;
      // A table cannot be read in the last phase of `changeColumn`.
      const rows = await (await db.table(name)).all().catch((error: unknown) => String(error));
      tables[name] = { definition, rows };
    }
    const entries = async (prefix: string): Promise<object> =>
      Object.fromEntries((await db.list({ prefix: [prefix] }).toArray()).map(({ key, value }) => [key[1], value]));
    return { tables, todo: await entries('todo'), done: await entries('done') };
  }

  async #verify(reference: Reference, namespace?: string): Promise<void> {
    await using db = await this.#start(namespace);
    const tables = Object.entries(reference.tables).map(([name, table]) => [
      name,
      { definition: definitionOf(name, table), rows: table.rows },
    ]);
    assert.deepEqual(await this.#read(db), { ...reference, tables: Object.fromEntries(tables) });
    for (const name of Object.keys(reference.tables)) {
      const { problems, incompleteIndexes } = await (await db.table(name)).check();
      assert.deepEqual([problems, incompleteIndexes], [[], []]);
    }
  }

  /** Four processes start together. No step has a reason to wait for a lease. */
  async #verifyNewDatabase(namespace: string): Promise<void> {
    this.#note('new database');
    const { clock } = this.#cluster.env;
    const startMs = clock.monotonicMs();
    const start = async (): Promise<string[]> => {
      await using db = await this.#start(namespace);
      return await db.migrate(this.#migrations(db, this.#list));
    };
    assert.equal((await Promise.all([start(), start(), start(), start()])).flat().length, this.#list.length);
    assert.ok(clock.monotonicMs() - startMs < 4000, `a new database took ${clock.monotonicMs() - startMs} ms`);
    const reference: Reference = { tables: {}, todo: {}, done: {} };
    for (const { step, abandoned } of this.#list.flatMap(({ steps }) => steps)) step.apply(reference, abandoned && 0);
    await using earlier = await this.#start(namespace);
    assert.deepEqual(await earlier.migrate(this.#migrations(earlier, this.#prng.pick(this.#releases).list)), []);
    await this.#verify(reference, namespace);
  }
}

async function main(): Promise<void> {
  const options = { minutes: { type: 'string', default: '0' }, trace: { type: 'boolean' } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const first = Number(positionals[0] ?? randomInt(2 ** 30));
  const endMs = performance.now() + Number(values.minutes) * 60_000;
  if (!Number.isSafeInteger(first) || Number.isNaN(endMs)) throw new Error('the seed and --minutes must be numbers');
  const counts = new Map<string, number>();
  let [seed, failures] = [first, 0];
  do {
    const model = new MigrationModel(seed, counts);
    await model.run().catch((error: unknown) => {
      failures++;
      console.log(`FAILED: npm run suite -- migrations ${seed} --trace\n  after: ${model.trace.at(-1)}`);
      console.log(values.trace === true ? error : `  ${error}`);
    });
    if (values.trace === true) console.log(model.trace.join('\n'));
    seed++;
  } while (performance.now() < endMs);
  console.log(`seeds ${first} to ${seed - 1}: ${failures} failed`, Object.fromEntries([...counts].sort()));
  process.exitCode = failures === 0 ? 0 : 1;
}

if (import.meta.main) await main();

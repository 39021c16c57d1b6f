/**
 * The `tables` workload. Clients that hold different versions of a table definition run transactions with overlapping
 * calls, upgrade their definitions (which starts online index builds), drop indexes, corrupt and repair one index, and
 * crash.
 * Afterwards the whole history is replayed in SQLite (`replay.ts`).
 */

import { Prng } from '@tessera/base';
import { type Client, DuplicateRowError, type KvPair, op } from '@tessera/client';
import { coreOf } from '@tessera/client/testing/internals';
import { encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import { loadPushDown } from '@tessera/store';
import { indexPrefix, rangeOfPrefix } from '@tessera/tables/testing';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Session } from '../txn/fleet.ts';
import type { MvccDump } from '../txn/mvcc-dump.ts';
import { TxnAborted } from '../txn/region-calls.ts';
import { ended } from '../txn/styles.ts';
import { AUDITOR, type LoadOptions, TxnLoad } from '../txn/txn-load.ts';
import { type AnyTable, type Call, CallGenerator, execute, type Select } from './calls.ts';
import { replay, type Step, show, type TableTxn } from './replay.ts';
import { CORRUPTED, LAST_VERSION, type PlainRow, Schema } from './schema.ts';

await loadPushDown();

/** The id that the first table of a cluster gets. */
const TABLE_ID = 2 ** 40 + 1;
const NEVER = 2n ** 64n;

interface OpenTable {
  readonly table: AnyTable;
  readonly version: number;
}

export class Tables extends TxnLoad {
  /** Split keys, apart from those inside the table. Each transaction writes a marker key, `done/<startTs>`. */
  override readonly keys = ['done', 'e'];
  readonly #schema: Schema;
  readonly #txns: TableTxn[] = [];
  /** A client that crashed has a new connection, and opens the table again. */
  readonly #open = new WeakMap<Client, OpenTable>();
  /** The time from the start of the workload at which each version of the definition is released. */
  readonly #releaseMs: readonly number[];
  /** Most runs use pages and batches of one to three rows, so that small tables cross their boundaries. */
  readonly #batchSize: number | undefined;
  #startMs: number | undefined;
  #running = 0;
  #uniqueSinceTs = NEVER;
  #oldEntries: readonly KvPair[] = [];
  #failure: string | undefined;

  constructor(options: LoadOptions, seed: number) {
    super(options);
    for (const cause of ['schema change', 'insert'] as const) this.fleet.causes.add(cause);
    this.#batchSize = seed % 4 || undefined;
    const prng = new Prng(seed);
    this.#schema = new Schema(prng);
    let atMs = 0;
    this.#releaseMs = Array.from({ length: LAST_VERSION }, () => (atMs += prng.int(300, prng.pick([2000, 7000]))));
  }

  protected override async work(prng: Prng, client: number): Promise<void> {
    await this.#as(client, async (session) => {
      const open = await this.#table(prng, session.client);
      const dice = prng.int(0, 100);
      if (dice < 3) await this.#check(open.table, prng.chance(0.7));
      else if (dice < 6) await this.#corrupt(prng, session.client);
      else if (dice < 7) await this.#split(prng, session.client);
      else if (dice < 10) await this.#removeDuplicates(session, open);
      else if (dice < 11 && prng.chance(0.3)) open.table.dropIndex(prng.pick(['byA', 'byB', 'byC'])).catch(() => {});
      else await this.#transact(prng, client, session, open);
    });
  }

  async #as(client: number, work: (session: Session) => Promise<void>): Promise<void> {
    this.#running++;
    try {
      await this.fleet.as(client, (session) => ended(work(session)));
    } finally {
      this.#running--;
    }
  }

  /** Sometimes opens another version than before: usually the newest, but also an older one, as after a rollback. */
  async #table(prng: Prng, client: Client): Promise<OpenTable> {
    const elapsedMs = this.fleet.nowMs - (this.#startMs ??= this.fleet.nowMs);
    const newest = this.#releaseMs.filter((atMs) => atMs <= elapsedMs).length;
    const open = this.#open.get(client);
    if (open !== undefined && !prng.chance(open.version < newest ? 0.1 : 0.02)) return open;
    return await this.#openVersion(client, prng.chance(0.7) ? newest : prng.int(0, newest + 1));
  }

  async #openVersion(client: Client, version: number): Promise<OpenTable> {
    coreOf(client).limitBatchSize(this.#batchSize);
    const table = (await client.table(this.#schema.definition(version))) as AnyTable;
    this.#open.set(client, { table, version });
    if (version === LAST_VERSION) this.#awaitBuild(client, table).catch(() => {});
    return { table, version };
  }

  async #awaitBuild(client: Client, table: AnyTable): Promise<void> {
    await table.indexBuild?.done;
    const { ts } = await client.snapshot();
    if (ts < this.#uniqueSinceTs) this.#uniqueSinceTs = ts;
  }

  async #transact(prng: Prng, id: number, { client, env }: Session, { table, version }: OpenTable): Promise<void> {
    const generator = new CallGenerator(prng, this.#schema, version);
    // Some transactions of one client stay open across the steps of an index build. Without locks, few of them commit.
    const isLong = id === 0 && prng.chance(0.1);
    const commitsLate = isLong && prng.chance(0.5);
    const pessimistic = prng.chance(commitsLate ? 0.8 : 0.4);
    const isSerializable = !isLong && prng.chance(0.6);
    await using txn = await client.begin({
      ...(!isSerializable && { isolation: 'snapshot' }),
      pessimistic,
      asyncCommit: prng.chance(0.5),
      onePc: prng.chance(0.5),
      lockWaitMs: prng.pick([0, 50, 500]),
    });
    const record: TableTxn = { startTs: txn.startTs, isPessimistic: pessimistic, isSerializable, version, steps: [] };
    this.#txns.push(record);
    await txn.put(markerOf(record), '');
    const writeChance = prng.pick([0, 0.5, 0.5, 0.9]);
    const pauseMsMax = isLong && !commitsLate ? 4000 : prng.pick([0, 0, 0, 100]);
    for (let groups = prng.int(commitsLate ? 0 : 1, commitsLate ? 2 : 4); groups > 0; groups--) {
      if (pauseMsMax > 0) await sleep(env.clock, prng.int(0, pauseMsMax));
      const calls = Array.from({ length: prng.pick([1, 2, 4]) }, () =>
        prng.chance(writeChance) ? generator.write(pessimistic) : generator.read(),
      );
      // Each page is a call of its own, so a write must not overlap with the reading of pages.
      const isPaged = (call: Call): boolean => call.kind === 'select' && call.pageRows !== undefined;
      await run(
        table.within(txn),
        record,
        calls.filter((call) => !isPaged(call)),
      );
      await run(table.within(txn), record, calls.filter(isPaged));
    }
    if (prng.chance(0.5)) await run(table.within(txn), record, [generator.readAll()]);
    if (commitsLate) {
      // A backfill neither waits for a new row nor conflicts with it.
      await run(table.within(txn), record, [generator.rareInsert()]);
      await sleep(env.clock, prng.int(8000, 14_000));
    }
    if (prng.chance(0.05)) return;
    if (!this.calm && prng.chance(0.01)) this.fleet.dieAfter(id, prng.int(1, 60));
    // A write that the application did not await belongs to the transaction too. Its result is recorded before the
    // commit sends anything.
    const unawaited = run(table.within(txn), record, prng.chance(0.1) ? [generator.write(pessimistic)] : []);
    await Promise.all([unawaited, txn.commit()]);
    // The next write of a row would restore its missing entries.
    if (isLong) await this.#check(table, false);
  }

  /** Deletes rows until the column `v` is unique, as an operator does for whom the unique index failed to build. */
  async #removeDuplicates({ client }: Session, { table, version }: OpenTable): Promise<void> {
    await using txn = await client.begin();
    const record: TableTxn = { startTs: txn.startTs, isPessimistic: false, version, steps: [] };
    this.#txns.push(record);
    await txn.put(markerOf(record), '');
    const rows = await table.within(txn).filter({ v: op.isNotNull() }).all();
    const groups = Map.groupBy(rows, (row) => show(this.#schema.toSql('v', row['v'])).toLowerCase());
    const surplus = [...groups.values()].flatMap((group) => group.slice(1));
    const calls = surplus.map(
      (row): Call => ({ kind: 'delete', key: this.#schema.primaryKey.map((name) => row[name]) }),
    );
    await run(table.within(txn), record, calls);
    await txn.commit();
  }

  /** Writers that run concurrently with a check must not make it report a problem. */
  async #check(table: AnyTable, repair: boolean): Promise<void> {
    const { problems } = await table.check({ repair });
    const unexpected = problems.find(({ index }) => index !== CORRUPTED.index);
    if (unexpected !== undefined) this.#failure ??= `table.check() reports ${show(unexpected)}`;
  }

  /** Deletes a current entry of one index, and restores an earlier one that may be stale or dangling by now. */
  async #corrupt(prng: Prng, client: Client): Promise<void> {
    await using txn = await client.begin();
    const entries = await collect(txn.scan(rangeOfPrefix(indexPrefix(TABLE_ID, CORRUPTED.id))));
    if (entries.length > 0) await txn.delete(prng.pick(entries).key);
    const old = this.#oldEntries.length > 0 ? prng.pick(this.#oldEntries) : undefined;
    if (old !== undefined) await txn.put(old.key, old.value);
    this.#oldEntries = entries;
    await txn.commit();
  }

  /** Splits a region at a row or an index entry. */
  async #split(prng: Prng, client: Client): Promise<void> {
    const pairs = await collect((await client.snapshot()).scan({ start: 't', end: 'u', keyOnly: true }));
    const splitKeys = [encodeBytes(prng.pick(pairs).key)];
    client.pd.call(pdpb.PD.SplitRegions, { splitKeys, retryLimit: 1 }).catch(() => {});
  }

  /** Completes all index builds, repairs the corrupted index, and reads every value through every index. */
  async #audit(session: Session): Promise<void> {
    const { client } = session;
    const open = await this.#openVersion(client, LAST_VERSION);
    await this.#removeDuplicates(session, open);
    await open.table.indexBuild?.done.catch((error: unknown) => {
      throw error instanceof DuplicateRowError ? new TxnAborted(error.message) : error;
    });
    const { table } = await this.#openVersion(client, LAST_VERSION);
    await this.#check(table, true);
    const { problems } = await table.check();
    if (problems.length > 0) this.#failure ??= `after the repair, table.check() reports ${show(problems)}`;
    await using txn = await client.begin();
    const record: TableTxn = { startTs: txn.startTs, isPessimistic: false, version: LAST_VERSION, steps: [] };
    this.#txns.push(record);
    const select = (where: PlainRow): Select => ({ kind: 'select', where, order: [], limit: undefined });
    const calls = [...this.#schema.kinds].flatMap(([name, { values }]) => [
      select({ [name]: { in: values } }),
      select({ [name]: { '>=': values[0] } }),
      select({ [name]: { '<=': values.at(-1) } }),
    ]);
    await run(table.within(txn), record, [select({}), ...calls]);
    if (record.steps.some(({ outcome }) => outcome?.kind === 'failed')) throw new TxnAborted('a final read failed');
  }

  override lastCalls(): (() => Promise<boolean>)[] {
    const audit = async (): Promise<void> => {
      // A client that is still corrupting the index would undo the final repair.
      if (this.#running > 0) throw new TxnAborted('clients are still busy');
      await this.#as(AUDITOR, (session) => this.#audit(session));
    };
    return this.lastWork(audit).slice(0, 1);
  }

  /** Only the markers matter: the dump decodes keys as text, which those of a table are not. */
  override unsettled(dump: MvccDump): string | undefined {
    return super.unsettled(new Map([...dump].filter(([key]) => key.startsWith('done/'))));
  }

  override inspect(dump: MvccDump): void {
    for (const txn of this.#txns) {
      txn.commitTs = dump.get(markerOf(txn))?.writes.find(({ write }) => write.kind === 'put')?.commitTs;
    }
    replay(this.#schema, this.#txns, this.#uniqueSinceTs);
  }

  override checkHistory(): void {
    for (const { outcome } of this.#txns.flatMap(({ steps }) => steps))
      if (outcome?.kind === 'failed') this.fleet.causes.check(outcome.error, ['timeout']);
    if (this.#failure !== undefined) throw new CheckFailure('tables', this.#failure);
    super.checkHistory();
  }
}

async function collect(scan: AsyncIterable<KvPair>): Promise<KvPair[]> {
  const pairs: KvPair[] = [];
  for await (const pair of scan) pairs.push(pair);
  return pairs;
}

function markerOf({ startTs }: TableTxn): string {
  return `done/${startTs}`;
}

/** Starts all calls at once, and records their outcomes. */
async function run(table: AnyTable, record: TableTxn, calls: readonly Call[]): Promise<void> {
  await Promise.all(
    calls.map(async (call) => {
      const step: Step = { call };
      record.steps.push(step);
      step.outcome = await execute(table, call);
    }),
  );
}

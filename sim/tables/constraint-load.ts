/**
 * The `constraints` workload. Clients write to drawn tables with constraints (`constrained-schema.ts`), in transactions of
 * every kind, while regions split and clients crash. Afterwards SQLite must accept the committed writes in the order of
 * their commit timestamps, and end with the same rows.
 *
 * Meanwhile a migration adds a reference to two other tables, whose writers keep making orphans for as long as they can.
 */
import { Prng } from '@tessera/base';
import { type AnyTable, type Client, ConstraintError, type Migration, MigrationError } from '@tessera/client';
import { coreOf } from '@tessera/client/testing/internals';
import { encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import { loadPushDown } from '@tessera/store';
import '@tessera/tables/testing';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Session } from '../txn/fleet.ts';
import type { MvccDump } from '../txn/mvcc-dump.ts';
import { TxnAborted } from '../txn/region-calls.ts';
import { ended } from '../txn/styles.ts';
import { AUDITOR, type LoadOptions, TxnLoad } from '../txn/txn-load.ts';
import { ConstrainedSchema, type ConstrainedWrite, type DrawnTable, executeWrite } from './constrained-schema.ts';
import type { PlainRow } from './schema.ts';
import { comparable, SqliteConstraints, statementOf } from './sqlite-constraints.ts';

await loadPushDown();

interface WritingTxn {
  readonly startTs: bigint;
  /** Whether a rejection holds at the commit timestamp too. */
  readonly isSerializable: boolean;
  readonly writes: { readonly write: ConstrainedWrite; isAccepted?: boolean }[];
}

type Tables = ReadonlyMap<string, AnyTable>;

const PETS: Migration = {
  name: 'pets',
  async up(m) {
    await m.createTable({ name: 'owners', columns: { id: 'int' }, primaryKey: 'id' });
    await m.createTable({
      name: 'pets',
      columns: { id: 'int', owner: 'int' },
      primaryKey: 'id',
      indexes: { byOwner: ['owner'] },
    });
  },
};
const LATE: Migration = {
  name: 'late',
  up: (m) => m.addReference('pets', 'owner', { columns: ['owner'], table: 'owners' }),
};

export class ConstraintLoad extends TxnLoad {
  /** Split keys, apart from those inside the tables. Each transaction writes a marker key, which stays in their first region. */
  override readonly keys = ['a', 'v'];
  readonly #schema: ConstrainedSchema;
  readonly #txns: WritingTxn[] = [];
  readonly #open = new WeakMap<Client, Tables>();
  readonly #batchSize: number | undefined;
  /** Without splits inside the tables, the store checks the reads of a commit in its only prewrite. */
  readonly #splitsTables: boolean;
  /** The row that a transaction has written last. It has often not committed yet. */
  #recent: readonly [DrawnTable, PlainRow] | undefined;
  #isCreated = false;
  #isMigrating = false;
  #running = 0;
  #finalRows: string[] | undefined;

  constructor(options: LoadOptions, seed: number) {
    super(options);
    for (const cause of ['schema change', 'insert'] as const) this.fleet.causes.add(cause);
    this.#batchSize = seed % 4 || undefined;
    this.#splitsTables = seed % 3 > 0;
    this.#schema = new ConstrainedSchema(new Prng(seed));
  }

  protected override async work(prng: Prng, id: number): Promise<void> {
    await this.#as(id, async (session) => {
      const { client } = session;
      if (!this.#isCreated) return id === 0 ? await this.#create(client) : undefined;
      const tables = await this.#tables(client);
      const dice = prng.int(0, 100);
      if (dice < 2) await this.#check(tables);
      else if (dice < 3 && this.#splitsTables) await this.#split(prng, client);
      else if (dice < 5 && id === 0 && !this.#isMigrating) await this.#addReference(client, tables);
      else if (dice < 15) await this.#makeOrphan(prng, client, tables);
      else await this.#transact(prng, id, session, tables);
    });
  }

  async #as(id: number, work: (session: Session) => Promise<void>): Promise<void> {
    this.#running++;
    try {
      await this.fleet.as(id, (session) => ended(work(session)));
    } finally {
      this.#running--;
    }
  }

  async #migrate(client: Client, ...more: Migration[]): Promise<void> {
    await client.migrate([...this.#schema.migrations, PETS, ...more]).catch((error: unknown) => {
      if (!(error instanceof MigrationError)) throw error;
      throw error.cause instanceof ConstraintError ? new TxnAborted(error.message) : (error.cause ?? error);
    });
  }

  async #create(client: Client): Promise<void> {
    await this.#migrate(client);
    this.#isCreated = true;
  }

  async #tables(client: Client): Promise<Tables> {
    const open = this.#open.get(client);
    if (open !== undefined) return open;
    coreOf(client).limitBatchSize(this.#batchSize);
    const tables = new Map<string, AnyTable>();
    for (const name of [...this.#schema.tables.map((one) => one.name), 'owners', 'pets'])
      tables.set(name, await client.table(name));
    this.#open.set(client, tables);
    return tables;
  }

  async #transact(prng: Prng, id: number, { client, env }: Session, tables: Tables): Promise<void> {
    const [pessimistic, isSerializable] = [prng.chance(0.3), prng.chance(0.4)];
    await using txn = await client.begin({
      ...(!isSerializable && { isolation: 'snapshot' }),
      pessimistic,
      asyncCommit: prng.chance(0.5),
      onePc: prng.chance(0.7),
      lockWaitMs: prng.pick([0, 50, 500]),
    });
    const record: WritingTxn = { startTs: txn.startTs, isSerializable: isSerializable && !pessimistic, writes: [] };
    this.#txns.push(record);
    await txn.put(markerOf(record), '');
    for (let groups = prng.int(1, 3); groups > 0; groups--) {
      const calls = Array.from({ length: prng.pick([1, 1, 2, 3]) }, async () => {
        const rival = this.#recent && prng.chance(0.6) ? this.#schema.rival(prng, ...this.#recent) : undefined;
        if (rival !== undefined) this.#recent = undefined;
        // A write by condition has phantoms, unless the transaction is serializable.
        const write = rival ?? this.#schema.write(prng, record.isSerializable);
        const step: WritingTxn['writes'][number] = { write };
        record.writes.push(step);
        step.isAccepted = await executeWrite((tables.get(write.table.name) as AnyTable).within(txn), write);
        if (step.isAccepted && 'rows' in write) this.#recent = [write.table, write.rows[0] as PlainRow];
      });
      for (const result of await Promise.allSettled(calls)) if (result.status === 'rejected') throw result.reason;
      await sleep(env.clock, prng.pick([0, 0, 20, 100]));
    }
    if (!this.calm && prng.chance(0.01)) this.fleet.dieAfter(id, prng.int(1, 60));
    await txn.commit();
  }

  /** Crashed clients leave orphans, which would fail every attempt. */
  async #addReference(client: Client, tables: Tables): Promise<void> {
    this.#isMigrating = true;
    try {
      await (tables.get('pets') as AnyTable).filter({}).delete();
      await this.#migrate(client, LATE);
    } finally {
      this.#isMigrating = false;
    }
  }

  /** Inserts a pet without its owner, or deletes the owner of one. Once the reference is ready, no such pet may exist. */
  async #makeOrphan(prng: Prng, client: Client, tables: Tables): Promise<void> {
    const [owners, pets, id] = [tables.get('owners') as AnyTable, tables.get('pets') as AnyTable, prng.u32()];
    const hasOwner = prng.chance(0.5);
    try {
      if (hasOwner) await owners.insert({ id });
      await pets.insert({ id, owner: id });
      if (hasOwner) await owners.delete(id);
      const { constraints } = (await client.tables()).find(({ name }) => name === 'pets') ?? {};
      if (constraints?.[0]?.state === 'ready' && (await pets.get(id)) !== undefined)
        this.flaw(`the reference is ready, but pet ${id} has no owner`);
    } catch (error) {
      if (!(error instanceof ConstraintError)) throw error;
    }
    await pets.delete(id);
    await owners.delete(id);
  }

  /** Concurrent writers must not make a check report anything. */
  async #check(tables: Tables): Promise<void> {
    for (const { name } of this.#schema.tables) {
      const { ok, violations, problems } = await (tables.get(name) as AnyTable).check();
      if (!ok) this.flaw(`table.check() reports ${violations[0]?.message ?? problems[0]?.kind}`);
    }
  }

  async #split(prng: Prng, client: Client): Promise<void> {
    const pairs = await Array.fromAsync((await client.snapshot()).scan({ start: 't', end: 'u', keyOnly: true }));
    client.pd
      .call(pdpb.PD.SplitRegions, { splitKeys: [encodeBytes(prng.pick(pairs).key)], retryLimit: 1 })
      .catch(() => {});
  }

  override lastCalls(): (() => Promise<boolean>)[] {
    const audit = async ({ client }: Session): Promise<void> => {
      if (!this.#isCreated) await this.#create(client);
      const tables = await this.#tables(client);
      await this.#addReference(client, tables);
      await this.#check(tables);
      // Reading the markers resolves the locks of the commits that crashed clients have left.
      await Array.fromAsync((await client.snapshot()).scan({ prefix: MARKERS }));
      const rows = this.#schema.tables.map(async (one) =>
        comparable(one, await (tables.get(one.name) as AnyTable).all()),
      );
      this.#finalRows = (await Promise.all(rows)).flat();
    };
    const last = async (): Promise<void> => {
      if (this.#running > 0) throw new TxnAborted('clients are still busy');
      await this.#as(AUDITOR, audit);
    };
    return this.lastWork(last).slice(0, 1);
  }

  /** Only the markers matter: the dump decodes keys as text, which those of a table are not. */
  override unsettled(dump: MvccDump): string | undefined {
    return super.unsettled(new Map([...dump].filter(([key]) => key.startsWith(MARKERS))));
  }

  override inspect(dump: MvccDump): void {
    const commitTsOf = (txn: WritingTxn): bigint =>
      dump.get(markerOf(txn))?.writes.find(({ write }) => write.kind === 'put')?.commitTs ?? 0n;
    const committed = this.#txns
      .filter((txn) => commitTsOf(txn) > 0n)
      .sort((a, b) => Number(commitTsOf(a) - commitTsOf(b)));
    using model = new SqliteConstraints(this.#schema);
    for (const group of Map.groupBy(committed, commitTsOf).values()) {
      if (replayInSomeOrder(model, group)) continue;
      const writes = group.flatMap(({ writes }) =>
        writes.map(({ write, isAccepted }) => `${isAccepted}: ${statementOf(write).join(' ')}`),
      );
      const text = `SQLite judges transaction ${group[0]?.startTs} differently:\n${[...writes, ...model.rows()].join('\n')}`;
      throw new CheckFailure('tables', text);
    }
    const [actual, expected] = [new Set(this.#finalRows), new Set(model.rows())];
    if (actual.symmetricDifference(expected).size === 0) return;
    const text = `the tables have [${[...actual.difference(expected)]}], but SQLite has [${[...expected.difference(actual)]}]`;
    throw new CheckFailure('tables', text);
  }
}

const MARKERS = 'done/';

function markerOf({ startTs }: WritingTxn): string {
  return `${MARKERS}${startTs}`;
}

/** The transactions that share a commit timestamp may have any order. */
function replayInSomeOrder(model: SqliteConstraints, txns: readonly WritingTxn[]): boolean {
  const replay = ({ writes, isSerializable }: WritingTxn): boolean =>
    writes.every(({ write, isAccepted }) =>
      isAccepted === true ? model.execute(write) : !isSerializable || !model.execute(write),
    );
  return (
    txns.length === 0 ||
    txns.some((first, i) => model.atomically(() => replay(first) && replayInSomeOrder(model, txns.toSpliced(i, 1))))
  );
}

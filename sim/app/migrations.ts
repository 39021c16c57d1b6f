/**
 * Processes race to apply a growing list of migrations, while they also write to the entries and rows that are migrated.
 * Callbacks are slow or stall, so that other processes take over. Each step must apply exactly once, and lose no write.
 */
import type { Prng } from '@tessera/base';
import { coreOf } from '@tessera/client/testing/internals';
import type { KvMigration } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { expect, expectEqual, LAYOUT, type Part, type SplitKey } from './part.ts';

const PREFIX = ['migrated', 1n, Uint8Array.of(2)];
const KEYS = keysOf(0, 12);
const STEPS = ['migration steps'];
const COPIES = 'migration copies';
const TABLE = { name: 'migrated', columns: { id: 'int', visits: 'json' }, primaryKey: 'id' } as const;
const ROWS_MIN = 4;
const ROWS_MAX = 30;
/** All migrations must be applied within the liveness phase. */
const PENDING_MAX = 2;

interface Entry {
  readonly migrations: number;
  readonly writes: number;
}

/** A call of `updateRows` for a row, and the number of insertions that had been acknowledged by then. */
type Visit = readonly [migration: number, inserted: number];

interface Planned {
  readonly kind: 'entries' | 'copy' | 'rows';
  /** The duration of each callback. */
  readonly thinkMs: number;
  /** The number of insertions that had been acknowledged when its second step was first called. */
  oldRows?: number;
}

export class Migrations implements Part {
  readonly #planned: Planned[] = [];
  #applied = 0;
  /** The acknowledged writes of each entry. */
  readonly #writes = KEYS.map(() => 0);
  /** The acknowledged insertions, in order. */
  readonly #inserted: number[] = [];
  /** Whether a row has been visited since the last insertion, so that the next is likely to race with a rewrite. */
  #isRewriting = false;
  #isCreated = false;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    coreOf(app.client).limitBatchSize(app.run.draws.pick('batch size', [2, 5, Infinity]));
    if (this.#isCreated && this.#planned.length - this.#applied < PENDING_MAX && prng.chance(0.5))
      this.#planned.push({ kind: prng.pick(['entries', 'copy', 'rows']), thinkMs: prng.pick([0, 20, 100, 300]) });
    let isMigrating = true;
    const migrated = app.attempt(() => this.#migrate(app, prng)).then(() => (isMigrating = false));
    do {
      if (this.#isCreated) await app.attempt(() => this.#write(app, prng));
      await app.sleep(prng.pick([20, 100, 400]));
    } while (isMigrating);
    await migrated;
  }

  async #migrate(app: AppProcess, prng: Prng): Promise<void> {
    const create: KvMigration = {
      name: 'create',
      async up(m) {
        const entry: Entry = { migrations: 0, writes: 0 };
        await m.transaction((tx) => Promise.all(KEYS.map((key) => tx.insert([...PREFIX, key], entry))), {
          id: 'step1',
        });
        await m.createTable(TABLE);
      },
    };
    const migrations = this.#planned.map((planned, at) => this.#migration(app, prng, planned, at));
    await app.db.migrate([create, ...migrations]);
    this.#applied = Math.max(this.#applied, migrations.length);
    this.#isCreated = true;
  }

  #migration(app: AppProcess, prng: Prng, planned: Planned, at: number): KvMigration {
    const { kind, thinkMs } = planned;
    const think = async (): Promise<void> => {
      if (prng.chance(0.3)) await app.hesitate(prng);
      if (thinkMs > 0) await app.sleep(app.isCalm ? Math.min(thinkMs, 50) : thinkMs);
    };
    const change: Record<Planned['kind'], KvMigration['up']> = {
      entries: (m) =>
        m.updateEntries(
          PREFIX,
          async ({ value }) => {
            await think();
            return { value: { ...(value as Entry), migrations: (value as Entry).migrations + 1 } };
          },
          { id: 'step2' },
        ),
      // A copy records how many acknowledged writes it lacks.
      copy: (m) =>
        m.updateEntries(
          PREFIX,
          async ({ key, value }, tx) => {
            await think();
            const number = Number(key.at(-1));
            await tx.set([COPIES, at, number], Math.max(0, (this.#writes[number] ?? 0) - (value as Entry).writes));
          },
          { id: 'step3' },
        ),
      rows: (m) =>
        m.updateRows(
          TABLE.name,
          async ({ visits }: { visits: Visit[] }) => {
            this.#isRewriting = true;
            await think();
            return { visits: [...visits, [at, this.#inserted.length]] };
          },
          { id: 'step4' },
        ),
    };
    return {
      name: `${kind} ${at}`,
      up: async (m) => {
        await m.transaction(
          async (tx) => {
            const steps = (await tx.get<number[]>(STEPS)) ?? [];
            await tx.set(STEPS, [...steps, at]);
          },
          { id: 'step5' },
        );
        await think();
        planned.oldRows ??= this.#inserted.length;
        await change[kind](m);
      },
    };
  }

  async #write({ db }: AppProcess, prng: Prng): Promise<void> {
    if (this.#inserted.length < (this.#isRewriting ? ROWS_MAX : ROWS_MIN)) {
      this.#isRewriting = false;
      const id = prng.u32();
      const table = await db.table(TABLE);
      const row = { id, visits: [] };
      await (prng.chance(0.5) ? table.insert(row) : db.transaction((tx) => table.within(tx).insert(row)));
      this.#inserted.push(id);
      return;
    }
    const key = prng.pick(KEYS);
    await db.transaction(async (tx) => {
      const entry = (await tx.get([...PREFIX, key])) as Entry;
      await tx.set([...PREFIX, key], { ...entry, writes: entry.writes + 1 });
    });
    this.#writes[key] = (this.#writes[key] ?? 0) + 1;
  }

  #numbersOf(kind: Planned['kind']): number[] {
    return this.#planned.flatMap((planned, at) => (planned.kind === kind ? [at] : []));
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    const { db } = app;
    await this.#migrate(app, prng);
    expectEqual((await db.migrations()).length, this.#planned.length + 1, 'the number of recorded migrations');
    expectEqual((await db.get(STEPS)) ?? [], [...this.#planned.keys()], 'the transactions of the migrations');
    const entries = (await db.getMany(KEYS.map((key) => [...PREFIX, key]))) as Entry[];
    for (const [key, { migrations, writes }] of entries.entries()) {
      expectEqual(migrations, this.#numbersOf('entries').length, `the migrations of entry ${key}`);
      expect(writes >= (this.#writes[key] ?? 0), `the migrated entry ${key} has lost a write`);
    }
    for (const at of this.#numbersOf('copy')) {
      const missed = await db.getMany(KEYS.map((key) => [COPIES, at, key]));
      expectEqual(missed, Array(KEYS.length).fill(0), `the writes that the copies of migration ${at} lack`);
    }
    const rows = await (await db.table(TABLE)).orderBy('id').all();
    this.#checkRows(new Map(rows.map(({ id, visits }) => [id, visits as unknown as Visit[]])));
    return true;
  }

  /**
   * A row has each migration once, from the first that was still visiting its old rows after the insertion. A migration
   * may miss a later insertion, because writers stop tracking before its last pass.
   */
  #checkRows(rows: ReadonlyMap<number, readonly Visit[]>): void {
    const all = this.#numbersOf('rows');
    const visits = this.#inserted.flatMap((id, position) =>
      (rows.get(id) ?? []).filter(([at]) => position < (this.#planned[at]?.oldRows ?? 0)),
    );
    for (const [position, id] of this.#inserted.entries()) {
      const found = rows.get(id)?.map(([at]) => at);
      const due = visits.filter(([, inserted]) => position < inserted).map(([at]) => at);
      const first = Math.min(...due, ...(found ?? []));
      const expected = all.filter((at) => at >= first);
      expectEqual(found, expected, `the migrations of row ${id}`);
    }
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.data.key([...PREFIX, prng.pick(KEYS)]), isRaw: false };
  }
}

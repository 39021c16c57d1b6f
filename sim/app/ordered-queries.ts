/**
 * Each process makes overlapping calls on its own rows, some by key and some by a condition that the others change. They must
 * have the results of running one after another. If one of them has waited for a lock or a retry, that is promised only for a
 * write by condition that is followed by writes by key.
 */
import { type Prng, utf8 } from '@tessera/base';
import { op, type Transaction } from '@tessera/client';
import type { AppProcess } from './app-process.ts';
import { attemptInOrder, keysOf, observeBlocking } from './ordered-calls.ts';
import { expectEqual, type Part, type SplitKey } from './part.ts';

const ROWS_PER_SPACE = 3;
const STATES = 3;
const TASKS = {
  name: 'tasks',
  columns: { space: 'int', id: 'int', owner: 'int', state: 'int', runs: 'int', code: 'int', touch: 'int?' },
  primaryKey: ['space', 'id'],
  uniqueIndexes: { byCode: ['code'] },
} as const;

/** `owner` equals `space`, for conditions that do not restrict the primary key. No code is used twice. */
type Row = Readonly<Record<Exclude<keyof typeof TASKS.columns, 'touch'>, number>>;
type Rows = Map<number, Row>;
type Tasks = Awaited<ReturnType<typeof openTasks>>;

interface Call {
  readonly text: string;
  readonly start: () => Promise<unknown>;
  /** Runs the call on the model, and returns its result. */
  readonly apply: (rows: Rows) => unknown;
}

interface Burst {
  readonly tasks: Tasks;
  readonly space: number;
  /** The rows before the burst. */
  readonly rows: Rows;
  readonly prng: Prng;
}

const openTasks = (app: AppProcess) => app.db.table(TASKS);
const sorted = (rows: Iterable<Row>): Row[] =>
  Array.from(rows, ({ space, id, owner, state, runs, code }) => ({ space, id, owner, state, runs, code })).sort(
    (a, b) => a.id - b.id,
  );

/** Draws a change of the state or of the runs. */
function drawChange(prng: Prng) {
  const state = prng.int(0, STATES);
  return prng.chance(0.5)
    ? { text: `state = ${state}`, changes: { state }, of: (row: Row): Row => ({ ...row, state }) }
    : { text: 'runs++', changes: { runs: op.increment(1) }, of: (row: Row): Row => ({ ...row, runs: row.runs + 1 }) };
}

/** Draws a condition on the state, or on the runs that a row has or will have after an increment. */
function drawCondition({ rows, prng }: Burst) {
  const value = prng.int(0, STATES - 1);
  const count = (rows.get(prng.int(0, ROWS_PER_SPACE))?.runs ?? 0) + prng.pick([0, 1, 1]);
  return prng.pick([
    { text: `state = ${value}`, where: { state: value }, holds: ({ state }: Row) => state === value },
    { text: `state > ${value}`, where: { state: op.gt(value) }, holds: ({ state }: Row) => state > value },
    { text: `runs >= ${count}`, where: { runs: op.gte(count) }, holds: ({ runs }: Row) => runs >= count },
    { text: `runs = ${count}`, where: { runs: count }, holds: ({ runs }: Row) => runs === count },
  ]);
}

function drawWriteByCondition(burst: Burst, column: 'space' | 'owner'): Call {
  const { tasks, space, prng } = burst;
  const { text, where, holds } = drawCondition(burst);
  const change = prng.chance(0.85) ? drawChange(prng) : undefined;
  const query = tasks.filter({ [column]: space }).filter(where);
  return {
    text: `${change?.text ?? 'delete'} where ${column} and ${text}`,
    start: () => (change === undefined ? query.delete() : query.patch(change.changes)),
    apply(rows) {
      const selected = rows.values().filter(holds).toArray();
      for (const row of selected) {
        if (change === undefined) rows.delete(row.id);
        else rows.set(row.id, change.of(row));
      }
      return selected.length;
    },
  };
}

/** Returns a transaction whose commit makes a query run again, when later writes may have changed what it selects. */
async function prepareRival(app: AppProcess, { tasks, space, rows, prng }: Burst): Promise<Transaction> {
  const txn = await app.db.client.begin({ isolation: 'snapshot' });
  try {
    await tasks.within(txn).patch([space, prng.pick([...rows.keys()])], { touch: prng.u32() });
    return txn;
  } catch (error) {
    await txn.rollback();
    throw error;
  }
}

export class OrderedQueries implements Part {
  /** The space of each process whose rows are known. */
  readonly #spaces = new Map<number, { readonly space: number; readonly rows: Rows }>();
  #spaceCount = 0;
  #codes = 0;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const tasks = await openTasks(app);
    const { space, rows } = this.#spaces.get(app.id) ?? { space: this.#spaceCount++, rows: new Map<number, Row>() };
    this.#spaces.delete(app.id);
    observeBlocking(app);
    for (let bursts = 6; bursts > 0; bursts--) {
      const burst = { tasks, space, rows, prng };
      const isLed = rows.size > 1 && prng.chance(0.4);
      const calls = isLed ? this.#drawLedCalls(burst) : this.#drawCalls(burst);
      const rival = isLed && prng.chance(0.7) ? await prepareRival(app, burst) : undefined;
      const [, ...outcomes] = await Promise.all([
        rival && app.attempt(() => rival.commit()),
        ...calls.map(({ start }) => attemptInOrder(app, start)),
      ]);
      if (outcomes.some(({ answer }) => answer.kind !== 'ok')) return;
      const found = await tasks.filter({ space }).all();
      if (isLed || !outcomes.some(({ isBlocked }) => isBlocked)) {
        const subject = calls.map(({ text }) => text).join('; ');
        const results = outcomes.map(({ answer }) => answer.kind === 'ok' && answer.value);
        expectEqual(
          results,
          calls.map(({ apply }) => apply(rows)),
          `the results of ${subject}`,
        );
        expectEqual(sorted(found), sorted(rows.values()), `the rows after ${subject}`);
      }
      rows.clear();
      for (const row of found) rows.set(row.id, row);
    }
    this.#spaces.set(app.id, { space, rows });
  }

  #drawCalls(burst: Burst): Call[] {
    const { rows, prng } = burst;
    const count = prng.int(2, 7);
    if (rows.size < 2) return keysOf(0, count).map(() => this.#drawUpsert(burst));
    const byKey = (): Call => this.#drawWriteByKey(burst);
    const byCondition = (): Call => drawWriteByCondition(burst, 'space');
    const read = (): Call => this.#drawRead(burst);
    const kinds = prng.pick([
      [byKey, byCondition],
      [() => this.#drawUpsert(burst), read],
      [byKey, byCondition, read],
    ]);
    return keysOf(0, count).map(() => prng.pick(kinds)());
  }

  /** A condition without the primary key may miss earlier writes, so it occurs only here. */
  #drawLedCalls(burst: Burst): Call[] {
    const first = drawWriteByCondition(burst, burst.prng.pick(['space', 'owner'] as const));
    return [first, ...keysOf(0, burst.prng.int(1, 5)).map(() => this.#drawWriteByKey(burst))];
  }

  #drawUpsert({ tasks, space, prng }: Burst): Call {
    const id = prng.int(0, ROWS_PER_SPACE);
    const row = { space, id, owner: space, state: prng.int(0, STATES), runs: 0, code: ++this.#codes };
    return {
      text: `upsert ${id} with state ${row.state} and code ${row.code}`,
      start: async () => void (await tasks.upsert(row)),
      apply: (rows) => void rows.set(id, row),
    };
  }

  #drawWriteByKey(burst: Burst): Call {
    const { tasks, space, prng } = burst;
    if (prng.chance(0.4)) return this.#drawUpsert(burst);
    const id = prng.int(0, ROWS_PER_SPACE);
    if (prng.chance(0.15))
      return { text: `delete ${id}`, start: () => tasks.delete([space, id]), apply: (rows) => rows.delete(id) };
    const { text, changes, of } = drawChange(prng);
    return {
      text: `${text} in ${id}`,
      start: () => tasks.patch([space, id], changes),
      apply(rows) {
        const row = rows.get(id);
        if (row !== undefined) rows.set(id, of(row));
        return row !== undefined;
      },
    };
  }

  /** A lookup asks for a code that the last or the next upsert assigns. */
  #drawRead(burst: Burst): Call {
    const { tasks, space, prng } = burst;
    const code = this.#codes + prng.int(0, 2);
    const { text, where, holds } = prng.chance(0.7)
      ? { text: `code = ${code}`, where: { code }, holds: (row: Row) => row.code === code }
      : drawCondition(burst);
    return {
      text: `read where ${text}`,
      start: async () => sorted(await tasks.filter({ space }).filter(where).all()),
      apply: (rows) => sorted(rows.values().filter(holds)),
    };
  }

  async finish(app: AppProcess): Promise<boolean> {
    for (const { space, rows } of this.#spaces.values()) {
      const found = await (await openTasks(app)).filter({ space }).all();
      expectEqual(sorted(found), sorted(rows.values()), `the tasks of space ${space}`);
    }
    return true;
  }

  splitKey(): SplitKey {
    return { key: utf8('t'), isRaw: false };
  }
}

/**
 * An application with an embedded database and default settings: `application.ts PACKAGE DIRECTORY JSON`. It holds memory
 * of its own, runs the given phases, checks their results, and prints its {@link Outcome} as JSON.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as kv from '@tessera/kv';

export interface Phase {
  readonly kind: keyof typeof PHASES;
  readonly count: number;
  readonly valueBytes: number;
}

export interface Application {
  readonly containerMib: number;
  /** The memory that the application holds as buffers and as objects. */
  readonly bufferMib: number;
  readonly objectMib: number;
  readonly phases: readonly Phase[];
}

export interface Outcome {
  /** The distinct errors, each with its phase. */
  readonly errors: readonly string[];
  /** The CPU time of each phase. */
  readonly cpuMs: readonly number[];
  readonly peakMib: number;
}

type Run = (name: string, count: number, text: string) => Promise<unknown>;

const OBJECTS_PER_MIB = 9000;
const [root = '', directory = '', json = ''] = process.argv.slice(2);
const application = JSON.parse(json) as Application;
const { open } = (await import(pathToFileURL(join(root, 'dist/kv.js')).href)) as typeof kv;
// The only option keeps the outcome independent of the machine's speed.
const db = await open(directory, { timeoutMs: 600_000 });
const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** Starts all writes at once, and reads each back. */
async function burst(count: number, text: string, write: (i: number) => Promise<unknown>, read: typeof write) {
  const outcomes = await Promise.allSettled(range(count).map(write));
  for (const [i, { status }] of outcomes.entries()) assert.equal((await read(i)) === text, status === 'fulfilled');
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}

async function contacts(name: string, count: number) {
  const texts = (value: string) => Object.fromEntries([...'abcdefghij'].map((column) => [column, value]));
  await db.table({ name, columns: { id: 'int', ...texts('text') }, primaryKey: 'id' });
  const table = await db.table(name);
  for (let first = 0; first < count; first += 1000) {
    const ids = range(Math.min(1000, count - first)).map((i) => first + i);
    await table.insert(ids.map((id) => ({ id, ...texts(`name${(id * 7919) % 10_000_019}`) })));
  }
  return table;
}

const PHASES = {
  idle: () => setTimeout(16_000),
  sets: (name, count, text) =>
    burst(
      count,
      text,
      (i) => db.set([name, i], text),
      (i) => db.get([name, i]),
    ),
  transactions: (name, count, text) =>
    burst(
      count,
      text,
      (i) => db.transaction((tx) => tx.set([name, i], text), { maxAttempts: 1 }),
      (i) => db.get([name, i]),
    ),
  async upserts(name, count, text) {
    const table = await db.table({ name, columns: { id: 'int', text: 'text' }, primaryKey: 'id' });
    await burst(
      count,
      text,
      (id) => table.upsert({ id, text }),
      async (id) => (await table.get(id))?.text,
    );
  },
  async stream(name, count, text) {
    for (const i of range(count)) await db.set([name, i], text);
    let found = 0;
    for await (const { value } of db.list({ prefix: [name] })) if (value === text) found++;
    assert.equal(found, count);
  },
  async sort(name, count) {
    const rows = await (await contacts(name, count)).orderBy('b').all();
    assert.equal(rows.filter((row, i) => `${row['b']}` > `${rows[i - 1]?.['b'] ?? ''}`).length, count);
  },
  async groups(name, count) {
    assert.equal((await (await contacts(name, count)).groupBy('b').aggregate({ rows: 'count' })).length, count);
  },
  async migration(name) {
    let calls = 0;
    const up = async (m: kv.KvMigrator): Promise<void> => {
      await m.transaction((tx) => tx.increment(name), { id: 'step1' });
      if (calls++ === 0) throw new Error('a service is unavailable');
    };
    await assert.rejects(db.migrate([{ name, up }]), /unavailable/);
    await db.migrate([{ name, up }]);
    assert.equal(await db.get(name), 1);
  },
} satisfies Record<string, Run>;

Reflect.set(globalThis, 'held', [
  Buffer.alloc(application.bufferMib * 2 ** 20, 1),
  range(application.objectMib * OBJECTS_PER_MIB).map((id) => ({ id, price: id, tags: [id] })),
]);
const [errors, cpuMs]: [string[], number[]] = [[], []];
for (const [i, { kind, count, valueBytes }] of application.phases.entries()) {
  const before = process.cpuUsage();
  const text = randomBytes(valueBytes >> 1).toString('hex');
  await PHASES[kind](`phase${i}`, count, text).catch(({ name }: Error) => errors.push(`${i} ${kind}: ${name}`));
  const { user, system } = process.cpuUsage(before);
  cpuMs.push(Math.round((user + system) / 1000));
}
await db.close();
console.log(JSON.stringify({ errors, cpuMs, peakMib: process.resourceUsage().maxRSS >> 10 } satisfies Outcome));

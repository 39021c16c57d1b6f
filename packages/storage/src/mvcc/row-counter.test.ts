import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import {
  encodeLockRecord,
  encodeWriteRecord,
  LOCK_DEFAULTS,
  txnDataKey,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { CF, type EngineSnapshot, ExternalTableWriter, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { readViewOf } from './lock-info.ts';
import { BlockedRead } from './mvcc-rows.ts';
import { RowCounter } from './row-counter.ts';

const KEYS = 6000;
const SEEDS = Number(process.env['TESSERA_SEEDS'] ?? 2);
const keyOf = (i: number): Uint8Array => utf8(`key${String(i).padStart(6, '0')}`);
const dataKeyOf = (i: number): Uint8Array => txnDataKey(keyOf(i));

/** The versions of each key, newest first, with the length of their values. A deletion has none. */
type Versions = readonly (readonly (readonly [ts: bigint, length: number | undefined])[])[];
interface State {
  readonly versions: Versions;
  readonly locks: ReadonlyMap<number, bigint>;
}
interface Question {
  readonly ts: bigint;
  readonly ranges: readonly (readonly [number, number])[];
  readonly most: number;
  readonly measures: boolean;
}

function expected({ versions, locks }: State, { ts, ranges, most, measures }: Question) {
  let [rows, bytes] = [0, 0];
  for (const [from, to] of ranges) {
    for (let i = from; i < to && rows < most; i++) {
      if ((locks.get(i) ?? ts + 1n) <= ts) return 'locked';
      const length = versions[i]?.find(([at]) => at <= ts)?.[1];
      if (length !== undefined) [rows, bytes] = [rows + 1, bytes + keyOf(i).length + length];
    }
  }
  return { rows, bytes: measures ? bytes : 0 };
}

class History {
  readonly disk = new MemoryDisk();
  engine!: LsmEngine;
  ts = 10n;
  versions: Versions = Array.from({ length: KEYS }, () => []);
  locks: ReadonlyMap<number, bigint> = new Map();
  /** The versions that the last count has read. */
  read = 0;

  static async open(): Promise<History> {
    const history = new History();
    const { disk } = history;
    history.engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks, blockCacheBytes: 0 });
    return history;
  }

  #commit(from: number, to: number, length: number | undefined, put: (key: Uint8Array, value: Uint8Array) => void) {
    const ts = (this.ts += 10n);
    const change = length === undefined ? { kind: 'delete' as const } : { shortValue: new Uint8Array(length) };
    const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: ts - 1n, ...change });
    for (let i = from; i < to; i++) put(versionedKey(dataKeyOf(i), ts), record);
    this.versions = this.versions.map((old, i) => (i >= from && i < to ? [[ts, length], ...old] : old));
  }

  #write(fill: (batch: WriteBatch) => void): void {
    const batch = new WriteBatch();
    fill(batch);
    this.engine.write(batch);
  }

  change(from: number, to: number, length: number | undefined): void {
    this.#write((batch) => this.#commit(from, to, length, (key, value) => batch.put(CF.write, key, value)));
  }

  async ingest(from: number, to: number, length: number | undefined): Promise<void> {
    const writer = await ExternalTableWriter.create(this.disk, `/${this.ts}.sst`, CF.write);
    this.#commit(from, to, length, (key, value) => writer.add(key, value));
    await writer.finish();
    await this.engine.ingest([{ cf: CF.write, path: writer.path }]);
  }

  /** Removes all versions, by one range deletion or by a tombstone for each. */
  erase(from: number, to: number, asRange: boolean): void {
    this.#write((batch) => {
      if (asRange) batch.deleteRange(CF.write, dataKeyOf(from), dataKeyOf(to));
      for (let i = from; i < to && !asRange; i++)
        for (const [ts] of this.versions[i] ?? []) batch.delete(CF.write, versionedKey(dataKeyOf(i), ts));
    });
    this.versions = this.versions.map((old, i) => (i >= from && i < to ? [] : old));
  }

  /** Replaces all locks. */
  lock(keys: readonly number[]): void {
    const startTs = (this.ts += 10n);
    this.#write((batch) => {
      for (const i of this.locks.keys()) batch.delete(CF.lock, dataKeyOf(i));
      for (const i of keys)
        batch.put(
          CF.lock,
          dataKeyOf(i),
          encodeLockRecord({ ...LOCK_DEFAULTS, kind: 'delete', primary: keyOf(i), startTs }),
        );
    });
    this.locks = new Map(keys.map((i) => [i, startTs]));
  }

  async count(snapshot: EngineSnapshot, { ts, ranges, most, measures }: Question) {
    const spans = ranges.map(([from, to]) => ({ start: keyOf(from), end: keyOf(to) }));
    const counter = new RowCounter(snapshot, readViewOf(undefined, ts), spans, most, measures);
    try {
      while (!(await runRead(this.engine, snapshot, () => counter.step())));
      return { rows: counter.rows, bytes: counter.bytes };
    } catch (error) {
      if (error instanceof BlockedRead) return 'locked';
      throw error;
    } finally {
      this.read = counter.cursor.stats.totalVersions;
      counter.cursor.close();
    }
  }
}

test('count: a repeated count reads only the pieces that have changed, also after a flush and a compaction', async () => {
  const history = await History.open();
  const read = async (ts = history.ts): Promise<number> => {
    using snapshot = history.engine.snapshot();
    const question = { ts, ranges: [[0, KEYS]] as const, most: Infinity, measures: true };
    assert.deepEqual(await history.count(snapshot, question), expected(history, question));
    return history.read;
  };
  history.change(0, KEYS, 1);
  assert.deepEqual([await read(), await read()], [KEYS, 0]);
  history.change(3000, 3001, 2);
  assert.deepEqual([await read(), await read()], [1024, 0]);
  history.change(10, 11, undefined);
  await history.engine.compactRange(CF.write);
  assert.deepEqual([await read(), await read()], [1024, 0]);
  assert.deepEqual([await read(history.ts - 1n), await read()], [1024, 0]);
  await history.engine.close();
});

test('count: equals the model at any timestamp and snapshot, whatever earlier counts have left', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Prng(seed);
    const history = await History.open();
    const { engine } = history;
    history.change(0, KEYS, 1);
    const take = () => ({ snapshot: engine.snapshot(), versions: history.versions, locks: history.locks });
    let old = take();
    for (let step = 0; step < 120; step++) {
      // Pieces begin at multiples of 1,024 at first.
      const from = random.chance(0.3) ? 1024 * random.int(1, 5) - random.int(0, 2) : random.int(0, KEYS - 1);
      const to = Math.min(KEYS, from + random.pick([1, 1, 3, 300]));
      const length = random.int(0, 3) || undefined;
      const draw = random.int(0, 10);
      if (draw < 4) history.change(from, to, length);
      else if (draw < 6) history.erase(from, to, draw === 4);
      else if (draw < 7) await history.ingest(from, to, length);
      history.lock(draw === 7 ? [from] : []);
      if (random.chance(0.15)) await (random.chance(0.5) ? engine.flush() : engine.compactRange(CF.write));
      const now = take();
      for (const state of random.chance(0.5) ? [old, now] : [now, old]) {
        const cuts = Array.from({ length: 4 }, () => random.int(0, KEYS)).sort((a, b) => a - b);
        const [a = 0, b = 0, c = 0, d = 0] = random.chance(0.7) ? [0, KEYS] : cuts;
        const measures = random.chance(0.5);
        const question: Question = {
          ts: history.ts - BigInt(random.pick([0, 0, 0, 1, 15, 20])),
          ranges: [
            [a, b],
            [c, d],
          ],
          most: measures || state.locks.size > 0 ? Infinity : random.pick([Infinity, random.int(1, KEYS)]),
          measures,
        };
        const found = await history.count(state.snapshot, question);
        assert.deepEqual(found, expected(state, question), `seed ${seed}, step ${step}`);
      }
      if (random.chance(0.2)) [old, now.snapshot] = [{ ...now }, old.snapshot];
      now.snapshot[Symbol.dispose]();
    }
    old.snapshot[Symbol.dispose]();
    await engine.close();
  }
});

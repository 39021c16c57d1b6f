/**
 * Writes to the engine of one store, outside the keys of its regions, and compares old and new snapshots with a model. The
 * clients' calls alone write too little for deep levels, concurrent compactions and the collection of blob files.
 */
import { fromUtf8, ignoreFault, type Prng, utf8 } from '@tessera/base';
import { CF, type EngineSnapshot, isCorruption, type KvEngine, runRead, WriteBatch } from '@tessera/engine';
import type { RaftStore } from '@tessera/raftstore';
import { CheckFailure } from '../checks/check-failure.ts';
import { visitRows } from '../checks/visit-rows.ts';
import type { SimStore } from '../clusters/sim-store.ts';
import type { Load } from '../runner/load.ts';
import type { PlannedRun } from '../runner/planned-run.ts';
import { writeTable } from './uploads.ts';

const KEY_LIMIT = 10_000;
const SNAPSHOTS_MAX = 3;
const VALUE_BYTES = [10, 10, 60, 400] as const;

const keyOf = (number: number): string => `y${String(number).padStart(5, '0')}`;
const ALL = { lower: utf8(keyOf(0)), upper: utf8(keyOf(KEY_LIMIT)) } as const;

interface Held {
  readonly snapshot: EngineSnapshot;
  readonly rows: ReadonlyMap<string, string>;
}

/** What one process of the store has written. */
interface Model {
  readonly store: RaftStore;
  readonly rows: Map<string, string>;
  readonly held: Held[];
  /** Set until the keys have been cleared, and during an ingestion, whose keys appear at an unknown time, or may if it fails. */
  isUnknown: boolean;
  operations: number;
}

export class EngineLoad implements Load {
  readonly counts = { calls: 0, ok: 0, refused: 0, unknown: 0, undecided: 0 };
  readonly #run: PlannedRun;
  readonly #node: SimStore;
  readonly #keyCount: number;
  /** The probability that a write leaves the neighborhood of the previous one. If it is low, SST files have gaps between them. */
  readonly #jumps: number;
  #position = 0;
  #model: Model | undefined;
  #values = 0;

  constructor(run: PlannedRun, node: SimStore) {
    this.#run = run;
    this.#node = node;
    // A merge must last long enough for other changes to meet it.
    node.diskSpeed.latencyMs = run.draws.pick('latency of the loaded disk', [1, 5, 20]);
    this.#keyCount = run.draws.pick('keys of the engine', [300, KEY_LIMIT]);
    this.#jumps = run.draws.pick('jumps of the writes', [0.1, 0.3, 1]);
  }

  act(prng: Prng): void {
    const { store, up, paused } = this.#node;
    if (store === undefined || !up || paused || store.busy) return;
    if (this.#model?.store !== store)
      this.#model = { store, rows: new Map(), held: [], isUnknown: true, operations: 0 };
    const model = this.#model;
    const isNew = model.operations === 0 && model.isUnknown;
    if (model.isUnknown && !isNew) return;
    void this.#attempt(model, async () => {
      const dice = prng.float();
      if (isNew) this.#deleteRange(model, 0, KEY_LIMIT);
      else if (dice < 0.6) this.#write(model, prng);
      else if (dice < 0.62) this.#deleteRange(model, ...this.#drawRange(prng, 1));
      else if (dice < 0.72) await this.#ingest(model, prng);
      else if (dice < 0.87) await store.engine.flush();
      else await this.#replaceSnapshot(model, prng);
    });
  }

  /** No file is damaged in these runs, so a corrupt or missing one is the engine's fault. */
  async #attempt(model: Model, operation: () => Promise<void>): Promise<void> {
    model.operations++;
    try {
      await operation();
    } catch (error) {
      if (!this.#isCurrent(model)) return;
      if (isCorruption(error)) this.#run.fail(error);
      else this.#run.causes.check(error, []);
    } finally {
      model.operations--;
    }
  }

  #isCurrent({ store }: Model): boolean {
    return this.#node.store === store && this.#node.up && !this.#node.powerIsGone;
  }

  #drawRange(prng: Prng, jumps: number): [from: number, to: number] {
    if (prng.chance(jumps)) this.#position = prng.int(0, this.#keyCount);
    const from = (this.#position + prng.int(0, 20)) % this.#keyCount;
    return [from, Math.min(this.#keyCount, from + prng.pick([1, 20, 20, 60, 300]))];
  }

  /** Returns ascending keys, with undefined as the value of a deletion. */
  #drawChanges(prng: Prng, jumps: number): Map<string, string | undefined> {
    const changes = new Map<string, string | undefined>();
    const [from, to] = this.#drawRange(prng, jumps);
    for (let number = from; number < to; number += prng.int(1, 2 + (to - from) / 10))
      changes.set(keyOf(number), prng.chance(0.2) ? undefined : `${++this.#values}`.padEnd(prng.pick(VALUE_BYTES)));
    return changes;
  }

  #write({ store, rows }: Model, prng: Prng): void {
    const changes = this.#drawChanges(prng, this.#jumps);
    const batch = new WriteBatch(1024);
    for (const [key, value] of changes) {
      if (value === undefined) batch.delete(CF.default, utf8(key));
      else batch.put(CF.default, utf8(key), utf8(value));
    }
    store.engine.write(batch);
    applyChanges(rows, changes);
  }

  #deleteRange(model: Model, from: number, to: number): void {
    const batch = new WriteBatch(64);
    batch.deleteRange(CF.default, utf8(keyOf(from)), utf8(keyOf(to)));
    model.store.engine.write(batch);
    for (const key of model.rows.keys()) if (key >= keyOf(from) && key < keyOf(to)) model.rows.delete(key);
    model.isUnknown = false;
  }

  async #ingest(model: Model, prng: Prng): Promise<void> {
    const { engine, env } = model.store;
    const changes = this.#drawChanges(prng, 1);
    const path = `/ingested-${++this.#values}.sst`;
    model.isUnknown = true;
    await writeTable(env.disk, path, changes);
    await engine.ingest?.([{ cf: CF.default, path }]);
    applyChanges(model.rows, changes);
    model.isUnknown = false;
    await env.disk.remove(path).catch(ignoreFault);
  }

  async #replaceSnapshot(model: Model, prng: Prng): Promise<void> {
    const { store, rows, held } = model;
    held.push({ snapshot: store.engine.snapshot(), rows: new Map(rows) });
    if (held.length > SNAPSHOTS_MAX)
      for (const one of held.splice(prng.int(0, held.length), 1)) await verify(store.engine, one, prng);
  }

  lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const finish = async (): Promise<boolean> => {
      const model = this.#model;
      if (model === undefined || !this.#isCurrent(model)) return true;
      if (model.operations > 0) return false;
      if (!model.isUnknown) model.held.push({ snapshot: model.store.engine.snapshot(), rows: model.rows });
      for (const one of model.held.splice(0)) await this.#attempt(model, () => verify(model.store.engine, one, prng));
      return true;
    };
    return [finish];
  }

  /** A violation fails the run as soon as it is seen. */
  checkHistory(): void {}
}

function applyChanges(rows: Map<string, string>, changes: ReadonlyMap<string, string | undefined>): void {
  for (const [key, value] of changes) {
    if (value === undefined) rows.delete(key);
    else rows.set(key, value);
  }
}

/** Compares a scan and some lookups with the model, and releases the snapshot. */
async function verify(engine: KvEngine, held: Held, prng: Prng): Promise<void> {
  using snapshot = held.snapshot;
  const compare = (key: string, found: string | undefined): void => {
    const [actual, expected] = [found?.trimEnd(), held.rows.get(key)?.trimEnd()];
    if (found !== held.rows.get(key))
      throw new CheckFailure('engine', `a snapshot has ${actual} instead of ${expected} for the key ${key}`);
  };
  const scanned = new Map<string, string>();
  await visitRows(engine, snapshot, CF.default, ALL, (key, value) => scanned.set(fromUtf8(key), fromUtf8(value)));
  for (const key of new Set([...scanned.keys(), ...held.rows.keys()])) {
    compare(key, scanned.get(key));
    if (!prng.chance(0.1)) continue;
    // The next key has often been deleted.
    const wanted = prng.pick([key, keyOf(Number(key.slice(1)) + 1)]);
    const value = await runRead(engine, snapshot, () => snapshot.get(CF.default, utf8(wanted)));
    compare(wanted, value && fromUtf8(value));
  }
}

/** A small scenario for each kind of engine background work, on a disk that tests can fail at any operation. */
import assert from 'node:assert/strict';
import { fromLatin1, Prng } from '@tessera/base';
import {
  CF,
  COLUMN_FAMILIES,
  type ColumnFamily,
  LsmEngine,
  type LsmOptions,
  runRead,
  SstBuilder,
} from '@tessera/engine';
import type { Disk } from '@tessera/env';
import { microtasks } from '@tessera/env/memory';
import { SimDisk } from '../../sim/world/sim-disk.ts';
import { batchOf, ModelEngine, type Op, randomOps, rows } from '../contract/kv-engine.ts';
import { encrypted } from '../support/encrypted.ts';
import { policy } from '../support/gone-policy.ts';

/** An engine on a faulty disk, with its expected contents. */
export class Subject {
  disk = new SimDisk();
  readonly #options: Partial<LsmOptions>;
  readonly #encrypted: boolean;
  engine!: LsmEngine;
  readonly model = new ModelEngine();
  /** The expected contents at each sequence number that may be the last. */
  readonly models = new Map<number, ModelEngine>([[0, new ModelEngine()]]);
  readonly random = new Prng(5);
  /**
   * The expected contents after work that consumes no sequence number. Until the work finishes, either state is valid.
   */
  after: ModelEngine | undefined;

  constructor(options: Partial<LsmOptions>, isEncrypted: boolean) {
    this.#options = options;
    this.#encrypted = isEncrypted;
  }

  get dataDisk(): Disk {
    return this.#encrypted ? encrypted(this.disk, 3) : this.disk;
  }

  async open(): Promise<LsmEngine> {
    return await LsmEngine.open({
      directory: '/db',
      disk: this.dataDisk,
      tasks: microtasks,
      memtableBytes: 1 << 16,
      memtablesMax: 1000,
      blockBytes: 128,
      tableBytes: 512,
      levelBaseBytes: 2048,
      levelSizeFactor: 2,
      blockCacheBytes: 0,
      automaticCompaction: false,
      compression: ['none'],
      ...this.#options,
    });
  }

  write(...ops: Op[]): void {
    this.model.apply(ops);
    this.models.set(this.engine.write(batchOf(...ops)), new ModelEngine(this.model.families));
  }

  /** Writes across the key space, including range deletions, and flushes. */
  async fill(rounds: number): Promise<void> {
    for (let i = 0; i < rounds; i++) {
      this.write(...randomOps(this.random, 30), ['deleteRange', CF.default, 'b', 'bb']);
      await this.engine.flush();
    }
  }

  /** Creates an external SST file and returns the operations that its ingestion amounts to. */
  async external(path: string, cf: ColumnFamily): Promise<Op[]> {
    const puts = new Map<string, string>();
    for (const op of randomOps(this.random, 20)) if (op[0] === 'put') puts.set(op[2], op[3]);
    const builder = new SstBuilder(cf, {
      blockBytes: 128,
      restartInterval: 4,
      bloomBitsPerKey: 10,
      compression: 'none',
      sampleEveryBytes: 512,
    });
    const keys = [...puts.keys()].sort();
    for (const key of keys) {
      const [k, v] = [fromLatin1(key), fromLatin1(puts.get(key) ?? '')];
      builder.add(k, 0, k.length, 0, 1, v, 0, v.length);
    }
    builder.finish();
    const file = await this.dataDisk.open(path, 'create');
    await file.write(builder.drain(), 0);
    await file.sync();
    await file.close();
    await this.dataDisk.syncDirectory('/');
    return keys.map((key): Op => ['put', cf, key, puts.get(key) ?? '']);
  }
}

export interface Scenario {
  readonly name: string;
  readonly options?: Partial<LsmOptions>;
  /** The minimum number of power losses per operation, for scenarios in which few of them hit the critical state. */
  readonly seeds?: number;
  /** The minimum number of compactions that start during another one, if nothing fails. */
  readonly concurrentCompactions?: number;
  prepare(subject: Subject): Promise<void>;
  /** Whether the scenario writes data, which persists even if it fails later. */
  readonly writes?: boolean;
  /** The work that is interrupted at each of its disk operations. */
  run(subject: Subject): Promise<unknown>;
}

const BLOBS = { mode: 'normal', minBytes: 4, discardableRatio: 0.1, compression: 'none', fileBytes: 400 } as const;

/** Prepares two SST files, and the expected contents after both are ingested. */
async function prepareIngestion(subject: Subject): Promise<void> {
  const effects = [...(await subject.external('/a.sst', CF.default)), ...(await subject.external('/b.sst', CF.write))];
  // Each file gets its own sequence number, but the ingestion is atomic.
  const after = new ModelEngine(subject.model.families);
  after.apply(effects);
  subject.models.set(subject.engine.sequence + 2, after);
}

function ingestBoth({ engine }: Subject): Promise<void> {
  return engine.ingest([
    { cf: CF.default, path: '/a.sst' },
    { cf: CF.write, path: '/b.sst' },
  ]);
}

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'flush with range deletions',
    prepare: (subject) => subject.fill(2),
    run: (subject) => {
      subject.write(...randomOps(subject.random, 60), ['deleteRange', CF.write, 'a', 'c']);
      return subject.engine.flush();
    },
  },
  {
    name: 'flush into blob files',
    options: { blobs: BLOBS },
    prepare: (subject) => subject.fill(1),
    run: (subject) => {
      subject.write(...randomOps(subject.random, 60));
      return subject.engine.flush();
    },
  },
  {
    name: 'compaction',
    prepare: (subject) => subject.fill(3),
    run: ({ engine }) => engine.compactRange(CF.default),
  },
  {
    name: 'compaction with a filter that deletes in another column family',
    options: { policy: { module: policy, settings: () => ({}) } },
    writes: true,
    prepare: async (subject) => {
      const keys = Array.from({ length: 20 }, (_, i) => `a${i}`);
      subject.write(
        ...keys.map((key): Op => ['put', CF.default, key, 'gone']),
        ...keys.map((key): Op => ['put', CF.lock, key, 'held']),
      );
      await subject.engine.flush();
      // The filter's deletions consume sequence numbers. Its own column family changes without them.
      const deleted = new ModelEngine(subject.model.families);
      deleted.apply(keys.map((key): Op => ['delete', CF.lock, key]));
      subject.models.set(subject.engine.sequence + keys.length, deleted);
      subject.after = new ModelEngine(deleted.families);
      subject.after.apply(keys.map((key): Op => ['delete', CF.default, key]));
    },
    run: async ({ engine }) => {
      await engine.compactRange(CF.default);
      // This flush retires the log.
      await engine.flush();
    },
  },
  {
    name: 'compaction of blobs and their collection',
    options: { blobs: BLOBS, automaticCompaction: true, level0CompactionTrigger: 100 },
    prepare: (subject) => subject.fill(3),
    run: async ({ engine }) => {
      await engine.compactRange(CF.default);
      await engine.settle();
    },
  },
  {
    name: 'merge of the newest files of level 0',
    options: { automaticCompaction: true, tableBytes: 8192, levelBaseBytes: 1 << 20, blockBytes: 4096 },
    prepare: async (subject) => {
      const puts = (count: number, value: string): Op[] =>
        Array.from({ length: count }, (_, i): Op => ['put', CF.default, `k${100 + i}`, value.repeat(1000)]);
      subject.write(...puts(50, 'a'));
      await subject.engine.compactRange(CF.default);
      const deletions: Op[] = [
        ['delete', CF.default, 'k101'],
        ['deleteRange', CF.default, 'k104', 'k106'],
      ];
      for (const ops of [puts(8, 'b'), deletions.slice(0, 1), deletions.slice(1)]) {
        subject.write(...ops);
        await subject.engine.flush();
      }
      await subject.engine.settle();
      assert.equal(subject.engine.version.level(CF.default, 0).length, 3);
    },
    run: async (subject) => {
      subject.write(['put', CF.default, 'k105', 'c'], ['put', CF.default, 'k149', 'c']);
      await subject.engine.flush();
      // The merge runs in the background, so its failed sync is the cause of this error.
      await subject.engine.settle().catch((error: Error) => Promise.reject(error.cause));
    },
  },
  {
    name: 'concurrent compactions',
    options: { automaticCompaction: true, level0CompactionTrigger: 2, tableBytes: 8192, levelBaseBytes: 1 << 20 },
    concurrentCompactions: 2,
    prepare: (subject) => subject.fill(1),
    run: async (subject) => {
      await subject.fill(1);
      await subject.engine.settle().catch((error: Error) => Promise.reject(error.cause));
    },
  },
  {
    name: 'ingestion of two SST files',
    prepare: async (subject) => {
      await subject.fill(2);
      subject.write(['put', CF.default, 'before', 'ingestion']);
      await prepareIngestion(subject);
    },
    run: ingestBoth,
  },
  {
    name: 'ingestion with nothing in memory',
    prepare: async (subject) => {
      await subject.fill(1);
      await prepareIngestion(subject);
    },
    run: ingestBoth,
  },
  {
    name: 'files dropped by range',
    options: { blobs: BLOBS },
    prepare: async (subject) => {
      await subject.fill(3);
      await subject.engine.compactRange(CF.default);
      subject.after = new ModelEngine(subject.model.families);
      subject.after.families[CF.default]?.clear();
    },
    run: ({ engine }) => engine.deleteFilesInRange(CF.default, fromLatin1(''), fromLatin1('\xff'.repeat(9))),
  },
  {
    name: 'a start on the files of a previous run',
    options: { blobs: BLOBS },
    seeds: 5,
    prepare: async (subject) => {
      await subject.fill(2);
      await subject.engine.close();
    },
    run: async (subject) => {
      // Each writes a new manifest and CURRENT.
      for (let i = 0; i < 2; i++) {
        await subject.engine.close();
        subject.engine = await subject.open();
      }
    },
  },
];

export async function expectContents(engine: LsmEngine, model: ModelEngine): Promise<void> {
  using snapshot = engine.snapshot();
  for (const cf of COLUMN_FAMILIES) {
    assert.deepEqual(await runRead(engine, snapshot, () => rows(snapshot, cf)), model.rows(cf), `family ${cf}`);
  }
}

/**
 * Returns the engine's contents, which must be `model` or include the effect of work that consumes no sequence number.
 * That effect is required if `isOver` is true.
 */
export async function heldOf({ engine, after }: Subject, model: ModelEngine, isOver: boolean): Promise<ModelEngine> {
  if (after === undefined) return model;
  const isBefore =
    !isOver &&
    (await expectContents(engine, model).then(
      () => true,
      () => false,
    ));
  return isBefore ? model : after;
}

/** Checks that the directory has exactly the SST files, blob files and manifests that the engine references. */
export async function expectNoStray({ dataDisk, engine }: Subject): Promise<void> {
  // An engine resumes compactions when it opens, and deletes files only after the edit that drops them.
  await engine.settle();
  for (let i = 0; i < 500; i++) await undefined;
  const named = [...engine.version.files()].map(({ table }) => table.path);
  named.push(...[...engine.version.blobs.values()].map(({ file }) => file.path));
  const found = (await dataDisk.list('/db')).filter((name) => !/^(CURRENT|MANIFEST-\d+|\d+\.manifest)$/.test(name));
  assert.deepEqual(found.map((name) => `/db/${name}`).sort(), named.sort());
  assert.equal((await dataDisk.list('/db')).filter((name) => /manifest/i.test(name)).length, 2);
}

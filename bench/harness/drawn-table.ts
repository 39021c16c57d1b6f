/** Tables in a store's engine whose shape and history are drawn, and coprocessor plans over them. */
import { equal, ok } from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { concatBytes, type Prng, utf8 } from '@tessera/base';
import {
  encodeWriteRecord,
  SHORT_VALUE_BYTES_MAX,
  txnDataKey,
  versionedKey,
  WRITE_DEFAULTS,
  type WriteRecord,
} from '@tessera/codec';
import { openRequest, RequestType } from '@tessera/coprocessor';
import type { plans } from '@tessera/coprocessor/testing';
import { BlockMiss, CF, type EngineSnapshot, type LsmEngine, WriteBatch } from '@tessera/engine';
import * as tipb from '@tessera/proto/tipb';
import { mvcc } from '@tessera/storage';
import type { Contender } from './in-process.ts';
import { openStoreEngine, settle } from './store-engine.ts';

const VIEW = mvcc.readViewOf(undefined, 2n ** 59n);

/** The first choice of each trait is the cheapest. */
const TRAITS = {
  key: ['int', 'text'],
  order: ['sorted', 'random'],
  width: ['short', 'long', 'mixed'],
  /** The number of sorted runs, of which the last one stays in the memtable. With 0, everything is compacted. */
  runs: [0, 1, 2, 4],
  history: ['once', 'updated', 'deleted', 'locked', 'imported'],
  direction: ['asc', 'desc'],
} as const;

export type Shape = { readonly [Trait in keyof typeof TRAITS]: (typeof TRAITS)[Trait][number] };

export function shapeOf(choose: (choices: readonly unknown[]) => unknown): Shape {
  return Object.fromEntries(Object.entries(TRAITS).map(([trait, choices]) => [trait, choose(choices)])) as Shape;
}

export interface Contents {
  readonly table: plans.TestTable;
  readonly rows: number;
  /** Returns a row. A long one must not fit into a write record. */
  readonly drawRow: (isLong: boolean) => Uint8Array;
}

export class DrawnTable {
  readonly name: string;
  readonly #shape: Shape;
  readonly #contents: Contents;
  readonly #engine: LsmEngine;
  readonly #snapshot: EngineSnapshot;

  private constructor(shape: Shape, contents: Contents, engine: LsmEngine) {
    this.name = Object.values(shape).join(' ');
    this.#shape = shape;
    this.#contents = contents;
    this.#engine = engine;
    this.#snapshot = engine.snapshot();
  }

  static async build(shape: Shape, contents: Contents, prng: Prng): Promise<DrawnTable> {
    const { table, rows, drawRow } = contents;
    const engine = await openStoreEngine();
    const keys = Array.from({ length: rows }, (_, i) => {
      const text = createHash('md5').update(String(i)).digest('hex');
      return txnDataKey(shape.key === 'int' ? table.key(i) : concatBytes(table.key(i % 16), utf8(text)));
    }).sort(Buffer.compare);
    const order = (): Uint8Array[] => (shape.order === 'sorted' ? keys : shuffled(keys, prng));
    const changes = order().map((key): [Uint8Array, WriteRecord['kind']] => [key, 'put']);
    const second = ({ updated: 'put', deleted: 'delete', locked: 'lock' } as const)[shape.history as 'updated'];
    if (second !== undefined) for (const key of order()) if (prng.chance(0.5)) changes.push([key, second]);
    for (const [i, [key, kind]] of changes.entries()) {
      const startTs = 2n ** 58n + BigInt(2 * i);
      const isLong = shape.width === 'long' || (shape.width === 'mixed' && prng.chance(0.5));
      const value = kind === 'put' ? drawRow(isLong) : undefined;
      const batch = new WriteBatch(1024);
      const shortValue = value !== undefined && value.length <= SHORT_VALUE_BYTES_MAX ? value : undefined;
      if (value !== shortValue) batch.put(CF.default, versionedKey(key, startTs), value as Uint8Array);
      const txnSource = shape.history === 'imported' ? 1 << 16 : 0;
      const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind, startTs, shortValue, txnSource });
      batch.put(CF.write, versionedKey(key, startTs + 1n), record);
      engine.write(batch);
      if (i > 0 && i % Math.ceil(changes.length / shape.runs) === 0) await engine.flush();
    }
    if (shape.runs === 0) await settle(engine);
    return new DrawnTable(shape, contents, engine);
  }

  /** Loads the blocks that a plan reads. One operation is one row that the table has or had. */
  async contenderOf(plan: tipb.DAGRequestInit): Promise<Contender> {
    const [scan, ...steps] = plan.executors ?? [];
    const tblScan = { ...scan?.tblScan, desc: this.#shape.direction === 'desc' };
    const data = tipb.DAGRequest.encode({ ...plan, executors: [{ ...scan, tblScan }, ...steps] });
    for (const proceed = this.#request(data); ;) {
      try {
        proceed();
        return { name: this.name, operations: this.#contents.rows, run: () => this.#request(data)() };
      } catch (thrown) {
        if (!(thrown instanceof BlockMiss)) throw thrown;
        await this.#engine.load(thrown);
      }
    }
  }

  /** Returns a function that continues the request until it misses a block. */
  #request(data: Uint8Array): () => void {
    const { table, rows } = this.#contents;
    const reader = new mvcc.MvccRows(this.#snapshot, VIEW);
    const ports = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => performance.now() };
    const ranges = [{ start: table.key(0), end: table.key(rows) }];
    const request = openRequest(RequestType.dag, data, { ranges, reader, pagingSize: 0, ports });
    return () => {
      let result: ReturnType<typeof request.step>;
      while (result === undefined) {
        try {
          result = request.step();
        } catch (thrown) {
          // A scan of deleted keys pauses with a miss that needs no load.
          if (!(thrown instanceof BlockMiss) || thrown.blocks[0] !== 'pause') throw thrown;
        }
      }
      reader.close();
      equal(tipb.SelectResponse.decode(result.data).error, undefined);
      ok(reader.stats.processedVersions > rows / 3, 'the plan has read the table');
    };
  }

  close(): Promise<void> {
    return this.#engine.close();
  }
}

function shuffled<T>(items: readonly T[], prng: Prng): T[] {
  const drawn = items.map((item) => ({ item, rank: prng.u32() }));
  return drawn.sort((a, b) => a.rank - b.rank).map(({ item }) => item);
}

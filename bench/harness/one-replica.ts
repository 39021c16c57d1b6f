/** Storage without network and replication. */
import type { EngineSnapshot, KvEngine, WriteBatch } from '@tessera/engine';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as metapb from '@tessera/proto/metapb';
import type { RaftKv, ReadGrant, RegionSnapshot, WriteListener } from '@tessera/storage';

export const TERM = 6;

/**
 * A single-replica region that applies writes immediately. Reads share a snapshot until the next write, like the reads
 * of one event-loop iteration in a store.
 */
export class OneReplica implements RaftKv {
  readonly engine: KvEngine;
  readonly #region = Object.assign(new metapb.Region(), { id: 2 });
  #shared: RegionSnapshot | undefined;

  constructor(engine: KvEngine) {
    this.engine = engine;
  }

  check(): undefined {
    return undefined;
  }

  changesRange(): boolean {
    return false;
  }

  read(): ReadGrant {
    this.#shared ??= this.#snapshot(this.engine.snapshot());
    return this.#shared;
  }

  readLocal(): RegionSnapshot {
    return this.read() as RegionSnapshot;
  }

  #snapshot(data: EngineSnapshot): RegionSnapshot {
    const nothing = (): void => {};
    return {
      kind: 'snapshot',
      engine: this.engine,
      data,
      region: this.#region,
      appliedIndex: 0,
      term: TERM,
      flow: { keysRead: 0, bytesRead: 0, timedMs: 0, offLoopMs: 0 },
      retain: nothing,
      release: nothing,
    };
  }

  write(_context: kvrpcpb.Context, batch: WriteBatch, listener: WriteListener): void {
    // An open snapshot would retain every lock that was ever written.
    this.#shared?.data[Symbol.dispose]();
    this.#shared = undefined;
    this.engine.write(batch);
    listener.written(undefined);
  }

  get region(): metapb.Region {
    return this.#region;
  }
}

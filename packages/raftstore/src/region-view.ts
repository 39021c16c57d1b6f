/** A point-in-time view of one region, backed by an engine snapshot that the reads of one iteration share. */
import { assert } from '@tessera/base';
import type { EngineSnapshot, KvEngine } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import type { ReadFlow, RegionSnapshot } from '@tessera/storage';
import type { Peer } from './peer/peer.ts';

export class SharedData {
  readonly data: EngineSnapshot;
  #holders = 1;

  constructor(data: EngineSnapshot) {
    this.data = data;
  }

  retain(): void {
    this.#holders++;
  }

  release(): void {
    assert(this.#holders > 0, 'a snapshot is released as often as retained');
    if (--this.#holders === 0) this.data[Symbol.dispose]();
  }
}

export class RegionView implements RegionSnapshot {
  readonly kind = 'snapshot';
  readonly engine: KvEngine;
  readonly region: Region;
  readonly appliedIndex: number;
  readonly term: number;
  readonly flow: ReadFlow;
  readonly #shared: SharedData;

  constructor(engine: KvEngine, peer: Peer, shared: SharedData) {
    this.engine = engine;
    this.region = peer.region;
    this.appliedIndex = peer.applied;
    this.term = peer.term;
    this.flow = peer.stats;
    this.#shared = shared;
  }

  get data(): EngineSnapshot {
    return this.#shared.data;
  }

  retain(): void {
    this.#shared.retain();
  }

  release(): void {
    this.#shared.release();
  }
}

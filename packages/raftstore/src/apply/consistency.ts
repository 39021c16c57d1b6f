/**
 * Checks that all replicas of a region hold the same data. A leader periodically proposes ComputeHash, and each replica
 * hashes its data as of that entry. The leader then proposes VerifyHash with its own result. A replica with a different
 * hash stops its store, because its responses can no longer be trusted.
 *
 * The check compares raw key-value pairs, so anything that changes data outside the log (compaction filters) must be
 * disabled. `raftstore.consistency-check-interval` is therefore 0 by default.
 *
 * An on-demand check uses a ComputeHash entry with a context. It only fixes a log index here: the store compares the
 * replicas, and does not stop on a mismatch. Both checks compute their checksums with `checksumFamily`.
 */

import { BoundedMap, crc32c, equalBytes, Hook, TesseraError, toHex } from '@tessera/base';
import { type EngineSnapshot, isCorruption } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import { AdminCmdType, type VerifyHashRequest } from '@tessera/proto/raft_cmdpb';
import { PeerState, RegionLocalState } from '@tessera/proto/raft_serverpb';
import { checksumFamily, DATA_FAMILIES } from '@tessera/storage';
import type { Peer } from '../peer/peer.ts';
import type { Replica } from '../peer/replica.ts';
import { encodeAdmin } from '../region/command.ts';
import type { StoreCore } from '../store/store-core.ts';

/** The maximum number of hashes awaiting verification. An evicted region is checked in a later round. */
const REMEMBERED_MAX = 64; // DRAWN: 2

export class ConsistencyCheck {
  readonly #store: StoreCore;
  #ticks = 0;
  /** The regions that remain to be checked in this round. */
  #round: number[] = [];
  /** Only one hash is computed at a time, because it reads a whole region. */
  #computing = false;
  /** The last local hash of each region. */
  readonly #found = new BoundedMap<number, { readonly index: number; readonly hash: Uint8Array }>(REMEMBERED_MAX);
  /** The leader's hash for each region whose local hash is not ready yet. */
  readonly #expected = new BoundedMap<number, { readonly index: number; readonly hash: Uint8Array }>(REMEMBERED_MAX);
  /** The number of checks that passed on this store. */
  passed = 0;
  /** Called for a ComputeHash entry with a (borrowed) context, while the engine holds exactly the entries before it. */
  readonly onRequested = new Hook<(replica: Replica, index: number, context: Uint8Array) => void>();

  constructor(store: StoreCore) {
    this.#store = store;
  }

  tick(): void {
    const { config, peers } = this.#store;
    if (config.consistencyCheckTicks === 0 || ++this.#ticks % config.consistencyCheckTicks !== 0) return;
    if (this.#round.length === 0) this.#round = [...peers.keys()];
    while (this.#round.length > 0) {
      const peer = peers.get(this.#round.shift() ?? 0);
      if (peer?.isLeader !== true || peer.installing || peer.merging) continue;
      // TiKV hashes different bytes and exits on a mismatch. A pending membership change may add a TiKV peer.
      if (this.#store.remoteStores.has(peer.region, 'tikv') || peer.raft.confChangePending) continue;
      this.#propose(peer, { cmdType: AdminCmdType.ComputeHash, computeHash: {} });
      return;
    }
  }

  /** Proposes an on-demand check. Returns the index of its entry, or undefined if the proposal was rejected. */
  request(peer: Peer, context: Uint8Array): number | undefined {
    peer.flush(this.#store.nowMs());
    const before = peer.raft.lastIndex;
    this.#propose(peer, { cmdType: AdminCmdType.ComputeHash, computeHash: { context } });
    return peer.raft.lastIndex > before ? peer.raft.lastIndex : undefined;
  }

  #propose(peer: Peer, request: Parameters<typeof encodeAdmin>[1]): void {
    const data = encodeAdmin(peer.region, request);
    peer.proposeAdmin(data, 'nothing', { written: () => {} }, this.#store.nowMs());
    this.#store.activate(peer);
  }

  /** Starts hashing for the entry at `index`. The engine must hold exactly the entries before it. */
  compute(peer: Peer, index: number): void {
    if (this.#computing) return;
    this.#computing = true;
    const { region } = peer;
    const { engine } = this.#store;
    const snapshot = engine.snapshot();
    this.#hash(snapshot, region)
      .finally(() => snapshot[Symbol.dispose]())
      .then(
        (hash) => {
          this.#computing = false;
          if (!this.#store.stopped) this.#onHash(region.id, index, hash);
        },
        (error) => {
          this.#computing = false;
          // The replica is about to be repaired, and a later round checks it.
          if (!this.#store.stopped && !isCorruption(error)) this.#store.fail(error);
        },
      );
  }

  async #hash(snapshot: EngineSnapshot, region: Region): Promise<Uint8Array> {
    const { engine, env } = this.#store;
    const checkUsable = (): void => {
      if (this.#store.stopped) throw new Error('the store has stopped');
    };
    const scan = { engine, tasks: env.tasks, snapshot, region, checkUsable };
    let crc = crc32c(RegionLocalState.encode({ state: PeerState.Normal, region }));
    for (const cf of DATA_FAMILIES) ({ crc } = await checksumFamily(scan, cf, crc));
    const hash = new Uint8Array(4);
    new DataView(hash.buffer).setUint32(0, crc);
    return hash;
  }

  #onHash(regionId: number, index: number, hash: Uint8Array): void {
    const peer = this.#store.peers.get(regionId);
    if (peer === undefined) return;
    this.#found.set(regionId, { index, hash });
    const expected = this.#expected.get(regionId);
    this.#expected.delete(regionId);
    if (expected?.index === index) this.#compare(regionId, index, hash, expected.hash);
    if (peer.isLeader) this.#propose(peer, { cmdType: AdminCmdType.VerifyHash, verifyHash: { index, hash } });
  }

  /** Compares the local hash with the leader's, which arrived through the log. */
  verify(regionId: number, { index, hash }: VerifyHashRequest): void {
    const found = this.#found.get(regionId);
    if (found?.index === index) this.#compare(regionId, index, found.hash, hash);
    else this.#expected.set(regionId, { index, hash: hash.slice() });
  }

  #compare(regionId: number, index: number, ours: Uint8Array, leaders: Uint8Array): void {
    if (equalBytes(ours, leaders)) {
      this.passed++;
      return;
    }
    const what = `the leader's hash is ${toHex(leaders)}, ours ${toHex(ours)}`;
    this.#store.fail(
      new TesseraError('KV:Raftstore:Inconsistent', `replicas of region ${regionId} differ at index ${index}: ${what}`),
    );
  }

  forget(regionId: number): void {
    this.#found.delete(regionId);
    this.#expected.delete(regionId);
  }
}

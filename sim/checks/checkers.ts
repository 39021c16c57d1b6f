/**
 * Invariants that are checked continuously during a run: one leader per term, no lease of an earlier leader, one entry
 * per log index, and equal data on replicas with the same applied index.
 */
import { compareBytes, crc32c, toHex } from '@tessera/base';
import { CF } from '@tessera/engine';
import { PeerRole, type Region } from '@tessera/proto/metapb';
import type { Observer, RaftStore } from '@tessera/raftstore';
import type { Trace } from '../runner/trace.ts';
import { CheckFailure } from './check-failure.ts';
import { visitRows } from './visit-rows.ts';

type Peer = ReturnType<RaftStore['createPeer']>;

/** The checkers' view of a store, for both store-only and whole-product runs. */
export interface StoreView {
  readonly id: number;
  readonly up: boolean;
  readonly paused: boolean;
  readonly store: RaftStore | undefined;
}

/** Shorter than any election timeout. */
const ORDERED_MS = 500;
const DATA_FAMILIES = [CF.default, CF.lock, CF.write] as const;

function dataKey(key: Uint8Array): Uint8Array {
  return new Uint8Array([0x7a, ...key]);
}

export class Checkers {
  readonly #leaders = new Map<string, number>();
  readonly #entries = new Map<string, string>();
  /** The last index of each peer's log when the comparison first saw the peer. */
  readonly #firstLogEnds = new WeakMap<Peer, number>();
  readonly #trace: Trace;
  /** Failures are reported through this callback, because an exception would look like a fault of the store. */
  readonly #failed: (failure: CheckFailure) => void;
  /** The column families that must be equal on replicas with the same applied index. */
  families: readonly (typeof CF)['default' | 'lock' | 'write'][] = DATA_FAMILIES;
  /**
   * Maps a region to the peer that became its leader through a transfer. A transfer must not go to a peer that is being
   * demoted, which would leave the region without a leader.
   */
  readonly #ordered = new Map<number, number>();
  readonly #leads = new Map<number, number>();
  /** The time at which each region's previous leader stepped down. */
  readonly #leftMs = new Map<number, number>();
  /** The stores whose leases are checked. */
  stores: () => Iterable<StoreView> = () => [];
  /** True if this run injects no faults. */
  calm = false;
  /** Whether a fault has damaged the store's Raft log. A power loss alone must never be taken for that. */
  mayLoseLog: (storeId: number) => boolean = () => false;
  readonly counts = {
    elections: 0,
    splits: 0,
    merges: 0,
    destroyed: 0,
    members: 0,
    comparisons: 0,
    logLosses: 0,
    forcedTruncations: 0,
  };

  constructor(trace: Trace, failed: (failure: CheckFailure) => void) {
    this.#trace = trace;
    this.#failed = failed;
  }

  observer(storeId: number): Observer {
    /** Peers of this store that lead, by region. */
    const leading = new Map<number, number>();
    return {
      leaderChanged: (region, peerId, leader, term) => {
        if (leader !== peerId) {
          leading.delete(region.id);
          if (this.#leads.get(region.id) === peerId) this.#leftMs.set(region.id, this.#trace.nowMs);
          if (this.#ordered.get(region.id) === peerId) this.#ordered.delete(region.id);
          return;
        }
        leading.set(region.id, peerId);
        this.#checkLeases(region.id, term);
        this.#leads.set(region.id, peerId);
        // After a longer gap, the peer may have won an ordinary election with the change in its log.
        const isOrdered = this.#trace.nowMs - (this.#leftMs.get(region.id) ?? Number.NEGATIVE_INFINITY) < ORDERED_MS;
        this.#ordered.set(region.id, isOrdered ? peerId : 0);
        const key = `${region.id}/${term}`;
        const other = this.#leaders.get(key);
        if (other === undefined) this.counts.elections++;
        else if (other !== peerId) {
          this.#failed(new CheckFailure('leaders', `region ${key}: peers ${other} and ${peerId} both lead`));
        }
        this.#trace.note(`store ${storeId} leads region ${region.id} in term ${term}`);
        this.#leaders.set(key, peerId);
      },
      applied: (regionId, { index, term, data }) => {
        this.#checkLeases(regionId, term);
        const key = `${regionId}/${index}`;
        const entry = `${term}:${data.length}:${crc32c(data)}`;
        const other = this.#entries.get(key);
        if (other !== undefined && other !== entry) {
          this.#failed(new CheckFailure('entries', `region ${key}: entry ${entry} applied, elsewhere ${other}`));
        }
        this.#entries.set(key, entry);
      },
      regionChanged: ({ id, peers, regionEpoch }) => {
        this.counts.members++;
        const members = peers.map((peer) => `${peer.id}/${peer.storeId}/${peer.role}`).join(' ');
        const own = peers.find((peer) => peer.id === leading.get(id));
        if (this.calm && own?.role === PeerRole.Learner && this.#ordered.get(id) === own.id) {
          this.#failed(new CheckFailure('leaders', `region ${id}: peer ${own.id} becomes a learner while it leads`));
        }
        this.#trace.note(`store ${storeId}: region ${id} ${regionEpoch?.confVer}.${regionEpoch?.version}: ${members}`);
      },
      split: (derived, created) => {
        this.counts.splits++;
        this.#trace.note(`store ${storeId}: split of ${derived.id} into ${created.map(({ id }) => id).join(' ')}`);
      },
      merged: (target, source) => {
        this.counts.merges++;
        this.#trace.note(`store ${storeId}: region ${source.id} becomes part of ${target.id}`);
      },
      ingested: ({ id, regionEpoch }, tables) => {
        const epochs = [regionEpoch, ...tables.map((table) => table.regionEpoch)];
        const texts = new Set(epochs.map((epoch) => `${epoch?.confVer}.${epoch?.version}`));
        if (texts.size > 1)
          this.#failed(new CheckFailure('ingestion', `region ${id} and its file have the epochs ${[...texts]}`));
      },
      truncationForced: (regionId, index) => {
        this.counts.forcedTruncations++;
        this.#trace.note(`store ${storeId}: region ${regionId} is forced to truncate up to ${index}`);
      },
      logLost: (cause, evidence) => {
        this.counts.logLosses++;
        this.#trace.note(`store ${storeId}: ${cause}: ${evidence}`);
        if (!this.mayLoseLog(storeId)) this.#failed(new CheckFailure('disk', `store ${storeId} reports: ${evidence}`));
      },
      destroyed: (regionId, peerId) => {
        this.counts.destroyed++;
        this.#trace.note(`store ${storeId}: end of peer ${peerId} of region ${regionId}`);
      },
    };
  }

  /**
   * Once `term` has a leader, no leader of an earlier term may hold a lease. This includes paused stores, and does not
   * depend on the timing of a client's read.
   */
  #checkLeases(regionId: number, term: number): void {
    for (const { id, up, store } of this.stores()) {
      const peer = up && store?.stopped === false ? store.peers.get(regionId) : undefined;
      if (store === undefined || peer === undefined || peer.term >= term || !peer.leaseValid(store.nowMs())) continue;
      const text = `region ${regionId}: store ${id} holds a lease of term ${peer.term}, but term ${term} has a leader`;
      this.#failed(new CheckFailure('lease', text));
    }
  }

  /** Regions of one store never overlap. */
  checkStore(store: RaftStore): void {
    const regions = [...store.peers.values()].filter(({ initialized }) => initialized).map(({ region }) => region);
    regions.sort((a, b) => compareBytes(a.startKey, b.startKey));
    for (let i = 1; i < regions.length; i++) {
      const [left, right] = [regions[i - 1] as Region, regions[i] as Region];
      if (left.endKey.length === 0 || compareBytes(left.endKey, right.startKey) > 0) {
        throw new CheckFailure('overlap', `store ${store.storeId}: regions ${left.id} and ${right.id} overlap`);
      }
    }
  }

  /**
   * The engine has the files of an ingestion before the applied index advances. After a crash, that lasts until the peer has
   * applied the ingestion again.
   */
  #mayBeAhead(store: RaftStore, peer: Peer): boolean {
    if (!this.#firstLogEnds.has(peer)) this.#firstLogEnds.set(peer, peer.lastIndex);
    return store.applies.isWaiting(peer) || peer.applied < (this.#firstLogEnds.get(peer) ?? 0);
  }

  /** Compares the digests of all replicas of a region that have the same applied index. */
  async compareReplicas(stores: Iterable<StoreView>): Promise<void> {
    const found = new Map<string, Promise<string | undefined>[]>();
    for (const { store, up, paused } of stores) {
      if (store === undefined || !up || paused || store.busy) continue;
      for (const peer of store.peers.values()) {
        if (!peer.initialized || peer.installing || this.#mayBeAhead(store, peer)) continue;
        const key = `${peer.region.id} at ${peer.applied}`;
        const digests = found.get(key) ?? [];
        // A store may lose its disk during the comparison.
        digests.push(digestOf(store, peer.region, this.families).catch(() => undefined));
        found.set(key, digests);
      }
    }
    for (const [key, pending] of found) {
      const digests = (await Promise.all(pending)).filter((digest) => digest !== undefined);
      this.counts.comparisons += digests.length;
      if (new Set(digests).size > 1)
        throw new CheckFailure('replicas', `replicas of region ${key} differ: ${digests.join(' ')}`);
    }
  }
}

async function digestOf(store: RaftStore, region: Region, families: Checkers['families']): Promise<string> {
  const { engine } = store;
  using snapshot = engine.snapshot();
  const lower = dataKey(region.startKey);
  const upper = region.endKey.length === 0 ? new Uint8Array([0x7b]) : dataKey(region.endKey);
  const { confVer = 0, version = 0 } = region.regionEpoch ?? {};
  let digest = 0;
  let rows = 0;
  for (const cf of families) {
    await visitRows(engine, snapshot, cf, { lower, upper }, (key, value) => {
      digest = crc32c(value, 0, value.length, crc32c(key, 0, key.length, digest));
      rows++;
    });
  }
  return `${rows}:${digest}:${confVer}.${version}[${toHex(lower)},${toHex(upper)})`;
}

/** The regions cover the space exactly once. */
export function checkCover(regions: readonly Region[]): void {
  const flaw = coverFlaw(regions);
  if (flaw !== undefined) throw new CheckFailure('cover', flaw);
}

/** Describes a gap or overlap in `regions`, or returns undefined if they cover the key space exactly once. */
export function coverFlaw(regions: readonly Region[]): string | undefined {
  const sorted = [...regions].sort((a, b) => compareBytes(a.startKey, b.startKey));
  let end: Uint8Array | undefined = new Uint8Array(0);
  for (const region of sorted) {
    if (end === undefined || compareBytes(region.startKey, end) !== 0) {
      return `the region map has a gap or an overlap before region ${region.id}`;
    }
    end = region.endKey.length === 0 ? undefined : region.endKey;
  }
  return end !== undefined || sorted.length === 0 ? 'the region map does not reach the end' : undefined;
}

/**
 * What PD knows about a region: its durable metadata and the state from its leader's heartbeats. There may be a million
 * regions, so they share objects where possible: boundary keys with their neighbours, epochs with each other, and the
 * leader with the peer list.
 */
import { fromLatin1, type KeyRange, latin1 } from '@tessera/base';
import * as metapb from '@tessera/proto/metapb';
import type * as pdpb from '@tessera/proto/pdpb';

export interface RegionInfo extends KeyRange<string> {
  readonly meta: metapb.Region;
  /** Undefined until a heartbeat reports the leader. */
  readonly leader: metapb.Peer | undefined;
  /** The Raft term of the reporting leader, or 0 if it is unknown. */
  readonly term: number;
  readonly downPeers: readonly pdpb.PeerStats[];
  readonly pendingPeers: readonly metapb.Peer[];
  readonly stats: RegionStats;
  readonly buckets: metapb.Buckets | undefined;
  /**
   * Whether the region has sent a heartbeat since this member became the leader. If not, it is known only from disk,
   * from another member or from a split report.
   */
  readonly isReported: boolean;
}

export interface RegionStats {
  readonly writtenBytes: number;
  readonly readBytes: number;
  readonly writtenKeys: number;
  readonly readKeys: number;
  /** At least 1 once it has been reported, and 0 before. */
  readonly approximateSizeMib: number;
  readonly approximateKeys: number;
  readonly approximateKvSizeMib: number;
  readonly cpuUsage: number;
  /** The numbers of write and read requests. */
  readonly writeQueries: number;
  readonly readQueries: number;
  /** The length of the interval that the traffic covers, or 0 before the first report. */
  readonly seconds: number;
  /** Unix time of the report. */
  readonly reportedSeconds: number;
}

export const NO_STATS: RegionStats = {
  writtenBytes: 0,
  readBytes: 0,
  writtenKeys: 0,
  readKeys: 0,
  approximateSizeMib: 0,
  approximateKeys: 0,
  approximateKvSizeMib: 0,
  cpuUsage: 0,
  writeQueries: 0,
  readQueries: 0,
  seconds: 0,
  reportedSeconds: 0,
};

export function epochOf(meta: metapb.Region): { readonly version: number; readonly confVer: number } {
  return meta.regionEpoch ?? NO_EPOCH;
}
const NO_EPOCH = { version: 0, confVer: 0 };

export function sameRange(a: RegionInfo, b: RegionInfo): boolean {
  return a.startKey === b.startKey && a.endKey === b.endKey;
}

export function overlap(a: KeyRange<string>, b: KeyRange<string>): boolean {
  return (b.endKey === '' || a.startKey < b.endKey) && (a.endKey === '' || b.startKey < a.endKey);
}

/** Returns whether the range of `outer` contains the range of `inner`. */
export function covers(outer: RegionInfo, inner: RegionInfo): boolean {
  if (outer.startKey > inner.startKey) return false;
  return outer.endKey === '' || (inner.endKey !== '' && inner.endKey <= outer.endKey);
}

/** A compact peer for the common case of a plain voter. The constant fields are getters and take no memory. */
export class Voter implements metapb.Peer {
  readonly id: number;
  readonly storeId: number;

  constructor(id: number, storeId: number) {
    this.id = id;
    this.storeId = storeId;
  }

  get role(): metapb.PeerRole {
    return metapb.PeerRole.Voter;
  }

  get isWitness(): boolean {
    return false;
  }
}

function ownPeer(peer: metapb.Peer): metapb.Peer {
  const isPlain = !(peer instanceof Voter) && peer.role === metapb.PeerRole.Voter && !peer.isWitness;
  return isPlain ? new Voter(peer.id, peer.storeId) : peer;
}

/**
 * Region metadata as PD retains it. Keys are strings, which take a third of the memory of byte arrays, and are
 * converted on access.
 */
export class RegionMeta implements metapb.Region {
  readonly id: number;
  readonly start: string;
  /** An empty string means the end of the key space. */
  readonly end: string;
  readonly regionEpoch: metapb.RegionEpoch | undefined;
  readonly peers: readonly metapb.Peer[];
  readonly isInFlashback: boolean;
  readonly flashbackStartTs: bigint;

  /**
   * `peers` must be owned. `start` and `end` are the region's keys, as strings that may be shared with other regions.
   */
  constructor(
    meta: Omit<metapb.Region, 'startKey' | 'endKey' | 'encryptionMeta' | 'rangeFences'>,
    start: string,
    end: string,
  ) {
    this.id = meta.id;
    this.start = start;
    this.end = end;
    this.regionEpoch = meta.regionEpoch === undefined ? undefined : sharedEpoch(meta.regionEpoch);
    // The copy also drops the spare capacity of an array that was built by appending.
    this.peers = meta.peers.map(ownPeer);
    this.isInFlashback = meta.isInFlashback;
    this.flashbackStartTs = meta.flashbackStartTs;
  }

  /** Only the stores know them. */
  get rangeFences(): readonly metapb.RangeFence[] {
    return [];
  }

  get startKey(): Uint8Array {
    return fromLatin1(this.start);
  }

  get endKey(): Uint8Array {
    return fromLatin1(this.end);
  }

  /** Stores do not encrypt the metadata that they send to PD. */
  get encryptionMeta(): undefined {
    return undefined;
  }
}

const EPOCHS = 4096;
const epochs: (metapb.RegionEpoch | undefined)[] = new Array(EPOCHS).fill(undefined);

/** Interns an epoch. Most regions have one of a few epochs. */
function sharedEpoch(epoch: metapb.RegionEpoch): metapb.RegionEpoch {
  const slot = (epoch.version * 31 + epoch.confVer) % EPOCHS;
  const known = epochs[slot];
  if (known !== undefined && known.version === epoch.version && known.confVer === epoch.confVer) return known;
  epochs[slot] = epoch;
  return epoch;
}

const NO_PEERS: readonly metapb.Peer[] = [];
const NO_DOWN_PEERS: readonly pdpb.PeerStats[] = [];

/** Creates a region from its metadata and, optionally, its leader's peer ID. `meta` must be owned. */
export function regionFromMeta(meta: metapb.Region, leader = 0): RegionInfo {
  const isOwn = meta instanceof RegionMeta;
  const start = isOwn ? meta.start : latin1(meta.startKey);
  const end = isOwn ? meta.end : latin1(meta.endKey);
  return {
    meta,
    startKey: start,
    endKey: end,
    leader: peerOf(meta, leader),
    term: 0,
    downPeers: NO_DOWN_PEERS,
    pendingPeers: NO_PEERS,
    stats: NO_STATS,
    buckets: undefined,
    isReported: false,
  };
}

function peerOf({ peers }: metapb.Region, id: number): metapb.Peer | undefined {
  for (let i = 0; i < peers.length; i++) if (peers[i]?.id === id) return peers[i];
  return undefined;
}

/** Returns why the region metadata is invalid, or undefined if it is valid. */
export function invalidRegion(meta: metapb.Region | undefined): string | undefined {
  if (meta === undefined) return 'region is missing';
  if (meta.id === 0) return 'region id is zero';
  if (meta.peers.length === 0) return 'region has no peers';
  if (meta.regionEpoch === undefined) return 'region epoch is missing';
  if (meta.endKey.length > 0 && latin1(meta.startKey) >= latin1(meta.endKey)) {
    return 'region start key is not before its end key';
  }
  return undefined;
}

export function regionFromHeartbeat(request: pdpb.RegionHeartbeatRequest, meta: metapb.Region): RegionInfo {
  const { startTimestamp, endTimestamp } = request.interval ?? NO_INTERVAL;
  return {
    ...regionFromMeta(meta),
    leader: peerOf(meta, request.leader?.id ?? 0) ?? request.leader,
    term: request.term,
    downPeers: request.downPeers,
    pendingPeers: request.pendingPeers,
    stats: {
      writtenBytes: request.bytesWritten,
      readBytes: request.bytesRead,
      writtenKeys: request.keysWritten,
      readKeys: request.keysRead,
      approximateSizeMib: toMib(request.approximateSize),
      approximateKeys: request.approximateKeys,
      approximateKvSizeMib: toMib(request.approximateKvSize),
      cpuUsage: request.cpuUsage,
      writeQueries: writeQueries(request.queryStats),
      readQueries: readQueries(request.queryStats),
      seconds: Math.max(0, endTimestamp - startTimestamp),
      reportedSeconds: endTimestamp,
    },
    isReported: true,
  };
}

const NO_INTERVAL = { startTimestamp: 0, endTimestamp: 0 };

/** Sums the read queries as TiKV PD does. */
export function readQueries(stats: pdpb.QueryStats | undefined): number {
  return stats === undefined ? 0 : stats.get + stats.scan + stats.coprocessor;
}

export function writeQueries(stats: pdpb.QueryStats | undefined): number {
  if (stats === undefined) return 0;
  const { put, delete: deleted, deleteRange, prewrite, acquirePessimisticLock, commit, rollback } = stats;
  return put + deleted + deleteRange + prewrite + acquirePessimisticLock + commit + rollback;
}

/** Converts a reported size to MiB. As in TiKV PD, the minimum is 1, because 0 means "not reported". */
export function toMib(sizeBytes: number): number {
  return Math.max(1, Math.round(sizeBytes / (1 << 20)));
}

/** Returns whether two metadata objects have equal content. */
export function sameRegion(a: metapb.Region, b: metapb.Region): boolean {
  if (a === b) return true;
  const epochA = epochOf(a);
  const epochB = epochOf(b);
  if (epochA.version !== epochB.version || epochA.confVer !== epochB.confVer) return false;
  if (a.isInFlashback !== b.isInFlashback || a.flashbackStartTs !== b.flashbackStartTs) return false;
  if (a.peers.length !== b.peers.length) return false;
  for (const [i, peer] of a.peers.entries()) {
    const other = b.peers[i];
    if (other === undefined || peer.id !== other.id || peer.storeId !== other.storeId) return false;
    if (peer.role !== other.role || peer.isWitness !== other.isWitness) return false;
  }
  const [startA, startB] = [a, b].map((meta) => (meta instanceof RegionMeta ? meta.start : latin1(meta.startKey)));
  const [endA, endB] = [a, b].map((meta) => (meta instanceof RegionMeta ? meta.end : latin1(meta.endKey)));
  return startA === startB && endA === endB;
}

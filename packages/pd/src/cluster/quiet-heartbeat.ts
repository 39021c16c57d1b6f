/**
 * The fast path for PD's most frequent message: a region heartbeat in which only the statistics have changed. It reads
 * the wire format directly and updates the known region in place. Any other heartbeat, even a merely unusual one, takes
 * the normal path.
 * HOT: a million regions each send one per minute. Only the reader is allocated.
 */
import { Reader } from '@tessera/proto';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import {
  epochOf,
  NO_STATS,
  type RegionInfo,
  type RegionStats,
  readQueries,
  toMib,
  writeQueries,
} from './region-info.ts';

/** The tags (field number and wire type) of the request and its nested messages. */
const REQUEST = pdpb.RegionHeartbeatRequest.tags;
const HEADER = pdpb.RequestHeader.tags;
const INTERVAL = pdpb.TimeInterval.tags;
const REGION = metapb.Region.tags;
const EPOCH = metapb.RegionEpoch.tags;
const PEER = metapb.Peer.tags;

type Amounts = { -readonly [K in keyof RegionStats]: number };

export class QuietHeartbeat {
  readonly #byId: (id: number) => RegionInfo | undefined;
  /** The values of the last message read. They are valid until the next call of {@link read}. */
  clusterId = 0n;
  leaderStore = 0;
  term = 0;
  #peers = 0;
  readonly said: Amounts = { ...NO_STATS };

  constructor(byId: (id: number) => RegionInfo | undefined) {
    this.#byId = byId;
  }

  /** Parses a heartbeat. Returns the known region if only its statistics have changed, and undefined otherwise. */
  read(bytes: Uint8Array): RegionInfo | undefined {
    const said = this.said;
    said.writtenBytes = said.readBytes = said.writtenKeys = said.readKeys = 0;
    said.approximateSizeMib = said.approximateKeys = said.approximateKvSizeMib = 0;
    said.cpuUsage = said.writeQueries = said.readQueries = said.seconds = said.reportedSeconds = 0;
    this.clusterId = 0n;
    this.leaderStore = 0;
    let region: RegionInfo | undefined;
    let leader = 0;
    let term = 0;
    const reader = new Reader(bytes);
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === REQUEST.header) {
        this.#header(reader);
      } else if (tag === REQUEST.region) {
        region = this.#region(reader);
        if (region === undefined) return undefined;
      } else if (tag === REQUEST.leader) {
        leader = this.#leader(reader);
      } else if (tag === REQUEST.term) {
        term = reader.uint64();
      } else if (!this.#amount(tag, reader)) {
        return undefined;
      }
    }
    if (region === undefined || leader !== region.leader?.id) return undefined;
    // A new PD leader knows the regions and their leaders, but not their terms and sizes.
    if (region.isReported ? term !== region.term : term < region.term || said.approximateSizeMib === 0)
      return undefined;
    this.term = term;
    return region.pendingPeers.length + region.downPeers.length > 0 ? undefined : region;
  }

  #header(reader: Reader): void {
    const outer = reader.enter();
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === HEADER.clusterId) this.clusterId = reader.uint64Big();
      else reader.skip(tag);
    }
    reader.leave(outer);
  }

  /**
   * Returns undefined if the region has changed. Keys are not compared, because a range change increments the epoch.
   */
  #region(reader: Reader): RegionInfo | undefined {
    const outer = reader.enter();
    let known: RegionInfo | undefined;
    this.#peers = 0;
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === REGION.id) {
        known = this.#byId(reader.uint64());
      } else if (tag === REGION.startKey || tag === REGION.endKey) {
        reader.skip(tag);
        continue;
      } else if (tag === REGION.regionEpoch) {
        if (known === undefined || !sameEpoch(reader, epochOf(known.meta))) return undefined;
      } else if (tag !== REGION.peers || !samePeer(reader, known?.meta.peers[this.#peers++])) {
        return undefined;
      }
      if (known === undefined) return undefined;
    }
    reader.leave(outer);
    return this.#peers === known?.meta.peers.length && !known.meta.isInFlashback ? known : undefined;
  }

  /** Returns the leader's peer ID. */
  #leader(reader: Reader): number {
    const outer = reader.enter();
    let id = 0;
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === PEER.id) id = reader.uint64();
      else if (tag === PEER.storeId) this.leaderStore = reader.uint64();
      else reader.skip(tag);
    }
    reader.leave(outer);
    return id;
  }

  /** Reads a statistics field. Returns false if the tag is not one. */
  #amount(tag: number, reader: Reader): boolean {
    const said = this.said;
    if (tag === REQUEST.bytesWritten) said.writtenBytes = reader.uint64();
    else if (tag === REQUEST.bytesRead) said.readBytes = reader.uint64();
    else if (tag === REQUEST.keysWritten) said.writtenKeys = reader.uint64();
    else if (tag === REQUEST.keysRead) said.readKeys = reader.uint64();
    else if (tag === REQUEST.approximateSize) said.approximateSizeMib = toMib(reader.uint64());
    else if (tag === REQUEST.approximateKeys) said.approximateKeys = reader.uint64();
    else if (tag === REQUEST.approximateKvSize) said.approximateKvSizeMib = toMib(reader.uint64());
    else if (tag === REQUEST.cpuUsage) said.cpuUsage = reader.uint64();
    else if (tag === REQUEST.interval) this.#interval(reader);
    else if (tag === REQUEST.queryStats) this.#queries(reader);
    else if (tag === REQUEST.bucketMeta || tag === REQUEST.cpuStats) reader.skip(tag);
    else return false;
    return true;
  }

  #interval(reader: Reader): void {
    const outer = reader.enter();
    let start = 0;
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === INTERVAL.startTimestamp) start = reader.uint64();
      else if (tag === INTERVAL.endTimestamp) this.said.reportedSeconds = reader.uint64();
      else reader.skip(tag);
    }
    this.said.seconds = Math.max(0, this.said.reportedSeconds - start);
    reader.leave(outer);
  }

  #queries(reader: Reader): void {
    const outer = reader.enter();
    const queries = pdpb.QueryStats.read(reader);
    reader.leave(outer);
    this.said.writeQueries = writeQueries(queries);
    this.said.readQueries = readQueries(queries);
  }

  /** Applies the statistics from {@link read} to the region, and returns its growth in MiB. */
  apply(region: RegionInfo): number {
    const [said, known] = [this.said, region.stats as Amounts];
    known.writtenBytes = said.writtenBytes;
    known.readBytes = said.readBytes;
    known.writtenKeys = said.writtenKeys;
    known.readKeys = said.readKeys;
    known.cpuUsage = said.cpuUsage;
    known.writeQueries = said.writeQueries;
    known.readQueries = said.readQueries;
    known.seconds = said.seconds;
    known.reportedSeconds = said.reportedSeconds;
    // A leader that has not measured its region reports no size, so keep the previous one.
    if (said.approximateSizeMib === 0) return 0;
    const grownMib = said.approximateSizeMib - known.approximateSizeMib;
    known.approximateSizeMib = said.approximateSizeMib;
    known.approximateKeys = said.approximateKeys;
    known.approximateKvSizeMib = Math.max(1, said.approximateKvSizeMib);
    return grownMib;
  }
}

function sameEpoch(reader: Reader, epoch: { readonly version: number; readonly confVer: number }): boolean {
  const outer = reader.enter();
  let [confVer, version] = [0, 0];
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === EPOCH.confVer) confVer = reader.uint64();
    else if (tag === EPOCH.version) version = reader.uint64();
    else reader.skip(tag);
  }
  reader.leave(outer);
  return confVer === epoch.confVer && version === epoch.version;
}

function samePeer(reader: Reader, known: metapb.Peer | undefined): boolean {
  const outer = reader.enter();
  let [id, storeId, role] = [0, 0, 0];
  let isWitness = false;
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === PEER.id) id = reader.uint64();
    else if (tag === PEER.storeId) storeId = reader.uint64();
    else if (tag === PEER.role) role = reader.int32();
    else if (tag === PEER.isWitness) isWitness = reader.bool();
    else return false;
  }
  reader.leave(outer);
  if (known === undefined || known.id !== id || known.storeId !== storeId) return false;
  return known.role === role && known.isWitness === isWitness;
}

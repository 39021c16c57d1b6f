/**
 * What full disks mean for regions, after TiKV (`disk_full_peers` of its `peer.rs`). Every store measures its own disk and names its usage in
 * all its raft messages. A leader then knows for each region how full the disks of a quorum are at least:
 *
 *   the leader's disk, and those of some quorum of living members, are   Normal       every write goes
 *                                                                        AlmostFull   those that are allowed on almost full disks
 *                                                                        AlreadyFull  those that are allowed on full ones: deletions
 *
 * Members whose disks are fuller than that quorum's get no entries (`Raft.hold`), so a full follower stays as it is until it has room or PD has
 * moved it. Reads at leaders, changes of members, transfers, and what shortens the log go on whatever the disks say.
 */
import { isNoSpace, usageOfSpace } from '@tessera/env';
import { DiskUsage } from '@tessera/proto/disk_usage';
import { DiskFullOpt } from '@tessera/proto/kvrpcpb';
import { type Peer as MetaPeer, PeerRole } from '@tessera/proto/metapb';
import type { RegionError } from '@tessera/storage';
import type { Peer } from './peer/peer.ts';
import type { StoreCore } from './store-core.ts';

const USAGES = ['Normal', 'AlmostFull', 'AlreadyFull'] as const;
const OPTIONS = ['NotAllowedOnFull', 'AllowedOnAlmostFull', 'AllowedOnAlreadyFull'] as const;

/** A byte goes to the raft log, whose files have unused ends, and to a table. */
const DISK_BYTES_OF_EACH = 3;
/** More than one: a store that has just got away from the reserve would else be back in a moment. */
const TIGHT_RESERVES = 2;
/** Between two attempts of work that found no room. */
const RETRY_TICKS = 10;

interface StoreAmongOthers extends StoreCore {
  readonly hibernation: { readonly awake: Iterable<Peer>; isAlive(storeId: number): boolean };
}

export class DiskSpace {
  /** Of this store's disk; set by whoever measures it, and raised by what was written since (`wrote`). */
  usage: DiskUsage = DiskUsage.Normal;
  #availableBytes = Number.POSITIVE_INFINITY;
  #reserveBytes = 0;
  /** Writes that were answered with DiskFull. */
  writesRefused = 0;
  /** Orders to take over a region that came while the disk was full. */
  timeoutsDropped = 0;
  readonly #store: StoreAmongOthers;
  /** Of other stores, as they said last; absent: Normal. */
  readonly #others = new Map<number, DiskUsage>();
  /** Some members may be held. */
  #holds = false;
  /** Work that waits for room. */
  #waiting: (() => void)[] = [];
  #ticks = 0;

  constructor(store: StoreAmongOthers) {
    this.#store = store;
  }

  /** Nobody's disk is full, as far as is known here. */
  get isPlenty(): boolean {
    return this.usage === DiskUsage.Normal && this.#others.size === 0;
  }

  /** The disk was looked at. */
  measured(usage: DiskUsage, availableBytes: number, reserveBytes: number): void {
    this.usage = usage;
    this.#availableBytes = availableBytes;
    this.#reserveBytes = reserveBytes;
  }

  /** Between two looks a burst of writes could use up the reserve. */
  // HOT: every applied entry passes here.
  wrote(bytes: number): void {
    this.#availableBytes -= DISK_BYTES_OF_EACH * bytes;
    if (this.#availableBytes > this.#reserveBytes) return;
    this.usage = Math.max(this.usage, usageOfSpace(this.#availableBytes, this.#reserveBytes));
  }

  /** Little is free besides the reserve: files that could go should. */
  get isTight(): boolean {
    return this.#availableBytes < TIGHT_RESERVES * this.#reserveBytes;
  }

  usageOf(storeId: number): DiskUsage {
    return storeId === this.#store.storeId ? this.usage : (this.#others.get(storeId) ?? DiskUsage.Normal);
  }

  // HOT: every message passes here.
  heard(storeId: number, usage: DiskUsage): void {
    if (usage === DiskUsage.Normal) {
      if (this.#others.size > 0) this.#others.delete(storeId);
    } else this.#others.set(storeId, usage);
  }

  /** Why a write of this leader's region cannot go; undefined when it can. */
  refusal(peer: Peer, option: DiskFullOpt): RegionError | undefined {
    if (this.isPlenty) return undefined;
    // An option that is not known here allows nothing.
    const allowed = OPTIONS[option] === undefined ? DiskFullOpt.NotAllowedOnFull : option;
    const needed = this.#neededUsage(peer);
    this.#hold(peer, needed);
    if (Math.max(this.usage, needed) <= allowed) return undefined;
    this.writesRefused++;
    const full = peer.region.peers.map(({ storeId }) => storeId).filter((storeId) => this.usageOf(storeId) > allowed);
    return diskFull(
      full,
      `propose failed: tikv disk full, cmd diskFullOpt=${OPTIONS[allowed]}, leader diskUsage=${USAGES[this.usage]}`,
    );
  }

  /** A replica whose log may be held would wait for long, or answer with old data. */
  replicaRefusal(): RegionError | undefined {
    if (this.usage === DiskUsage.Normal) return undefined;
    return diskFull([this.#store.storeId], 'reject follower read request when self disk is full');
  }

  /** Where a region goes whose leader's disk is full, in order of preference. */
  successorsOf(peer: Peer): readonly MetaPeer[] {
    return peer.region.peers.filter(
      ({ id, storeId, role }) =>
        id !== peer.peerId && role === PeerRole.Voter && this.usageOf(storeId) < this.usage && this.#isAlive(storeId),
    );
  }

  /** Runs `work` until the disk has room for it: it must bear to be begun again. Rejects with any other error, and when the store stops. */
  async whenRoom(work: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        await work();
        return;
      } catch (error) {
        if (!isNoSpace(error) || this.#store.stopped) throw error;
        await new Promise<void>((resolve) => this.#waiting.push(resolve));
      }
    }
  }

  /** Whoever waits for room looks again. */
  retry(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }

  tick(): void {
    if (++this.#ticks % RETRY_TICKS === 0) this.retry();
    if (this.isPlenty && !this.#holds) return;
    const { regions, hibernation } = this.#store;
    for (const storeId of this.#others.keys()) if (!regions.stores.has(storeId)) this.#others.delete(storeId);
    // A sleeper's turn comes when it wakes; but after the last full disk there are no more turns.
    const isLast = this.isPlenty;
    for (const peer of isLast ? regions.peers : hibernation.awake) {
      if (peer.isLeader) this.#hold(peer, this.#neededUsage(peer));
    }
    this.#holds = !isLast;
  }

  /** The least usage that some quorum of living members does not exceed. Without such a quorum disks are not what is in the way. */
  #neededUsage({ region }: Peer): DiskUsage {
    for (const usage of [DiskUsage.Normal, DiskUsage.AlmostFull, DiskUsage.AlreadyFull]) {
      const fits = ({ storeId }: MetaPeer): boolean => this.usageOf(storeId) <= usage && this.#isAlive(storeId);
      if (hasQuorum(region.peers, fits)) return usage;
    }
    return DiskUsage.Normal;
  }

  #isAlive(storeId: number): boolean {
    return storeId === this.#store.storeId || this.#store.hibernation.isAlive(storeId);
  }

  #hold(peer: Peer, needed: DiskUsage): void {
    this.#holds = true;
    for (const { id, storeId } of peer.region.peers) {
      if (id === peer.peerId) continue;
      // A merge needs all members on their way.
      peer.raft.hold(id, !peer.merging && this.usageOf(storeId) > needed);
    }
    if (peer.raft.hasReady()) this.#store.markDirty(peer);
  }
}

/** Of each half of a joint state. */
function hasQuorum(peers: readonly MetaPeer[], fits: (peer: MetaPeer) => boolean): boolean {
  return [PeerRole.IncomingVoter, PeerRole.DemotingVoter].every((role) => {
    const voters = peers.filter((peer) => peer.role === PeerRole.Voter || peer.role === role);
    return voters.filter(fits).length * 2 > voters.length;
  });
}

function diskFull(storeId: readonly number[], reason: string): RegionError {
  return { message: `store ids [${storeId.join(', ')}], errmsg ${reason}`, diskFull: { storeId, reason } };
}

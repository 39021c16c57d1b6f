/**
 * Handles full disks, like `disk_full_peers` in TiKV's `peer.rs`. Every store measures its own disk and includes the
 * usage in all its raft messages. For each region, the leader finds the least full quorum of live members:
 *
 *   usage of the leader and that quorum   accepted writes
 *   Normal                                all
 *   AlmostFull                            those allowed on almost full disks
 *   AlreadyFull                           those allowed on full disks, such as deletions
 *
 * Members with fuller disks than that quorum receive no entries (`Raft.hold`). A full follower therefore stops growing
 * until it has free space or PD moves it. Leader reads, membership changes, leader transfers and log compaction
 * continue regardless of disk usage.
 */
import { isNoSpace, usageOfSpace } from '@tessera/env';
import { DiskUsage } from '@tessera/proto/disk_usage';
import { DiskFullOpt } from '@tessera/proto/kvrpcpb';
import { type Peer as MetaPeer, PeerRole } from '@tessera/proto/metapb';
import type { RegionError } from '@tessera/storage';
import type { Peer } from '../peer/peer.ts';
import type { StoreCore } from './store-core.ts';

const USAGES = ['Normal', 'AlmostFull', 'AlreadyFull'] as const;
const OPTIONS = ['NotAllowedOnFull', 'AllowedOnAlmostFull', 'AllowedOnAlreadyFull'] as const;

/** Each byte is written to the raft log, whose files have unused tails, and to an SST file. */
const DISK_BYTES_OF_EACH = 3;
/** Greater than one, so that a store that has just freed its reserve does not run into it again immediately. */
const TIGHT_RESERVES = 2;
/** The interval between retries of work that failed for lack of space. */
const RETRY_TICKS = 10;

interface StoreAmongOthers extends StoreCore {
  readonly hibernation: { readonly awake: Iterable<Peer>; isAlive(storeId: number): boolean };
}

export class DiskSpace {
  /** The usage of this store's disk: the last measurement, raised by the writes since then (`wrote`). */
  usage: DiskUsage = DiskUsage.Normal;
  #availableBytes = Number.POSITIVE_INFINITY;
  #reserveBytes = 0;
  /** The number of writes rejected with DiskFull. */
  writesRejected = 0;
  /** The number of MsgTimeoutNow messages dropped because the disk was full. */
  timeoutsDropped = 0;
  readonly #store: StoreAmongOthers;
  /** The last usage that each other store reported. Stores with normal usage are omitted. */
  readonly #others = new Map<number, DiskUsage>();
  /** Whether replication to some members may be paused. */
  #holds = false;
  /** Work that is waiting for free space. */
  #waiting: (() => void)[] = [];
  #ticks = 0;

  constructor(store: StoreAmongOthers) {
    this.#store = store;
  }

  /** Whether all disks have normal usage, as far as this store knows. */
  get isPlenty(): boolean {
    return this.usage === DiskUsage.Normal && this.#others.size === 0;
  }

  /** Records a disk space measurement. */
  measured(usage: DiskUsage, availableBytes: number, reserveBytes: number): void {
    this.usage = usage;
    this.#availableBytes = availableBytes;
    this.#reserveBytes = reserveBytes;
  }

  /** Accounts for writes between measurements, because a burst could use up the reserve. */
  // HOT: every applied entry passes here.
  wrote(bytes: number): void {
    this.#availableBytes -= DISK_BYTES_OF_EACH * bytes;
    if (this.#availableBytes > this.#reserveBytes) return;
    this.usage = Math.max(this.usage, usageOfSpace(this.#availableBytes, this.#reserveBytes));
  }

  /** Whether little space is free beyond the reserve. Obsolete files should then be removed promptly. */
  get isTight(): boolean {
    return this.#availableBytes < TIGHT_RESERVES * this.#reserveBytes;
  }

  usageOf(storeId: number): DiskUsage {
    return storeId === this.#store.storeId ? this.usage : (this.#others.get(storeId) ?? DiskUsage.Normal);
  }

  // HOT: every message passes here.
  recordContact(storeId: number, usage: DiskUsage): void {
    if (usage === DiskUsage.Normal) {
      if (this.#others.size > 0) this.#others.delete(storeId);
    } else this.#others.set(storeId, usage);
  }

  /** Returns the error for a write to this leader's region, or undefined if the write is allowed. */
  refusal(peer: Peer, option: DiskFullOpt): RegionError | undefined {
    if (this.isPlenty) return undefined;
    // An unknown option is treated as the strictest one.
    const allowed = OPTIONS[option] === undefined ? DiskFullOpt.NotAllowedOnFull : option;
    const needed = this.#neededUsage(peer);
    this.#hold(peer, needed);
    if (Math.max(this.usage, needed) <= allowed) return undefined;
    this.writesRejected++;
    const full = peer.region.peers.map(({ storeId }) => storeId).filter((storeId) => this.usageOf(storeId) > allowed);
    return diskFull(
      full,
      `propose failed: tikv disk full, cmd diskFullOpt=${OPTIONS[allowed]}, leader diskUsage=${USAGES[this.usage]}`,
    );
  }

  /** Rejects follower reads on a full disk. Replication may be paused, so the read would block or return stale data. */
  replicaRejection(): RegionError | undefined {
    if (this.usage === DiskUsage.Normal) return undefined;
    return diskFull([this.#store.storeId], 'reject follower read request when self disk is full');
  }

  /** Returns the transfer targets for a leader whose disk is full, in order of preference. */
  successorsOf(peer: Peer): readonly MetaPeer[] {
    return peer.region.peers.filter(
      ({ id, storeId, role }) =>
        id !== peer.peerId && role === PeerRole.Voter && this.usageOf(storeId) < this.usage && this.#isAlive(storeId),
    );
  }

  /**
   * Runs `work` and retries it while the disk is full, so it must be safe to repeat. Rejects on any other error, and
   * when the store stops.
   */
  async whenSpaceAvailable(work: () => Promise<void>): Promise<void> {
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

  /** Retries all work that is waiting for free space. */
  retry(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }

  tick(): void {
    if (++this.#ticks % RETRY_TICKS === 0) this.retry();
    if (this.isPlenty && !this.#holds) return;
    const { regions, hibernation } = this.#store;
    for (const storeId of this.#others.keys()) if (!regions.stores.has(storeId)) this.#others.delete(storeId);
    // Hibernated peers are updated when they wake. The final pass, once no disk is full, must cover all peers.
    const isLast = this.isPlenty;
    for (const peer of isLast ? regions.peers : hibernation.awake) {
      if (peer.isLeader) this.#hold(peer, this.#neededUsage(peer));
    }
    this.#holds = !isLast;
  }

  /**
   * Returns the lowest usage that some quorum of live members does not exceed. Without a live quorum, disk space is not
   * the problem, and the result is Normal.
   */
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
      // A merge needs all members to keep replicating.
      peer.raft.hold(id, !peer.merging && this.usageOf(storeId) > needed);
    }
    if (peer.raft.hasReady()) this.#store.markDirty(peer);
  }
}

/** In a joint configuration, both halves need a majority. */
function hasQuorum(peers: readonly MetaPeer[], fits: (peer: MetaPeer) => boolean): boolean {
  return [PeerRole.IncomingVoter, PeerRole.DemotingVoter].every((role) => {
    const voters = peers.filter((peer) => peer.role === PeerRole.Voter || peer.role === role);
    return voters.filter(fits).length * 2 > voters.length;
  });
}

function diskFull(storeId: readonly number[], reason: string): RegionError {
  return { message: `store ids [${storeId.join(', ')}], errmsg ${reason}`, diskFull: { storeId, reason } };
}

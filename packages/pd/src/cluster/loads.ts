/**
 * The work that each peer causes its store, in the unit of `WORK` per second. The load of a store is the sum over the
 * peers that it has now: when a leader or a peer moves, its work moves along immediately. Schedulers therefore see the
 * effect of a move without waiting for reports, and many warm regions count as much as one hot region.
 */
import { EMPTY_BYTES, latin1 } from '@tessera/base';
import type { PeerLoadInit, StoreLoadInit } from '@tessera/proto/tesseraload';
import { epochOf, type RegionInfo } from './region-info.ts';
import { peerOn } from './region-peers.ts';
import type { RegionTree } from './region-tree.ts';

/** The weight of the newest report in a peer's work. */
const NEWEST = 0.5;
/** The weight of the newest report in a store's speed, which changes rarely and is noisier. */
const NEWEST_SPEED = 0.25;
/**
 * The weights of `WORK` are rough, so a store's apparent speed changes with its regions and roles. After this share of its work
 * has moved, the next reports have these weights. The first of them still covers some time before the move.
 */
const MOVED = { share: 0.05, weights: [0.5, 0.7, 0.45, 0.33] } as const;
/**
 * Code that V8 has not compiled yet is several times slower, as after a restart. A report whose work is this many times cheaper
 * than before therefore has a higher weight.
 */
const WARMED_UP = { speedup: 1.3, weight: 0.75 } as const;
/** A peer is forgotten below this work, which is one point read in ten seconds. */
const WORK_MIN = 1;
/** A region with this share of its store's work matters for the balance. */
export const NOTABLE_SHARE = 0.01;
/** Differences below this work, which is about 20 point reads per second, are noise. */
export const NOISE_WORK = 250;
/** The new regions of a split may miss the first report after it. */
export const REPORTS_AFTER_SPLIT = 2;

export interface SplitPoint {
  readonly key: string;
  /** The share of the region's load that is before the key. */
  readonly share: number;
}

export interface PeerLoad {
  readonly regionId: number;
  readonly work: number;
  readonly splitPoints: readonly SplitPoint[];
}

interface PeerEntry extends PeerLoad {
  work: number;
  splitPoints: readonly SplitPoint[];
  /** The number of the store's last report that listed the peer, or that may predate the peer's role. */
  report: number;
}

const NO_POINTS: readonly SplitPoint[] = [];

/** The load of one store. */
class Ledger {
  readonly peers = new Map<number, PeerEntry>();
  /** The sum over `peers`. */
  peerWork = 0;
  /** The work that is not attributed to a region. */
  otherWork = 0;
  reports = 0;
  /** The busy regions that were split or merged, each with the report that will show the work of its successors. */
  replaced: { readonly region: RegionInfo; readonly report: number }[] = [];
  /** The work that has come or gone since the last report, and the last report before which that was much. */
  movedWork = 0;
  movedReport = Number.NEGATIVE_INFINITY;
  /** The smoothed CPU time in microseconds per second, and the work that was done in it. Both are 0 for an estimate. */
  readonly measured = { cpu: 0, work: 0 };
  #busiest: PeerLoad[] | undefined;

  /** The peers as of the last report, in descending order of their work at that time. */
  get busiest(): readonly PeerLoad[] {
    this.#busiest ??= [...this.peers.values()].sort((a, b) => b.work - a.work);
    return this.#busiest;
  }

  beginReport(otherWork: number): void {
    this.reports++;
    this.replaced = this.replaced.filter(({ report }) => report > this.reports);
    if (this.movedWork > MOVED.share * this.measured.work) this.movedReport = this.reports;
    this.movedWork = 0;
    this.otherWork = otherWork;
    this.#busiest = undefined;
  }

  set(regionId: number, work: number, report: number, splitPoints = NO_POINTS): void {
    const entry = this.peers.get(regionId) ?? { regionId, work: 0, report, splitPoints };
    const kept = work < WORK_MIN ? 0 : work;
    this.peerWork += kept - entry.work;
    entry.work = kept;
    entry.report = report;
    entry.splitPoints = splitPoints;
    if (kept > 0) this.peers.set(regionId, entry);
    else this.peers.delete(regionId);
  }
}

export type StoreLedger = Readonly<Pick<Ledger, 'peerWork' | 'otherWork' | 'reports' | 'measured' | 'busiest'>> & {
  readonly peers: ReadonlyMap<number, PeerLoad>;
};

const IDLE: StoreLedger = new Ledger();

/** Reports come from the network, where a number may be negative or NaN. */
function amountOf(value = 0): number {
  return value > 0 && value < Number.MAX_SAFE_INTEGER ? value : 0;
}

export class Loads {
  readonly #tree: RegionTree;
  readonly #stores = new Map<number, Ledger>();

  constructor(tree: RegionTree) {
    this.#tree = tree;
  }

  of(storeId: number): StoreLedger {
    return this.#stores.get(storeId) ?? IDLE;
  }

  workOf(storeId: number, regionId: number): number {
    return this.#stores.get(storeId)?.peers.get(regionId)?.work ?? 0;
  }

  /** Returns whether the peer comes from a split or merge of a busy region, and its work has not been reported yet. */
  isUnknown(storeId: number, { meta, startKey, endKey }: RegionInfo): boolean {
    const ledger = this.#stores.get(storeId);
    if (ledger === undefined || ledger.peers.has(meta.id)) return false;
    return ledger.replaced.some(
      ({ region }) => (endKey === '' || region.startKey < endKey) && (region.endKey === '' || startKey < region.endKey),
    );
  }

  /** Returns the work that a further follower of the region would have. */
  followerWork({ meta, leader }: RegionInfo): number {
    let sum = 0;
    for (const { storeId } of meta.peers) if (storeId !== leader?.storeId) sum += this.workOf(storeId, meta.id);
    return sum / Math.max(1, meta.peers.length - 1);
  }

  /** Returns the work that changes stores if the peer on `from` hands its role to `to`, which may have no peer yet. */
  shift(regionId: number, from: number, to: number): number {
    return this.workOf(from, regionId) - this.workOf(to, regionId);
  }

  #ledger(storeId: number): Ledger {
    let ledger = this.#stores.get(storeId);
    if (ledger === undefined) {
      ledger = new Ledger();
      this.#stores.set(storeId, ledger);
    }
    return ledger;
  }

  /** Records a store's report. One without `cpu` is an estimate, whose peers have no version and no role. */
  storeReported(storeId: number, { cpu, otherWork, peers = [] }: StoreLoadInit): void {
    const ledger = this.#ledger(storeId);
    ledger.beginReport(amountOf(otherWork));
    // A peer that is not listed is either idle or included in the other work.
    const fading = ledger.otherWork > 0 ? 0 : 1 - NEWEST;
    const allWork = peers.reduce((sum, { work }) => sum + amountOf(work), ledger.otherWork);
    for (const peer of peers) this.#peerReported(ledger, storeId, peer, cpu === undefined);
    for (const { regionId, work, report } of ledger.peers.values())
      if (report < ledger.reports) ledger.set(regionId, work * fading, report);
    if (cpu === undefined) return;
    const { measured } = ledger;
    const hasWarmedUp = WARMED_UP.speedup * amountOf(cpu) * measured.work < measured.cpu * allWork;
    const weight = hasWarmedUp
      ? WARMED_UP.weight
      : (MOVED.weights[ledger.reports - ledger.movedReport] ?? NEWEST_SPEED);
    measured.cpu += (amountOf(cpu) - measured.cpu) * weight;
    measured.work += (allWork - measured.work) * weight;
  }

  #peerReported(ledger: Ledger, storeId: number, peer: PeerLoadInit, isEstimate: boolean): void {
    const { regionId = 0, splitPoints = [] } = peer;
    const work = amountOf(peer.work);
    const region = this.#tree.byId(regionId);
    if (region === undefined || peerOn(region, storeId) === undefined) return;
    const known = ledger.peers.get(regionId);
    const leads = region.leader?.storeId === storeId;
    const hasRole = isEstimate ? known?.report !== ledger.reports : peer.isLeader === leads;
    const isReliable =
      hasRole && (isEstimate || (peer.version === epochOf(region.meta).version && !peer.isProvisional));
    if (isReliable) {
      const points = splitPoints.map(({ key = EMPTY_BYTES, share }) => ({ key: latin1(key), share: amountOf(share) }));
      const smoothed = known === undefined ? work : known.work + (work - known.work) * NEWEST;
      ledger.set(regionId, smoothed, ledger.reports, points.length > 0 ? points : NO_POINTS);
    } else if (known !== undefined) known.report = ledger.reports;
    else if (hasRole) ledger.otherWork += work;
  }

  /** Moves the region's work along with its peers and its leader. */
  regionChanged(previous: RegionInfo, region: RegionInfo): void {
    const [from, to] = [previous.leader?.storeId, region.leader?.storeId];
    if (previous.meta === region.meta && from === to) return;
    const { id, peers } = region.meta;
    if (epochOf(previous.meta).version !== epochOf(region.meta).version) {
      this.forget(previous);
      return;
    }
    const set = (storeId: number, work: number): void => {
      const ledger = this.#ledger(storeId);
      ledger.movedWork += Math.abs(work - this.workOf(storeId, id));
      ledger.set(id, work, ledger.reports + 1);
    };
    for (const { storeId } of peers)
      if (peerOn(previous, storeId) === undefined) set(storeId, this.followerWork(previous));
    if (from !== undefined && to !== undefined && from !== to) {
      const [led, followed] = [this.workOf(from, id), this.workOf(to, id)];
      // The former leader keeps an entry, which marks its next report as outdated.
      set(from, led > 0 ? Math.max(followed, WORK_MIN) : followed);
      set(to, led);
    }
    for (const { storeId } of previous.meta.peers) if (peerOn(region, storeId) === undefined) set(storeId, 0);
  }

  /** Called after a split or a merge. The work stays with the stores until they report the new regions. */
  forget(region: RegionInfo): void {
    for (const { storeId } of region.meta.peers) {
      const ledger = this.#ledger(storeId);
      const work = this.workOf(storeId, region.meta.id);
      if (work > Math.max(NOISE_WORK, NOTABLE_SHARE * (ledger.peerWork + ledger.otherWork)))
        ledger.replaced.push({ region, report: ledger.reports + REPORTS_AFTER_SPLIT });
      ledger.otherWork += work;
      ledger.set(region.meta.id, 0, 0);
    }
  }
}

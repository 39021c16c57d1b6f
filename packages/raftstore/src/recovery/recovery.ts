/**
 * Online unsafe recovery, as in TiKV: restores regions that have permanently lost their quorum. PD first collects a
 * report from each store, then sends a series of plans. The store responds to each plan with a new report.
 *
 *   plan     force leaders        The member with the longest log leads with the votes of the surviving members.
 *            demote               That leader demotes the failed voters to learners, so the survivors form a quorum.
 *            tombstones, creates  Remove peers whose range newer regions cover. Create empty regions for lost ranges.
 *   then     Apply all committed entries. If the plan has no force leaders, existing ones return to normal.
 *   report   The term, log and region of each local peer.
 *
 * A plan advances by one step per tick. PD resends it until it has received the report.
 */

import type { Logger } from '@tessera/base';
import type { Timer } from '@tessera/env';
import { DecodeError } from '@tessera/proto';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { type Peer as MetaPeer, PeerRole, type Region } from '@tessera/proto/metapb';
import type * as pdpb from '@tessera/proto/pdpb';
import { AdminCmdType, AdminRequest, RaftCmdRequest } from '@tessera/proto/raft_cmdpb';
import { hasQuorumWithout } from '@tessera/raft';
import { encodeChange } from '../admin/admin-check.ts';
import type { ReportingStore } from '../admin/region-stats.ts';
import type { ApplyQueue } from '../apply/apply-queue.ts';
import type { PeerLifecycle } from '../lifecycle/peer-lifecycle.ts';
import type { Peer } from '../peer/peer.ts';
import { confVer, isJointRegion } from '../region/region.ts';
import type { DiskSpace } from '../store/disk-space.ts';

interface RecoveringStore extends ReportingStore {
  readonly applies: ApplyQueue;
  readonly lifecycle: Pick<PeerLifecycle, 'destroy'>;
  readonly space: DiskSpace;
  onEntriesFetched: (peer: Peer) => void;
  bootstrap(region: Region): Promise<void>;
}

/** A plan is abandoned after this time, and PD sends it again. */
const PLAN_TIMEOUT_MS = 60_000;
/** After this time without a plan, assume that PD has given up or failed, and release the force leaders. */
const FORCE_TIMEOUT_MS = 600_000;

/** Returns true when the job is done. */
type Job = () => boolean;

interface Work {
  readonly step: number;
  readonly startedMs: number;
  readonly keepsForce: boolean;
  jobs: readonly Job[];
  /** The index that each region must apply before it is reported. */
  targets: Map<number, number> | undefined;
  readonly done: (report: pdpb.StoreReportInit) => void;
}

export class Recovery {
  readonly #store: RecoveringStore;
  readonly #log: Logger;
  #work: Work | undefined;
  /** The force leaders and the peers that are campaigning to become one. */
  readonly #forced = new Set<Peer>();
  /** Whether a peer's uncommitted entries hold a CommitMerge. `range` identifies those entries. */
  readonly #uncommitted = new WeakMap<Peer, { readonly range: string; readonly hasCommitMerge: boolean }>();
  #plannedMs = 0;
  /** Whether a region is being created. */
  #creating = false;
  /** Set while there is work to do. */
  #timer: Timer | undefined;

  constructor(store: RecoveringStore) {
    this.#store = store;
    this.#log = store.env.log;
    // The storage drops the entries before the next tick.
    store.onEntriesFetched = (peer) => {
      if (this.#work !== undefined) this.#hasCommitMerge(peer);
    };
  }

  /** Executes a plan from PD. A newer plan replaces it, and `done` is then not called. */
  start(plan: pdpb.RecoveryPlan, done: (report: pdpb.StoreReportInit) => void): void {
    if (this.#work?.step === plan.step) return;
    const { forceLeader } = plan;
    const nowMs = this.#store.nowMs();
    this.#plannedMs = nowMs;
    const jobs =
      forceLeader === undefined
        ? [
            ...plan.tombstones.map((id) => this.#destroy(id)),
            ...plan.creates.map((region) => this.#create(region)),
            ...plan.demotes.map(({ regionId, failedVoters }) => this.#demote(regionId, failedVoters)),
          ]
        : forceLeader.enterForceLeaders.map((id) => this.#force(id, forceLeader.failedStores));
    const keepsForce = forceLeader !== undefined;
    this.#log.warn?.('recovery: received a plan from PD', { step: plan.step, jobs: jobs.length, keepsForce });
    this.#work = { step: plan.step, startedMs: nowMs, keepsForce, jobs, targets: undefined, done };
    this.#arm();
  }

  #arm(): void {
    this.#timer ??= this.#store.env.clock.setTimer(this.#store.config.tickMs, () => {
      this.#timer = undefined;
      if (this.#store.stopped) return;
      this.#store.guard(() => this.#run());
      if (this.#work !== undefined || this.#forced.size > 0) this.#arm();
    });
  }

  #run(): void {
    const nowMs = this.#store.nowMs();
    if (this.#forced.size > 0 && nowMs - this.#plannedMs > FORCE_TIMEOUT_MS) this.#release();
    const work = this.#work;
    if (work === undefined) return;
    if (nowMs - work.startedMs > PLAN_TIMEOUT_MS) {
      this.#log.warn?.('recovery: plan timed out', { step: work.step });
      this.#work = undefined;
      return;
    }
    work.jobs = work.jobs.filter((job) => !job());
    if (work.jobs.length > 0) return;
    work.targets ??= this.#targets();
    for (const [regionId, index] of work.targets) {
      const peer = this.#store.peers.get(regionId);
      if (peer !== undefined && peer.halted === undefined && peer.applied < index) return;
    }
    const reports = this.#reports();
    if (reports === undefined) return;
    this.#work = undefined;
    if (!work.keepsForce) this.#release();
    work.done({
      step: work.step,
      peerReports: reports.map((report) => ({ ...report, isForceLeader: this.#leads(report) })),
    });
  }

  /** Releases the force leaders. They need a quorum of all members again. */
  #release(): void {
    for (const peer of this.#forced) {
      peer.exitForceLeader();
      if (!peer.destroyed) this.#store.activate(peer);
    }
    this.#forced.clear();
  }

  // ---- jobs

  #force(regionId: number, lostStores: readonly number[]): Job {
    return () => {
      const peer = this.#store.peers.get(regionId);
      if (peer === undefined || !peer.initialized || peer.halted !== undefined) return true;
      if (this.#forced.has(peer)) return peer.isLeader && peer.appliedTerm === peer.term;
      const lost = peer.region.peers.filter(({ storeId }) => lostStores.includes(storeId));
      if (hasQuorumWithout(peer.region.peers, (member) => lost.includes(member))) {
        this.#log.warn?.('recovery: not forcing a leader because the region has a quorum', { region: regionId });
        return true;
      }
      this.#log.warn?.('recovery: forcing a peer to lead without its failed members', {
        region: regionId,
        peer: peer.peerId,
        lost: lost.map(({ id }) => id),
      });
      this.#forced.add(peer);
      peer.enterForceLeader(lost.map(({ id }) => id));
      this.#store.activate(peer);
      return false;
    };
  }

  /** Leaves any joint state that the failure left behind, proposes the demotion, and leaves its joint state. */
  #demote(regionId: number, failed: readonly MetaPeer[]): Job {
    let isWaiting = false;
    return () => {
      const peer = this.#store.peers.get(regionId);
      if (peer === undefined || !this.#forced.has(peer)) return true;
      if (isWaiting || !peer.isLeader || peer.appliedTerm !== peer.term || peer.raft.confChangePending) return false;
      const changes = isJointRegion(peer.region) ? [] : demotions(peer, failed);
      if (changes.length === 0 && !isJointRegion(peer.region)) return true;
      const order = { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes } };
      const request = AdminRequest.decode(AdminRequest.encode(order));
      isWaiting = true;
      const written = (error: { readonly message?: string } | undefined): void => {
        isWaiting = false;
        if (error !== undefined)
          this.#log.warn?.('recovery: failed to demote the failed voters, retrying', {
            region: regionId,
            error: error.message,
          });
      };
      peer.proposeConfChange(encodeChange(peer, request), { written }, this.#store.nowMs());
      this.#store.activate(peer);
      return false;
    };
  }

  #destroy(regionId: number): Job {
    return () => {
      const peer = this.#store.peers.get(regionId);
      if (peer === undefined) return true;
      if (peer.installing || this.#store.applies.ingestion.holds(peer)) return false;
      this.#log.warn?.('recovery: destroying a peer whose range is covered by newer regions', {
        region: regionId,
        peer: peer.peerId,
      });
      this.#store.lifecycle.destroy(peer, confVer(peer.region));
      return true;
    };
  }

  #create(region: Region): Job {
    let state: 'new' | 'writing' | 'there' = 'new';
    return () => {
      if (state !== 'new' || this.#creating) return state === 'there';
      if (this.#store.peers.has(region.id)) return true;
      if (this.#store.regions.obstacles(region).length > 0) {
        this.#log.error?.('recovery: cannot create an empty region because it overlaps an existing one', {
          region: region.id,
        });
        return true;
      }
      state = 'writing';
      this.#creating = true;
      this.#log.warn?.('recovery: creating an empty region for a range with no surviving replica', {
        region: region.id,
      });
      this.#store.bootstrap(region).then(
        () => {
          state = 'there';
          this.#creating = false;
        },
        (error: unknown) => this.#store.fail(error),
      );
      return false;
    };
  }

  // ---- the report

  /** A force leader will commit its whole log. */
  #targets(): Map<number, number> {
    const targets = new Map<number, number>();
    for (const [id, peer] of this.#store.peers) {
      if (peer.initialized) targets.set(id, this.#forced.has(peer) ? peer.raft.lastIndex : peer.raft.committed);
    }
    return targets;
  }

  #leads({ regionState }: pdpb.PeerReportInit): boolean {
    const peer = this.#store.peers.get(regionState?.region?.id ?? 0);
    return peer !== undefined && this.#forced.has(peer);
  }

  /** Returns undefined while entries are being read from disk. */
  #reports(): pdpb.PeerReportInit[] | undefined {
    const reports = [...this.#store.peers.values()].map((peer) => {
      const { term, committed: commit, lastIndex } = peer.raft;
      return {
        raftState: { hardState: { term, commit }, lastIndex },
        regionState: { region: peer.region },
        appliedIndex: peer.applied,
        hasCommitMerge: this.#hasCommitMerge(peer),
      };
    });
    return reports.some(({ hasCommitMerge }) => hasCommitMerge === undefined) ? undefined : reports;
  }

  /** Returns undefined while the peer's uncommitted entries are being read from disk. */
  #hasCommitMerge(peer: Peer): boolean | undefined {
    const { raft } = peer;
    const range = `${raft.committed} ${raft.lastIndex} ${raft.termAt(raft.lastIndex)}`;
    const known = this.#uncommitted.get(peer);
    if (known?.range === range) return known.hasCommitMerge;
    const entries = raft.entries(raft.committed + 1, raft.lastIndex + 1);
    if (entries === 'fetching') return undefined;
    const hasCommitMerge = entries !== 'compacted' && entries.some(({ data }) => isCommitMerge(data));
    this.#uncommitted.set(peer, { range, hasCommitMerge });
    return hasCommitMerge;
  }
}

function isCommitMerge(data: Uint8Array): boolean {
  if (data.length === 0) return false;
  try {
    return RaftCmdRequest.decode(data).adminRequest?.cmdType === AdminCmdType.CommitMerge;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // No replica can apply an entry that cannot be decoded.
    return false;
  }
}

/** Demotes the failed voters to learners, and promotes this peer if it is a learner. */
function demotions(peer: Peer, failed: readonly MetaPeer[]) {
  const { region, peerId } = peer;
  const changes = region.peers
    .filter(({ id, role }) => role === PeerRole.Voter && failed.some((one) => one.id === id))
    .map((one) => ({ changeType: ConfChangeType.AddLearnerNode, peer: { ...one, role: PeerRole.Learner } }));
  const self = region.peers.find(({ id }) => id === peerId);
  if (self?.role !== PeerRole.Learner) return changes;
  return [...changes, { changeType: ConfChangeType.AddNode, peer: { ...self, role: PeerRole.Voter } }];
}

/**
 * Measures what each region costs this store. Requests and apply only count work (`WORK`). Once per second, the meter
 * reads those counters and the store's CPU time, and divides that time among the regions: first by the time of their
 * timed requests, and the remainder by their work. Load-based splitting uses each second's result, and the store
 * heartbeat reports the means since the previous one.
 */
import { Hook } from '@tessera/base';
import { type Clock, PeriodicTask } from '@tessera/env';
import type { SplitPointInit, StoreLoadInit } from '@tessera/proto/tesseraload';
import { type Replica, readQueriesOf } from '@tessera/raftstore';

const TICK_MS = 1000;
/** A mean over less time than this is not reliable. */
const SECONDS_MIN = 2.5;
/** The number of peers that all stores together list in one round of heartbeats, and the bounds for one store. */
const CLUSTER_PEERS = 200_000;
const PEERS_MIN = 100;
const PEERS_MAX = 2000;

/** The load of a replica during the last second. All numbers are rates per second. */
export interface ReplicaLoad {
  readonly replica: Replica;
  readonly work: number;
  /** The share of a core. */
  readonly cpu: number;
  readonly readQueries: number;
  readonly bytesRead: number;
}

export interface LoadMeterOptions {
  readonly clock: Clock;
  /** The cumulative CPU time of the event loop. Without it, work is taken for CPU time. */
  readonly cpuSeconds: (() => number) | undefined;
  readonly replicas: { all(): Iterable<Replica> };
}

class Account {
  /** The replica's counters at the last tick. */
  counted = { work: 0, timedMs: 0, offLoopMs: 0, readQueries: 0, bytesRead: 0 };
  version = -1;
  isLeader = false;
  /** The work since `sinceMs` or the last report, whichever is later. */
  work = 0;
  /** The end of the tick in which the version or the role last changed. That tick has a part of the former load. */
  sinceMs = 0;
  /** The work per second of the last tick that had any. */
  lastRate = 0;
}

export class LoadMeter {
  /** Called each second with the replicas that had any load. */
  readonly measured = new Hook<(loads: readonly ReplicaLoad[]) => void>();
  readonly splitPoints = new Hook<(regionId: number) => readonly SplitPointInit[]>();
  readonly #options: LoadMeterOptions;
  readonly #accounts = new WeakMap<Replica, Account>();
  /** The replicas with work since the last report. */
  readonly #active = new Map<Replica, Account>();
  #cpuByRegion = new Map<number, number>();
  #tickedMs: number;
  #reportedMs: number;
  #loopUs: number;
  /** The CPU time since the last report. */
  #cpuUs = 0;
  readonly #ticks: PeriodicTask;

  constructor(options: LoadMeterOptions) {
    this.#options = options;
    this.#tickedMs = this.#reportedMs = options.clock.monotonicMs();
    this.#loopUs = 1e6 * (options.cpuSeconds?.() ?? 0);
    this.#ticks = new PeriodicTask(options.clock, TICK_MS, () => this.#tick()).start();
  }

  close(): void {
    this.#ticks.stop();
  }

  #tick(): void {
    const { clock, cpuSeconds, replicas } = this.#options;
    const nowMs = clock.monotonicMs();
    const seconds = (nowMs - this.#tickedMs) / 1000;
    this.#tickedMs = nowMs;
    const changed: { replica: Replica; account: Account; before: Account['counted'] }[] = [];
    let [allWork, allTimedUs, offLoopUs] = [0, 0, 0];
    for (const replica of replicas.all()) {
      const { work, timedMs, offLoopMs, bytesRead } = replica.stats;
      if (work === 0) continue;
      const account = this.#accountOf(replica, nowMs);
      const before = account.counted;
      if (work === before.work) continue;
      account.counted = { work, timedMs, offLoopMs, bytesRead, readQueries: readQueriesOf(replica.stats) };
      allWork += work - before.work;
      allTimedUs += 1000 * (timedMs - before.timedMs);
      offLoopUs += 1000 * (offLoopMs - before.offLoopMs);
      changed.push({ replica, account, before });
    }
    const loopUs = 1e6 * (cpuSeconds?.() ?? 0);
    const cpuUs = loopUs === 0 ? allWork : loopUs - this.#loopUs + offLoopUs;
    this.#loopUs = loopUs;
    this.#cpuUs += cpuUs;
    // Requests are timed by the clock, so on a busy machine their time can exceed the CPU time.
    const wholeUs = Math.max(cpuUs, allTimedUs, 1);
    const loads = changed.map(({ replica, account, before }): ReplicaLoad => {
      const { work, timedMs, readQueries, bytesRead } = account.counted;
      const share =
        (1000 * (timedMs - before.timedMs) + ((wholeUs - allTimedUs) * (work - before.work)) / allWork) / wholeUs;
      if (account.sinceMs < nowMs) account.work += share * allWork;
      account.lastRate = (share * allWork) / seconds;
      this.#active.set(replica, account);
      return {
        replica,
        work: account.lastRate,
        cpu: (share * cpuUs) / 1e6 / seconds,
        readQueries: (readQueries - before.readQueries) / seconds,
        bytesRead: (bytesRead - before.bytesRead) / seconds,
      };
    });
    this.measured.current?.(loads);
  }

  #accountOf(replica: Replica, nowMs: number): Account {
    let account = this.#accounts.get(replica);
    if (account === undefined) {
      account = new Account();
      this.#accounts.set(replica, account);
    }
    const version = replica.region.regionEpoch?.version ?? 0;
    if (account.version !== version || account.isLeader !== replica.isLeader) {
      account.version = version;
      account.isLeader = replica.isLeader;
      account.work = account.lastRate = 0;
      account.sinceMs = nowMs;
    }
    return account;
  }

  /** Returns the share of a core that the region had in the last report. */
  cpuOf(regionId: number): number {
    return this.#cpuByRegion.get(regionId) ?? 0;
  }

  /** Returns the load since the last report, or an empty report if that was only just made. */
  takeReport(storeCount: number): StoreLoadInit {
    const seconds = (this.#tickedMs - this.#reportedMs) / 1000;
    if (seconds < SECONDS_MIN) return {};
    const all = Array.from(this.#active, ([{ region }, account]) => {
      const { version, isLeader, sinceMs } = account;
      const counted = Math.min(seconds, (this.#tickedMs - sinceMs) / 1000);
      const work = counted === 0 ? account.lastRate : account.work / counted;
      account.work = 0;
      return { regionId: region.id, version, isLeader, work, isProvisional: counted < SECONDS_MIN };
    }).sort((a, b) => b.work - a.work);
    const listed = Math.max(PEERS_MIN, Math.min(PEERS_MAX, Math.floor(CLUSTER_PEERS / storeCount)));
    const peers = all
      .slice(0, listed)
      .map((peer) => ({ ...peer, splitPoints: this.splitPoints.current?.(peer.regionId) }));
    const cpu = this.#cpuUs / seconds;
    const coresPerWork = cpu / 1e6 / Math.max(1, sumOf(all));
    this.#cpuByRegion = new Map(peers.map(({ regionId, work }) => [regionId, work * coresPerWork]));
    this.#active.clear();
    this.#reportedMs = this.#tickedMs;
    this.#cpuUs = 0;
    return { seconds, cpu, otherWork: sumOf(all.slice(listed)), peers };
  }
}

function sumOf(peers: readonly { readonly work: number }[]): number {
  return peers.reduce((sum, { work }) => sum + work, 0);
}

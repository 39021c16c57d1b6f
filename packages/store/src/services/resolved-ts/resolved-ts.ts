/**
 * Tracks the timestamps up to which stale reads are safe. Every `resolved-ts.advance-ts-interval`, a round runs for the
 * regions that this store leads:
 *
 *   1. Take a timestamp from PD.
 *   2. Send CheckLeader to the other replicas' stores. A quorum confirms that no other peer has led since then.
 *   3. Find the oldest lock of each region.
 *   4. Send CheckLeader again, with the resolved timestamp and the index that a replica must have applied for it.
 *
 * A round makes two calls to each store, regardless of the number of regions. It causes no raft traffic, so idle
 * regions remain hibernated.
 */

import {
  assert,
  compareBytes,
  describeError,
  ignoreFault,
  isBeforeEnd,
  type Logger,
  reportUnexpected,
  TesseraError,
} from '@tessera/base';
import { type Clock, setTick, type Tasks, type Timer } from '@tessera/env';
import type { GrpcClient, GrpcServerApi } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { PeerRole, type Region } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Observer, RaftStoreApi, RegionKv } from '@tessera/raftstore';
import { SafeTsTable, type TxnStorage } from '@tessera/storage';
import { FailureLog, type Isolated } from '../../core/common/isolation.ts';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import type { ServiceHost } from '../../core/service-host.ts';

const CALL_TIMEOUT_MS = 5000;
/** A round yields to requests after finding the oldest lock of this many regions, which takes about a millisecond. */
const REGIONS_PER_SLICE = 16;
/** Both stores handle a CheckLeader request without yielding, so a round sends one for each group of this many regions. */
const REGIONS_PER_REQUEST = 256;

export interface ResolvedTsOptions {
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly background: BackgroundMetrics;
  readonly log: Logger;
  readonly pd: PdClient;
  readonly store: RaftStoreApi;
  readonly kv: RegionKv;
  readonly txn: TxnStorage;
  clientOf(storeId: number): Promise<GrpcClient>;
  /** `resolved-ts.enable` and `resolved-ts.advance-ts-interval`. Both can be changed online. */
  readonly config: Readonly<ResolvedTsConfig>;
}

export interface ResolvedTsConfig {
  enable: boolean;
  intervalMs: number;
}

/** The voters after and before a membership change. They differ only in a joint configuration. */
const INCOMING: readonly PeerRole[] = [PeerRole.Voter, PeerRole.IncomingVoter];
const OUTGOING: readonly PeerRole[] = [PeerRole.Voter, PeerRole.DemotingVoter];

type LeaderInfo = kvrpcpb.LeaderInfoInit & { readonly regionId: number };

export class ResolvedTs implements Observer, Isolated {
  readonly #options: ResolvedTsOptions;
  readonly #failures: FailureLog;
  #table = new SafeTsTable();
  #timer: Timer | undefined;
  #closed = false;

  constructor(options: ResolvedTsOptions) {
    this.#options = options;
    this.#failures = new FailureLog(options.log);
  }

  start(): void {
    this.#timer = setTick(this.#options.clock, this.#options.config.intervalMs, () => void this.#round());
  }

  /** Reschedules the next round after the interval has changed. */
  restart(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.start();
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  register(server: GrpcServerApi): void {
    server.unary(Tikv.CheckLeader, (call, bytes) => {
      call.reply(kvrpcpb.CheckLeaderResponse, this.checkLeader(kvrpcpb.CheckLeaderRequest.decode(bytes)));
    });
  }

  /** Forgets all safe timestamps, as a restart does. Stale reads are rejected until the next round. */
  abort(error: unknown): void {
    this.#failures.report(0, 'resolved timestamp tracking failed and was reset', error);
    this.#table = new SafeTsTable();
  }

  split(derived: Region, created: readonly Region[]): void {
    this.#table.split(derived, created);
  }

  /** A resolved timestamp remains valid under the next leader of its range. */
  merged(merged: Region, source: Region): void {
    const { replicas } = this.#options.store;
    // The source's safe timestamp is recorded for its version before PrepareMerge, which did not change its range.
    const settled = (source.regionEpoch?.version ?? 0) - 1;
    const known = this.#table.safeTs(source.id, settled, replicas.get(source.id)?.applied ?? 0);
    this.#table.merged(merged, this.safeTs(merged.id), known);
  }

  destroyed(regionId: number): void {
    this.#table.forget(regionId);
  }

  /** Returns 0 if no safe timestamp is known. */
  safeTs(regionId: number): bigint {
    const peer = this.#options.store.replicas.get(regionId);
    if (peer === undefined || !peer.initialized) return 0n;
    return this.#table.safeTs(regionId, peer.region.regionEpoch?.version ?? 0, peer.applied);
  }

  /** Returns the minimum over the regions that overlap `[start, end)` of encoded keys. An empty bound is unbounded. */
  safeTsOfRange(start: Uint8Array, end: Uint8Array): bigint {
    let least: bigint | undefined;
    for (const { region } of this.#options.store.replicas.all()) {
      if (end.length > 0 && region.startKey.length > 0 && compareBytes(region.startKey, end) >= 0) continue;
      if (!isBeforeEnd(start, region.endKey)) continue;
      const safe = this.safeTs(region.id);
      if (least === undefined || safe < least) least = safe;
    }
    return least ?? 0n;
  }

  /** Confirms another store's leadership as far as the local peers know it, and learns its resolved timestamps. */
  checkLeader({ regions, ts }: kvrpcpb.CheckLeaderRequest): kvrpcpb.CheckLeaderResponseInit {
    const { replicas } = this.#options.store;
    const agreed: number[] = [];
    for (const { regionId, peerId, term, regionEpoch, readState } of regions) {
      const version = regionEpoch?.version ?? 0;
      if (!replicas.followsLeader(regionId, peerId, term)) continue;
      if (replicas.get(regionId)?.region.regionEpoch?.version !== version) continue;
      agreed.push(regionId);
      if (readState !== undefined && readState.safeTs > 0n) {
        this.#table.learn(regionId, version, readState.safeTs, readState.appliedIndex);
      }
    }
    return { regions: agreed, ts };
  }

  async #round(): Promise<void> {
    this.#timer = undefined;
    if (this.#options.config.enable) {
      try {
        await this.#advance();
        this.#failures.clear(0);
      } catch (error) {
        if (!this.#closed) this.#failures.report(0, 'failed to advance the resolved timestamp', error);
      }
    }
    if (!this.#closed) this.start();
  }

  /**
   * Returns those of the regions for which a quorum of voters confirms that this store was still the leader after PD
   * issued `ts`. This store has applied everything that earlier leaders wrote to them.
   */
  async confirm(
    ts: bigint,
    regionIds: Iterable<number>,
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<readonly { readonly regionId: number; readonly term: number }[]> {
    const confirmed: { readonly regionId: number; readonly term: number }[] = [];
    await this.#inGroups(regionIds, async (led) => {
      for (const { regionId, term = 0 } of await this.#confirm(led, ts, timeoutMs)) confirmed.push({ regionId, term });
    });
    return confirmed;
  }

  /** For each of the regions that this store leads, returns the timestamp up to which all commits have been applied. */
  async settled(regionIds: Iterable<number>): Promise<ReadonlyMap<number, bigint>> {
    const ts = await this.#options.pd.getTimestamp();
    const settled = new Map<number, bigint>();
    await this.#inGroups(regionIds, async (led) => {
      for (const { regionId, readState } of await this.#settle(led, ts)) settled.set(regionId, readState?.safeTs ?? 0n);
    });
    return settled;
  }

  /** Calls `each` for groups of the regions that this store leads. The groups wait for other stores concurrently. */
  async #inGroups(regionIds: Iterable<number>, each: (led: readonly LeaderInfo[]) => Promise<void>): Promise<void> {
    const run = async (group: readonly number[]): Promise<void> => {
      await this.#options.tasks.raft.yield();
      const led = this.#closed ? [] : this.#led(group);
      if (led.length > 0) await each(led);
    };
    const ids = [...regionIds];
    const groups: Promise<void>[] = [];
    while (ids.length > 0) groups.push(run(ids.splice(0, REGIONS_PER_REQUEST)));
    for (const outcome of await Promise.allSettled(groups)) if (outcome.status === 'rejected') throw outcome.reason;
  }

  #led(regionIds: Iterable<number>): LeaderInfo[] {
    const led: LeaderInfo[] = [];
    for (const id of regionIds) {
      // This check follows the timestamp request, so a merge that starts later cannot affect that timestamp.
      const leader = this.#options.store.replicas.establishedLeader(id);
      if (leader === undefined) continue;
      led.push({ regionId: id, peerId: leader.peerId, term: leader.term, regionEpoch: leader.region.regionEpoch });
    }
    return led;
  }

  async #advance(): Promise<void> {
    const { pd, store } = this.#options;
    const ts = await pd.getTimestamp();
    await this.#inGroups(store.replicas.regionIds(), async (led) => {
      const settled = await this.#settle(led, ts);
      if (this.#closed) return;
      this.#options.background.notAdvanced += led.length - settled.length;
      await this.#publish(settled, ts);
    });
    if (!this.#closed) await this.#report();
  }

  /** Returns the regions that could be resolved, with their read states. */
  async #settle(led: readonly LeaderInfo[], ts: bigint): Promise<LeaderInfo[]> {
    const settled: LeaderInfo[] = [];
    for (const [i, info] of (await this.#confirm(led, ts, CALL_TIMEOUT_MS)).entries()) {
      if (i % REGIONS_PER_SLICE === 0) await this.#options.tasks.raft.yield();
      if (this.#closed) break;
      const readState = await this.#resolve(info, ts);
      if (readState !== undefined) settled.push({ ...info, readState });
    }
    return settled;
  }

  /** Returns the regions whose leadership a quorum confirms. A joint configuration needs both of its quorums. */
  async #confirm(led: readonly LeaderInfo[], ts: bigint, timeoutMs: number): Promise<LeaderInfo[]> {
    const votes = new Map<number, Set<number>>();
    const answered = (storeId: number, { regions }: kvrpcpb.CheckLeaderResponse): void => {
      for (const id of regions) votes.set(id, (votes.get(id) ?? new Set()).add(storeId));
    };
    await this.#callAll(led, ts, timeoutMs, answered);
    const { store } = this.#options;
    return led.filter(({ regionId }) => {
      const peers = store.replicas.get(regionId)?.region.peers ?? [];
      const agrees = (id: number): boolean => id === store.storeId || votes.get(regionId)?.has(id) === true;
      return [INCOMING, OUTGOING].every((roles) => {
        const voters = peers.filter(({ role }) => roles.includes(role));
        return voters.filter(({ storeId }) => agrees(storeId)).length * 2 > voters.length;
      });
    });
  }

  async #resolve(info: LeaderInfo, ts: bigint): Promise<kvrpcpb.ReadStateInit | undefined> {
    const { store, kv, txn } = this.#options;
    const peer = store.replicas.establishedLeader(info.regionId);
    if (peer === undefined || peer.term !== info.term) return undefined;
    if (peer.region.regionEpoch?.version !== info.regionEpoch?.version) return undefined;
    // The in-memory locks are checked before the snapshot is taken. A lock that leaves memory has been applied.
    const bound = txn.settle(peer.region, ts);
    const appliedIndex = peer.applied;
    const snapshot = kv.localSnapshot(info.regionId);
    if (snapshot.kind === 'refused') return undefined;
    const safeTs = await txn.resolve(snapshot, bound);
    assert(
      safeTs === undefined || safeTs <= ts,
      'a resolved timestamp never passes the one that a quorum has confirmed',
    );
    return safeTs === undefined ? undefined : { appliedIndex, safeTs };
  }

  async #publish(settled: readonly LeaderInfo[], ts: bigint): Promise<void> {
    for (const { regionId, regionEpoch, readState } of settled) {
      const { safeTs = 0n, appliedIndex = 0 } = readState ?? {};
      this.#table.learn(regionId, regionEpoch?.version ?? 0, safeTs, appliedIndex);
    }
    await this.#callAll(settled, ts, CALL_TIMEOUT_MS, () => {});
  }

  /** Makes one call to each store that has a replica of any of the regions. */
  async #callAll(
    infos: readonly LeaderInfo[],
    ts: bigint,
    timeoutMs: number,
    answered: (storeId: number, response: kvrpcpb.CheckLeaderResponse) => void,
  ): Promise<void> {
    const { store, clientOf, log, clock, background } = this.#options;
    const byStore = new Map<number, LeaderInfo[]>();
    for (const info of infos) {
      for (const { storeId } of store.replicas.get(info.regionId)?.region.peers ?? []) {
        if (storeId === store.storeId) continue;
        const list = byStore.get(storeId);
        if (list === undefined) byStore.set(storeId, [info]);
        else list.push(info);
      }
    }
    await Promise.all(
      [...byStore].map(async ([storeId, regions]) => {
        try {
          const client = await clientOf(storeId);
          const startMs = clock.monotonicMs();
          answered(storeId, await client.unary(Tikv.CheckLeader, { regions, ts }, { timeoutMs }));
          const sizeBytes = regions.length * kvrpcpb.LeaderInfo.encode(regions[0] ?? {}).length;
          background.leadersChecked(regions.length, sizeBytes, clock.monotonicMs() - startMs);
        } catch (error) {
          reportUnexpected(log, error, TesseraError);
          log.debug?.('a CheckLeader request failed', { store: storeId, error: describeError(error) });
        }
      }),
    );
  }

  async #report(): Promise<void> {
    const { pd, store } = this.#options;
    let least: bigint | undefined;
    for (const { region, isLeader } of store.replicas.all()) {
      const safe = isLeader ? this.safeTs(region.id) : undefined;
      if (safe !== undefined && (least === undefined || safe < least)) least = safe;
    }
    if (least === undefined || least === 0n) return;
    await pd.call(pdpb.PD.ReportMinResolvedTS, { storeId: store.storeId, minResolvedTs: least }).catch(ignoreFault);
  }
}

/** Provides the safe timestamps for stale reads. */
export function openResolvedTs(host: ServiceHost): ResolvedTs {
  const { env, online, pd, log, observers, background, server, parts } = host;
  const { store, kv, clientOf } = host.replication;
  const { txn } = host.storages;
  const config: ResolvedTsConfig = { enable: true, intervalMs: 0 };
  const { clock, tasks } = env;
  const made = new ResolvedTs({
    clock,
    tasks,
    log: log.child({ name: 'resolved-ts' }),
    pd,
    store,
    kv,
    txn,
    clientOf,
    config,
    background,
  });
  made.register(server);
  observers.addIsolated(made);
  txn.safeTs = (regionId) => made.safeTs(regionId);
  host.requests.safeTsOfRange.install((start, end) => made.safeTsOfRange(start, end));
  online.subscribe((changed) => {
    config.enable = changed['resolved-ts.enable'];
    if (config.intervalMs === changed['resolved-ts.advance-ts-interval']) return;
    config.intervalMs = changed['resolved-ts.advance-ts-interval'];
    made.restart();
  });
  made.start();
  parts.defer(async () => made.close());
  return made;
}

/**
 * Quarantines and repairs the replicas that overlap the engine's lost ranges. See "Quarantine and repair" in DESIGN.md.
 *
 * The lost ranges are the only durable state. Each tick derives the quarantined peers from them, so splits, merges and
 * restarts need no handling. Safety does not depend on the tick, because the engine fails every read of a lost range.
 */

import { describeError, fromLatin1, type KeySpan, reportUnexpected, TesseraError, toHex } from '@tessera/base';
import { DATA_PREFIX } from '@tessera/codec';
import { CF_NAMES, EngineError, type LostRange, spansWithin, spansWithout } from '@tessera/engine';
import { RateLimiter } from '@tessera/env';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { type Peer as MetaPeer, PeerRole } from '@tessera/proto/metapb';
import type { AdminRequest } from '@tessera/proto/raft_cmdpb';
import type { FetchRangeRequest, FetchRangeResponseInit } from '@tessera/proto/tesserapb';
import { DATA_FAMILIES } from '@tessera/storage';
import { transferFlaw } from '../admin/admin-check.ts';
import { beginTransfer } from '../admin/leader-transfer.ts';
import { longestLogFirst } from '../admin/successors.ts';
import type { Transport } from '../common/ports.ts';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Peer } from '../peer/peer.ts';
import { newEpoch, newRegion } from '../region/region.ts';
import type { RegionPause } from '../region/region-pause.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import { ChunkRepair, type ChunkResult } from './chunk-repair.ts';
import { damagedSpans, LOCKS, spanOf, VALUES } from './damaged-ranges.ts';
import { RangeSource, type RepairingStore } from './range-source.ts';

type Store = RepairingStore &
  Parameters<typeof beginTransfer>[0] & {
    readonly hibernation: Hibernation;
    readonly snapshots: Snapshots;
    readonly pause: RegionPause;
  };

/** The number of replicas that are repaired concurrently. Each holds one chunk in memory. */
const ROUNDS_MAX = 4;
/** The pause after a round that left something to repair. */
const RETRY_TICKS = 5;
/** A lost level 0 file can overlap every region of the store. Comparing that many with the lost ranges takes time. */
const MANY_REPLICAS = 100; // DRAWN: 1
const SLOW_SURVEY_TICKS = 10;
const DATA_KEYS: KeySpan<string> = {
  start: String.fromCharCode(DATA_PREFIX),
  end: String.fromCharCode(DATA_PREFIX + 1),
};

/** A quarantined replica. */
class Quarantine {
  readonly peer: Peer;
  readonly sinceMs: number;
  /** The lost ranges within the region. */
  lost: readonly LostRange[] = [];
  /** The lost ranges of which the last round found no copy on any member. */
  unrecoverable: readonly LostRange[] = [];
  /** The stores whose replicas were quarantined too when they last responded. */
  readonly damagedStores = new Set<number>();
  isRepairing = false;
  nextRoundTick = 0;
  nextTransferTick = 0;
  /** The number of consecutive ticks as the leader. */
  ledTicks = 0;
  /** The leader from which a raft snapshot is requested. */
  snapshotFrom = 0;

  constructor(peer: Peer, sinceMs: number) {
    this.peer = peer;
    this.sinceMs = sinceMs;
  }
}

export interface QuarantineStatus {
  readonly regionId: number;
  readonly isLeader: boolean;
  readonly lost: readonly LostRange[];
  readonly unrecoverable: readonly LostRange[];
}

export class Repairs {
  /** Totals since the store started. */
  readonly counts = { repairedReplicas: 0, fetchedBytes: 0 };
  readonly #store: Store;
  readonly #transport: Transport;
  readonly #source: RangeSource;
  readonly #limiter: RateLimiter;
  readonly #quarantined = new Map<Peer, Quarantine>();
  #ticks = 0;
  #rounds = 0;
  #isFlushing = false;

  constructor(store: Store, transport: Transport) {
    this.#store = store;
    this.#transport = transport;
    this.#source = new RangeSource(store);
    this.#limiter = new RateLimiter(store.env.clock, () => store.config.snapshotBytesPerSecond);
    const { damage } = store.engine;
    if (damage !== undefined) damage.explain = (range) => this.#explain(range);
  }

  status(): QuarantineStatus[] {
    return [...this.#quarantined.values()].map(({ peer, lost, unrecoverable }) => ({
      regionId: peer.region.id,
      isLeader: peer.isLeader,
      lost,
      unrecoverable,
    }));
  }

  /** Responds to another store's FetchRange request. */
  serve(request: FetchRangeRequest): Promise<FetchRangeResponseInit> {
    const response = this.#source.serve(request);
    this.#store.snapshots.underWay.add(response);
    return response;
  }

  /**
   * Makes the remains of the unrecoverable ranges readable, and returns those ranges. Only leaders do so, because
   * replicas would diverge if each kept its own remains. The other replicas then repair themselves from the leader.
   */
  async acceptLoss(): Promise<LostRange[]> {
    // A file that has been put back is used instead of being given up.
    await this.#store.engine.damage?.restore();
    const ranges = common(this.acceptableLoss(), this.#lostRanges());
    await this.#accept(ranges);
    return ranges;
  }

  /** Returns the ranges that {@link acceptLoss} would give up. */
  acceptableLoss(): LostRange[] {
    return this.status().flatMap(({ isLeader, unrecoverable }) => (isLeader ? unrecoverable : []));
  }

  async #accept(ranges: readonly LostRange[]): Promise<void> {
    const { engine, env, observer } = this.#store;
    if (ranges.length === 0) return;
    await observer.beforeLossAccepted?.();
    for (const cf of DATA_FAMILIES) {
      // A repair may have finished in the meantime.
      const spans = common(ranges, this.#lostRanges()).filter((range) => range.cf === cf);
      if (spans.length > 0) await engine.damage?.acceptLoss(cf, spans);
    }
    observer.lossAccepted?.();
    for (const range of ranges) env.log.warn?.('an operator accepted the loss of data', { keys: describeRange(range) });
  }

  /** A quarantined leader keeps every reachable member, because any of them may have the last intact copy. */
  removalFlaw(peer: Peer, { changePeerV2 }: AdminRequest): string | undefined {
    const { hibernation } = this.#store;
    const removesCopy = changePeerV2?.changes.some(
      (change) => change.changeType === ConfChangeType.RemoveNode && hibernation.isAlive(change.peer?.storeId ?? 0),
    );
    return peer.quarantined && removesCopy ? 'the leader is being repaired from the other members' : undefined;
  }

  close(): void {
    this.#limiter.close();
  }

  tick(): void {
    this.#ticks++;
    const lost = this.#lostRanges();
    if (lost.length === 0 && this.#quarantined.size === 0) return;
    this.#freeMemtables();
    if (this.#quarantined.size < MANY_REPLICAS || this.#ticks % SLOW_SURVEY_TICKS === 0) this.#survey(lost);
    for (const quarantine of this.#quarantined.values()) this.#steer(quarantine);
    const due = [...this.#quarantined.values()].filter((one) => !one.isRepairing && one.nextRoundTick <= this.#ticks);
    // Replicas that cannot be repaired must not starve the others.
    this.#startRounds(due.sort((a, b) => b.nextRoundTick - a.nextRoundTick));
  }

  /**
   * Repairs write nothing while the memtables are at their limit. The engine may not be flushing them, because it leaves
   * a failed flush, or a memtable that a range deletion has rotated, to the next rotation. An idle store has none.
   */
  #freeMemtables(): void {
    const store = this.#store;
    if (this.#isFlushing || store.engine.signals().immutableMemtables < store.config.memtablesMax) return;
    this.#isFlushing = true;
    const flushed = (): void => {
      this.#isFlushing = false;
    };
    store.flushEngine(flushed, { inBackground: true });
  }

  #lostRanges(): readonly LostRange[] {
    return this.#store.engine.damage?.lostRanges() ?? [];
  }

  /** Quarantines the peers that overlap `lost`, releases all others, and deletes lost ranges outside every region. */
  #survey(lost: readonly LostRange[]): void {
    const store = this.#store;
    const byPeer = new Map<Peer, LostRange[]>();
    const unowned: LostRange[] = [];
    for (const range of lost.filter(({ cf }) => DATA_FAMILIES.includes(cf))) {
      const owners = this.#peersIn(range);
      for (const peer of owners) {
        byPeer.set(peer, [...(byPeer.get(peer) ?? []), ...spansWithin([range], spanOf(peer.region))]);
      }
      const owned = owners.map(({ region }) => spanOf(region));
      unowned.push(...spansWithout([range], owned));
    }
    for (const quarantine of this.#quarantined.values()) if (!byPeer.has(quarantine.peer)) this.#release(quarantine);
    for (const [peer, ranges] of byPeer) {
      const quarantine = this.#quarantined.get(peer) ?? this.#quarantine(peer, ranges);
      quarantine.lost = ranges;
      quarantine.unrecoverable = common(quarantine.unrecoverable, ranges);
    }
    if (unowned.length === 0 || store.engine.signals().immutableMemtables >= store.config.memtablesMax) return;
    for (const { cf, start, end } of unowned)
      store.applyContext.batch.deleteRange(cf, fromLatin1(start), fromLatin1(end));
    store.applyContext.write();
  }

  #peersIn(range: KeySpan<string>): Peer[] {
    const [span] = spansWithin([range], DATA_KEYS);
    if (span === undefined) return [];
    const [start, end] = [fromLatin1(span.start.slice(1)), fromLatin1(span.end.slice(1))];
    const regions = this.#store.regions.obstacles(newRegion(0, start, end, newEpoch(0, 0), []));
    const peers = new Set(regions.flatMap(({ id }) => this.#store.peers.get(id) ?? []));
    return [...peers].filter((peer) => peer.initialized && spansWithin([span], spanOf(peer.region)).length > 0);
  }

  #quarantine(peer: Peer, lost: readonly LostRange[]): Quarantine {
    const quarantine = new Quarantine(peer, this.#store.nowMs());
    this.#quarantined.set(peer, quarantine);
    peer.setIntegrity('quarantined');
    this.#store.activate(peer);
    const facts = { region: peer.region.id, file: lost[0]?.file, lostRanges: lost.length };
    this.#store.env.log.warn?.('quarantined a replica that overlaps a corrupt file', facts);
    return quarantine;
  }

  #release({ peer, sinceMs }: Quarantine): void {
    const store = this.#store;
    this.#quarantined.delete(peer);
    // Until the flush, a crash would undo the repairs.
    if (this.#quarantined.size === 0) store.flushEngine(() => {});
    if (peer.destroyed) return;
    peer.setIntegrity('intact');
    store.markDirty(peer);
    this.counts.repairedReplicas++;
    const ms = Math.round(store.nowMs() - sinceMs);
    store.env.log.info?.('released a replica from quarantine', { region: peer.region.id, ms });
  }

  /** Moves leadership to an intact replica. A leader that cannot do so serves the keys that it has not lost. */
  #steer(quarantine: Quarantine): void {
    const store = this.#store;
    const { peer, damagedStores } = quarantine;
    const graceTicks = 2 * peer.raft.electionTicks;
    if (peer.installing || peer.destroyed) return;
    if (!peer.isLeader) {
      quarantine.ledTicks = 0;
      const { leader } = peer.raft;
      const isComing = leader !== 0 && leader === quarantine.snapshotFrom && peer.silentTicks < graceTicks;
      peer.setIntegrity(isComing ? 'awaiting-snapshot' : 'quarantined');
      return;
    }
    const successors = this.#membersOf(peer).filter(
      (member) =>
        member.role === PeerRole.Voter &&
        !damagedStores.has(member.storeId) &&
        store.hibernation.isAlive(member.storeId),
    );
    const isStuck = successors.length === 0 || ++quarantine.ledTicks > graceTicks;
    peer.setIntegrity(isStuck ? 'last-resort' : 'quarantined');
    if (this.#ticks < quarantine.nextTransferTick || peer.merging || peer.forced || store.pause.active) return;
    const successor = longestLogFirst(peer, successors).find(
      (member) => transferFlaw(store, peer, member) === undefined,
    );
    if (successor === undefined || peer.raft.transferee !== 0) return;
    // A transfer blocks writes, and a successor that turns out to be quarantined hands leadership back.
    quarantine.nextTransferTick = this.#ticks + 2 * graceTicks;
    beginTransfer(store, peer, successor);
    store.activate(peer);
  }

  #membersOf({ region, peerId }: Peer): MetaPeer[] {
    return region.peers.filter(({ id }) => id !== peerId);
  }

  /** Takes replicas from the end of `due`. A finished round starts the next one without waiting for a tick. */
  #startRounds(due: Quarantine[]): void {
    while (this.#rounds < ROUNDS_MAX && due.length > 0 && !this.#store.stopped) {
      const quarantine = due.pop() as Quarantine;
      if (quarantine.isRepairing || !quarantine.peer.quarantined) continue;
      quarantine.isRepairing = true;
      this.#rounds++;
      this.#round(quarantine).then(
        () => {
          this.#rounds--;
          quarantine.isRepairing = false;
          quarantine.nextRoundTick = this.#ticks + RETRY_TICKS;
          this.#startRounds(due);
        },
        (error) => this.#store.fail(error),
      );
    }
  }

  /** Fetches from each member in turn whatever is still lost. */
  async #round(quarantine: Quarantine): Promise<void> {
    const { hibernation, env } = this.#store;
    const { peer, lost } = quarantine;
    const { region } = peer;
    // The leader never has to catch up first.
    const rank = ({ id, storeId }: MetaPeer): number =>
      hibernation.isAlive(storeId) ? Number(id !== peer.raft.leader) : 2;
    let mayHaveCopy = false;
    for (const member of this.#membersOf(peer).sort((a, b) => rank(a) - rank(b))) {
      const outcome = await this.#fetchFrom(quarantine, member.storeId);
      mayHaveCopy ||= outcome !== 'no-copy';
      const sendsSnapshot = outcome === 'needs-snapshot' && !quarantine.damagedStores.has(member.storeId);
      if (sendsSnapshot && member.id === peer.raft.leader) quarantine.snapshotFrom = member.id;
      else if (outcome !== 'retry' && quarantine.snapshotFrom === member.id) quarantine.snapshotFrom = 0;
    }
    if (this.#store.stopped || peer.region !== region) return;
    const confirmed = mayHaveCopy ? [] : common(lost, this.#lostRanges());
    const isAccepted = ({ file }: LostRange): boolean => this.#store.config.acceptedLosses.includes(nameOf(file));
    const unrecoverable = confirmed.filter((range) => !isAccepted(range));
    if (unrecoverable[0] !== undefined && quarantine.unrecoverable.length === 0) {
      env.log.error?.('no replica has an intact copy of a key range', {
        region: region.id,
        ranges: unrecoverable.length,
        first: describeRange(unrecoverable[0]),
      });
    }
    quarantine.unrecoverable = unrecoverable;
    if (!peer.isLeader || peer.destroyed) return;
    await this.#accept(confirmed.filter(isAccepted)).catch((error) => {
      env.log.warn?.('failed to accept the loss of data', { region: region.id, error: describeError(error) });
    });
  }

  /** Returns 'no-copy' if the store has supplied everything that it has. */
  async #fetchFrom({ peer, damagedStores }: Quarantine, storeId: number): Promise<ChunkResult['kind']> {
    const store = this.#store;
    const { region } = peer;
    const transport = this.#transport;
    if (store.remoteStores.kindOf(storeId) !== 'current') return 'needs-snapshot';
    for (const group of [LOCKS, VALUES]) {
      for (const { start: first, end } of damagedSpans(this.#lostRanges(), region, group)) {
        for (let start = first; start < end;) {
          if (store.stopped || peer.region !== region) return 'retry';
          const repair = new ChunkRepair(store, peer, group);
          const result = await repair.run(transport, storeId, { start, end }).catch((error): ChunkResult => {
            reportUnexpected(store.env.log, error, TesseraError);
            const facts = { region: region.id, from: storeId, error: describeError(error) };
            store.env.log.debug?.('failed to fetch a key range for a repair', facts);
            return { kind: 'retry' };
          });
          if (repair.sourceIsQuarantined === true) damagedStores.add(storeId);
          else if (repair.sourceIsQuarantined === false) damagedStores.delete(storeId);
          if (result.kind === 'no-copy') break;
          if (result.kind !== 'repaired') return result.kind;
          this.counts.fetchedBytes += result.bytes;
          start = result.end;
          await this.#limiter.take(result.bytes);
        }
      }
    }
    return 'no-copy';
  }

  /** Returns the error for a read that no replica can serve. Clients do not retry it. */
  #explain(range: LostRange): Error | undefined {
    for (const { peer, unrecoverable } of this.#quarantined.values()) {
      const [lost] = common(unrecoverable, [range]);
      if (lost === undefined) continue;
      return new EngineError(
        'KV:Engine:DataLost',
        `${describeRange(lost)} are unreadable: ${lost.file} was corrupt, and no replica of region ${peer.region.id} ` +
          'has an intact copy. If you have the file, put it back and restart. ' +
          'Otherwise restore a backup, or continue without the lost data: ' +
          `tessera ctl store accept-loss ${this.#store.storeId} ` +
          `(in an embedded database, add ${nameOf(lost.file)} to storage.accept-loss-of-files)`,
      );
    }
    return undefined;
  }
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Returns the parts of `ranges` that `others` also contains. */
function common(ranges: readonly LostRange[], others: readonly LostRange[]): LostRange[] {
  return ranges.flatMap((range) => spansWithin(others, range).filter(({ cf }) => cf === range.cf));
}

/** `range` must be within a region. Its bounds are printed without the data prefix, as region boundaries are. */
export function describeRange({ cf, start, end }: LostRange): string {
  const [from, to] = [start, end].map((bound) => toHex(bound.slice(1)) || '""');
  return `the keys from ${from} to ${to} (hex, column family ${CF_NAMES[cf]})`;
}

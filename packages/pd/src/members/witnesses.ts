/**
 * Asks the stores whether this PD has been superseded. Its members cannot tell by themselves: after a recovery, a majority
 * of the former members may return with their disks and elect a leader, whose timestamps are behind the data.
 *
 * A leader's lease is valid only after a round of questions. The round is repeated if the process was suspended for long
 * enough that a recovery may have happened, and the stores that send no heartbeats are polled.
 *
 * A round ends when a majority of its stores has confirmed this generation. The first round of a recovered PD makes those stores save its
 * generation, so any two rounds have a store in common. A round also ends when the other stores turn out to be
 * unreachable, because stores need PD in order to start. PD only asks: no request can make it stop.
 *
 * Unreachable stores may be serving a recovered PD, and a client may reach both sides. A leader therefore issues timestamps
 * only while it has contact with a store: the store has confirmed its generation, or has accepted it as its PD and sent a request.
 */
import { ignoreFault } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { physicalMsOf } from '@tessera/codec/timestamp';
import { type Clock, sleep, stopwatch } from '@tessera/env';
import { parseEndpoint } from '@tessera/pd-client';
import * as metapb from '@tessera/proto/metapb';
import { Repair, type WitnessRequestInit, type WitnessResponse } from '@tessera/proto/tesserapb';
import type { Cluster } from '../cluster/cluster.ts';
import { DISCONNECTED_AFTER_MS } from '../cluster/store-view.ts';
import type { Scope } from '../common/scope.ts';
import { PD_GIT_HASH } from '../common/version.ts';
import { generationOf } from '../state/generation.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { readU64 } from '../state/stored-values.ts';
import type { Group } from './group.ts';
import type { MemberChannels } from './member-channels.ts';

const POLL_MS = 1000;
/** No operator notices a failure and completes a recovery within this time. */
const VOUCHED_MS = 3000;
/** A store that hangs delays a failover by this time if there is no majority without it. */
const CALL_TIMEOUT_MS = 1000;
/** Each question takes a connection, and a failover must not wait for hundreds of them. */
const STORES_MAX = 9;
/** A store that must first look for its PD does so for three seconds. */
export const SEARCH_TIMEOUT_MS = 5000;
/** A store may need two such searches to find a recovered PD, because the first began before that PD started. */
const RECOVERY_ROUND_MS = 2 * SEARCH_TIMEOUT_MS;
const REPEAT_MS = 50;

/** What a member does with the evidence against its state. Both end its lease permanently, and make it exit. */
export interface Verdicts {
  /** `witness` has seen a later generation. */
  superseded(witness: string, generation: number): void;
  outdated(evidence: string): void;
}

/** TiKV's stores know nothing of generations. */
export function isWitness({ state, gitHash }: metapb.Store): boolean {
  return state !== metapb.StoreState.Tombstone && gitHash.startsWith(PD_GIT_HASH);
}

/** Returns undefined if the store is unreachable or belongs to another cluster. */
export async function askWitness(
  channels: MemberChannels,
  clusterId: bigint,
  { address }: metapb.Store,
  request: WitnessRequestInit,
  timeoutMs: number,
): Promise<WitnessResponse | undefined> {
  const url = `http://${address}`;
  if (!URL.canParse(url)) return undefined;
  using channel = channels.open(url);
  const response = await channel.client.unary(Repair.Witness, request, { timeoutMs }).catch(ignoreFault);
  return response?.clusterId === clusterId ? response : undefined;
}

/** The components of the leader. */
export interface WitnessParts {
  readonly clusterId: bigint;
  readonly clock: Clock;
  readonly group: Group;
  readonly storage: PdStorage;
  readonly keys: Keys;
  readonly cluster: Cluster;
  readonly closing: AbortSignal;
}

export class Witnesses {
  readonly #pd: WitnessParts;
  readonly #clock: Clock;
  readonly #channels: MemberChannels;
  readonly #verdicts: Verdicts;
  /** The stores to which a poll is in flight. */
  readonly #polled = new Set<number>();
  #polls = 0;
  /** Undefined during a round. */
  #vouchedUntilMs: number | undefined;
  #contactUntilMs = Number.NEGATIVE_INFINITY;

  /** Must be created before the leader serves a request. */
  constructor(pd: WitnessParts, channels: MemberChannels, verdicts: Verdicts, scope: Scope) {
    this.#pd = pd;
    this.#clock = pd.clock;
    this.#channels = channels;
    this.#verdicts = verdicts;
    const isRecovered = pd.storage.get(PD_KEYS.historyLost) !== undefined;
    void this.#round(isRecovered ? RECOVERY_ROUND_MS : CALL_TIMEOUT_MS);
    scope.every(POLL_MS, () => this.#tick());
  }

  /** HOT: whether the cluster has stores, and this leader has had no contact with any of them for two heartbeats. */
  get isIsolated(): boolean {
    return this.#clock.monotonicMs() >= this.#contactUntilMs && this.#stores.length > 0;
  }

  /** Called before a request of a store is served. It may have been delayed since before a recovery, so a round follows isolation. */
  noteRequestOfStore(): void {
    if (this.#vouchedUntilMs !== undefined && this.isIsolated) void this.#round(CALL_TIMEOUT_MS);
    this.#noteContact();
  }

  #noteContact(): void {
    this.#contactUntilMs = this.#clock.monotonicMs() + DISCONNECTED_AFTER_MS;
  }

  /** The oldest stores, which the former members are the most likely to know too. */
  get #stores(): metapb.Store[] {
    return this.#pd.cluster.stores
      .all()
      .map(({ meta }) => meta)
      .filter(isWitness)
      .slice(0, STORES_MAX);
  }

  #tick(): void {
    if (this.#vouchedUntilMs === undefined) return;
    if (this.#clock.monotonicMs() >= this.#vouchedUntilMs) {
      void this.#round(CALL_TIMEOUT_MS);
      return;
    }
    this.#vouch();
    const { stores } = this.#pd.cluster;
    const silent = stores
      .all()
      .filter((store) => isWitness(store.meta) && ['Disconnected', 'Down'].includes(stores.stateName(store)));
    const from = STORES_MAX * (this.#polls++ % Math.max(1, Math.ceil(silent.length / STORES_MAX)));
    for (const { meta } of silent.slice(from, from + STORES_MAX)) {
      if (this.#polled.has(meta.id)) continue;
      this.#polled.add(meta.id);
      void this.#ask(meta, CALL_TIMEOUT_MS).then(() => this.#polled.delete(meta.id));
    }
  }

  #vouch(): void {
    if (this.#pd.closing.aborted) return;
    const untilMs = this.#clock.monotonicMs() + VOUCHED_MS;
    this.#vouchedUntilMs = untilMs;
    this.#pd.group.log.lease.vouchUntil(untilMs);
  }

  async #round(timeoutMs: number): Promise<void> {
    const stores = this.#stores;
    const elapsedMs = stopwatch(this.#clock);
    if (stores.length > 0 && !this.#pd.closing.aborted) {
      this.#vouchedUntilMs = undefined;
      this.#pd.group.log.lease.vouchUntil(0);
      const majority = Promise.withResolvers<void>();
      let confirmations = 0;
      const ask = async (store: metapb.Store): Promise<void> => {
        for (let leftMs = timeoutMs; leftMs > 0; leftMs = timeoutMs - elapsedMs()) {
          const outcome = await this.#ask(store, leftMs);
          if (outcome === 'confirmed' && 2 * ++confirmations > stores.length) majority.resolve();
          if (outcome !== 'searching') return;
          await sleep(this.#clock, REPEAT_MS);
        }
      };
      await Promise.race([majority.promise, Promise.all(stores.map(ask))]);
    }
    // If the process was suspended during the round, its responses and timeouts say nothing about the present.
    if (elapsedMs() > timeoutMs + POLL_MS) await this.#round(timeoutMs);
    else this.#vouch();
  }

  /** A store is `searching` while it knows only an earlier generation. Never rejects. */
  async #ask(store: metapb.Store, timeoutMs: number): Promise<'confirmed' | 'searching' | 'failed'> {
    const { clusterId, storage, closing } = this.#pd;
    const generation = generationOf(storage.log.state.kv);
    const seen = await askWitness(this.#channels, clusterId, store, { generation }, timeoutMs);
    if (seen === undefined || closing.aborted) return 'failed';
    if (seen.generation !== 0 && seen.generation < generation) return 'searching';
    const name = `store ${store.id} (${store.address})`;
    if (seen.generation > generation) this.#verdicts.superseded(name, seen.generation);
    else if (seen.generation === generation && (await this.#isBehind(seen))) {
      const evidence = `${name} has received the timestamp ${seen.lastTs}, which this PD has not issued`;
      this.#verdicts.outdated(evidence);
    } else {
      this.#noteContact();
      return 'confirmed';
    }
    return 'failed';
  }

  /** Whether the store has a timestamp from this PD's address that is beyond every window of this state. */
  async #isBehind({ lastTs, pdAddresses }: WitnessResponse): Promise<boolean> {
    const { group, storage, keys } = this.#pd;
    const isBeyond = (): boolean =>
      lastTs > 0n && BigInt(physicalMsOf(lastTs)) * 1_000_000n >= (readU64(storage.get(keys.timestamp)) ?? 0n);
    // A copy of a cluster that runs at other addresses still lists the stores of the original.
    const own = group.members.flatMap(({ clientUrls }) => clientUrls.map((url) => parseEndpoint(url)?.address));
    if (!isBeyond() || !pdAddresses.some((address) => own.includes(address))) return false;
    // The timestamp may be from a later leader of the same group, unless this member can still commit.
    return (await storage.log.submit({ kind: 'txn', request: {} })).kind !== 'refused' && isBeyond();
  }
}

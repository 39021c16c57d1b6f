/**
 * Tracks the protocol and the timeouts of the stores that share regions with this one. A store sends a liveness
 * heartbeat (a message with region id 0) before any other message and then every few ticks. TiKV does not
 * announce this information, so PD reports which stores run it.
 *
 * A leader may serve reads locally only while the voters that confirmed it reject other candidates. So, for every
 * region:
 *
 *   lease of a local leader    <= 0.9 x the shortest time for which any voter's store promises to reject candidates
 *   election timeout of a peer >= the longest election timeout of all members
 *
 * The first rule suffices among stores that follow it. The second protects leaders that do not: TiKV's 9 s lease
 * assumes that followers wait for 10 s. It also keeps followers with short ticks from campaigning between two
 * heartbeats of a slower leader.
 */
import { PeerRole, type Region } from '@tessera/proto/metapb';
import { GRACE_MS_MAX } from './event-loop-lag.ts';
import { type StoreStatus, UNANNOUNCED } from './store-status.ts';

export type StoreKind = 'current' | 'tikv';

/** Whether a store has been able to reach PD for the last few seconds. TiKV does not announce it. */
export type PdLink = 'unknown' | 'connected' | 'isolated';

/** In the order of their codes in a liveness heartbeat. */
const PD_LINKS: readonly PdLink[] = ['unknown', 'connected', 'isolated'];

export interface StoreTimes {
  /** The store's minimum election timeout. Its peers reject other candidates for this long after a leader's message. */
  readonly electionMs: number;
  /** The store's tick interval. The election timeout is counted in ticks, so it may be one tick shorter. */
  readonly tickMs: number;
  /**
   * The grace period that the store requests because of event-loop lag (`event-loop-lag.ts`). Safety does not depend on
   * it.
   */
  readonly graceMs?: number;
}

interface OtherStore {
  readonly kind: StoreKind;
  /** Undefined if the store has not announced its timeouts. No lease may rely on it then. */
  readonly times: StoreTimes | undefined;
}

/** The defaults of TiKV, which does not announce its timeouts. */
const TIKV: OtherStore = { kind: 'tikv', times: { electionMs: 10_000, tickMs: 1000 } };
const SILENT: OtherStore = { kind: 'current', times: undefined };

/** The maximum lease as a fraction of the election timeout. The remainder allows for clock drift. */
export const LEASE_SHARE_MAX = 0.9;
const HEARTBEAT_BYTES_WITH_GRACE = 13;
const HEARTBEAT_VERSION = 1;

/**
 * version (1) | electionMs (u32) | tickMs (u32) | graceMs (u32) | PD link (1), little-endian.
 * More fields may follow.
 */
export function encodeLivenessHeartbeat(
  { electionMs, tickMs, graceMs = 0 }: StoreTimes,
  pdLink: PdLink = 'unknown',
): Uint8Array {
  const bytes = new Uint8Array(HEARTBEAT_BYTES_WITH_GRACE + 1);
  const view = new DataView(bytes.buffer);
  bytes[0] = HEARTBEAT_VERSION;
  view.setUint32(1, electionMs, true);
  view.setUint32(5, tickMs, true);
  view.setUint32(9, graceMs, true);
  bytes[HEARTBEAT_BYTES_WITH_GRACE] = PD_LINKS.indexOf(pdLink);
  return bytes;
}

/** Returns what follows the fields of `encodeLivenessHeartbeat` (`lease-message.ts`). */
export function heartbeatExtension(bytes: Uint8Array): Uint8Array {
  return bytes.subarray(HEARTBEAT_BYTES_WITH_GRACE + 1);
}

function decodeLivenessHeartbeat(bytes: Uint8Array): StoreTimes | undefined {
  if (bytes.length < HEARTBEAT_BYTES_WITH_GRACE || bytes[0] === 0) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const graceMs = Math.min(GRACE_MS_MAX, view.getUint32(9, true));
  return { electionMs: view.getUint32(1, true), tickMs: view.getUint32(5, true), graceMs };
}

export class RemoteStores {
  readonly #known = new Map<number, OtherStore>();
  readonly #changed: (storeId: number) => void;
  /** This store's own grace period (`event-loop-lag.ts`). */
  ownGraceMs = 0;
  /** What this store announces in its liveness heartbeats. */
  ownPdLink: PdLink = 'unknown';
  readonly #pdLinks = new Map<number, PdLink>();
  readonly #statuses = new Map<number, StoreStatus>();

  /** `changed` is called when the regions with a member on that store must recompute their timeouts. */
  constructor(changed: (storeId: number) => void) {
    this.#changed = changed;
  }

  kindOf(storeId: number): StoreKind {
    return this.#known.get(storeId)?.kind ?? 'current';
  }

  pdLinkOf(storeId: number): PdLink {
    return this.#pdLinks.get(storeId) ?? 'unknown';
  }

  statusOf(storeId: number): StoreStatus {
    return this.#statuses.get(storeId) ?? UNANNOUNCED;
  }

  setStatus(storeId: number, status: StoreStatus): void {
    this.#statuses.set(storeId, status);
  }

  /** Whether the store is known to run Tessera, and can therefore receive Tessera-specific messages. */
  isOurs(storeId: number): boolean {
    const known = this.#known.get(storeId);
    return known !== undefined && known !== SILENT && known.kind !== 'tikv';
  }

  // HOT: every message passes here.
  /** Records that the store has sent a message. */
  recordContact(storeId: number): void {
    if (!this.#known.has(storeId)) this.#learn(storeId, SILENT);
  }

  /** Records a liveness heartbeat from the store. */
  onLivenessHeartbeat(storeId: number, heartbeat: Uint8Array): void {
    this.#pdLinks.set(storeId, PD_LINKS[heartbeat[HEARTBEAT_BYTES_WITH_GRACE] ?? 0] ?? 'unknown');
    const times = decodeLivenessHeartbeat(heartbeat);
    const known = this.#known.get(storeId);
    if (times === undefined) return;
    const announced = known?.times;
    const isNews = announced?.electionMs !== times.electionMs || announced.tickMs !== times.tickMs;
    if (isNews || announced.graceMs !== times.graceMs || known?.kind !== 'current')
      this.#learn(storeId, { kind: 'current', times });
  }

  /** Records the store's kind as PD reports it. The store's own liveness heartbeat takes precedence. */
  described(storeId: number, kind: StoreKind): void {
    const known = this.#known.get(storeId);
    if (known !== undefined && known !== SILENT) return;
    if (kind === 'tikv') this.#learn(storeId, TIKV);
  }

  #learn(storeId: number, store: OtherStore): void {
    this.#known.set(storeId, store);
    this.#changed(storeId);
  }

  /** Whether some member of the region is on a store of this kind. */
  has(region: Region, kind: StoreKind): boolean {
    return region.peers.some(({ storeId }) => this.kindOf(storeId) === kind);
  }

  /** Returns 0 if the store has not announced its election timeout. */
  electionMsOf(storeId: number): number {
    return this.#known.get(storeId)?.times?.electionMs ?? 0;
  }

  /** Sets this store's grace period. Local peers use it immediately, and the next liveness heartbeat announces it. */
  runsLate(ownStoreId: number, graceMs: number): void {
    this.ownGraceMs = graceMs;
    this.#changed(ownStoreId);
  }

  /** Returns the grace period to add to `electionMsOf`: the longer of that store's and this store's. */
  graceMsOf(storeId: number): number {
    return Math.max(this.ownGraceMs, this.#known.get(storeId)?.times?.graceMs ?? 0);
  }

  /** Returns a local peer's minimum election timeout, during which it also rejects other candidates. */
  electionMs(region: Region, own: number): number {
    let longest = own;
    for (const { storeId } of region.peers) {
      longest = Math.max(longest, this.electionMsOf(storeId));
    }
    return longest;
  }

  /** Returns a local peer's grace period: the longest among the stores of its region. */
  graceMs(region: Region): number {
    return region.peers.reduce((most, { storeId }) => Math.max(most, this.graceMsOf(storeId)), 0);
  }

  /**
   * Returns a local leader's lease duration. Voters whose stores never sent a message have confirmed nothing and are
   * ignored.
   */
  leaseMs(region: Region, own: number): number {
    let shortest = own;
    for (const { storeId, role } of region.peers) {
      const known = role === PeerRole.Learner ? undefined : this.#known.get(storeId);
      if (known === undefined) continue;
      const { electionMs, tickMs } = known.times ?? { electionMs: 0, tickMs: 0 };
      shortest = Math.min(shortest, (electionMs - tickMs) * LEASE_SHARE_MAX);
    }
    return shortest;
  }
}

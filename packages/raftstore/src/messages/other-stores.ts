/**
 * What this store knows of those it shares regions with: which protocol they speak, and how they keep time. Stores greet one another
 * (a message of region 0) before anything else and every few ticks. TiKV and our first release do not say all of it; PD tells of which kind they are.
 *
 * A leader may answer reads alone only while the voters that confirmed it refuse everybody else. So, for every region:
 *   lease of a leader here     <= 0.9 x the shortest time for which any of its voters says it keeps such a promise
 *   election timeout of a peer >= the longest of all members
 * The first rule is enough among stores that both follow it. The second is for leaders that do not: TiKV's lease of 9 s rests on followers that
 * wait for 10 s. It also keeps followers with short ticks from campaigning between two heartbeats of a slower leader.
 */
import type { Region } from '@tessera/proto/metapb';
import { PeerRole } from '@tessera/proto/metapb';
import { PATIENCE_MS_MAX } from '../lateness.ts';

/** `release1`: our first release. */
export type StoreKind = 'current' | 'release1' | 'tikv';

/** Whether a store has been able to reach PD for the last few seconds. Stores before 0.3.0 do not announce it. */
export type PdLink = 'unknown' | 'connected' | 'isolated';

/** In the order of their codes in a greeting. */
const PD_LINKS: readonly PdLink[] = ['unknown', 'connected', 'isolated'];

export interface StoreTimes {
  /** The shortest time after which a member there campaigns, and for which it keeps its promise to a leader. */
  readonly electionMs: number;
  /** Time is counted in these: a promise may be shorter by one. */
  readonly tickMs: number;
  /** For how much longer it asks to be waited for, because it runs late (`lateness.ts`). Nothing rests on it. */
  readonly patienceMs?: number;
}

interface OtherStore {
  readonly kind: StoreKind;
  /** Undefined: it has not said, and nothing may rest on it. */
  readonly times: StoreTimes | undefined;
}

/** TiKV's defaults, and those of our first release, which did not say either. */
const TIKV: OtherStore = { kind: 'tikv', times: { electionMs: 10_000, tickMs: 1000 } };
const RELEASE1: OtherStore = { kind: 'release1', times: { electionMs: 1000, tickMs: 100 } };
const SILENT: OtherStore = { kind: 'current', times: undefined };

/** Of a promise that a lease may take: the rest is for clocks that drift apart. */
const LEASE_SHARE_MAX = 0.9;
const GREETING_BYTES = 9;
const GREETING_BYTES_PATIENT = 13;
const GREETING_VERSION = 1;

/**
 * version (1) | electionMs (u32) | tickMs (u32) | patienceMs (u32) | PD link (1), little-endian.
 * The last two fields may be missing, and more may follow.
 */
export function encodeGreeting(
  { electionMs, tickMs, patienceMs = 0 }: StoreTimes,
  pdLink: PdLink = 'unknown',
): Uint8Array {
  const bytes = new Uint8Array(GREETING_BYTES_PATIENT + 1);
  const view = new DataView(bytes.buffer);
  bytes[0] = GREETING_VERSION;
  view.setUint32(1, electionMs, true);
  view.setUint32(5, tickMs, true);
  view.setUint32(9, patienceMs, true);
  bytes[GREETING_BYTES_PATIENT] = PD_LINKS.indexOf(pdLink);
  return bytes;
}

function decodeGreeting(bytes: Uint8Array): StoreTimes | undefined {
  if (bytes.length < GREETING_BYTES || bytes[0] === 0) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const patienceMs = bytes.length < GREETING_BYTES_PATIENT ? 0 : Math.min(PATIENCE_MS_MAX, view.getUint32(9, true));
  return { electionMs: view.getUint32(1, true), tickMs: view.getUint32(5, true), patienceMs };
}

export class OtherStores {
  readonly #known = new Map<number, OtherStore>();
  readonly #changed: (storeId: number) => void;
  /** How late this store runs itself. */
  ownPatienceMs = 0;
  /** What this store announces in its greetings. */
  ownPdLink: PdLink = 'unknown';
  readonly #pdLinks = new Map<number, PdLink>();

  /** `changed`: regions with a member on that store are to be timed anew. */
  constructor(changed: (storeId: number) => void) {
    this.#changed = changed;
  }

  kindOf(storeId: number): StoreKind {
    return this.#known.get(storeId)?.kind ?? 'current';
  }

  pdLinkOf(storeId: number): PdLink {
    return this.#pdLinks.get(storeId) ?? 'unknown';
  }

  /** Certain: what only our own stores understand may be sent there. */
  isOurs(storeId: number): boolean {
    const known = this.#known.get(storeId);
    return known !== undefined && known !== SILENT && known.kind !== 'tikv';
  }

  // HOT: every message passes here.
  /** Some message came from it. */
  heard(storeId: number): void {
    if (!this.#known.has(storeId)) this.#learn(storeId, SILENT);
  }

  /** It greets. */
  greeted(storeId: number, greeting: Uint8Array): void {
    this.#pdLinks.set(storeId, PD_LINKS[greeting[GREETING_BYTES_PATIENT] ?? 0] ?? 'unknown');
    const times = decodeGreeting(greeting);
    const known = this.#known.get(storeId);
    if (times === undefined) {
      if (known?.kind !== 'release1') this.#learn(storeId, RELEASE1);
      return;
    }
    const said = known?.times;
    const isNews = said?.electionMs !== times.electionMs || said.tickMs !== times.tickMs;
    if (isNews || said.patienceMs !== times.patienceMs || known?.kind !== 'current')
      this.#learn(storeId, { kind: 'current', times });
  }

  /** PD says of which kind the store is. What a store says itself counts more. */
  described(storeId: number, kind: StoreKind): void {
    const known = this.#known.get(storeId);
    if (known !== undefined && known !== SILENT) return;
    if (kind !== 'current') this.#learn(storeId, kind === 'tikv' ? TIKV : RELEASE1);
  }

  #learn(storeId: number, store: OtherStore): void {
    this.#known.set(storeId, store);
    this.#changed(storeId);
  }

  /** Whether some member of the region is on a store of this kind. */
  has(region: Region, kind: StoreKind): boolean {
    return region.peers.some(({ storeId }) => this.kindOf(storeId) === kind);
  }

  /** 0 when it has not said. */
  electionMsOf(storeId: number): number {
    return this.#known.get(storeId)?.times?.electionMs ?? 0;
  }

  /** This store runs late, or does not any more: its own peers wait so much longer, and the next greeting tells the others. */
  runsLate(ownStoreId: number, patienceMs: number): void {
    this.ownPatienceMs = patienceMs;
    this.#changed(ownStoreId);
  }

  /** For how much longer than `electionMsOf` its silence is to be borne: it runs late, or this store does. */
  patienceMsOf(storeId: number): number {
    return Math.max(this.ownPatienceMs, this.#known.get(storeId)?.times?.patienceMs ?? 0);
  }

  /** For a peer here: how long it waits for a leader at least, and keeps its promise to one. */
  electionMs(region: Region, own: number): number {
    let longest = own;
    for (const { storeId } of region.peers) {
      longest = Math.max(longest, this.electionMsOf(storeId));
    }
    return longest;
  }

  /** For a peer here: for how much longer it bears the silence of the others. */
  patienceMs(region: Region): number {
    return region.peers.reduce((most, { storeId }) => Math.max(most, this.patienceMsOf(storeId)), 0);
  }

  /** For a leader here. Voters that were never heard of have confirmed nothing. */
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

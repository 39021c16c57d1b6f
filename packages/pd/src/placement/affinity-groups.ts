/**
 * TiKV PD's affinity groups: sets of key ranges whose regions are placed on the same stores with the same leader store,
 * so that data that is read together comes from one store. An administrator assigns a group's stores, or the group
 * adopts those of the first well-placed region that the checker finds.
 *
 * The ranges are stored as region labels, so regions are split at their boundaries. A group is *available* while all
 * its stores are. It is *degraded* while one of them is temporarily unavailable, and its regions are not moved then.
 * After ten minutes in that state, or if a store is down or removed, the group is *expired*: its regions are balanced
 * like any others until the group has new stores.
 */
import { fromUtf8, ignoreFault, type KeyRange, type Logger } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { RegionInfo } from '../cluster/region-info.ts';
import { isVoter } from '../cluster/region-peers.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage, Write } from '../state/pd-storage.ts';
import { Fields, RuleError } from './fields.ts';
import type { LabelRule, RegionLabelStore } from './region-labels.ts';

/** Why a store cannot serve an affinity group, in TiKV PD's terms and in order of increasing severity. */
export type StoreTrouble = 'leader-evicted' | 'busy' | 'disconnected' | 'low-space' | 'down' | 'removing' | 'removed';

/** An affinity group as the checker and the schedulers see it. */
export interface AffinityGroup {
  readonly id: string;
  /** The leader's store, or 0 while the group has no stores. */
  readonly leaderStore: number;
  /** The voters' stores, sorted. */
  readonly voterStores: readonly number[];
  /** Whether the group's regions should be moved to its stores. */
  readonly gathers: boolean;
  /** Whether the group's regions are balanced like any others. */
  readonly isFree: boolean;
}

/** Groups of key ranges whose regions are co-located. */
export interface Affinity {
  readonly size: number;
  of(region: KeyRange<string>): AffinityGroup | undefined;
  /** Re-evaluates the groups' availability. Call it when store states may have changed. */
  look(troubleOf: (storeId: number) => StoreTrouble | undefined): void;
  /** Offers a well-placed region. The group adopts its stores if it is allowed to choose new ones. */
  learn(id: string, region: RegionInfo): void;
  /** Reports that the group's stores no longer satisfy the placement rules. */
  expire(id: string): void;
}

const LABEL = 'affinity_group';
const DEGRADED_MS = 600_000;

const PERMANENT_TROUBLES: readonly StoreTrouble[] = ['down', 'removing', 'removed'];
const LEADER_TROUBLES: readonly StoreTrouble[] = ['leader-evicted', 'busy'];

interface Entry {
  readonly createdSeconds: number;
  leaderStore: number;
  voterStores: readonly number[];
  availability: 'available' | 'degraded' | 'expired';
  /** The monotonic time at which a degraded group expires. */
  expiresMs: number;
}

export function affinityError(code: string, problem: string): RuleError {
  return new RuleError(`PD:affinity:${code}`, problem);
}

export const content = (problem: string): RuleError =>
  affinityError('ErrAffinityGroupContent', `invalid affinity group content, ${problem}`);
export const notFound = (id: string): RuleError =>
  affinityError('ErrAffinityGroupNotFound', `affinity group ${id} not found`);
const exists = (id: string): RuleError => affinityError('ErrAffinityGroupExist', `affinity group ${id} already exists`);

const ruleId = (id: string): string => `${LABEL}/${id}`;

function ruleOf(id: string, ranges: readonly KeyRange<string>[]): LabelRule {
  const label = { key: LABEL, value: id, ttl: '', startAt: '', untilWallMs: Number.POSITIVE_INFINITY };
  return { id: ruleId(id), index: 0, labels: [label], ranges };
}

export class AffinityGroups implements Affinity {
  readonly #storage: PdStorage;
  readonly #keys: Keys;
  readonly #clock: Clock;
  readonly #labels: RegionLabelStore;
  readonly #groups = new Map<string, Entry>();
  /** The store health function from the last call of {@link look}. */
  #troubleOf: (storeId: number) => StoreTrouble | undefined = () => undefined;
  /** The groups for which adopted stores are currently being persisted. */
  readonly #learning = new Set<string>();

  constructor(storage: PdStorage, keys: Keys, clock: Clock, labels: RegionLabelStore, log: Logger) {
    this.#storage = storage;
    this.#keys = keys;
    this.#clock = clock;
    this.#labels = labels;
    for (const { key, value } of storage.list(keys.affinityGroupPrefix)) {
      try {
        const fields = new Fields(JSON.parse(fromUtf8(value)), 'an affinity group');
        const voters = fields.list('voter_store_ids').map(Number);
        this.#add(fields.text('id'), fields.integer('create_timestamp'), fields.integer('leader_store_id'), voters);
      } catch (error) {
        log.warn?.('ignoring an invalid saved affinity group', { key, error: String(error) });
      }
    }
  }

  /** A group starts as degraded until its stores have been checked. */
  #add(id: string, createdSeconds: number, leaderStore = 0, voterStores: readonly number[] = []): void {
    const expiresMs = this.#clock.monotonicMs() + DEGRADED_MS;
    this.#groups.set(id, { createdSeconds, leaderStore, voterStores, availability: 'degraded', expiresMs });
  }

  get size(): number {
    return this.#groups.size;
  }

  ids(): readonly string[] {
    return [...this.#groups.keys()].sort();
  }

  get(id: string): AffinityGroup | undefined {
    const entry = this.#groups.get(id);
    if (entry === undefined) return undefined;
    if (entry.availability === 'degraded' && this.#clock.monotonicMs() > entry.expiresMs)
      entry.availability = 'expired';
    const { leaderStore, voterStores, availability } = entry;
    const isPlaced = leaderStore !== 0;
    return {
      id,
      leaderStore,
      voterStores,
      gathers: isPlaced && availability === 'available',
      isFree: !isPlaced || availability === 'expired',
    };
  }

  /** HOT: called for every region that is checked. Most clusters have no groups. */
  of(region: KeyRange<string>): AffinityGroup | undefined {
    return this.#groups.size === 0 ? undefined : this.get(this.#labels.valueOf(region, LABEL));
  }

  rangesOf(id: string): readonly KeyRange<string>[] {
    return this.#labels.get(ruleId(id))?.ranges ?? [];
  }

  createdSeconds(id: string): number {
    return this.#groups.get(id)?.createdSeconds ?? 0;
  }

  /** Re-evaluates the groups' availability. Call it when store states may have changed. */
  look(troubleOf: (storeId: number) => StoreTrouble | undefined): void {
    this.#troubleOf = troubleOf;
    for (const [id, entry] of this.#groups) {
      if (entry.leaderStore === 0 || this.get(id)?.isFree === true) continue;
      const troubles = this.#troubles(entry.leaderStore, entry.voterStores).map(({ trouble }) => trouble);
      if (troubles.some((trouble) => PERMANENT_TROUBLES.includes(trouble))) entry.availability = 'expired';
      else if (troubles.length === 0) entry.availability = 'available';
      else if (entry.availability === 'available') {
        entry.availability = 'degraded';
        entry.expiresMs = this.#clock.monotonicMs() + DEGRADED_MS;
      }
    }
  }

  #troubles(
    leaderStore: number,
    voters: readonly number[],
  ): { readonly storeId: number; readonly trouble: StoreTrouble }[] {
    return voters.flatMap((storeId) => {
      const trouble = this.#troubleOf(storeId);
      const matters = trouble !== undefined && (storeId === leaderStore || !LEADER_TROUBLES.includes(trouble));
      return matters ? [{ storeId, trouble }] : [];
    });
  }

  /** Expires a group whose stores no longer satisfy the placement rules. */
  expire(id: string): void {
    const entry = this.#groups.get(id);
    if (entry !== undefined) entry.availability = 'expired';
  }

  /** Offers a well-placed region. The group adopts its stores if it is allowed to choose new ones. */
  learn(id: string, region: RegionInfo): void {
    const group = this.get(id);
    const leaderStore = region.leader?.storeId ?? 0;
    const voters = region.meta.peers.filter(isVoter).map(({ storeId }) => storeId);
    if (group === undefined || group.gathers || leaderStore === 0 || this.#learning.has(id)) return;
    voters.sort((a, b) => a - b);
    if (!group.isFree && voters.join() !== group.voterStores.join()) return;
    if (this.#troubles(leaderStore, voters).length > 0) return;
    this.#learning.add(id);
    // The write fails if this member is losing leadership. The next leader will find such a region too.
    void this.#place(id, leaderStore, voters)
      .catch(ignoreFault)
      .finally(() => this.#learning.delete(id));
  }

  /** Assigns the stores that an administrator has chosen. Throws {@link RuleError}. */
  async place(
    id: string,
    leaderStore: number,
    voters: readonly number[],
    isStore: (id: number) => boolean,
  ): Promise<void> {
    const sorted = [...voters].sort((a, b) => a - b);
    if (new Set(sorted).size !== sorted.length) throw content('duplicate voter store ID');
    if (!sorted.includes(leaderStore)) throw content('leader must be in voter stores');
    const unknown = sorted.find((storeId) => !isStore(storeId));
    if (unknown !== undefined) throw content(`store ${unknown} does not exist`);
    const [first] = this.#troubles(leaderStore, sorted);
    if (first !== undefined) throw content(`store ${first.storeId} is ${first.trouble}`);
    await this.#place(id, leaderStore, sorted);
  }

  async #place(id: string, leaderStore: number, voterStores: readonly number[]): Promise<void> {
    await this.#storage.change(async () => {
      const entry = this.#groups.get(id);
      if (entry === undefined) throw notFound(id);
      await this.#storage.write([this.#saved(id, { ...entry, leaderStore, voterStores })]);
      Object.assign(entry, { leaderStore, voterStores, availability: 'available' });
    });
    this.#labels.onChanged();
  }

  #saved(
    id: string,
    { createdSeconds, leaderStore, voterStores }: Pick<Entry, 'createdSeconds' | 'leaderStore' | 'voterStores'>,
  ): Write {
    const placed = leaderStore === 0 ? {} : { leader_store_id: leaderStore, voter_store_ids: voterStores };
    return { key: this.#keyOf(id), value: JSON.stringify({ id, create_timestamp: createdSeconds, ...placed }) };
  }

  #keyOf(id: string): string {
    return this.#keys.affinityGroupPrefix + id;
  }

  async create(wanted: ReadonlyMap<string, readonly KeyRange<string>[]>, skipsExisting: boolean): Promise<void> {
    await this.#labels.change(() => {
      const known = [...wanted.keys()].find((id) => this.#groups.has(id));
      if (known !== undefined && !skipsExisting) throw exists(known);
      const added = [...wanted].filter(([id]) => !this.#groups.has(id));
      this.#rejectOverlap(new Map(added));
      const createdSeconds = Math.floor(this.#clock.wallMs() / 1000);
      return {
        sets: added.map(([id, ranges]) => ruleOf(id, ranges)),
        also: added.map(([id]) => this.#saved(id, { createdSeconds, leaderStore: 0, voterStores: [] })),
        written: () => {
          for (const [id] of added) this.#add(id, createdSeconds);
        },
      };
    });
  }

  /** Removes groups. With `force`, groups that still have ranges are removed too, and unknown IDs are ignored. */
  async remove(ids: readonly string[], force: boolean): Promise<void> {
    await this.#labels.change(() => {
      for (const id of force ? [] : ids) {
        if (this.rangesOf(id).length > 0) {
          throw content(`affinity group ${id} has key ranges, use force=true to delete`);
        }
      }
      const missing = ids.find((id) => !this.#groups.has(id));
      if (missing !== undefined && !force) throw notFound(missing);
      const known = [...new Set(ids)].filter((id) => this.#groups.has(id));
      return {
        deletes: known.map(ruleId),
        also: known.map((id) => ({ key: this.#keyOf(id), value: undefined })),
        written: () => {
          for (const id of known) this.#groups.delete(id);
        },
      };
    });
  }

  /** Adds ranges to some groups and removes ranges from others. */
  async changeRanges(
    add: ReadonlyMap<string, readonly KeyRange<string>[]>,
    remove: ReadonlyMap<string, readonly KeyRange<string>[]>,
  ): Promise<void> {
    await this.#labels.change(() => {
      const missing = [...add.keys(), ...remove.keys()].find((id) => !this.#groups.has(id));
      if (missing !== undefined) throw notFound(missing);
      this.#rejectOverlap(add);
      const left = [...remove].map(([id, ranges]) => [id, without(id, this.rangesOf(id), ranges)] as const);
      const all = [...add].map(([id, ranges]) => [id, [...this.rangesOf(id), ...ranges]] as const);
      return {
        sets: [...all, ...left].filter(([, ranges]) => ranges.length > 0).map(([id, ranges]) => ruleOf(id, ranges)),
        deletes: left.filter(([, ranges]) => ranges.length === 0).map(([id]) => ruleId(id)),
      };
    });
  }

  #rejectOverlap(added: ReadonlyMap<string, readonly KeyRange<string>[]>): void {
    const all = [...[...this.#groups.keys()].map((id) => [id, this.rangesOf(id)] as const), ...added]
      .flatMap(([id, ranges]) => ranges.map((range) => ({ id, ...range })))
      .sort((a, b) => (a.startKey < b.startKey ? -1 : Number(a.startKey > b.startKey)));
    for (const [i, range] of all.entries()) {
      const next = all[i + 1];
      if (next === undefined || (range.endKey !== '' && range.endKey <= next.startKey)) continue;
      throw content(
        range.id === next.id
          ? `key ranges overlap within group ${range.id}`
          : `key range overlaps between groups: ${range.id} and ${next.id}`,
      );
    }
  }
}

function without(
  id: string,
  ranges: readonly KeyRange<string>[],
  gone: readonly KeyRange<string>[],
): readonly KeyRange<string>[] {
  const isIn = (some: readonly KeyRange<string>[], { startKey, endKey }: KeyRange<string>): boolean =>
    some.some((one) => one.startKey === startKey && one.endKey === endKey);
  if (gone.some((range) => !isIn(ranges, range))) throw notFound(id);
  return ranges.filter((range) => !isIn(gone, range));
}

/**
 * The regions that PD knows, indexed by ID and by start key. Regions never overlap: inserting a region removes those
 * that it overlaps, unless one of them is newer, in which case the inserted region is rejected as stale.
 */
import { assert, type KeyRange } from '@tessera/base';
import { OrderedMap } from '../state/ordered-map.ts';
import { epochOf, NO_STATS, type RegionInfo, sameRange } from './region-info.ts';
import { StoreIndex } from './store-index.ts';

export type PutResult =
  | { readonly kind: 'stale'; readonly reason: string }
  /** `removed` lists the other regions that the new one has replaced. */
  | { readonly kind: 'put'; readonly previous: RegionInfo | undefined; readonly removed: readonly RegionInfo[] };

const NONE: readonly RegionInfo[] = [];

export class RegionTree {
  readonly #byStart = new OrderedMap<RegionInfo>();
  readonly #byId = new Map<number, RegionInfo>();
  /** The regions that each store has, and their sizes. */
  readonly byStore = new StoreIndex();
  #reported = 0;

  get size(): number {
    return this.#byId.size;
  }

  /** How many regions were reported by their leaders since {@link forgetReports}. */
  get reported(): number {
    return this.#reported;
  }

  /**
   * Marks all regions as not reported. Called when this member becomes the leader, because its knowledge may be stale.
   */
  forgetReports(): void {
    for (const region of this.#byId.values()) (region as { isReported: boolean }).isReported = false;
    this.#reported = 0;
  }

  /** Records the first heartbeat of a known region in place. The region gets statistics of its own to update. */
  markReported(region: RegionInfo, term: number): void {
    const known = region as { -readonly [K in keyof RegionInfo]: RegionInfo[K] };
    known.isReported = true;
    known.term = term;
    if (known.stats === NO_STATS) known.stats = { ...NO_STATS };
    this.#reported++;
  }

  /**
   * Returns an equal key string that a region already holds, or `key` itself, so that neighbours share their boundary.
   */
  shared(key: string): string {
    const last = this.#byStart.last;
    if (last?.endKey === key) return last.endKey;
    const entry = this.#byStart.floor(key);
    if (entry === undefined || entry.key === key) return entry?.key ?? key;
    return entry.value.endKey === key ? entry.value.endKey : key;
  }

  byId(id: number): RegionInfo | undefined {
    return this.#byId.get(id);
  }

  /** The region that contains `key`. */
  byKey(key: string): RegionInfo | undefined {
    const region = this.#byStart.floor(key)?.value;
    return region !== undefined && (region.endKey === '' || key < region.endKey) ? region : undefined;
  }

  /** The region that ends where the region of `key` starts. */
  previousOf(key: string): RegionInfo | undefined {
    const region = this.byKey(key);
    if (region === undefined) return undefined;
    const previous = this.#byStart.before(region.startKey)?.value;
    return previous?.endKey === region.startKey ? previous : undefined;
  }

  /** The region that starts where `region` ends. */
  after(region: RegionInfo): RegionInfo | undefined {
    const next = region.endKey === '' ? undefined : this.byKey(region.endKey);
    return next?.startKey === region.endKey ? next : undefined;
  }

  /** Regions that intersect [from, to), in order. An empty `to` is unbounded. */
  *scan(from: string, to = ''): Generator<RegionInfo, void, undefined> {
    if (to !== '' && to <= from) return;
    const first = this.byKey(from);
    if (first !== undefined && first.startKey < from) yield first;
    for (const { value } of this.#byStart.entries(from, to || undefined)) yield value;
  }

  /** The number of regions that {@link scan} yields. */
  count(from: string, to = ''): number {
    if (to !== '' && to <= from) return 0;
    return this.#byStart.count(this.byKey(from)?.startKey ?? from, to || undefined);
  }

  all(): Iterable<RegionInfo> {
    return this.#byId.values();
  }

  put(region: RegionInfo): PutResult {
    const previous = this.#byId.get(region.meta.id);
    const epoch = epochOf(region.meta);
    if (previous !== undefined) {
      const known = epochOf(previous.meta);
      if (epoch.version < known.version || epoch.confVer < known.confVer) {
        return { kind: 'stale', reason: staleReason(region, previous) };
      }
      if (region.term > 0 && region.term < previous.term) {
        return { kind: 'stale', reason: `term ${region.term} is behind ${previous.term}` };
      }
    }
    if (previous?.meta === region.meta) return { kind: 'put', previous: this.#update(previous, region), removed: NONE };
    if (previous === undefined ? this.#isAfterAll(region) : sameRange(previous, region)) {
      this.#replace(previous, region);
      return { kind: 'put', previous, removed: NONE };
    }
    const removed: RegionInfo[] = [];
    for (const other of this.scan(region.startKey, region.endKey)) {
      if (other.meta.id === region.meta.id) continue;
      if (epoch.version < epochOf(other.meta).version) return { kind: 'stale', reason: staleReason(region, other) };
      removed.push(other);
    }
    if (previous !== undefined) this.#byStart.delete(previous.startKey);
    for (const other of removed) this.remove(other.meta.id);
    this.#replace(previous, region);
    for (const other of this.scan(region.startKey, region.endKey)) assert(other === region, 'regions never overlap');
    return { kind: 'put', previous, removed };
  }

  /** Updates a region in place, so that the long-lived object is reused, and returns a copy of its previous state. */
  #update(known: RegionInfo, region: RegionInfo): RegionInfo {
    const before = { ...known };
    Object.assign(known, region);
    this.#reported += Number(region.isReported) - Number(before.isReported);
    this.byStore.replace(before, known);
    return before;
  }

  /** Returns whether the region comes after all known ones, which is the case when regions are loaded in order. */
  #isAfterAll(region: RegionInfo): boolean {
    const { last } = this.#byStart;
    return last !== undefined && last.endKey !== '' && region.startKey >= last.endKey;
  }

  #replace(previous: RegionInfo | undefined, region: RegionInfo): void {
    this.#reported += Number(region.isReported) - Number(previous?.isReported === true);
    this.byStore.replace(previous, region);
    this.#set(region);
  }

  #set(region: RegionInfo): void {
    this.#byId.set(region.meta.id, region);
    this.#byStart.set(region.startKey, region);
  }

  remove(id: number): RegionInfo | undefined {
    const region = this.#byId.get(id);
    if (region === undefined) return undefined;
    this.#byId.delete(id);
    this.#byStart.delete(region.startKey);
    this.byStore.remove(region);
    if (region.isReported) this.#reported--;
    return region;
  }

  /** Returns the key ranges that no region covers. */
  holes(): KeyRange<string>[] {
    const holes: KeyRange<string>[] = [];
    let covered = '';
    for (const { startKey, endKey } of this.scan('')) {
      if (startKey > covered) holes.push({ startKey: covered, endKey: startKey });
      if (endKey === '') return holes;
      covered = endKey;
    }
    return [...holes, { startKey: covered, endKey: '' }];
  }
}

function staleReason(region: RegionInfo, known: RegionInfo): string {
  const epoch = epochOf(region.meta);
  const other = epochOf(known.meta);
  return (
    `region is stale: region ${region.meta.id} version ${epoch.version} conf_ver ${epoch.confVer}, ` +
    `known region ${known.meta.id} version ${other.version} conf_ver ${other.confVer}`
  );
}

/**
 * How far stores are from each other. Location labels such as zone, rack and host are scored with the formula of TiKV's
 * PD. In addition, stores on the same host are always recognized as such, whether or not `host` is a location label.
 */
import { PROCESS_LABEL } from '@tessera/base';
import type { StoreView } from '../cluster/store-view.ts';
import { labelOf, locationOf } from './rule.ts';

/** One level of labels outweighs all levels below it. */
const LEVEL_BASE = 100;
/** A power of two, so that sums are exact and equal placements compare as equal. */
const HOST_SCORE = 1 / 256;
const HOST_LABEL = 'host';
const ZONE_LABEL = 'zone';
/** Stores at a loopback address belong to a test cluster, in which each store stands for a host. */
const LOCAL_ADDRESS = /^(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])$/;

/** Returns the index of the first label in which two stores differ, or -1. A missing label is no difference. */
function differsAt(a: StoreView, b: StoreView, labels: readonly string[]): number {
  return labels.findIndex((key) => {
    const x = locationOf(a, key);
    const y = locationOf(b, key);
    return x !== '' && y !== '' && x !== y;
  });
}

const HOSTS = new WeakMap<StoreView, string>();

/** The store's `host` label, or else the host name in its address, or else its process. Empty if all are unknown. */
export function hostOf(store: StoreView): string {
  let host = HOSTS.get(store);
  if (host === undefined) {
    const name = store.address.replace(/:\d+$/, '').toLowerCase();
    host = locationOf(store, HOST_LABEL) || (LOCAL_ADDRESS.test(name) ? labelOf(store, PROCESS_LABEL) : name);
    HOSTS.set(store, host);
  }
  return host;
}

/** Whether two stores differ in one of `labels`. A store without the label `host` is on the host in its address. */
export function areIsolated(a: StoreView, b: StoreView, labels: readonly string[]): boolean {
  if (differsAt(a, b, labels) >= 0) return true;
  return labels.includes(HOST_LABEL) && hostOf(a) !== '' && hostOf(b) !== '' && hostOf(a) !== hostOf(b);
}

/** Host names may repeat in different zones, and in different values of the `labels` that come before `host`. */
export function onSameHost(a: StoreView, b: StoreView, labels: readonly string[]): boolean {
  if (hostOf(a) === '' || hostOf(a) !== hostOf(b)) return false;
  const level = labels.indexOf(HOST_LABEL);
  return differsAt(a, b, [ZONE_LABEL, ...(level < 0 ? labels : labels.slice(0, level))]) < 0;
}

/**
 * Scores how far a store is from other stores. A higher score is better. The host is an implicit last level, which
 * scores below 1 in total, so it only decides between stores that the labels do not distinguish.
 */
export function distance(store: StoreView, others: readonly StoreView[], labels: readonly string[]): number {
  let score = 0;
  for (const other of others) {
    if (store.id === other.id) continue;
    const level = differsAt(store, other, labels);
    if (level >= 0) score += LEVEL_BASE ** (labels.length - level - 1);
    if (!onSameHost(store, other, labels)) score += HOST_SCORE;
  }
  return score;
}

/** An upper bound of {@link distance} for up to 127 other stores. */
export function distanceLimit(labels: readonly string[]): number {
  return 2 * LEVEL_BASE ** labels.length;
}

/** The sum of the distances of all pairs. */
export function spread(stores: readonly StoreView[], labels: readonly string[]): number {
  return stores.reduce((score, store, i) => score + distance(store, stores.slice(i + 1), labels), 0);
}

/**
 * Bounds the {@link distance} that any of a set of stores has from some of them. A replica that reaches the bound
 * cannot be placed better, which saves a search of all stores for almost every region.
 */
export class DistanceBound {
  readonly #stores: ReadonlySet<StoreView>;
  /** Numbers for each store's host and for its value of the label below, by store ID. */
  readonly #places = new Map<number, { readonly host: number; readonly domain: number }>();
  /** The first label in which any stores differ, and its values. */
  readonly #label: string | undefined;
  readonly #values: readonly string[] = [];
  /** The highest score of two stores that differ in that label, and of two that do not. */
  readonly #apart: number = 0;
  readonly #together: number = 0;

  constructor(stores: readonly StoreView[], labels: readonly string[]) {
    this.#stores = new Set(stores);
    const scoreOf = (level: number): number => (level < 0 ? 0 : LEVEL_BASE ** (labels.length - level - 1));
    const top = labels.findIndex((key) => valuesOf(stores, key).length > 1);
    const label = labels[top];
    this.#label = label;
    const numbers = new Map<string, number>();
    const numberOf = (name: string): number => numbers.get(name) ?? numbers.set(name, numbers.size).size - 1;
    for (const store of stores) {
      const domain = label === undefined ? hostOf(store) : locationOf(store, label);
      if (domain !== '') this.#places.set(store.id, { host: numberOf(hostOf(store)), domain: numberOf(domain) });
    }
    if (label === undefined) return;
    this.#values = valuesOf(stores, label);
    const domains = Map.groupBy(stores, (store) => locationOf(store, label));
    // A store without the label is in no domain, so a lower level decides between it and any other store.
    const sets = domains.has('') ? [stores] : [...domains.values()];
    this.#apart = scoreOf(top);
    this.#together = scoreOf(
      labels.findIndex((key, level) => level > top && sets.some((set) => valuesOf(set, key).length > 1)),
    );
  }

  /** HOT: a quick test that each of the peers reaches the bound, because they share neither a host nor that label. */
  areApart(peers: readonly { readonly storeId: number }[]): boolean {
    for (let i = 0; i < peers.length; i++) {
      const place = this.#places.get(peers[i]?.storeId ?? 0);
      if (place === undefined) return false;
      for (let j = 0; j < i; j++) {
        const other = this.#places.get(peers[j]?.storeId ?? 0);
        if (other?.host === place.host || other?.domain === place.domain) return false;
      }
    }
    return true;
  }

  /** No store of the set has a greater distance from `others`. */
  from(others: readonly StoreView[]): number {
    if (!others.every((other) => this.#stores.has(other))) return Number.POSITIVE_INFINITY;
    const label = this.#label;
    let near = 0;
    if (label !== undefined && this.#values.length <= others.length) {
      near = Math.min(...this.#values.map((value) => others.filter((one) => locationOf(one, label) === value).length));
    }
    return (others.length - near) * this.#apart + near * this.#together + others.length * HOST_SCORE;
  }
}

function valuesOf(stores: readonly StoreView[], key: string): string[] {
  return [...new Set(stores.map((store) => locationOf(store, key)))].filter((value) => value !== '');
}

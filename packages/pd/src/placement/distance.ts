/**
 * How far stores are from each other. Location labels such as zone, rack and host are scored with the formula of TiKV's
 * PD. In addition, stores on the same host are always recognized as such, whether or not `host` is a location label.
 */
import { PROCESS_LABEL } from '@tessera/base';
import type { StoreView } from '../cluster/store-view.ts';
import { labelOf } from './rule.ts';

/** One level of labels outweighs all levels below it. */
const LEVEL_BASE = 100;
/** A power of two, so that sums are exact and equal placements compare as equal. */
const HOST_SCORE = 1 / 256;
const HOST_LABEL = 'host';
const ZONE_LABEL = 'zone';
/** Stores at a loopback address belong to a test cluster, in which each store stands for a host. */
const LOCAL_ADDRESS = /^(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])$/;

/** Returns the index of the first label in which two stores differ, or -1. A missing label is no difference. */
export function differsAt(a: StoreView, b: StoreView, labels: readonly string[]): number {
  return labels.findIndex((key) => {
    const x = labelOf(a, key);
    const y = labelOf(b, key);
    return x !== '' && y !== '' && x !== y;
  });
}

const HOSTS = new WeakMap<StoreView, string>();

/** The store's `host` label, or else the host name in its address, or else its process. Empty if all are unknown. */
export function hostOf(store: StoreView): string {
  let host = HOSTS.get(store);
  if (host === undefined) {
    const name = store.address.replace(/:\d+$/, '');
    host = labelOf(store, HOST_LABEL) || (LOCAL_ADDRESS.test(name) ? labelOf(store, PROCESS_LABEL) : name);
    HOSTS.set(store, host);
  }
  return host;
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

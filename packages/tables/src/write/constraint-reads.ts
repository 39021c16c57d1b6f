/**
 * The lookups of references and exclusions. They take no locks. Instead, the commit validates them as it does the reads of
 * a serializable transaction (`read-validator.ts` in `client-core`), whatever the isolation level:
 *
 *   the write                   depends on                          conflicts with
 *   a row that references P     whether P exists                    the deletion of P, but not its updates
 *   the deletion of P           the entries of P's children         a new child
 *   a row with a range          whether another row overlaps it     an overlapping row, but not a neighbor
 */

import { equalBytes, fromLatin1, latin1, prefixEnd, startsWith } from '@tessera/base';
import type { CallOptions, KvPair, ReadView, RepeatableQuery, Snapshot, Transaction } from '@tessera/client-core';
import type { ParentPrefixes } from '../catalog/linked-tables.ts';
import {
  type ExclusionConstraint,
  type KeyedConstraint,
  occupiesRange,
  overlaps,
  type ReferenceConstraint,
} from '../definition/constraints.ts';
import type { Layout, Values } from '../definition/layout.ts';
import type { Staged } from './pending-state.ts';

/** The number of lookups of one write that are in flight together. */
export const LOOKUPS_MAX = 32; // DRAWN: 1
const PARENT_BATCH_KEYS = 256; // DRAWN: 1, 3
/** The row itself and its predecessor usually decide an overlap. Each further page is twice as long. */
const FIRST_PAGE_ENTRIES = 2;
const PAGE_ENTRIES_MAX = 256; // DRAWN: 2
/** An estimate of the memory of a lookup that is kept for the commit. */
const LOOKUP_BYTES = 512;

/** A snapshot, with the writes of a transaction and those that one of its calls has staged on top. */
export interface Overlay extends Pick<ReadView, 'snapshot' | 'writes' | 'options'> {
  readonly staged?: Staged | undefined;
}

/** Returns the uncommitted write of a key, if there is one. */
export function pendingIn({ staged, writes }: Overlay, key: Uint8Array): { value: Uint8Array | undefined } | undefined {
  const name = latin1(key);
  return staged?.has(name) === true ? { value: staged.get(name) } : writes?.get(key);
}

/** The key of the row that `row` references, or undefined if one of the values is null. */
export function parentKeyOf(
  layout: Layout,
  { columns }: ReferenceConstraint,
  prefix: Uint8Array,
  row: Values,
): Uint8Array | undefined {
  const values = layout.valuesAt(columns, row);
  return values.includes(null) ? undefined : layout.foreignKey(prefix, columns, values);
}

export async function existIn(
  snapshot: Snapshot,
  keys: readonly Uint8Array[],
  options: CallOptions,
): Promise<boolean[]> {
  const found: boolean[] = [];
  for (let i = 0; i < keys.length; i += PARENT_BATCH_KEYS) {
    const values = await snapshot.batchGet(keys.slice(i, i + PARENT_BATCH_KEYS), options);
    for (const value of values) found.push(value !== undefined);
  }
  return found;
}

/** All parents that a transaction has looked up. A key that two queries have read would be compared by its whole value. */
class ParentLookups implements RepeatableQuery {
  /** Whether each latin1 key exists in the snapshot. */
  readonly found = new Map<string, boolean>();

  async isUnchangedIn(snapshot: Snapshot, options: CallOptions): Promise<boolean> {
    const again = await existIn(snapshot, Array.from(this.found.keys(), fromLatin1), options);
    return this.found.values().every((exists, i) => exists === again[i]);
  }
}

const PARENT_LOOKUPS = new WeakMap<Transaction, ParentLookups>();

/** A row that has begun to reference a parent. */
export interface NewReference {
  readonly reference: ReferenceConstraint;
  readonly row: Values;
}

/** Returns the first reference whose parent does not exist. */
export async function findOrphan(
  txn: Transaction,
  layout: Layout,
  prefixes: ParentPrefixes,
  added: readonly NewReference[],
  staged: Staged | undefined,
  options: CallOptions,
): Promise<NewReference | undefined> {
  const lookups = PARENT_LOOKUPS.getOrInsertComputed(txn, () => new ParentLookups());
  const view: Overlay = { ...txn.validatedView(lookups), staged };
  const keys = added.map(({ reference, row }) =>
    parentKeyOf(layout, reference, prefixes.get(reference.parent) as Uint8Array, row),
  );
  const unknown = new Set<string>();
  // The transaction's own write of a parent conflicts with its deletion.
  for (const key of keys) if (key && !pendingIn(view, key) && !lookups.found.has(latin1(key))) unknown.add(latin1(key));
  const found = await existIn(view.snapshot, Array.from(unknown, fromLatin1), { ...view.options, ...options });
  for (const [i, name] of [...unknown].entries()) lookups.found.set(name, found[i] as boolean);
  return added.find((_, i) => {
    const key = keys[i];
    if (key === undefined) return false;
    const pending = pendingIn(view, key);
    return pending === undefined ? lookups.found.get(latin1(key)) !== true : pending.value === undefined;
  });
}

/** The handle of the row that a key of the constraint's index, or of the table's rows, stands for. */
export function handleIn(layout: Layout, { index }: KeyedConstraint, pair: KvPair): Uint8Array {
  return index === undefined ? pair.key.slice(layout.rowPrefix.length) : index.handleOf(pair);
}

/**
 * Returns a row that overlaps `row`. The other rows do not overlap each other, so it suffices to test the last one that starts
 * before `row` ends. It is the last one either of the snapshot or of the transaction's writes. Staged rows are the caller's
 * concern, unless they are also one of those.
 */
export async function findOverlap(
  view: Overlay,
  layout: Layout,
  exclusion: ExclusionConstraint,
  row: Values,
): Promise<Values | undefined> {
  const { index, group: columns, start: from, end: to } = exclusion;
  const { snapshot, writes, options } = view;
  const [group, until = null, handle] = [layout.valuesAt(columns, row), row[to.place], layout.handleOf(row)];
  const start = layout.keyPrefix(index, group);
  const range = { start, end: until === null ? prefixEnd(start) : layout.keyPrefix(index, [...group, until]) };
  /** Returns the first row that occupies a range, and still starts where its entry says. */
  const firstOf = async (pairs: readonly KvPair[]): Promise<Values | undefined> => {
    const others = pairs.flatMap((pair) => {
      const other = handleIn(layout, exclusion, pair);
      return equalBytes(other, handle) ? [] : [{ pair, key: layout.rowKey(other) }];
    });
    const unread = index === undefined ? [] : others.filter(({ key }) => pendingIn(view, key) === undefined);
    const keys = unread.map(({ key }) => key);
    const stored = keys.length === 0 ? [] : await snapshot.batchGet(keys, options);
    let next = 0;
    for (const { pair, key } of others) {
      const { value } = pendingIn(view, key) ?? (index === undefined ? pair : { value: stored[next++] });
      const other = value && layout.readRow(key, value);
      if (other === undefined || !occupiesRange(exclusion, other)) continue;
      if (startsWith(pair.key, layout.keyPrefix(index, layout.valuesAt([...columns, from], other)))) return other;
    }
    return undefined;
  };
  for (const { key, value } of writes?.within(range, true) ?? []) {
    const other = value && (await firstOf([{ key, value }]));
    if (other === undefined) continue;
    if (overlaps(exclusion, row, other)) return other;
    break;
  }
  for (let [end, limit] = [range.end, FIRST_PAGE_ENTRIES]; ; limit = Math.min(2 * limit, PAGE_ENTRIES_MAX)) {
    const pairs = await Array.fromAsync(snapshot.scan({ ...options, start, end, reverse: true, limit }));
    const other = await firstOf(pairs);
    if (other !== undefined) return overlaps(exclusion, row, other) ? other : undefined;
    if (pairs.length < limit) return undefined;
    end = (pairs.at(-1) as KvPair).key;
  }
}

/** All searches for overlaps that a transaction has made, each with the writes that it saw. */
export class OverlapLookups implements RepeatableQuery {
  static readonly #ALL = new WeakMap<Transaction, OverlapLookups>();
  readonly #searches: ((snapshot: Snapshot, options: CallOptions) => Promise<boolean>)[] = [];

  static of(txn: Transaction): OverlapLookups {
    return OverlapLookups.#ALL.getOrInsertComputed(txn, () => new OverlapLookups());
  }

  add(view: Overlay & ReadView, layout: Layout, exclusion: ExclusionConstraint, row: Values, isFree: boolean): void {
    view.reads?.reserve(LOOKUP_BYTES);
    this.#searches.push(async (snapshot, options) => {
      const other = await findOverlap({ ...view, snapshot, options }, layout, exclusion, row);
      return (other === undefined) === isFree;
    });
  }

  async isUnchangedIn(snapshot: Snapshot, options: CallOptions): Promise<boolean> {
    for (let i = 0; i < this.#searches.length; i += LOOKUPS_MAX) {
      const searches = this.#searches.slice(i, i + LOOKUPS_MAX);
      if ((await Promise.all(searches.map((search) => search(snapshot, options)))).includes(false)) return false;
    }
    return true;
  }
}

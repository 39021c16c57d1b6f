/** Extracts, modifies, merges and searches parts of JSON documents. */

import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { Json, JsonType } from '@tessera/datum/json';
import { JSON_NULL, JsonArrayBuilder, JsonObjectBuilder, jsonOfArray } from '@tessera/datum/json-build';
import { compareJson } from '@tessera/datum/json-order';
import { nested, type Recursion, recurse } from '@tessera/datum/json-recursion';
import type { Span } from '@tessera/datum/span';
import type { ArrayPosition, JsonPath, PathLeg } from './json-path.ts';

/** The result is negative if the position is before the first element. */
function indexOf({ index, fromEnd }: ArrayPosition, count: number): number {
  return fromEnd ? count - 1 - index : index;
}

/** Returns whether a leg selects the first element. Such a leg treats a non-array value as an array of one element. */
function isFirst(leg: PathLeg): boolean {
  if (leg.kind === 'item') return !leg.place.fromEnd && leg.place.index === 0;
  if (leg.kind !== 'range' || leg.from.fromEnd || leg.from.index !== 0) return false;
  return !leg.to.fromEnd || leg.to.index === 0;
}

const [NONE, SELF] = [-1, -2];

/** Returns the index of the first child that a leg selects, or {@link SELF} if it selects the value itself. */
function firstSelected(json: Json, leg: PathLeg): number {
  if (json.type === JsonType.object && leg.kind === 'key') return json.find(leg.bytes);
  if (json.type !== JsonType.array) return leg.kind === 'keys' && json.isContainer ? 0 : isFirst(leg) ? SELF : NONE;
  if (leg.kind !== 'item' && leg.kind !== 'range') return leg.kind === 'items' ? 0 : NONE;
  const index = indexOf(leg.kind === 'item' ? leg.place : leg.from, json.count);
  return index >= 0 && index < json.count ? index : NONE;
}

/** Returns the index after the last child that a leg selects. */
function selectedEnd({ count }: Json, leg: PathLeg, first: number): number {
  if (leg.kind === 'range') return Math.min(count, indexOf(leg.to, count) + 1);
  return leg.kind === 'key' || leg.kind === 'item' ? first + 1 : count;
}

interface Search {
  readonly legs: readonly PathLeg[];
  readonly budget: Budget;
  /** The pairs of a value and a leg that were visited. Only a path with `**` can reach a pair twice. */
  readonly visited: Set<number> | undefined;
  readonly found: JsonArrayBuilder;
}

/** Reports each value that the legs from index `start` on select in `json`, once and in document order. */
function* search(json: Json, start: number, state: Search): Recursion<void> {
  const { legs, budget, visited } = state;
  for (let at = start; ; at++) {
    const leg = legs[at];
    if (visited !== undefined && (leg === undefined || leg.kind === 'below')) {
      const pair = json.start * (legs.length + 1) + at;
      if (visited.has(pair)) return;
      budget.allocate(OBJECT_BYTES);
      visited.add(pair);
    }
    if (leg === undefined) return yield* state.found.add(json);
    if (budget.spend(ITEM_UNITS + (leg.kind === 'key' ? leg.key.length : 0))) yield;
    if (leg.kind === 'below') {
      yield* nested(search(json, at + 1, state));
      const count = json.isContainer ? json.count : 0;
      for (let i = 0; i < count; i++) yield* nested(search(json.child(i), at, state));
      return;
    }
    const first = firstSelected(json, leg);
    if (first === SELF) continue;
    const end = first === NONE ? NONE : selectedEnd(json, leg, first);
    for (let i = first; i < end; i++) yield* nested(search(json.child(i), at + 1, state));
    return;
  }
}

/**
 * Returns what the paths select, wrapped in an array if they could select several values, or null if there is none. A
 * single value is loaded into `out`, which may be `json`.
 */
export function extractJson(
  json: Json,
  paths: readonly JsonPath[],
  budget: Budget,
  out: Json,
): Json | null | Work<Json | null> {
  const path = paths[0] as JsonPath;
  if (paths.length > 1 || path.hasAsterisk || path.hasRange) return extractAll(json, paths, budget);
  let found = json;
  for (let i = 0; i < path.legs.length; i++) {
    const index = firstSelected(found, path.legs[i] as PathLeg);
    if (index === NONE) return null;
    if (index !== SELF) found = found.child(index, out);
  }
  return found;
}

function* extractAll(json: Json, paths: readonly JsonPath[], budget: Budget): Work<Json | null> {
  const array = new JsonArrayBuilder(budget);
  for (const { legs } of paths) {
    const visited = legs.some(({ kind }) => kind === 'below') ? new Set<number>() : undefined;
    yield* recurse(search(json, 0, { legs, budget, visited, found: array }), budget);
    budget.allocate(-OBJECT_BYTES * (visited?.size ?? 0));
  }
  return array.count === 0 ? null : array.finish();
}

/** `insert` only adds a missing value, `replace` only changes an existing one, and `set` does both. */
export type Change = 'set' | 'insert' | 'replace';

/** Returns a copy of an object in which a member is set, or removed if `value` is undefined. */
function* withMember(object: Json, key: string, value: Json | undefined, budget: Budget): Work<Json> {
  const members = yield* JsonObjectBuilder.of(object, budget);
  if (value === undefined) members.delete(key);
  else yield* members.set(key, value);
  return yield* members.finish();
}

/** Returns a copy of an array in which an element is replaced, appended, or removed if `value` is undefined. */
function* withItem(array: Json, index: number, value: Json | undefined, budget: Budget): Work<Json> {
  const items = new JsonArrayBuilder(budget);
  yield* items.addItems(array, 0, Math.min(index, array.count));
  if (value !== undefined) yield* items.add(value);
  yield* items.addItems(array, index + 1);
  return items.finish();
}

function memberNamed(object: Json, key: Span): Json | undefined {
  const index = object.find(key);
  return index < 0 ? undefined : object.child(index);
}

export function changeJson(
  document: Json,
  { legs, hasAsterisk, hasRange }: JsonPath,
  value: Json,
  change: Change,
  budget: Budget,
): Work<Json> {
  if (hasAsterisk || hasRange) throw new QueryError('Invalid path expression');
  return recurse(changed(document, 0, { legs, value, change, budget }), budget);
}

interface Edit {
  readonly legs: readonly PathLeg[];
  readonly value: Json;
  readonly change: Change;
  readonly budget: Budget;
}

function* changed(json: Json, at: number, edit: Edit): Recursion<Json> {
  const { legs, value, change, budget } = edit;
  const leg = legs[at];
  if (leg === undefined) return change === 'insert' ? json : value;
  const mayAdd = at === legs.length - 1 && change !== 'replace';
  if (leg.kind === 'key') {
    if (json.type !== JsonType.object) return json;
    const old = memberNamed(json, leg.bytes);
    if (old === undefined && !mayAdd) return json;
    return yield* withMember(
      json,
      leg.key,
      old === undefined ? value : yield* nested(changed(old, at + 1, edit)),
      budget,
    );
  }
  if (leg.kind !== 'item') return json;
  if (json.type !== JsonType.array) {
    if (isFirst(leg)) return yield* nested(changed(json, at + 1, edit));
    // Adding an element after a value that is not an array creates an array of both.
    return mayAdd && !leg.place.fromEnd ? yield* jsonOfArray([json, value], budget) : json;
  }
  const index = indexOf(leg.place, json.count);
  if (index < 0 || (index >= json.count && !mayAdd)) return json;
  return yield* withItem(
    json,
    index,
    index < json.count ? yield* nested(changed(json.child(index), at + 1, edit)) : value,
    budget,
  );
}

function* without(json: Json, legs: readonly PathLeg[], at: number, budget: Budget): Recursion<Json> {
  const leg = legs[at];
  const isLast = at === legs.length - 1;
  if (leg?.kind === 'key' && json.type === JsonType.object) {
    const old = memberNamed(json, leg.bytes);
    if (old === undefined) return json;
    return yield* withMember(
      json,
      leg.key,
      isLast ? undefined : yield* nested(without(old, legs, at + 1, budget)),
      budget,
    );
  }
  if (leg?.kind !== 'item' || json.type !== JsonType.array) return json;
  const index = indexOf(leg.place, json.count);
  if (index < 0 || index >= json.count) return json;
  return yield* withItem(
    json,
    index,
    isLast ? undefined : yield* nested(without(json.child(index), legs, at + 1, budget)),
    budget,
  );
}

export function* removeFromJson(json: Json, paths: readonly JsonPath[], budget: Budget): Work<Json> {
  if (paths.some(({ legs, hasAsterisk, hasRange }) => legs.length === 0 || hasAsterisk || hasRange)) {
    throw new QueryError('Invalid path expression');
  }
  let left = json;
  for (const { legs } of paths) left = yield* recurse(without(left, legs, 0, budget), budget);
  return left;
}

/** JSON_MERGE: merges adjacent objects, and then concatenates the remaining values into one array. */
export function mergeJson(values: readonly Json[], budget: Budget): Work<Json> {
  return recurse(merged(values, budget), budget);
}

function* merged(values: readonly Json[], budget: Budget): Recursion<Json> {
  const array = new JsonArrayBuilder(budget);
  for (let start = 0; start < values.length; ) {
    let part = values[start] as Json;
    let end = start + 1;
    if (part.type === JsonType.object && values[end]?.type === JsonType.object) {
      const members = yield* JsonObjectBuilder.of(part, budget);
      for (let next = values[end]; next?.type === JsonType.object; next = values[++end]) {
        for (let i = 0; i < next.count; i++) {
          const key = next.key(i);
          const old = members.get(key);
          yield* members.set(
            key,
            old === undefined ? next.child(i) : yield* nested(merged([old, next.child(i)], budget)),
          );
        }
      }
      part = yield* members.finish();
    }
    if (start === 0 && end === values.length) return part;
    yield* part.type === JsonType.array ? array.addItems(part) : array.add(part);
    start = end;
  }
  return array.finish();
}

/** JSON_MERGE_PATCH (RFC 7396): members of the patch replace those of the target, and a null removes them. */
export function patchJson(target: Json, patch: Json, budget: Budget): Work<Json> {
  return recurse(patched(target, patch, budget), budget);
}

function* patched(target: Json, patch: Json, budget: Budget): Recursion<Json> {
  if (patch.type !== JsonType.object) return patch;
  const members = yield* JsonObjectBuilder.of(target, budget);
  for (let i = 0; i < patch.count; i++) {
    const key = patch.key(i);
    const value = patch.child(i);
    if (budget.spend(ITEM_UNITS + key.length)) yield;
    if (value.isNull) members.delete(key);
    else yield* members.set(key, yield* nested(patched(members.get(key) ?? JSON_NULL, value, budget)));
  }
  return yield* members.finish();
}

/** An array of up to this many elements is searched for a scalar in one step. */
const SHORT_ARRAY_MAX = 64;
const ITEM = new Json();

/** JSON_CONTAINS. For two arrays the cost is the product of their lengths. */
export function containsJson(json: Json, target: Json, budget: Budget): boolean | Work<boolean> {
  return containsAtOnce(json, target, budget) ?? recurse(contains(json, target, budget), budget);
}

/** Decides the cases that need no recursion, and otherwise returns undefined. */
function containsAtOnce(json: Json, target: Json, budget: Budget): boolean | undefined {
  if (json.type === JsonType.object) return target.type === JsonType.object ? undefined : false;
  if (json.type !== JsonType.array) {
    budget.spend(ITEM_UNITS + Math.min(json.length, target.length));
    return compareJson(json, target) === 0;
  }
  const { count } = json;
  if (target.type === JsonType.array || count > SHORT_ARRAY_MAX) return undefined;
  for (let i = 0; i < count; i++) {
    const item = json.child(i, ITEM);
    if (item.isContainer) return undefined;
    budget.spend(ITEM_UNITS + Math.min(item.length, target.length));
    if (compareJson(item, target) === 0) return true;
  }
  return false;
}

function* contains(json: Json, target: Json, budget: Budget): Recursion<boolean> {
  // Either the document must contain every child of the target, or any element must contain the whole target.
  const needsAll = json.type === target.type;
  for (let i = 0; i < (needsAll ? target : json).count; i++) {
    const wanted = needsAll ? target.child(i) : target;
    let part = needsAll ? json : json.child(i);
    if (json.type === JsonType.object) {
      const key = target.keySpan(i);
      budget.spend(key.length);
      const member = memberNamed(json, key);
      if (member === undefined) return false;
      part = member;
    }
    if ((containsAtOnce(part, wanted, budget) ?? (yield* nested(contains(part, wanted, budget)))) !== needsAll)
      return !needsAll;
    if (budget.spend(1)) yield;
  }
  return needsAll;
}

export function depthOfJson(json: Json, budget: Budget): Work<number> {
  return recurse(depthOf(json, budget), budget);
}

function* depthOf(json: Json, budget: Budget): Recursion<number> {
  let deepest = 0;
  for (let i = 0; json.isContainer && i < json.count; i++) {
    const child = json.child(i);
    deepest = Math.max(deepest, child.isContainer ? yield* nested(depthOf(child, budget)) : 1);
    if (budget.spend(ITEM_UNITS)) yield;
  }
  return 1 + deepest;
}

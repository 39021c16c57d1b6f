/** Extracts, modifies, merges and searches parts of JSON documents. */

import { utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { type Json, JsonType } from '@tessera/datum/json';
import { JSON_NULL, JsonArrayBuilder, JsonObjectBuilder, jsonOfArray } from '@tessera/datum/json-build';
import { compareJson } from '@tessera/datum/json-order';
import { nested, type Recursion, recurse } from '@tessera/datum/json-recursion';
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

/** Returns the indexes `[from, to)` of the children that a leg selects, or 'self' if it selects the value itself. */
function selected(json: Json, leg: PathLeg): readonly [from: number, to: number] | 'self' {
  if (json.type === JsonType.object) {
    if (leg.kind === 'keys') return [0, json.count];
    const index = leg.kind === 'key' ? json.find(utf8(leg.key)) : -1;
    if (index >= 0) return [index, index + 1];
  }
  if (json.type !== JsonType.array) return isFirst(leg) ? 'self' : [0, 0];
  const { count } = json;
  if (leg.kind === 'items') return [0, count];
  if (leg.kind !== 'item' && leg.kind !== 'range') return [0, 0];
  const from = indexOf(leg.kind === 'item' ? leg.place : leg.from, count);
  const to = indexOf(leg.kind === 'item' ? leg.place : leg.to, count);
  return from < 0 || to < 0 ? [0, 0] : [from, Math.min(count, to + 1)];
}

interface Search {
  readonly legs: readonly PathLeg[];
  readonly budget: Budget;
  /** The pairs of a value and a leg that were visited. Only a path with `**` can reach a pair twice. */
  readonly visited: Set<number> | undefined;
  readonly found: (value: Json) => Work<void>;
}

/** Reports each value that the legs from index `start` on select in `json`, once and in document order. */
function* search(json: Json, start: number, state: Search): Recursion<void> {
  const { legs, budget, visited } = state;
  for (let at = start; ; at++) {
    const leg = legs[at];
    if (visited !== undefined && (leg === undefined || leg.kind === 'below')) {
      const pair = json.value.byteOffset * (legs.length + 1) + at;
      if (visited.has(pair)) return;
      budget.allocate(OBJECT_BYTES);
      visited.add(pair);
    }
    if (leg === undefined) return yield* state.found(json);
    if (budget.spend(ITEM_UNITS + (leg.kind === 'key' ? leg.key.length : 0))) yield;
    if (leg.kind === 'below') {
      yield* nested(search(json, at + 1, state));
      const count = json.isContainer ? json.count : 0;
      for (let i = 0; i < count; i++) yield* nested(search(json.child(i), at, state));
      return;
    }
    const children = selected(json, leg);
    if (children === 'self') continue;
    for (let i = children[0]; i < children[1]; i++) yield* nested(search(json.child(i), at + 1, state));
    return;
  }
}

/** Returns what the paths select, wrapped in an array if they could select several values. */
export function* extractJson(json: Json, paths: readonly JsonPath[], budget: Budget): Work<Json | undefined> {
  const mayBeMany = paths.length > 1 || paths.some(({ hasAsterisk, hasRange }) => hasAsterisk || hasRange);
  const array = mayBeMany ? new JsonArrayBuilder(budget) : undefined;
  let last: Json | undefined;
  function* found(value: Json): Work<void> {
    last = value;
    if (array !== undefined) yield* array.add(value);
  }
  for (const { legs } of paths) {
    const visited = legs.some(({ kind }) => kind === 'below') ? new Set<number>() : undefined;
    yield* recurse(search(json, 0, { legs, budget, visited, found }), budget);
    budget.allocate(-OBJECT_BYTES * (visited?.size ?? 0));
  }
  return last === undefined ? undefined : (array?.finish() ?? last);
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

function memberNamed(object: Json, key: string): Json | undefined {
  const index = object.find(utf8(key));
  return index < 0 ? undefined : object.member(index);
}

export function changeJson(
  document: Json,
  { legs, hasAsterisk, hasRange }: JsonPath,
  value: Json,
  change: Change,
  budget: Budget,
): Work<Json> {
  if (hasAsterisk || hasRange) throw new QueryError('Invalid path expression');
  function* changed(json: Json, at: number): Recursion<Json> {
    const leg = legs[at];
    if (leg === undefined) return change === 'insert' ? json : value;
    const mayAdd = at === legs.length - 1 && change !== 'replace';
    if (leg.kind === 'key') {
      if (json.type !== JsonType.object) return json;
      const old = memberNamed(json, leg.key);
      if (old === undefined && !mayAdd) return json;
      return yield* withMember(json, leg.key, old === undefined ? value : yield* nested(changed(old, at + 1)), budget);
    }
    if (leg.kind !== 'item') return json;
    if (json.type !== JsonType.array) {
      if (isFirst(leg)) return yield* nested(changed(json, at + 1));
      // Adding an element after a value that is not an array creates an array of both.
      return mayAdd && !leg.place.fromEnd ? yield* jsonOfArray([json, value], budget) : json;
    }
    const index = indexOf(leg.place, json.count);
    if (index < 0 || (index >= json.count && !mayAdd)) return json;
    return yield* withItem(
      json,
      index,
      index < json.count ? yield* nested(changed(json.item(index), at + 1)) : value,
      budget,
    );
  }
  return recurse(changed(document, 0), budget);
}

function* without(json: Json, legs: readonly PathLeg[], at: number, budget: Budget): Recursion<Json> {
  const leg = legs[at];
  const isLast = at === legs.length - 1;
  if (leg?.kind === 'key' && json.type === JsonType.object) {
    const old = memberNamed(json, leg.key);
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
    isLast ? undefined : yield* nested(without(json.item(index), legs, at + 1, budget)),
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
            old === undefined ? next.member(i) : yield* nested(merged([old, next.member(i)], budget)),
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
    const value = patch.member(i);
    if (budget.spend(ITEM_UNITS + key.length)) yield;
    if (value.isNull) members.delete(key);
    else yield* members.set(key, yield* nested(patched(members.get(key) ?? JSON_NULL, value, budget)));
  }
  return yield* members.finish();
}

/** JSON_CONTAINS. For two arrays the cost is the product of their lengths. */
export function containsJson(json: Json, target: Json, budget: Budget): Work<boolean> {
  return recurse(contains(json, target, budget), budget);
}

function* contains(json: Json, target: Json, budget: Budget): Recursion<boolean> {
  if (json.type === JsonType.object) {
    if (target.type !== JsonType.object) return false;
    for (let i = 0; i < target.count; i++) {
      const key = target.keyBytes(i);
      budget.spend(key.length);
      const index = json.find(key);
      if (index < 0 || !(yield* nested(contains(json.member(index), target.member(i), budget)))) return false;
    }
    return true;
  }
  if (json.type !== JsonType.array) {
    budget.spend(Math.min(json.value.length, target.value.length));
    return compareJson(json, target) === 0;
  }
  if (target.type === JsonType.array) {
    for (let i = 0; i < target.count; i++) if (!(yield* nested(contains(json, target.item(i), budget)))) return false;
    return true;
  }
  for (let i = 0; i < json.count; i++) if (yield* nested(contains(json.item(i), target, budget))) return true;
  return false;
}

export function depthOfJson(json: Json, budget: Budget): Work<number> {
  return recurse(depthOf(json), budget);
}

function* depthOf(json: Json): Recursion<number> {
  let deepest = 0;
  const count = json.isContainer ? json.count : 0;
  for (let i = 0; i < count; i++) deepest = Math.max(deepest, yield* nested(depthOf(json.child(i))));
  return 1 + deepest;
}

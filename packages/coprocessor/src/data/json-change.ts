/** Extracts, modifies, merges and searches parts of JSON documents. */

import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { Json, JsonType } from '@tessera/datum/json';
import { JSON_NULL, JsonBuilder, withChild } from '@tessera/datum/json-build';
import { compareJson } from '@tessera/datum/json-order';
import { nested, type Recursion, recurse } from '@tessera/datum/json-recursion';
import { checkLimit } from '@tessera/datum/limits';
import { Span } from '@tessera/datum/span';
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

/** The children of a container that remain to be searched with the legs from index `at` on. */
interface Frame {
  readonly json: Json;
  readonly at: number;
  next: number;
  readonly end: number;
}

/** Adds each value that the legs select in `root`, once and in document order. */
function* search(root: Json, legs: readonly PathLeg[], found: JsonBuilder, budget: Budget): Work<void> {
  // Only a path with `**` can reach a pair of a value and a leg twice.
  const visited = legs.some(({ kind }) => kind === 'below') ? new Set<number>() : undefined;
  const stack: Frame[] = [];
  for (let json = root, start = 0; ;) {
    for (let at = start; ; at++) {
      const leg = legs[at];
      if (visited !== undefined && (leg === undefined || leg.kind === 'below')) {
        const pair = json.start * (legs.length + 1) + at;
        if (visited.has(pair)) break;
        budget.allocate(OBJECT_BYTES);
        visited.add(pair);
      }
      if (leg === undefined ? found.add(json) : budget.spend(ITEM_UNITS + (leg.kind === 'key' ? leg.key.length : 0)))
        yield;
      if (leg === undefined) break;
      const isBelow = leg.kind === 'below';
      const first = !isBelow ? firstSelected(json, leg) : json.isContainer ? 0 : SELF;
      if (first >= 0) {
        checkLimit(
          'jsonDepth',
          stack.push({ json, at: isBelow ? at : at + 1, next: first, end: selectedEnd(json, leg, first) }),
        );
        budget.allocate(2 * OBJECT_BYTES);
      }
      if (first !== SELF && !isBelow) break;
    }
    let top = stack.at(-1);
    for (; top !== undefined && top.next >= top.end; top = stack.at(-1)) {
      stack.pop();
      budget.allocate(-2 * OBJECT_BYTES);
    }
    if (top === undefined) return budget.allocate(-OBJECT_BYTES * (visited?.size ?? 0));
    json = top.json.child(top.next++);
    start = top.at;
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
  const array = JsonBuilder.of(JsonType.array, budget);
  for (const { legs } of paths) yield* search(json, legs, array, budget);
  return array.count === 0 ? null : array.finish();
}

/** `insert` only adds a missing value, `replace` only changes an existing one, and `set` does both. */
export type Change = 'set' | 'insert' | 'replace';

const ITEM = new Json();
const KEY = new Span();
const EMPTY_ARRAY = new Json(JsonType.array, Uint8Array.of(0, 0, 0, 0, 8, 0, 0, 0));

function memberNamed(object: Json, key: Span): Json | undefined {
  const index = object.find(key);
  return index < 0 ? undefined : object.child(index);
}

/** A container on the way to a changed value, the place of the next value in it, and the step before. */
interface Step {
  readonly parent: Json;
  readonly place: Span | number;
  readonly outer: Step | undefined;
}

/** Returns the innermost step of a path, or undefined for the document itself, or null if nothing is to be changed. */
function stepsTo(
  document: Json,
  legs: readonly PathLeg[],
  change: Change | 'remove',
  budget: Budget,
): Step | undefined | null {
  let outer: Step | undefined;
  let json: Json | undefined = document;
  budget.spend(ITEM_UNITS * legs.length);
  for (let i = 0; i < legs.length; i++) {
    const leg = legs[i] as PathLeg;
    if (leg.kind === 'key' && json?.type === JsonType.object) {
      outer = { parent: json, place: leg.bytes, outer };
      json = memberNamed(json, leg.bytes);
    } else if (leg.kind !== 'item' || json === undefined) return null;
    else if (json.type === JsonType.array) {
      const index = indexOf(leg.place, json.count);
      if (index < 0) return null;
      outer = { parent: json, place: index, outer };
      json = index < json.count ? json.child(index) : undefined;
    } else if (change === 'remove' || leg.place.fromEnd) return null;
    else if (!isFirst(leg)) {
      // Adding an element after a value that is not an array creates an array of both.
      outer = { parent: withChild(EMPTY_ARRAY, 0, json, budget), place: 1, outer };
      json = undefined;
    }
  }
  return (json === undefined ? change === 'replace' || change === 'remove' : change === 'insert') ? null : outer;
}

/** Applies a change at each path in turn. Unless it removes, `values` has the new value for each path. */
export function* changeJson(
  document: Json,
  paths: readonly JsonPath[],
  values: (index: number) => Json | undefined,
  change: Change | 'remove',
  budget: Budget,
): Work<Json> {
  let json = document;
  for (let i = 0; i < paths.length; i++) {
    const { legs, hasAsterisk, hasRange } = paths[i] as JsonPath;
    if (hasAsterisk || hasRange) throw new QueryError('Invalid path expression');
    let step = stepsTo(json, legs, change, budget);
    let changed = step === null ? json : values(i);
    for (; step; step = step.outer) {
      if (budget.spend(0)) yield;
      changed = withChild(step.parent, step.place, changed, budget);
    }
    json = changed as Json;
    if (budget.spend(0)) yield;
  }
  return json;
}

const noValue = (): undefined => undefined;

export function removeFromJson(json: Json, paths: readonly JsonPath[], budget: Budget): Work<Json> {
  if (paths.some(({ legs, hasAsterisk, hasRange }) => legs.length === 0 || hasAsterisk || hasRange))
    throw new QueryError('Invalid path expression');
  return changeJson(json, paths, noValue, 'remove', budget);
}

/** JSON_MERGE: merges adjacent objects, and then concatenates the remaining values into one array. */
export function mergeJson(values: readonly Json[], budget: Budget): Work<Json> {
  return recurse(merged(values, budget), budget);
}

function* merged(values: readonly Json[], budget: Budget): Recursion<Json> {
  const array = JsonBuilder.of(JsonType.array, budget);
  for (let start = 0, end = 1; start < values.length; start = end++) {
    let part = values[start] as Json;
    while (part.type === JsonType.object && values[end]?.type === JsonType.object) end++;
    if (end > start + 1) part = yield* mergedObjects(values.slice(start, end), budget);
    if (start === 0 && end === values.length) return part;
    if (part.type === JsonType.array) yield* array.addItems(part);
    else if (array.add(part)) yield;
  }
  return array.finish();
}

function* mergedObjects(objects: readonly Json[], budget: Budget): Recursion<Json> {
  const members = new Map<string, readonly [Span, Json]>();
  const { scratchBytes } = budget;
  for (const object of objects) {
    for (let i = 0; i < object.count; i++) {
      const key = object.keySpan(i);
      const name = key.toLatin1();
      const old = members.get(name)?.[1];
      const value = old === undefined ? object.child(i) : yield* nested(merged([old, object.child(i)], budget));
      budget.allocate(value.length + (old === undefined ? 3 * OBJECT_BYTES + key.length : -old.length));
      members.set(name, [key, value]);
      if (budget.spend(2 * ITEM_UNITS + key.length)) yield;
    }
  }
  const all = JsonBuilder.of(JsonType.object, budget);
  for (const [key, value] of members.values()) if (all.addKey(key).add(value)) yield;
  while (all.sort()) yield;
  const json = all.finish();
  budget.scratchBytes = scratchBytes;
  return json;
}

/** JSON_MERGE_PATCH (RFC 7396) with an object: its members replace those of the target, and a null removes them. */
export function patchJson(target: Json, patch: Json, budget: Budget): Work<Json> {
  return recurse(patched(target, patch, budget), budget);
}

function* patched(target: Json, patch: Json, budget: Budget): Recursion<Json> {
  const object = JsonBuilder.of(JsonType.object, budget);
  const count = target.type === JsonType.object ? target.count : 0;
  for (let i = 0; i < count; i++) {
    const key = target.keySpan(i, KEY);
    if (patch.find(key) < 0) object.addKey(key).add(target.child(i, ITEM));
    if (budget.spend(ITEM_UNITS + key.length)) yield;
  }
  for (let i = 0; i < patch.count; i++) {
    const key = patch.keySpan(i);
    let value = patch.child(i);
    if (value.type === JsonType.object)
      value = yield* nested(patched((count > 0 && memberNamed(target, key)) || JSON_NULL, value, budget));
    if (!value.isNull) object.addKey(key).add(value);
    if (budget.spend(ITEM_UNITS + key.length)) yield;
  }
  while (object.sort()) yield;
  return object.finish();
}

/** An array of up to this many elements is searched for a scalar in one step. */
const SHORT_ARRAY_MAX = 64;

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

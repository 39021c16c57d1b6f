/** The JSON functions. */

import { fromUtf8, utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType } from '@tessera/datum/field-type';
import { type Json, JsonCursor, JsonType } from '@tessera/datum/json';
import { JSON_NULL, JsonArrayBuilder, JsonObjectBuilder, jsonOfArray, jsonOfText } from '@tessera/datum/json-build';
import { compareJson } from '@tessera/datum/json-order';
import { parseJsonText } from '@tessera/datum/json-text';
import { checkLimit, LimitError } from '@tessera/datum/limits';
import type { Value } from '@tessera/datum/value';
import { quoteBytes } from '@tessera/datum/value-writer';
import { NULL } from '../columns/vector.ts';
import {
  type Change,
  changeJson,
  containsJson,
  depthOfJson,
  extractJson,
  mergeJson,
  patchJson,
  removeFromJson,
} from '../data/json-change.ts';
import { type JsonPath, parseJsonPath } from '../data/json-path.ts';
import { isPlainText, QUOTE, unescapedText } from '../data/json-unquote.ts';
import {
  define,
  defineList,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  type Kernel,
  withKernels,
} from '../expression/function.ts';

type Given = Value | null | undefined;

/** A constant path is the same array in every row, so it is parsed only once. */
const PARSED = new WeakMap<Uint8Array, JsonPath>();

/** Parses paths. Returns undefined if any of them is NULL. */
function* pathsOf(values: readonly Given[], budget: Budget): Work<JsonPath[] | undefined> {
  const paths: JsonPath[] = [];
  for (const value of values) {
    if (value === null || value === undefined) return undefined;
    const bytes = value as Uint8Array;
    checkLimit('jsonPathBytes', bytes.length);
    budget.allocate(ITEM_UNITS * bytes.length);
    let path = PARSED.get(bytes);
    if (path === undefined) {
      path = parseJsonPath(fromUtf8(bytes));
      if (bytes.length <= CACHED_PATH_BYTES_MAX) PARSED.set(bytes, path);
    }
    paths.push(path);
    if (budget.spend(ITEM_UNITS * bytes.length)) yield;
  }
  return paths;
}

/** The memory of a cached path is not charged to the request. */
const CACHED_PATH_BYTES_MAX = 256;
const cursor = new JsonCursor();

/** Follows a constant path of keys and indexes, and returns a view of the document. */
function extractKernel({ args, constant }: FunctionCall): Kernel | undefined {
  const text = constant(1);
  if (args.length !== 2 || !(text instanceof Uint8Array) || text.length > CACHED_PATH_BYTES_MAX) return undefined;
  let path: JsonPath;
  try {
    path = parseJsonPath(fromUtf8(text));
  } catch {
    // The general path reports the error, unless all documents are NULL.
    return undefined;
  }
  if (path.hasAsterisk || path.hasRange) return undefined;
  // A step is a key, an index, or the complement of an index from the end.
  const steps = path.legs.map((leg) => {
    if (leg.kind !== 'item') return utf8((leg as { readonly key: string }).key);
    return leg.place.fromEnd ? -1 - leg.place.index : leg.place.index;
  });
  return (out, row, a, i) => {
    if (a.states[i] === NULL) return out.setNull(row);
    cursor.type = a.extras[i] as number;
    cursor.bytes = a.sources[i] as Uint8Array;
    cursor.start = a.starts[i] as number;
    cursor.end = a.ends[i] as number;
    for (const step of steps) {
      if (typeof step !== 'number') {
        if (cursor.type !== JsonType.object) return out.setNull(row);
        if (!cursor.toMember(step)) return false;
      } else if (cursor.type === JsonType.array) {
        if (!cursor.toItem(step < 0 ? cursor.count + step : step)) return false;
      } else if (step !== 0) return out.setNull(row);
      if (cursor.type === 0) return out.setNull(row);
    }
    out.extras[row] = cursor.type;
    return out.setBytes(row, cursor.bytes, cursor.start, cursor.end);
  };
}

/** Removes the quotes around a string that has no escape sequences. */
const unquoteKernel: Kernel = (out, row, a, i) => {
  const bytes = a.sources[i] as Uint8Array;
  const start = a.starts[i] as number;
  const end = a.ends[i] as number;
  const quotes = end - start >= 2 && bytes[start] === QUOTE && bytes[end - 1] === QUOTE ? 1 : 0;
  return isPlainText(bytes, start + quotes, end - quotes) && out.setBytes(row, bytes, start + quotes, end - quotes);
};

/** The arguments are a document, followed by alternating paths and values. */
function change(kind: Change): FunctionDefinition {
  return defineList({ args: ['Json'], rest: ['Bytes', 'Json'], least: 2 }, 'Json', ({ args }) => {
    if (args.length % 2 === 0) {
      throw new QueryError("Incorrect parameter count in the call to native function 'JSON_OBJECT'");
    }
    return function* ({ budget }, [document, ...rest]) {
      let json = (document ?? JSON_NULL) as Json;
      const paths = yield* pathsOf(
        rest.filter((_path, i) => i % 2 === 0),
        budget,
      );
      if (paths === undefined) return null;
      for (const [i, path] of paths.entries())
        json = yield* changeJson(json, path, (rest[2 * i + 1] ?? JSON_NULL) as Json, kind, budget);
      return json;
    };
  });
}

const BLOB_TYPES: ReadonlySet<number> = new Set([
  ColumnType.TinyBlob,
  ColumnType.MediumBlob,
  ColumnType.LongBlob,
  ColumnType.Blob,
  ColumnType.String,
  ColumnType.VarString,
  ColumnType.VarChar,
]);

const TYPE_NAMES = new Map<number, string>([
  [JsonType.object, 'OBJECT'],
  [JsonType.array, 'ARRAY'],
  [JsonType.int, 'INTEGER'],
  [JsonType.uint, 'UNSIGNED INTEGER'],
  [JsonType.double, 'DOUBLE'],
  [JsonType.string, 'STRING'],
  [JsonType.date, 'DATE'],
  [JsonType.datetime, 'DATETIME'],
  [JsonType.timestamp, 'DATETIME'],
  [JsonType.time, 'TIME'],
]);

function typeName(json: Json): string {
  if (json.type === JsonType.literal) return json.isNull ? 'NULL' : 'BOOLEAN';
  if (json.type !== JsonType.opaque) return TYPE_NAMES.get(json.type) ?? '';
  if (BLOB_TYPES.has(json.opaqueType)) return 'BLOB';
  return json.opaqueType === ColumnType.Bit ? 'BIT' : 'OPAQUE';
}

const ESCAPES: ReadonlyMap<number, string> = new Map([
  [0x22, '\\"'],
  [0x5c, '\\\\'],
  [0x07, '\\a'],
  [0x08, '\\b'],
  [0x09, '\\t'],
  [0x0a, '\\n'],
  [0x0b, '\\v'],
  [0x0c, '\\f'],
  [0x0d, '\\r'],
]);

function* unquote(text: string, budget: Budget): Work<Uint8Array> {
  if (text.length < 2 || !text.startsWith('"') || !text.endsWith('"')) return utf8(text);
  yield* parseJsonText(text, budget);
  return yield* unescapedText(text.slice(1, -1), budget);
}

const lengthOf = (json: Json): bigint => BigInt(json.isContainer ? json.count : 1);

function* keysOf(json: Json, budget: Budget): Work<Json | null> {
  if (json.type !== JsonType.object) return null;
  const array = new JsonArrayBuilder(budget);
  for (let i = 0; i < json.count; i++) yield* array.add(jsonOfText(json.key(i)));
  return array.finish();
}

const keys = defineList(
  { args: ['Json'], rest: ['Bytes'], least: 1, most: 2 },
  'Json',
  () =>
    function* ({ budget }, [json, ...rest]) {
      if (json === null || json === undefined) return null;
      const paths = yield* pathsOf(rest, budget);
      if (paths === undefined) return null;
      if (paths.some(({ hasAsterisk }) => hasAsterisk))
        throw new QueryError('Invalid path expression: expected no asterisk');
      const part = paths.length === 0 ? (json as Json) : yield* extractJson(json as Json, paths, budget);
      return part === undefined ? null : yield* keysOf(part, budget);
    },
);

function* isJson(bytes: Uint8Array, budget: Budget): Work<bigint> {
  try {
    yield* parseJsonText(fromUtf8(bytes), budget);
    return 1n;
  } catch (error) {
    if (!(error instanceof QueryError) || error instanceof LimitError) throw error;
    return 0n;
  }
}

/** JSON_VALID depends on the type of its argument, regardless of its signature. */
const valid: FunctionDefinition = {
  ...define(['Json'], 'Int', () => null),
  takesAll: true,
  bind: ({ args: [type] }) => {
    if (type?.evalType === 'Json') return () => 1n;
    return type?.evalType === 'Bytes' ? ({ budget }, text: Uint8Array) => isJson(text, budget) : () => 0n;
  },
};

const functions: FunctionTable = {
  JsonTypeSig: define(['Json'], 'Bytes', (_, json) => utf8(typeName(json))),
  JsonDepthSig: define(['Json'], 'Int', function* ({ budget }, json) {
    return BigInt(yield* depthOfJson(json, budget));
  }),
  JsonSetSig: change('set'),
  JsonInsertSig: change('insert'),
  JsonReplaceSig: change('replace'),
  JsonArraySig: defineList(
    { rest: ['Json'] },
    'Json',
    () =>
      ({ budget }, values) =>
        jsonOfArray(
          values.map((value) => (value ?? JSON_NULL) as Json),
          budget,
        ),
  ),
  JsonObjectSig: defineList({ rest: ['Bytes', 'Json'] }, 'Json', ({ args }) => {
    if (args.length % 2 === 1) {
      throw new QueryError("Incorrect parameter count in the call to native function 'JSON_OBJECT'");
    }
    return function* ({ budget }, values) {
      const members = new JsonObjectBuilder(budget);
      for (let i = 0; i < values.length; i += 2) {
        const key = values[i];
        if (key === null) throw new QueryError('Data truncation: JSON documents may not contain NULL member names.');
        yield* members.set(fromUtf8(key as Uint8Array), (values[i + 1] ?? JSON_NULL) as Json);
      }
      return yield* members.finish();
    };
  }),
  JsonMergeSig: defineList(
    { rest: ['Json'], least: 2 },
    'Json',
    () =>
      ({ budget }, values) =>
        values[0] === null
          ? null
          : mergeJson(
              values.map((value) => (value ?? JSON_NULL) as Json),
              budget,
            ),
  ),
  JsonMergePatchSig: defineList(
    { rest: ['Json'], least: 2 },
    'Json',
    () =>
      function* ({ budget }, values) {
        // A value that is not an object replaces everything before it.
        const from = Math.max(
          0,
          values.findLastIndex((value) => value === null || (value as Json).type !== JsonType.object),
        );
        const [first, ...patches] = values.slice(from);
        if (first === null) return null;
        let json = first as Json;
        for (const patch of patches) json = yield* patchJson(json, patch as Json, budget);
        return json;
      },
  ),
  JsonQuoteSig: define(['Bytes'], 'Bytes', ({ budget }, text) => quoteBytes(text, '"', ESCAPES, budget)),
  JsonUnquoteSig: define(['Bytes'], 'Bytes', ({ budget }, text) => unquote(fromUtf8(text), budget)),
  JsonExtractSig: defineList(
    { args: ['Json'], rest: ['Bytes'], least: 2 },
    'Json',
    () =>
      function* ({ budget }, [json, ...rest]) {
        if (json === null || json === undefined) return null;
        const paths = yield* pathsOf(rest, budget);
        return (paths && (yield* extractJson(json as Json, paths, budget))) ?? null;
      },
  ),
  JsonRemoveSig: defineList(
    { args: ['Json'], rest: ['Bytes'], least: 2 },
    'Json',
    () =>
      function* ({ budget }, [json, ...rest]) {
        if (json === null || json === undefined) return null;
        const paths = yield* pathsOf(rest, budget);
        return paths === undefined ? null : yield* removeFromJson(json as Json, paths, budget);
      },
  ),
  JsonKeysSig: keys,
  JsonKeys2ArgsSig: keys,
  JsonLengthSig: defineList(
    { args: ['Json'], rest: ['Bytes'], least: 1, most: 2 },
    'Int',
    () =>
      function* ({ budget }, [json, ...rest]) {
        if (json === null || json === undefined) return null;
        const paths = yield* pathsOf(rest, budget);
        if (paths === undefined || paths.some((path) => path.hasAsterisk)) return null;
        const part = paths.length === 0 ? (json as Json) : yield* extractJson(json as Json, paths, budget);
        return part === undefined ? null : lengthOf(part);
      },
  ),
  JsonContainsSig: defineList(
    { args: ['Json', 'Json'], rest: ['Bytes'], least: 2, most: 3 },
    'Int',
    () =>
      function* ({ budget }, values) {
        const [json, target, ...rest] = values;
        if (json === null || json === undefined || target === null || target === undefined) return null;
        const paths = yield* pathsOf(rest, budget);
        if (paths === undefined || paths.some((path) => path.hasAsterisk)) return null;
        const part = paths.length === 0 ? (json as Json) : yield* extractJson(json as Json, paths, budget);
        return part === undefined ? null : (yield* containsJson(part, target as Json, budget)) ? 1n : 0n;
      },
  ),
  JsonMemberOfSig: define(['Json', 'Json'], 'Int', function* ({ budget }, value, list) {
    if (list.type !== JsonType.array) return compareJson(list, value) === 0 ? 1n : 0n;
    for (let i = 0; i < list.count; i++) {
      const item = list.item(i);
      if (compareJson(item, value) === 0) return 1n;
      if (budget.spend(ITEM_UNITS + item.value.length)) yield;
    }
    return 0n;
  }),
  JsonArrayAppendSig: defineList(
    { args: ['Json'], rest: ['Bytes', 'Json'], least: 2 },
    'Json',
    () =>
      function* ({ budget }, values) {
        const [document, ...rest] = values;
        if (document === null || document === undefined) return null;
        let json = document as Json;
        for (let i = 0; i < rest.length; i += 2) {
          const paths = yield* pathsOf([rest[i]], budget);
          if (paths === undefined) return null;
          const part = yield* extractJson(json, paths, budget);
          if (part === undefined) continue;
          const value = (rest[i + 1] ?? JSON_NULL) as Json;
          const areObjects = part.type === JsonType.object && value.type === JsonType.object;
          const appended = yield* mergeJson([areObjects ? yield* jsonOfArray([part], budget) : part, value], budget);
          json = yield* changeJson(json, paths[0] as JsonPath, appended, 'set', budget);
        }
        return json;
      },
  ),
  JsonValidJsonSig: valid,
  JsonValidStringSig: valid,
  JsonValidOthersSig: valid,
};

export const jsonFunctions: FunctionTable = withKernels(functions, {
  JsonExtractSig: extractKernel,
  JsonUnquoteSig: () => unquoteKernel,
});

/** The JSON functions. */

import { utf8 } from '@tessera/base';
import { type Budget, finished, ITEM_UNITS, isWork, later, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType, type EvalType } from '@tessera/datum/field-type';
import { Json, JsonType } from '@tessera/datum/json';
import { JSON_NULL, JsonBuilder, jsonOfArray, jsonOfBytes } from '@tessera/datum/json-build';
import { compareJson } from '@tessera/datum/json-order';
import { parseJsonText, tryParseJsonText } from '@tessera/datum/json-parse';
import { isPlainText, QUOTE } from '@tessera/datum/json-text';
import { checkLimit } from '@tessera/datum/limits';
import { Span } from '@tessera/datum/span';
import { validUtf8End } from '@tessera/datum/utf8';
import { escapesOf, quoteBytes } from '@tessera/datum/value-writer';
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
import { unescapedText } from '../data/json-unquote.ts';
import {
  type Arguments,
  define,
  defineList,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  type Result,
  type Shape,
} from '../expression/function.ts';

const jsonAt = (values: Arguments, index: number): Json => (values[index] ?? JSON_NULL) as Json;

function pathOf(text: Span, budget: Budget): JsonPath {
  checkLimit('jsonPathBytes', text.length);
  budget.allocate(ITEM_UNITS * text.length);
  budget.spend(ITEM_UNITS * text.length);
  return parseJsonPath(text.toString());
}

/**
 * Defines a function whose string arguments are paths. Constant paths are parsed once. The result is NULL if a path is
 * NULL, or one of the first `required` arguments.
 */
function withPaths<R extends EvalType>(
  shape: Shape,
  returns: R,
  required: number,
  run: (values: Arguments, paths: readonly JsonPath[], budget: Budget) => Result<R>,
): FunctionDefinition {
  return defineList(shape, returns, ({ args, constant, budget }) => {
    const indexes = [...args.keys()].filter((i) => args[i]?.evalType !== 'Json');
    let known: readonly JsonPath[] | undefined;
    function* parseAndRun(values: Arguments): Work<unknown> {
      const paths: JsonPath[] = [];
      const { scratchBytes } = budget;
      for (const i of indexes) {
        if (values[i] === null) return null;
        paths.push(pathOf(values[i] as Span, budget));
        if (budget.spend(0)) yield;
      }
      if (indexes.every((i) => constant(i) !== undefined)) {
        budget.hold(budget.scratchBytes - scratchBytes);
        known = paths;
      }
      return yield* finished(run(values, paths, budget));
    }
    return (_, values) => {
      for (let i = 0; i < required; i++) if (values[i] === null) return null;
      return known === undefined ? (parseAndRun(values) as Result<R>) : run(values, known, budget);
    };
  });
}

/** Defines a function of the part of a document that an optional last argument selects. */
function ofPart<R extends EvalType>(
  args: readonly EvalType[],
  returns: R,
  run: (part: Json, values: Arguments, budget: Budget) => Result<R>,
  ofAsterisk: () => null = () => null,
): FunctionDefinition {
  function* afterSearch(search: Work<Json | null>, values: Arguments, budget: Budget): Work<unknown> {
    const part = yield* search;
    return part && (yield* finished(run(part, values, budget)));
  }
  return withPaths({ args, rest: ['Bytes'], most: args.length + 1 }, returns, args.length, (values, paths, budget) => {
    const json = values[0] as Json;
    if (paths[0]?.hasAsterisk === true) return ofAsterisk();
    const part = paths.length === 0 ? json : extractJson(json, paths, budget, json);
    return isWork(part) ? (afterSearch(part, values, budget) as Result<R>) : part && run(part, values, budget);
  });
}

function checkPairs({ args }: FunctionCall, leading: number): void {
  if ((args.length - leading) % 2 === 1)
    throw new QueryError("Incorrect parameter count in the call to native function 'JSON_OBJECT'");
}

/** The arguments are a document, followed by alternating paths and values. */
const CHANGES: Shape = { args: ['Json'], rest: ['Bytes', 'Json'], least: 2 };

function change(kind: Change): FunctionDefinition {
  const definition = withPaths(CHANGES, 'Json', 0, (values, paths, budget) =>
    changeJson(jsonAt(values, 0), paths, (i) => jsonAt(values, 2 * i + 2), kind, budget),
  );
  return {
    ...definition,
    bind: (call) => {
      checkPairs(call, 1);
      return definition.bind(call);
    },
  };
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

const ESCAPES = escapesOf('"\\\x07\b\t\n\v\f\r', '"\\abtnvfr');

function unquote(context: EvalContext, text: Span): Result<'Bytes'> {
  const { bytes, start, end } = text;
  if (end - start < 2 || bytes[start] !== QUOTE || bytes[end - 1] !== QUOTE)
    return validUtf8End(bytes, start, end) === end ? text : text.toString();
  return isPlainText(bytes, start + 1, end - 1) ? text.narrow(start + 1, end - 1) : unescaped(text, context);
}

function* unescaped(text: Span, context: EvalContext): Work<ByteSink> {
  yield* finished(parseJsonText(text, context.budget));
  return yield* unescapedText(text.toString().slice(1, -1), context.newValue(), context.budget);
}

const ITEM = new Json();

/** Replaces invalid UTF-8 with U+FFFD. */
const wellFormed = (text: Span): Span =>
  validUtf8End(text.bytes, text.start, text.end) === text.end ? text : new Span(utf8(text.toString()));

function* keysOf(json: Json, _: Arguments, budget: Budget): Work<Json | null> {
  if (json.type !== JsonType.object) return null;
  const array = JsonBuilder.of(JsonType.array, budget);
  for (let i = 0; i < json.count; i++) if (array.add(jsonOfBytes(wellFormed(json.keySpan(i)), undefined, ITEM))) yield;
  return array.finish();
}

const keys = ofPart(['Json'], 'Json', keysOf, () => {
  throw new QueryError('Invalid path expression: expected no asterisk');
});

function* isJson({ budget }: EvalContext, text: Span): Work<boolean> {
  return (yield* finished(tryParseJsonText(text, budget))) !== null;
}

/** JSON_VALID depends on the type of its argument, regardless of its signature. */
const valid: FunctionDefinition = {
  ...define(['Json'], 'Int', () => null),
  takesAll: true,
  bind: ({ args: [type] }) => (type?.evalType === 'Bytes' ? isJson : () => type?.evalType === 'Json'),
};

function isMember(context: EvalContext, value: Json, list: Json, first = 0): boolean | Work<boolean> {
  if (list.type !== JsonType.array) return compareJson(list, value) === 0;
  for (let i = first; i < list.count; i++) {
    if (compareJson(list.child(i, ITEM), value) === 0) return true;
    if (context.budget.spend(ITEM_UNITS + ITEM.length)) return later(isMember, context, value, list, i + 1);
  }
  return false;
}

function* mergePatch({ budget }: EvalContext, values: Arguments): Work<Json | null> {
  // A value that is not an object replaces everything before it.
  const from = Math.max(
    0,
    values.findLastIndex((value) => value === null || (value as Json).type !== JsonType.object),
  );
  if (values[from] === null) return null;
  let json = values[from] as Json;
  for (const patch of values.slice(from + 1)) json = yield* patchJson(json, patch as Json, budget);
  return json;
}

function* arrayAppend(values: Arguments, paths: readonly JsonPath[], budget: Budget): Work<Json> {
  let json = values[0] as Json;
  for (let i = 0; i < paths.length; i++) {
    const path = paths[i] as JsonPath;
    const part: Json | null = yield* finished(extractJson(json, [path], budget, new Json()));
    if (part === null) continue;
    const value = jsonAt(values, 2 * i + 2);
    const array = JsonBuilder.of(JsonType.array, budget);
    for (const added of [part, value])
      if (added.type === JsonType.array) yield* array.addItems(added);
      else if (array.add(added)) yield;
    const appended = array.finish();
    json = yield* changeJson(json, [path], () => appended, 'set', budget);
  }
  return json;
}

function* objectOf({ budget }: EvalContext, values: Arguments): Work<Json> {
  const object = JsonBuilder.of(JsonType.object, budget);
  for (let i = 0; i < values.length; i += 2) {
    if (values[i] === null) throw new QueryError('Data truncation: JSON documents may not contain NULL member names.');
    if (object.addKey(wellFormed(values[i] as Span)).add(jsonAt(values, i + 1))) yield;
  }
  while (object.sort()) yield;
  return object.finish();
}

const arrayOf = ({ budget }: EvalContext, values: Arguments): Work<Json> => jsonOfArray(documentsOf(values), budget);
const documentsOf = (values: Arguments): Json[] => values.map((_, i) => jsonAt(values, i));
const PATHS: Shape = { args: ['Json'], rest: ['Bytes'], least: 2 };

export const jsonFunctions: FunctionTable = {
  JsonTypeSig: define(['Json'], 'Bytes', (_, json) => typeName(json)),
  JsonDepthSig: define(['Json'], 'Int', ({ budget }, json) => depthOfJson(json, budget)),
  JsonSetSig: change('set'),
  JsonInsertSig: change('insert'),
  JsonReplaceSig: change('replace'),
  JsonArraySig: defineList({ rest: ['Json'] }, 'Json', () => arrayOf),
  JsonObjectSig: defineList({ rest: ['Bytes', 'Json'] }, 'Json', (call) => {
    checkPairs(call, 0);
    return objectOf;
  }),
  JsonMergeSig: defineList({ rest: ['Json'], least: 2 }, 'Json', ({ budget }) => (_, values) => {
    return values[0] === null ? null : mergeJson(documentsOf(values), budget);
  }),
  JsonMergePatchSig: defineList({ rest: ['Json'], least: 2 }, 'Json', () => mergePatch),
  JsonQuoteSig: define(['Bytes'], 'Bytes', (context, text) => quoteBytes(text, QUOTE, ESCAPES, context.newValue())),
  JsonUnquoteSig: define(['Bytes'], 'Bytes', unquote),
  JsonExtractSig: withPaths(PATHS, 'Json', 1, (values, paths, budget) => {
    return extractJson(values[0] as Json, paths, budget, values[0] as Json);
  }),
  JsonRemoveSig: withPaths(PATHS, 'Json', 1, (values, paths, budget) =>
    removeFromJson(values[0] as Json, paths, budget),
  ),
  JsonKeysSig: keys,
  JsonKeys2ArgsSig: keys,
  JsonLengthSig: ofPart(['Json'], 'Int', (part) => (part.isContainer ? part.count : 1)),
  JsonContainsSig: ofPart(['Json', 'Json'], 'Int', (part, values, budget) =>
    containsJson(part, values[1] as Json, budget),
  ),
  JsonMemberOfSig: define(['Json', 'Json'], 'Int', isMember),
  JsonArrayAppendSig: withPaths(CHANGES, 'Json', 1, arrayAppend),
  JsonValidJsonSig: valid,
  JsonValidStringSig: valid,
  JsonValidOthersSig: valid,
};

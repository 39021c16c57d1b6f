/**
 * The conditions of checks and exclusions. Unlike those of queries, they are stored, may compare two columns, and are always
 * evaluated in the client. They follow SQL's three-valued logic.
 */
import { fromHex, fromUtf8, isBytes, isDate, isPlain, toHex } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { collationOf, type Value } from '@tessera/datum';
import type { Column } from './column.ts';
import { ColumnRef, conditionOf } from './filter.ts';
import type { Layout, Values } from './layout.ts';
import type { StoredCondition } from './stored-table.ts';

type OrderOperator = Extract<StoredCondition, { other: string }>['operator'];

/** Returns undefined for SQL's UNKNOWN. */
export type RowTest = (row: Values) => boolean | undefined;

const ORDER_TESTS: Readonly<Record<OrderOperator, (sign: number) => boolean>> = {
  '=': (sign) => sign === 0,
  '<>': (sign) => sign !== 0,
  '<': (sign) => sign < 0,
  '<=': (sign) => sign <= 0,
  '>': (sign) => sign > 0,
  '>=': (sign) => sign >= 0,
};

/** Converts a filter that was written with `op`. Throws InvalidArgumentError. */
export function storedConditionOf(filter: unknown, layout: Layout): StoredCondition {
  const convert = (condition: object): StoredCondition => {
    const parts = Object.entries(condition).flatMap(([name, wanted]): StoredCondition[] => {
      if (name === 'not') return [{ not: convert(wanted) }];
      if (name === 'and') return [{ and: wanted.map(convert) }];
      if (name === 'or') return [{ or: wanted.map(convert) }];
      const tests = Object.entries(isPlain(wanted) ? wanted : { '=': wanted });
      return tests.flatMap(([operator, value]) => testsOf(layout.column(name), operator, value));
    });
    if (parts.length === 0) throw new InvalidArgumentError('the condition {} tests no column');
    return parts.length === 1 ? (parts[0] as StoredCondition) : { and: parts };
  };
  return convert(conditionOf(filter));
}

function testsOf(column: Column, operator: string, value: unknown): StoredCondition[] {
  const { name } = column;
  if (operator === 'between') {
    const [from, to] = value as [unknown, unknown];
    return [...testsOf(column, '>=', from), ...testsOf(column, '<=', to)];
  }
  if (value === null && (operator === '=' || operator === '<>')) {
    const isNull: StoredCondition = { column: name, operator: 'is null', values: [] };
    return [operator === '=' ? isNull : { not: isNull }];
  }
  if (value instanceof ColumnRef) return [{ column: name, operator: operator as OrderOperator, other: value.name }];
  checkComparable(column);
  const values = Array.from(operator === 'in' ? (value as unknown[]) : [value], (one) => {
    const stored = one === undefined ? null : column.toStored(one);
    if (stored === null) throw new InvalidArgumentError(`column ${name}: "${operator}" does not accept ${show(one)}`);
    const plain = column.fromStored(stored);
    if (isDate(plain)) return plain.toISOString();
    return isBytes(plain) ? toHex(plain) : typeof plain === 'bigint' ? String(plain) : (plain as string);
  });
  return [{ column: name, operator: operator as OrderOperator, values }];
}

function decoded(column: Column, json: unknown): Value {
  const type = column.spelled.replace(/\?$/, '');
  let value = json;
  if (type === 'bigint' && /^-?\d+$/.test(String(json))) value = BigInt(String(json));
  else if (type === 'bytes') value = fromHex(String(json));
  // biome-ignore lint/style/noRestrictedGlobals: a value, not the clock
  else if (type === 'datetime') value = new Date(String(json));
  const stored = column.toStored(value);
  if (stored === null) throw new InvalidArgumentError(`column ${column.name} cannot be compared with ${show(json)}`);
  return stored;
}

function checkComparable({ name, isJson }: Column): void {
  if (isJson) throw new InvalidArgumentError(`column ${name}: a json column can be compared only with null`);
}

/** Throws InvalidArgumentError if the condition does not fit the columns. */
export function compileCondition(condition: StoredCondition, layout: Layout): RowTest {
  if ('not' in condition) {
    const test = compileCondition(condition.not, layout);
    return (row) => {
      const truth = test(row);
      return truth === undefined ? undefined : !truth;
    };
  }
  if ('and' in condition || 'or' in condition) {
    const decisive = 'or' in condition;
    const tests = ('or' in condition ? condition.or : condition.and).map((part) => compileCondition(part, layout));
    return (row) => {
      let result: boolean | undefined = !decisive;
      for (const test of tests) {
        const truth = test(row);
        if (truth === decisive) return decisive;
        if (truth === undefined) result = undefined;
      }
      return result;
    };
  }
  const column = layout.column(condition.column);
  const { place } = column;
  if (condition.operator === 'is null') return (row) => (row[place] ?? null) === null;
  checkComparable(column);
  if (!('other' in condition)) {
    const values = condition.values.map((json) => decoded(column, json));
    const holds = valueTest(column, condition.operator, values);
    if (values.length === 0) return () => false;
    return (row) => ((row[place] ?? null) === null ? undefined : holds(row[place] as Value));
  }
  const other = layout.column(condition.other);
  if (other.type.type !== column.type.type || other.type.collate !== column.type.collate) {
    throw new InvalidArgumentError(
      `column ${column.name} (${column.spelled}) cannot be compared with column ${other.name} (${other.spelled})`,
    );
  }
  const [holds, { order }] = [orderTest(condition.operator), column];
  return (row) => {
    const [a = null, b = null] = [row[place], row[other.place]];
    return a === null || b === null ? undefined : holds(order(a, b));
  };
}

function orderTest(operator: string): (sign: number) => boolean {
  if (Object.hasOwn(ORDER_TESTS, operator)) return ORDER_TESTS[operator as OrderOperator];
  throw new InvalidArgumentError(`a constraint cannot compare with ${show(operator)} here`);
}

function valueTest(column: Column, operator: string, values: readonly Value[]): (value: Value) => boolean {
  const { order } = column;
  if (operator === 'in') return (value) => values.some((one) => order(value, one) === 0);
  if (operator === 'like') return patternTest(column, values[0] as Uint8Array);
  const holds = orderTest(operator);
  return (value) => holds(order(value, values[0] as Value));
}

const ANY = -1;
const ANY_ONE = -2;

/** Matches as the stores' LIKE does. It backtracks only to the last `%`, so the time is at most quadratic. */
function patternTest(column: Column, source: Uint8Array): (value: Value) => boolean {
  if (!column.spelled.startsWith('text'))
    throw new InvalidArgumentError(`column ${column.name}: a pattern requires a text column, not ${column.spelled}`);
  const collation = collationOf(column.type);
  const classOf = (character: string): number => collation.likeClass(character.codePointAt(0) as number);
  const pattern = Array.from(fromUtf8(source).matchAll(/\\(.)|./gsu), ([token, escaped]) =>
    token === '%' ? ANY : token === '_' ? ANY_ONE : classOf(escaped ?? token),
  );
  return (value) => {
    const text = Array.from(fromUtf8(value as Uint8Array), classOf);
    let [at, next, afterAny, anyEnd] = [0, 0, -1, 0];
    while (at < text.length) {
      if (pattern[next] === ANY) [afterAny, anyEnd] = [++next, at];
      else if (pattern[next] === ANY_ONE || pattern[next] === text[at]) [at, next] = [at + 1, next + 1];
      else if (afterAny >= 0) [at, next] = [++anyEnd, afterAny];
      else return false;
    }
    return pattern.slice(next).every((unit) => unit === ANY);
  };
}

/** The condition in the notation of SQL, for messages. */
export function describeCondition(condition: StoredCondition, isNested = false): string {
  if ('not' in condition) return `not (${describeCondition(condition.not)})`;
  if ('and' in condition || 'or' in condition) {
    const [parts, word] = 'or' in condition ? [condition.or, ' or '] : [condition.and, ' and '];
    const text = parts.map((part) => describeCondition(part, true)).join(word) || String('and' in condition);
    return isNested ? `(${text})` : text;
  }
  const { column, operator } = condition;
  if ('other' in condition) return `${column} ${operator} ${condition.other}`;
  const values = condition.values.map((value) => show(value)).join(', ');
  return `${column} ${operator} ${operator === 'in' ? `(${values})` : values}`.trimEnd();
}

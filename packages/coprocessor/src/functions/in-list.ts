/** IN. Its constants go into a hash set once for each request, so a row costs the same however long the list is. */

import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { type EvalType, FieldType, TypeFlag } from '@tessera/datum/field-type';
import { isExact } from '@tessera/datum/int';
import { Json, JsonType } from '@tessera/datum/json';
import type { Value } from '@tessera/datum/value';
import { KeyTable, type KeyWriter, keyWriterOf } from '../columns/key-table.ts';
import { type RowOrder, valueOrderOf } from '../columns/row-order.ts';
import { Vector } from '../columns/vector.ts';
import {
  defineOnRows,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  quiet,
} from '../expression/function.ts';
import { forTypes } from './value-types.ts';

const BY_SIGN = [0, TypeFlag.unsigned].map((flag) => new FieldType({ flag }));

/** JSON numbers are equal within a tolerance, which matters only below 2. Other kinds have no simple key. */
const hasKey = (json: Json): boolean =>
  json.type === JsonType.string || (json.isNumber && Math.abs(json.number) >= 2 && isExact(json.number));

const writeJsonKey: KeyWriter = (table, vector, at) => {
  const json = vector.json(at, new Json());
  if (json.type === JsonType.string) table.pushBytes(json.bytes, json.textStart, json.end);
  else if (json.isNumber) table.pushNumber(json.number);
  table.pushWord(Number(json.type === JsonType.string));
};

/** This many items are compared without yielding, which is also faster than a lookup in the hash set. */
const FEW_ITEMS = 3;

function isPrepared(type: EvalType, call: FunctionCall, index: number): boolean {
  const value = call.constant(index);
  if (index === 0 || call.args.length <= 1 + FEW_ITEMS || value === undefined || call.args[index]?.evalType !== type)
    return false;
  return type !== 'Json' || value === null || hasKey(value as Json);
}

/** The result is NULL if the value is not found and the list contains a NULL. */
class InList {
  readonly #type: EvalType;
  readonly #call: FunctionCall;
  readonly #budget: Budget;
  readonly #table: KeyTable;
  /** Each item may be signed or unsigned. These are indexed by that. */
  readonly #writers: readonly KeyWriter[];
  readonly #writeSearched: KeyWriter;
  /** The order for each argument that is not prepared. */
  readonly #orders: readonly RowOrder[];
  /** The result for a value that is not among the constants, once they are in the table. */
  #absent: false | null | undefined;

  constructor(type: EvalType, call: FunctionCall) {
    const { args, returns, budget } = call;
    const first = args[0] as FieldType;
    const orders = BY_SIGN.map((sign) => valueOrderOf(type, type === 'Bytes' ? returns : first, sign));
    this.#type = type;
    this.#call = call;
    this.#budget = budget;
    this.#table = new KeyTable(budget);
    this.#writers = BY_SIGN.map((sign) =>
      type === 'Json' ? writeJsonKey : keyWriterOf(type, type === 'Bytes' ? returns : sign),
    );
    this.#writeSearched = this.#writers[Number(first.isUnsigned)] as KeyWriter;
    this.#orders = args.flatMap(({ isUnsigned }, i) =>
      isPrepared(type, call, i) ? [] : [orders[Number(isUnsigned)] as RowOrder],
    );
  }

  // HOT
  has(args: readonly Vector[], row: number): boolean | null | Work<boolean | null> {
    const searched = args[0] as Vector;
    if (searched.isNull(row)) return null;
    if (this.#absent === undefined || args.length > 1 + FEW_ITEMS) return this.#search(args, row);
    return this.#isConstant(searched, row) || this.#compare(args, row, 1, args.length, this.#absent);
  }

  #isConstant(searched: Vector, row: number): boolean {
    if (this.#table.size === 0) return false;
    this.#writeSearched(this.#table, searched, row & searched.mask);
    return this.#table.finish(false) >= 0;
  }

  /** Compares the items `args[from, to)`. `absent` is the result of the previous ones. */
  #compare(args: readonly Vector[], row: number, from: number, to: number, absent: false | null): boolean | null {
    const searched = args[0] as Vector;
    let result = absent;
    for (let i = from; i < to; i++) {
      const item = args[i] as Vector;
      if (item.isNull(row)) result = null;
      else if ((this.#orders[i] as RowOrder)(searched, row & searched.mask, item, row & item.mask) === 0) return true;
    }
    return result;
  }

  *#search(args: readonly Vector[], row: number): Work<boolean | null> {
    if (this.#absent === undefined) this.#absent = yield* this.#addConstants();
    const searched = args[0] as Vector;
    let result = this.#isConstant(searched, row) || this.#absent;
    for (let i = 1; i < args.length && result !== true; i++) {
      result = this.#compare(args, row, i, i + 1, result);
      if (this.#budget.spend(ITEM_UNITS + searched.payloadBytes(row) + (args[i] as Vector).payloadBytes(row))) yield;
    }
    return result;
  }

  *#addConstants(): Work<false | null> {
    const one = new Vector(this.#type, 1);
    let absent: false | null = false;
    for (const [index, { isUnsigned }] of this.#call.args.entries()) {
      if (!isPrepared(this.#type, this.#call, index)) continue;
      one.set(0, this.#call.constant(index) as Value | null);
      if (one.isNull(0)) absent = null;
      else {
        (this.#writers[Number(isUnsigned)] as KeyWriter)(this.#table, one, 0);
        this.#budget.hold(this.#table.bytesOf(this.#table.finish(true)));
      }
      if (this.#budget.spend(2 * ITEM_UNITS + one.payloadBytes(0))) yield;
    }
    return absent;
  }
}

const isIn = (type: EvalType): FunctionDefinition => ({
  ...defineOnRows({ rest: [type], least: 1 }, 'Int', (call) => {
    const list = new InList(type, call);
    return (_, args, row) => list.has(args, row);
  }),
  prepares: (call, index) => isPrepared(type, call, index),
});

export const inListFunctions: FunctionTable = forTypes((type, name) => ({ [`In${name}`]: quiet(isIn(type)) }));

/** Builds the aggregate functions of a plan. */

import { compareBytes } from '@tessera/base';
import { type Arithmetic, DECIMALS, REALS } from '@tessera/datum/arithmetic';
import type { Budget } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { EnumValue } from '@tessera/datum/enum';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType, FieldType, TypeFlag } from '@tessera/datum/field-type';
import * as tipb from '@tessera/proto/tipb';
import { type RowOrder, valueOrderOf } from '../columns/row-order.ts';
import { castTo } from '../expression/cast.ts';
import { buildExpression, type Expression } from '../expression/expression.ts';
import { type Aggregate, ObjectStates } from './aggregate.ts';
import { DecimalSums } from './decimal-sum.ts';
import { BitFolds, Counts, Extrema, Firsts, IntSums, RealSums, Variance } from './states.ts';

const { ExprType } = tipb;
const NAMES = new Map(Object.entries(ExprType).map(([name, type]) => [type as number, name.replace('_', '')]));

const COUNT = new FieldType({ type: ColumnType.LongLong, flag: TypeFlag.unsigned });
const INTEGER = new FieldType({ type: ColumnType.LongLong });
const REAL = new FieldType({ type: ColumnType.Double, length: 23, decimal: -1 });
const DECIMAL = new FieldType({ type: ColumnType.NewDecimal, length: 65 });
const INT_TYPES: readonly number[] = [
  ColumnType.Tiny,
  ColumnType.Short,
  ColumnType.Int24,
  ColumnType.Long,
  ColumnType.LongLong,
];

type Build = (returns: FieldType, argument: Expression, budget: Budget) => Aggregate;

function unexpected(returns: FieldType): QueryError {
  return new QueryError(`Unexpected return field type ${returns.typeName}`);
}

/** Casts the argument of a sum. Integers are added as decimals, and non-numeric types as doubles. */
function summed(
  returns: FieldType,
  argument: Expression,
  budget: Budget,
): { argument: Expression; arithmetic: Arithmetic<never> } {
  const { evalType, type } = argument.type;
  let cast = argument;
  if (evalType === 'Int') cast = castTo(argument, type === ColumnType.Bit ? REAL : DECIMAL, budget);
  else if (evalType !== 'Decimal' && evalType !== 'Real') cast = castTo(argument, REAL, budget);
  if (cast.type.evalType !== returns.evalType) throw unexpected(returns);
  const arithmetic = (returns.evalType === 'Decimal' ? DECIMALS : REALS) as unknown as Arithmetic<never>;
  return { argument: cast, arithmetic };
}

const sum =
  (withCount: boolean): Build =>
  (returns, given, budget) => {
    const columns = withCount ? [COUNT, returns] : [returns];
    const { evalType, type, isUnsigned } = given.type;
    const isExact = evalType === 'Decimal' || (evalType === 'Int' && type !== ColumnType.Bit);
    // The state converts integers itself.
    if (isExact && returns.evalType === 'Decimal')
      return { columns, argument: given, states: new DecimalSums(isUnsigned, withCount) };
    return { columns, argument: summed(returns, given, budget).argument, states: new RealSums(withCount) };
  };

const variance =
  (isSample: boolean): Build =>
  (returns, given, budget) => {
    const { argument, arithmetic } = summed(returns, given, budget);
    return {
      columns: [COUNT, returns, returns],
      argument,
      states: new ObjectStates(() => new Variance(arithmetic, isSample)),
    };
  };

const bits =
  (start: number, fold: (a: number, b: number) => number): Build =>
  (returns, given, budget) => {
    if (returns.evalType !== 'Int') throw unexpected(returns);
    const argument = given.type.evalType === 'Int' ? given : castTo(given, INTEGER, budget);
    return { columns: [returns], argument, states: new BitFolds(start, fold) };
  };

const extremum =
  (sign: number): Build =>
  (returns, argument) => {
    if (returns.evalType !== argument.type.evalType) throw unexpected(returns);
    const type = returns.evalType === 'Bytes' ? returns : argument.type;
    // MIN and MAX compare enums by name, whereas ORDER BY compares them by number.
    const byName: RowOrder = (a, i, b, j) => compareBytes((a.get(i) as EnumValue).name, (b.get(j) as EnumValue).name);
    const order = type.evalType === 'Enum' ? byName : valueOrderOf(type.evalType, type);
    return { columns: [returns], argument, states: new Extrema(type.evalType, order, sign) };
  };

const first: Build = (returns, argument) => {
  if (returns.evalType !== argument.type.evalType) throw unexpected(returns);
  return { columns: [returns], argument, states: new Firsts(returns.evalType) };
};

const sumInt: Build = (returns, argument) => {
  const { type, isUnsigned, typeName } = argument.type;
  if (returns.type !== ColumnType.LongLong) {
    throw new QueryError(`Unexpected return field type ${returns.typeName} for SUM_INT`);
  }
  if (!INT_TYPES.includes(type)) throw new QueryError(`SUM_INT only accepts integer arguments, but got ${typeName}`);
  if (returns.isUnsigned !== isUnsigned) {
    const flags = `return_is_unsigned=${returns.isUnsigned}, arg_is_unsigned=${isUnsigned}`;
    throw new QueryError(`Unexpected unsigned flag for SUM_INT: ${flags}`);
  }
  return { columns: [returns], argument, states: new IntSums(isUnsigned) };
};

const BUILDERS = new Map<number | undefined, Build>([
  [ExprType.Count, (_, argument) => ({ columns: [COUNT], argument, states: new Counts() })],
  [ExprType.First, first],
  [ExprType.Sum, sum(false)],
  [ExprType.Avg, sum(true)],
  [ExprType.SumInt, sumInt],
  [ExprType.Max, extremum(1)],
  [ExprType.Min, extremum(-1)],
  [ExprType.Agg_BitAnd, bits(-1, (a, b) => a & b)],
  [ExprType.Agg_BitOr, bits(0, (a, b) => a | b)],
  [ExprType.Agg_BitXor, bits(0, (a, b) => a ^ b)],
  [ExprType.VarPop, variance(false)],
  [ExprType.Variance, variance(false)],
  [ExprType.VarSamp, variance(true)],
]);

/** Throws {@link QueryError} if the aggregate function is not supported. */
export function buildAggregate(node: tipb.Expr, schema: readonly FieldType[], context: EvalContext): Aggregate {
  const build = BUILDERS.get(node.tp);
  const name = NAMES.get(node.tp ?? 0) ?? String(node.tp);
  if (build === undefined) throw new QueryError(`Aggregation function meet blacklist aggr function ${name}`);
  const child = node.children.at(-1);
  // Only COUNT accepts several arguments, and it uses the last one.
  if (child === undefined || (node.children.length !== 1 && node.tp !== ExprType.Count)) {
    const flaw = `Expect 1 parameter, but got ${node.children.length}`;
    throw new QueryError(`Aggregation function meet blacklist expr type ${name}: ${flaw}`);
  }
  return build(FieldType.of(node.fieldType), buildExpression(child, schema, context), context.budget);
}

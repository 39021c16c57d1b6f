/** Logarithms, powers, trigonometry, random numbers, CRC32 and CONV. */
import { crc32OfRange } from '@tessera/base';
import { ITEM_UNITS } from '@tessera/datum/budget';
import { overflow } from '@tessera/datum/eval-error';
import { plainTextOfReal } from '@tessera/datum/real';
import { MysqlRandom } from '../data/mysql-random.ts';
import * as precise from '../data/precise-math.ts';
import { define, defineWithNulls, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { convertBase } from './convert-base.ts';

/** Converts NaN and infinity to NULL. */
function orNull(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}

/** With a `name`, an overflow is an error that names the function. */
function realFunction(run: (value: number) => number, name?: string): FunctionDefinition {
  return define(['Real'], 'Real', ({ budget }, value) => {
    const result = run(value);
    budget.spend(ITEM_UNITS);
    if (name !== undefined && Math.abs(result) === Number.POSITIVE_INFINITY) {
      throw overflow('DOUBLE', `${name}(${plainTextOfReal(value)})`);
    }
    return orNull(result);
  });
}

export const mathFunctions: FunctionTable = {
  PI: define([], 'Real', () => Math.PI),
  Exp: realFunction(precise.exp, 'exp'),
  Log1Arg: realFunction(precise.log),
  Log2: realFunction(precise.log2),
  Log10: realFunction(Math.log10),
  Log2Args: define(['Real', 'Real'], 'Real', ({ budget }, base, value) => {
    budget.spend(2 * ITEM_UNITS);
    return base <= 0 || base === 1 || value <= 0 ? null : orNull(precise.log(value) / precise.log(base));
  }),
  Pow: define(['Real', 'Real'], 'Real', (_, base, exponent) => {
    const result = base ** exponent;
    if (Number.isFinite(result) || Number.isNaN(result)) return orNull(result);
    throw overflow('DOUBLE', `pow(${plainTextOfReal(base)}, ${plainTextOfReal(exponent)})`);
  }),
  Sqrt: realFunction(Math.sqrt),

  Sin: realFunction(precise.sin),
  Cos: realFunction(precise.cos),
  Tan: realFunction(precise.tan),
  Cot: realFunction((value) => 1 / precise.tan(value), 'cot'),
  Asin: realFunction(precise.asin),
  Acos: realFunction(precise.acos),
  Atan1Arg: realFunction(precise.atan),
  Atan2Args: define(['Real', 'Real'], 'Real', ({ budget }, y, x) => {
    budget.spend(ITEM_UNITS);
    return precise.atan2(y, x);
  }),
  Radians: realFunction((value) => value * (Math.PI / 180)),
  Degrees: realFunction((value) => value * (180 / Math.PI), 'degrees'),

  Rand: define([], 'Real', ({ config }) => config.randomU32() / 2 ** 32),
  RandWithSeedFirstGen: defineWithNulls(['Int'], 'Real', () => (_, seed) => new MysqlRandom(BigInt(seed ?? 0)).next()),
  CRC32: define(['Bytes'], 'Int', (_, { bytes, start, end }) => crc32OfRange(bytes, start, end)),
  Conv: define(['Bytes', 'Int', 'Int'], 'Bytes', (_, text, from, to) =>
    convertBase(text.toString(), Number(from), Number(to)),
  ),
};

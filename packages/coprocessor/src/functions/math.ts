/** Logarithms, powers, trigonometry, random numbers, CRC32 and CONV. */
import { crc32 } from 'node:zlib';
import { fromUtf8, utf8 } from '@tessera/base';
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

function realFunction(run: (value: number) => number): FunctionDefinition {
  return define(['Real'], 'Real', (_, value) => orNull(run(value)));
}

/** Defines a function whose overflow is an error that names the function. */
function boundedFunction(name: string, run: (value: number) => number): FunctionDefinition {
  return define(['Real'], 'Real', (_, value) => {
    const result = run(value);
    if (result === Number.POSITIVE_INFINITY || result === Number.NEGATIVE_INFINITY) {
      throw overflow('DOUBLE', `${name}(${plainTextOfReal(value)})`);
    }
    return orNull(result);
  });
}

export const mathFunctions: FunctionTable = {
  PI: define([], 'Real', () => Math.PI),
  Exp: boundedFunction('exp', precise.exp),
  Log1Arg: realFunction(precise.log),
  Log2: realFunction(precise.log2),
  Log10: realFunction(Math.log10),
  Log2Args: define(['Real', 'Real'], 'Real', (_, base, value) => {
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
  Cot: boundedFunction('cot', (value) => 1 / precise.tan(value)),
  Asin: realFunction(precise.asin),
  Acos: realFunction(precise.acos),
  Atan1Arg: realFunction(precise.atan),
  Atan2Args: define(['Real', 'Real'], 'Real', (_, y, x) => precise.atan2(y, x)),
  Radians: realFunction((value) => value * (Math.PI / 180)),
  Degrees: boundedFunction('degrees', (value) => value * (180 / Math.PI)),

  Rand: define([], 'Real', ({ config }) => config.randomU32() / 2 ** 32),
  RandWithSeedFirstGen: defineWithNulls(['Int'], 'Real', (_, seed) => new MysqlRandom(seed ?? 0n).next()),
  CRC32: define(['Bytes'], 'Int', (_, bytes) => BigInt(crc32(bytes))),
  Conv: define(['Bytes', 'Int', 'Int'], 'Bytes', (_, text, from, to) => {
    const converted = convertBase(fromUtf8(text), from, to);
    return converted === null ? null : utf8(converted);
  }),
};

/** IS TRUE and IS FALSE, and their variants that preserve NULL. */

import type { Value } from '@tessera/datum/value';
import { NULL } from '../columns/vector.ts';
import { isTrue } from '../data/truth.ts';
import { define, defineWithNulls, type FunctionTable, type Kernel, withKernel } from '../expression/function.ts';
import { forTypes } from './value-types.ts';

export const truthFunctions: FunctionTable = forTypes(
  (type, name) => {
    const test = (wanted: boolean) => {
      const kernel: Kernel = (out, row, a, i) =>
        out.setTruth(row, a.states[i] !== NULL && (a.numbers[i] !== 0) === wanted);
      const keepsNull = define([type], 'Int', (context, value) =>
        isTrue(value as Value, context) === wanted ? 1n : 0n,
      );
      const plain = defineWithNulls([type], 'Int', (context, value) =>
        value !== null && isTrue(value as Value, context) === wanted ? 1n : 0n,
      );
      return { keepsNull: withKernel(keepsNull, () => kernel), plain: withKernel(plain, () => kernel) };
    };
    const [whenTrue, whenFalse] = [test(true), test(false)];
    return {
      [`${name}IsTrue`]: whenTrue.plain,
      [`${name}IsTrueWithNull`]: whenTrue.keepsNull,
      [`${name}IsFalse`]: whenFalse.plain,
      [`${name}IsFalseWithNull`]: whenFalse.keepsNull,
    };
  },
  ['Int', 'Real', 'Decimal'],
);

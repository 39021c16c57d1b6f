/** Casts of dates, times and durations to numbers and strings. */
import { type Decimal, DecimalResult, WORD_BASE, WORD_DIGITS, wordsOf } from '@tessera/datum/decimal';
import { decimalOfInt, realOfDecimal } from '@tessera/datum/decimal-conversion';
import { power } from '@tessera/datum/digits';
import { Duration } from '@tessera/datum/duration';
import { FSP_MAX } from '@tessera/datum/fsp';
import type { Time } from '@tessera/datum/time';
import { fitDecimal, fitWritten } from '../data/fit-type.ts';
import { bound, define, type FunctionTable } from '../expression/function.ts';
import { roundTime } from './cast-to-time.ts';
import { forTypes } from './value-types.ts';

const RESULT = new DecimalResult();

/** Returns the numeric representation, such as 20221224180000.5. Its leading zeros count as digits. */
function decimalOf(value: Time | Duration): Decimal {
  const isDuration = value instanceof Duration;
  const { words } = decimalOfInt(value.number, RESULT.value);
  if (!isDuration && value.isZero) return RESULT.finish(false, 1, 0, 0, 'none').value;
  const { number, micro, fsp } = value;
  const digits = isDuration ? (number < 1e6 ? 6 : 7) : value.type === 'date' ? 8 : 14;
  if (digits > WORD_DIGITS && number < WORD_BASE) words.set([0, number]);
  words[wordsOf(digits)] = 1000 * (micro - (micro % power(FSP_MAX - fsp)));
  return RESULT.finish(isDuration && value.isNegative, digits, fsp, fsp, 'none').value;
}

export const castFromTimeFunctions: FunctionTable = {
  CastTimeAsInt: define(['DateTime'], 'Int', (context, time) => roundTime(time, 0, context).number),
  CastDurationAsInt: define(['Duration'], 'Int', (_, value) => Math.sign(value.nanos) * value.round(0).number),
  ...forTypes(
    (type, name) => {
      const args = [type as 'DateTime' | 'Duration'] as const;
      return {
        [`Cast${name}AsReal`]: define(args, 'Real', (_, value) => realOfDecimal(decimalOf(value))),
        [`Cast${name}AsDecimal`]: bound(args, 'Decimal', ({ returns }) => (context, value) => {
          return fitDecimal(decimalOf(value), returns, context);
        }),
        [`Cast${name}AsString`]: bound(args, 'Bytes', ({ returns }) => (context, value) => {
          return fitWritten(value.writeText(context.newValue()), returns, context);
        }),
      };
    },
    ['Time', 'Duration'],
  ),
};

/** Casts of dates, times and durations to numbers and strings. */
import { DecimalResult } from '@tessera/datum/decimal';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { Duration } from '@tessera/datum/duration';
import { FSP_MAX } from '@tessera/datum/fsp';
import type { Time } from '@tessera/datum/time';
import { fitDecimal, fitWritten } from '../data/fit-type.ts';
import { bound, define, type FunctionTable } from '../expression/function.ts';
import { roundTime } from './cast-to-time.ts';
import { forTypes } from './value-types.ts';

const PARSED = new DecimalResult();

/** Returns the numeric representation with its leading zeros, such as 20221224180000.5. */
function digitsOf(value: Time | Duration): string {
  const isDuration = value instanceof Duration;
  if (!isDuration && value.isZero) return '0';
  const whole = String(value.number).padStart(isDuration ? 6 : value.type === 'date' ? 8 : 14, '0');
  const fraction = value.fsp === 0 ? '' : `.${String(value.micro).padStart(FSP_MAX, '0').slice(0, value.fsp)}`;
  return `${isDuration && value.isNegative ? '-' : ''}${whole}${fraction}`;
}

export const castFromTimeFunctions: FunctionTable = {
  CastTimeAsInt: define(['DateTime'], 'Int', (context, time) => roundTime(time, 0, context).number),
  CastDurationAsInt: define(['Duration'], 'Int', (_, value) => Math.sign(value.nanos) * value.round(0).number),
  ...forTypes(
    (type, name) => {
      const args = [type as 'DateTime' | 'Duration'] as const;
      return {
        [`Cast${name}AsReal`]: define(args, 'Real', (_, value) => Number(digitsOf(value))),
        [`Cast${name}AsDecimal`]: bound(args, 'Decimal', ({ returns }) => (context, value) => {
          return fitDecimal((parseDecimal(digitsOf(value), PARSED) as DecimalResult).value, returns, context);
        }),
        [`Cast${name}AsString`]: bound(args, 'Bytes', ({ returns }) => (context, value) => {
          return fitWritten(value.writeText(context.newValue()), returns, context);
        }),
      };
    },
    ['Time', 'Duration'],
  ),
};

/** Casts of dates, times and durations to numbers and strings. */
import { utf8 } from '@tessera/base';
import type { EvalContext } from '@tessera/datum/context';
import type { Decimal } from '@tessera/datum/decimal';
import { intOfDecimal, parseDecimal } from '@tessera/datum/decimal-conversion';
import type { Duration } from '@tessera/datum/duration';
import { settled } from '@tessera/datum/lossy';
import type { Time } from '@tessera/datum/time';
import { fitDecimal, fitText } from '../data/fit-type.ts';
import { bound, define, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { roundTime } from './cast-to-time.ts';

function decimalOf({ digits }: Time | Duration): Decimal {
  return (parseDecimal(digits) as { value: Decimal }).value;
}

/** Rounds the value to whole seconds and returns its digits as an integer. */
function asInt<T extends Time | Duration>(
  type: 'DateTime' | 'Duration',
  round: (value: T, context: EvalContext) => T,
): FunctionDefinition {
  return define([type], 'Int', (context, value) =>
    settled(intOfDecimal(decimalOf(round(value as T, context))), context),
  );
}

function asReal(type: 'DateTime' | 'Duration'): FunctionDefinition {
  return define([type], 'Real', (_, value) => Number((value as Time | Duration).digits));
}

function asDecimal(type: 'DateTime' | 'Duration'): FunctionDefinition {
  return bound(
    [type],
    'Decimal',
    ({ returns }) =>
      (context, value) =>
        fitDecimal(decimalOf(value as Time | Duration), returns, context),
  );
}

function asText(type: 'DateTime' | 'Duration'): FunctionDefinition {
  return bound(
    [type],
    'Bytes',
    ({ returns }) =>
      (context, value) =>
        fitText(utf8(String(value)), returns, context),
  );
}

export const castFromTimeFunctions: FunctionTable = {
  CastTimeAsInt: asInt<Time>('DateTime', (value, context) => roundTime(value, 0, context)),
  CastTimeAsReal: asReal('DateTime'),
  CastTimeAsDecimal: asDecimal('DateTime'),
  CastTimeAsString: asText('DateTime'),
  CastDurationAsInt: asInt<Duration>('Duration', (value) => value.rounded(0)),
  CastDurationAsReal: asReal('Duration'),
  CastDurationAsDecimal: asDecimal('Duration'),
  CastDurationAsString: asText('Duration'),
};

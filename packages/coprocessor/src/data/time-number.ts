/** Parses times from numbers, such as 20221224183000, 221224183000, 20221224 and 221224. */

import { utf8 } from '@tessera/base';
import type { EvalContext } from '@tessera/datum/context';
import type { Decimal } from '@tessera/datum/decimal';
import { intOfDecimal, shownText } from '@tessera/datum/decimal-conversion';
import { incorrectDatetime } from '@tessera/datum/eval-error';
import { FSP_MAX, parseFraction } from '@tessera/datum/fsp';
import { divideInts, type Int, intOfWhole, remainderOfInts } from '@tessera/datum/int';
import { plainTextOfReal } from '@tessera/datum/real';
import { Span } from '@tessera/datum/span';
import { Time, type TimeType } from '@tessera/datum/time';
import { validTime } from '@tessera/datum/time-check';
import { attempt, carried, type WantedTime } from '@tessera/datum/time-text';
import { intOfText } from './text-to-number.ts';

/** Expands a number to YYYYMMDDhhmmss. Returns undefined if it has too few digits. */
function aligned(value: Int): Int | undefined {
  const clock = 1_000_000;
  if (value < 101) return undefined;
  if (typeof value === 'bigint') return value;
  if (value <= 691_231) return (value + 20_000_000) * clock;
  if (value < 700_101) return undefined;
  if (value <= 991_231) return (value + 19_000_000) * clock;
  if (value <= 99_991_231) return value * clock;
  if (value < 101_000_000) return undefined;
  if (value <= 691_231_235_959) return value + 20_000_000_000_000;
  if (value < 700_101_000_000) return undefined;
  if (value <= 991_231_235_959) return value + 19_000_000_000_000;
  return value < 1_000_000_000_000 ? undefined : value;
}

const PARSED = new Time('date', 0);

/** Returns undefined if the number is not a valid time. The results of this file are valid until the next call. */
export function parseTimeNumber(value: Int, type: TimeType, fsp: number, context: EvalContext): Time | undefined {
  const digits = value === 0 ? 0 : aligned(value);
  if (digits === undefined) return undefined;
  const date = Number(divideInts(digits, 1_000_000)) >>> 0;
  const clock = Number(remainderOfInts(digits, 1_000_000)) | 0;
  PARSED.setKind(type, fsp).setDate((date / 10_000) | 0, ((date / 100) | 0) % 100, (date % 100) | 0);
  return validTime(context, PARSED.setClock((clock / 10_000) | 0, ((clock / 100) | 0) % 100, clock % 100, 0));
}

/** Throws {@link EvaluationError} if the number is not a valid time. */
export function timeOfInt(value: Int, { type = 'datetime', fsp }: WantedTime, context: EvalContext): Time {
  const found = parseTimeNumber(value, type, fsp, context);
  if (found === undefined) throw incorrectDatetime(String(value));
  return found;
}

/** Parses the text of a number that may have a fraction. Throws {@link EvaluationError} if it is not a valid time. */
export function timeOfDigits(text: string, { type = 'datetime', fsp }: WantedTime, context: EvalContext): Time {
  const found = attempt(() => {
    const [, int, fraction] = /^(\d+)(?:\.(\d+))?$/.exec(text) ?? [];
    if (int === undefined) return undefined;
    const whole = parseTimeNumber(intOfText(new Span(utf8(int)), context), type, fsp, context);
    if (whole === undefined || whole.isZero) return whole;
    const hasClock = int.length >= 9 && int.length <= 14;
    whole.micro = parseFraction(hasClock ? (fraction ?? '') : '', fsp, true);
    return carried(context, whole.setKind(type, fsp));
  });
  if (found === undefined) throw incorrectDatetime(text);
  return found;
}

/** The smallest number that includes a time of day. */
const CLOCK_MIN = 101_000_000;
const DATE: WantedTime = { type: 'date', fsp: 0, isRounded: true };
const DATETIME: WantedTime = { ...DATE, type: 'datetime' };

/** Returns a date or a datetime, depending on the number of digits. Throws {@link EvaluationError} if it is invalid. */
export function anyTimeOfInt(value: Int, context: EvalContext): Time {
  return timeOfInt(value, value >= CLOCK_MIN ? DATETIME : DATE, context);
}

export function anyTimeOfReal(value: number, context: EvalContext): Time {
  if (!Number.isFinite(value)) throw incorrectDatetime(plainTextOfReal(value));
  const int = intOfWhole(Math.trunc(value));
  const time = attempt(() => anyTimeOfInt(int, context));
  if (time === undefined) throw incorrectDatetime(plainTextOfReal(value));
  if (time.type === 'date') return time;
  return time.with({ fsp: FSP_MAX, micro: Math.max(0, Math.round((value % 1) * 1_000_000)) });
}

export function anyTimeOfDecimal(value: Decimal, context: EvalContext): Time {
  const { value: int, loss } = intOfDecimal(value);
  const time = loss === 'overflow' ? undefined : attempt(() => anyTimeOfInt(int, context));
  if (time === undefined) throw incorrectDatetime(shownText(value));
  const fsp = Math.min(FSP_MAX, value.fracDigits);
  if (time.type === 'date' || fsp === 0) return time.setFsp(fsp);
  const fraction = String(value).split('.')[1] ?? '';
  return time.with({ fsp, micro: Number(fraction.slice(0, FSP_MAX).padEnd(FSP_MAX, '0')) });
}

/** GREATEST and LEAST for strings that are compared as times. */

import { ITEM_UNITS } from '@tessera/datum/budget';
import { compareValues } from '@tessera/datum/compare-values';
import { invalidTimeFormat } from '@tessera/datum/eval-error';
import { FSP_MAX } from '@tessera/datum/fsp';
import type { Span } from '@tessera/datum/span';
import type { Time, TimeType } from '@tessera/datum/time';
import { attempt, timeOfText } from '@tessera/datum/time-text';
import { defineList, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';

function fspOf(text: string): number {
  const point = text.lastIndexOf('.');
  return point === -1 ? 0 : Math.min(text.length - point - 1, FSP_MAX);
}

/** Returns the latest time if `sign` is 1, and the earliest if it is -1. */
function extremum(type: TimeType, sign: 1 | -1): FunctionDefinition {
  return defineList(
    { rest: ['Bytes'], least: 2 },
    'Bytes',
    () =>
      function* (context, values) {
        let found: Time | undefined;
        if (sign === -1) {
          found = timeOfText('9999-12-31 23:59:59', { type, fsp: 0, isRounded: true }, context);
        }
        for (const value of values) {
          if (value === null) return null;
          (value as Span).checkUtf8();
          const text = value.toString();
          if (context.budget.spend(8 * ITEM_UNITS + text.length)) yield;
          const isDate = type === 'date';
          const wanted = { type, fsp: isDate ? 0 : fspOf(text), isRounded: !isDate };
          const time = attempt(() => timeOfText(text, wanted, context));
          if (time === undefined) {
            context.invalidTime(invalidTimeFormat(text));
            return null;
          }
          const order = found === undefined ? 1 : compareValues(time, found) * sign;
          if (order > 0 || (order === 0 && sign === 1)) found = time;
        }
        return found?.writeText(context.newValue()) ?? null;
      },
  );
}

export const textAsTimeFunctions: FunctionTable = {
  GreatestCmpStringAsTime: extremum('datetime', 1),
  LeastCmpStringAsTime: extremum('datetime', -1),
  GreatestCmpStringAsDate: extremum('date', 1),
  LeastCmpStringAsDate: extremum('date', -1),
};

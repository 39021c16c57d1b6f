/** Handles invalid dates. They give NULL and a warning, or an error in a strict statement that writes. */
import type { EvalContext } from '@tessera/datum/context';
import { incorrectDatetime, QueryError } from '@tessera/datum/eval-error';
import type { Time } from '@tessera/datum/time';

export function orNull<T>(context: EvalContext, run: () => T): T | null {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    context.invalidTime(error);
    return null;
  }
}

/** Wraps a function that requires a nonzero month and day. */
export function complete<T>(run: (time: Time) => T): (context: EvalContext, time: Time) => T | null {
  return (context, time) => {
    if (!time.isIncomplete) return run(time);
    context.invalidTime(incorrectDatetime(String(time)));
    return null;
  };
}

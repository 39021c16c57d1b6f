/** Handles invalid dates. They give NULL and a warning, or an error in a strict statement that writes. */
import type { EvalContext } from '@tessera/datum/context';
import { incorrectDatetime, QueryError } from '@tessera/datum/eval-error';
import type { Time } from '@tessera/datum/time';

/** Handles a caught error. */
export function nullFor(error: unknown, context: EvalContext): null {
  if (!(error instanceof QueryError)) throw error;
  context.invalidTime(error);
  return null;
}

export function orNull<T>(context: EvalContext, run: () => T): T | null {
  try {
    return run();
  } catch (error) {
    return nullFor(error, context);
  }
}

export const incorrect = (time: Time, context: EvalContext): null => nullFor(incorrectDatetime(String(time)), context);

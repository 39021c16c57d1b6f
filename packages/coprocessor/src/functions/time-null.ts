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

/** Calls `run` with two arguments and the context. A closure would be allocated for each row. */
export function orNull<A, B, T>(
  context: EvalContext,
  run: (a: A, b: B, context: EvalContext) => T,
  a: A,
  b: B,
): T | null {
  try {
    return run(a, b, context);
  } catch (error) {
    return nullFor(error, context);
  }
}

export const incorrect = (time: Time, context: EvalContext): null => nullFor(incorrectDatetime(String(time)), context);

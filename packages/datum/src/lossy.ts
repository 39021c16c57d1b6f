/** Results that may have lost digits, and how the statement's flags handle such a loss. */
import type { EvalContext } from './context.ts';
import { dataTruncated, type EvaluationError, overflow } from './eval-error.ts';

/** 'truncated' means that fractional digits were lost, and 'overflow' that integer digits were lost. */
export type Loss = 'none' | 'truncated' | 'overflow';

export interface Lossy<T> {
  /** The nearest representable value. */
  readonly value: T;
  readonly loss: Loss;
}

/** Returns the value, or throws if any digit was lost. */
export function exactly<T>({ value, loss }: Lossy<T>): T {
  if (loss === 'truncated') throw dataTruncated();
  if (loss === 'overflow') throw overflow('', '');
  return value;
}

const decimalOverflow = (): EvaluationError => overflow('DECIMAL', '');

/** Throws, warns or ignores a loss, depending on the statement's flags. `error` creates the overflow error. */
export function settled<T>(
  { value, loss }: Lossy<T>,
  context: EvalContext,
  error: () => EvaluationError = decimalOverflow,
): T {
  if (loss === 'truncated') context.truncated();
  else if (loss === 'overflow') context.overflowed(error());
  return value;
}

/** Maps the error of a failed command to a message for stderr and an exit code. */

import { describeError, isError, TesseraError } from '@tessera/base';
import { WRONG_API_VERSION, WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import { InvalidArgumentError } from 'commander';

export { UsageError } from '@tessera/base';

/** Matched by name, because `store` and `pd` each have their own `ConfigError` class. */
const USAGE_ERRORS: ReadonlySet<string> = new Set(['UsageError', 'ConfigError', 'TextFileError']);

export function failureOf(error: unknown): { readonly text: string; readonly exitCode: 1 | 2 } {
  if (error instanceof InvalidArgumentError) return { text: error.message, exitCode: 2 };
  const usage = error instanceof TesseraError && USAGE_ERRORS.has(error.name);
  // Expected errors are printed as one line. Only bugs get a stack trace.
  const known = error instanceof TesseraError;
  const text = known || !isError(error) ? describeError(error) : (error.stack ?? error.message);
  const hint =
    WRONG_API_VERSION.isIn(text) || WRONG_KEY_MODE.isIn(text)
      ? '\nThe cluster uses a different API version or key mode than the request: see --api-version.'
      : '';
  return { text: `${text}${hint}`, exitCode: usage ? 2 : 1 };
}

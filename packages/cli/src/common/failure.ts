/** Maps the error of a failed command to a message for stderr and an exit code. */
import { describeError, isError, TesseraError } from '@tessera/base';
import { InvalidArgumentError } from 'commander';

export { UsageError } from '@tessera/base';

/** Matched by name, because `store` and `pd` each have their own `ConfigError` class. */
const USAGE_ERRORS: ReadonlySet<string> = new Set(['UsageError', 'ConfigError', 'TextFileError']);

/** The errors that Tessera and TiKV stores return for an API version mismatch. */
const OTHER_KEYS = /Key mode mismatched|Api version in request does not match/;

export function failureOf(error: unknown): { readonly text: string; readonly exitCode: 1 | 2 } {
  if (error instanceof InvalidArgumentError) return { text: error.message, exitCode: 2 };
  const usage = error instanceof TesseraError && USAGE_ERRORS.has(error.name);
  // Expected errors are printed as one line. Only bugs get a stack trace.
  const known = error instanceof TesseraError;
  const text = known || !isError(error) ? describeError(error) : (error.stack ?? error.message);
  const hint = OTHER_KEYS.test(text)
    ? '\nThe cluster uses a different API version or key mode than the request: see --api-version.'
    : '';
  return { text: `${text}${hint}`, exitCode: usage ? 2 : 1 };
}

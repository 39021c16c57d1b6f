/** Maps the error of a failed command to a message for stderr and an exit code. */

import { describeError, isError, TesseraError } from '@tessera/base';
import { PERMISSION_DENIED, WRONG_API_VERSION, WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import { InvalidArgumentError } from 'commander';

export { UsageError } from '@tessera/base';

/** Matched by name, because `store` and `pd` each have their own `ConfigError` class. */
const USAGE_ERRORS: ReadonlySet<string> = new Set(['UsageError', 'ConfigError', 'TextFileError']);

/** The denial of their first request would advise a grant that is not enough. */
const ADMIN_COMMANDS: ReadonlySet<string> = new Set(['backup', 'restore']);

export function failureOf(error: unknown, command = ''): { readonly text: string; readonly exitCode: 1 | 2 } {
  if (error instanceof InvalidArgumentError) return { text: error.message, exitCode: 2 };
  const usage = error instanceof TesseraError && USAGE_ERRORS.has(error.name);
  // Expected errors are printed as one line. Only bugs get a stack trace.
  const known = error instanceof TesseraError;
  const text = known || !isError(error) ? describeError(error) : (error.stack ?? error.message);
  return { text: text + hintFor(text, command), exitCode: usage ? 2 : 1 };
}

function hintFor(text: string, command: string): string {
  if (WRONG_API_VERSION.isIn(text) || WRONG_KEY_MODE.isIn(text))
    return '\nThe cluster uses a different API version or key mode than the request: see --api-version.';
  const isDenied = ADMIN_COMMANDS.has(command) && PERMISSION_DENIED.isIn(text);
  return isDenied ? `\nThe command ${command} needs a user who has the grant --admin.` : '';
}

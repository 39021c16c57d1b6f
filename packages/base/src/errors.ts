/**
 * Errors that the environment or the caller causes, such as a full disk, a reset connection, invalid configuration or a
 * malformed request.
 *
 * Outcomes that the protocol defines (NotLeader, KeyIsLocked and so on) are values, never errors. Codes follow TiKV's
 * form `KV:<Class>:<Name>` (`etc/error_code.toml`) or PD's `PD:<class>:Err<Name>` (`errors.toml`).
 */
import type { Logger } from './logger.ts';
import { isError } from './realms.ts';

export type ErrorDetails = Readonly<Record<string, string | number | bigint | boolean | undefined>>;

export class TesseraError extends Error {
  override name = 'TesseraError';
  readonly code: string;
  readonly details: ErrorDetails;

  constructor(code: string, message: string, options: { cause?: unknown; details?: ErrorDetails } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.details = options.details ?? {};
  }
}

/** Returns the errno of a system error. Its message only repeats the errno and path that its wrapper already shows. */
function errnoOf(error: unknown): string | undefined {
  const { code, syscall } = error as { code?: unknown; syscall?: unknown };
  return isError(error) && syscall !== undefined && typeof code === 'string' ? code : undefined;
}

/**
 * Formats an error and its causes as one line for a log or terminal, omitting causes that repeat an earlier message.
 */
export function describeError(error: unknown): string {
  const parts: string[] = [];
  let current: unknown = error;
  for (let depth = 0; current !== undefined && depth < 5; depth++) {
    const text = isError(current) ? current.message || current.name : String(current);
    const isSaid = parts.some((part) => part.includes(errnoOf(current) ?? text));
    if (!isSaid) parts.push(text);
    current = isError(current) ? current.cause : undefined;
  }
  return parts.join(': ');
}

/** Whether `error` or one of its causes is of the class `type` and passes `test`. */
export function hasCause<E>(
  error: unknown,
  type: abstract new (...args: never[]) => E,
  test: (error: E) => boolean = () => true,
): boolean {
  // The limit ends a cycle of causes.
  for (let at = error, depth = 0; isError(at) && depth < 32; at = at.cause, depth++) {
    if (at instanceof type && test(at)) return true;
  }
  return false;
}

/**
 * A rejection handler for best-effort work, such as removing a temporary file. It ignores a fault of the environment and
 * rethrows anything else, which is a bug.
 */
export function ignoreFault(error: unknown): undefined {
  if (!(error instanceof TesseraError)) throw error;
}

/** For a `catch` that must continue whatever has failed. Logs `error` as a bug unless it is of an `expected` class. */
export function reportUnexpected(
  log: Logger,
  error: unknown,
  ...expected: readonly (abstract new (
    ...args: never[]
  ) => unknown)[]
): undefined {
  if (expected.some((type) => error instanceof type)) return;
  const stack = isError(error) ? error.stack : undefined;
  log.error?.('unexpected error', { error: describeError(error), stack });
}

/** A command line, or a file that it names, is invalid. The exit code is 2. */
export class UsageError extends TesseraError {
  override name = 'UsageError';

  constructor(message: string) {
    super('CLI:Usage', message);
  }
}

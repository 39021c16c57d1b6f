/**
 * Faults of the environment or the caller: disk full, reset, bad config, malformed request.
 *
 * Outcomes that the protocol names (NotLeader, KeyIsLocked ...) are values, never these. Codes follow TiKV's
 * form `KV:<Class>:<Name>` (`etc/error_code.toml`) or PD's `PD:<class>:Err<Name>` (`errors.toml`).
 */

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

/** A fault of the system says its name and the same path or address again: ENOENT: no such file or directory, open 'x'. */
function errnoOf(error: unknown): string | undefined {
  const { code, syscall } = error as { code?: unknown; syscall?: unknown };
  return error instanceof Error && syscall !== undefined && typeof code === 'string' ? code : undefined;
}

/** One line for a log or a terminal: the message and those of its causes, without what a message before has said already. */
export function describeError(error: unknown): string {
  const parts: string[] = [];
  let current: unknown = error;
  for (let depth = 0; current !== undefined && depth < 5; depth++) {
    const text = current instanceof Error ? current.message || current.name : String(current);
    const isSaid = parts.some((part) => part.includes(errnoOf(current) ?? text));
    if (!isSaid) parts.push(text);
    current = current instanceof Error ? current.cause : undefined;
  }
  return parts.join(': ');
}

/** What the members and the commands of a PD move share: the error, the findings, and connections by URL. */
import { TesseraError } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';

/** Returns the connection to a client or peer URL. */
export type Connect = (url: string) => GrpcClient;

export interface Finding {
  readonly check: string;
  /** An error prevents the move. Other findings name what does not carry over. */
  readonly isError: boolean;
  readonly message: string;
}

/** PD cannot be moved, or the move cannot continue. The message says what to do. */
export class TakeoverError extends TesseraError {
  override name = 'TakeoverError';

  constructor(message: string, cause?: unknown) {
    super('PD:member:ErrTakeover', message, { cause });
  }
}

export function blocker(check: string, message: string): Finding {
  return { check, isError: true, message };
}

export function leftBehind(message: string): Finding {
  return { check: 'not-carried', isError: false, message };
}

/** Throws an error that lists the errors among `findings`, if there are any. */
export function requireNoErrors(findings: readonly Finding[]): void {
  const errors = findings.filter(({ isError }) => isError).map(({ check, message }) => `  [${check}] ${message}`);
  if (errors.length > 0) throw new TakeoverError(`PD is not ready to move:\n${errors.join('\n')}`);
}

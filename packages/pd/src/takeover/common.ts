/** What the successors share with the command that drives them: the error, the findings of a rehearsal, and connections by URL. */
import { TesseraError } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';
import type { TakeoverFinding } from '@tessera/proto/pdpeer';

/** The check whose warnings name what does not carry over to the other PD. */
export const NOT_CARRIED = 'not-carried';

/** Returns the connection to a client or peer URL. */
export type Connect = (url: string) => GrpcClient;

/** PD cannot be moved, or the move cannot continue. The message says what to do. */
export class TakeoverError extends TesseraError {
  override name = 'TakeoverError';

  constructor(message: string, cause?: unknown) {
    super('PD:member:ErrTakeover', message, { cause });
  }
}

export function blocker(check: string, message: string): TakeoverFinding {
  return { check, isError: true, message };
}

export function leftBehind(message: string): TakeoverFinding {
  return { check: NOT_CARRIED, isError: false, message };
}

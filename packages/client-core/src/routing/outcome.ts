/** Chooses the error for a call that finishes without a response. */

import { type ClientError, DeadlineExceededError, UndeterminedError } from '../common/errors.ts';
import type { AnyCall } from './call.ts';

/**
 * `waiting` is true if the call was waiting for a store's response, and false if it was waiting for a backoff or PD.
 */
export function outOfTime(call: AnyCall, waiting: boolean, outage?: string): ClientError {
  const { name } = call.command;
  const silence = `${name}: no response within ${call.timeoutMs} ms${outage === undefined ? '' : ` (${outage})`}`;
  const error = (waiting ? undefined : call.budget?.failure(name)) ?? new DeadlineExceededError(silence);
  return undetermined(call, error);
}

/** Returns `error`, or an UndeterminedError if the call is a write that may have taken effect or may still do so. */
export function undetermined(call: AnyCall, error: ClientError): ClientError {
  if (call.command.effect === 'read' || (!call.maybeApplied && call.connection === undefined)) return error;
  return new UndeterminedError(`${call.command.name}: outcome unknown (${error.message})`, { cause: error });
}

/** Throws the cause of an UndeterminedError, or any other error as it is. It is for requests that cannot change the caller's data. */
export function throwDetermined(error: unknown): never {
  throw error instanceof UndeterminedError ? error.cause : error;
}

/**
 * The messages between a helper thread and its pool. Errors are serialized explicitly, because structured cloning loses
 * their class and fields.
 */
import { AssertionError, isError, type LogFields, type Logger, TesseraError } from '@tessera/base';
import { DiskError } from '../faults.ts';
import type { RemoteDisk } from '../ports.ts';
import type { ThreadProfile } from '../profiler.ts';
import type { ProfileOrder } from './thread-profiler.ts';

export type LogLevel = Exclude<keyof Logger, 'child'>;

export type ToHelper =
  | {
      readonly kind: 'run';
      readonly mayCollect: boolean;
      readonly module: string;
      readonly disk: RemoteDisk;
      readonly input: unknown;
      readonly cancellation: SharedArrayBuffer;
      /** Present if the job is a service. It lists the levels that the caller logs. */
      readonly logLevels: readonly LogLevel[] | undefined;
    }
  | { readonly kind: 'abort' }
  | { readonly kind: 'collect' }
  | { readonly kind: 'profile'; readonly order: ProfileOrder }
  | { readonly kind: 'answer'; readonly value: unknown }
  | { readonly kind: 'refusal'; readonly error: SentError };

export type FromHelper =
  /** The job's modules are loaded. Until now, the job has had no effect. */
  | { readonly kind: 'started' }
  | { readonly kind: 'ask'; readonly question: unknown }
  | { readonly kind: 'profile'; readonly profile: ThreadProfile | undefined }
  | { readonly kind: 'log'; readonly level: LogLevel; readonly message: string; readonly fields: LogFields }
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'failed'; readonly error: SentError };

export type ToReader =
  | { readonly kind: 'call'; readonly input: unknown; readonly disk: RemoteDisk | undefined }
  | Extract<ToHelper, { kind: 'collect' | 'profile' }>;

/** The first `done` reports that the program is loaded. */
export type FromReader =
  | { readonly kind: 'done'; readonly result: unknown; readonly cpuMs: number; readonly diskMs: number }
  | { readonly kind: 'reserve'; readonly bytes: number }
  | Extract<FromHelper, { kind: 'failed' | 'profile' }>;

/** The indexes of the shared words through which the event loop reaches a busy reader. */
export const INTERRUPTED = 0;
export const RESERVED_BYTES = 1;
/** The value at {@link RESERVED_BYTES} while the reader waits for the response. */
export const UNANSWERED: bigint = -(2n ** 63n);

export interface SentError {
  readonly code: string | undefined;
  readonly isAssertion: boolean;
  readonly message: string;
  readonly stack: string | undefined;
  readonly details: TesseraError['details'];
  readonly cause: SentError | undefined;
}

/** Causes below this depth are left out. */
const CAUSES_MAX = 5;

export function sendError(error: unknown, depth = 0): SentError {
  const cause = isError(error) && error.cause !== undefined && depth < CAUSES_MAX;
  return {
    code: error instanceof TesseraError ? error.code : undefined,
    isAssertion: error instanceof AssertionError,
    message: isError(error) ? error.message : String(error),
    stack: isError(error) ? error.stack : undefined,
    details: error instanceof TesseraError ? error.details : {},
    cause: cause ? sendError(error.cause, depth + 1) : undefined,
  };
}

/**
 * Restores a DiskError as a DiskError, another coded error as a TesseraError, and the rest as an AssertionError or
 * an Error with its original stack.
 */
export function receiveError(sent: SentError): Error {
  const cause = sent.cause === undefined ? undefined : receiveError(sent.cause);
  const { operation, path, errno } = sent.details;
  if (sent.code === `KV:Disk:${errno}`) return new DiskError(String(operation), String(path), String(errno), cause);
  if (sent.code !== undefined) return new TesseraError(sent.code, sent.message, { cause, details: sent.details });
  const error = new (sent.isAssertion ? AssertionError : Error)(
    sent.message,
    cause === undefined ? undefined : { cause },
  );
  if (sent.stack !== undefined) error.stack = sent.stack;
  return error;
}

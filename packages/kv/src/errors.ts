/** The errors that the key-value API adds to those of the client. */
import { ClientError } from '@tessera/client';
import type { KeyPart } from '@tessera/kv-format';
import { ANY, checkArgument, checkOptions, DELAY, FLAG, NAME, type Rules, show } from './options.ts';

export { type SchemaIssue, ValidationError } from '@tessera/client';

/** `insert` was called for a key that already has a value. */
export class KeyExistsError extends ClientError {
  override name = 'KeyExistsError';
  /** The full key, including the prefix of its collection. */
  readonly key: readonly KeyPart[];
  constructor(key: readonly KeyPart[]) {
    super('Client:KeyExists', `the key ${show(key)} already exists; use set to replace its value`);
    this.key = key;
  }
}

/** The caller no longer owns a lock or job. It must stop the work that the lease protected. */
export class LeaseLostError extends ClientError {
  override name = 'LeaseLostError';
  constructor(subject: string, message?: string) {
    const reason = 'it has expired or was released, and another process may have taken over';
    super('Client:LeaseLost', message ?? `the lease on ${subject} is no longer held: ${reason}`);
  }
}

/** An active job was deleted with `queue.cancel`. It is not delivered again. */
export class JobCancelledError extends LeaseLostError {
  override name = 'JobCancelledError';
  constructor(subject: string) {
    super(subject, `${subject} was cancelled`);
  }
}

/** A lock was still held by another owner after `waitMs`. */
export class LockTimeoutError extends ClientError {
  override name = 'LockTimeoutError';
  constructor(name: readonly KeyPart[], waitMs: number) {
    super('Client:LockTimeout', `the lock ${show(name)} was not released within ${waitMs} ms; retry or raise waitMs`);
  }
}

/** A queue handler ran for longer than its `timeoutMs`. The attempt counts as failed. */
export class JobTimeoutError extends ClientError {
  override name = 'JobTimeoutError';
  constructor(id: string, timeoutMs: number) {
    super(
      'Client:JobTimeout',
      `the handler of job ${id} did not finish within ${timeoutMs} ms; raise timeoutMs if it needs longer`,
    );
  }
}

/** A queue handler throws this to make its job a dead job at once, because further attempts would fail too. */
export class PermanentJobError extends ClientError {
  override name = 'PermanentJobError';
  constructor(message: string, options?: { readonly cause?: unknown }) {
    super('Client:PermanentJob', message, options);
  }
}

/** Options of {@link RetryJobError}. */
export interface RetryJobOptions {
  /** The time until the next attempt. Default: the job's backoff. */
  readonly delayMs?: number | undefined;
  /** With `false`, the delivery does not count towards `maxAttempts`, and is not reported to `onError`. Default: true. */
  readonly usesAttempt?: boolean | undefined;
  readonly cause?: unknown;
}

const RETRY: Rules<RetryJobOptions> = { delayMs: DELAY, usesAttempt: FLAG, cause: ANY };

/** A queue handler throws this to choose when its job runs again, such as after the `Retry-After` of a response. */
export class RetryJobError extends ClientError {
  override name = 'RetryJobError';
  readonly delayMs: number | undefined;
  readonly usesAttempt: boolean;
  constructor(message: string, options: RetryJobOptions = {}) {
    checkArgument('RetryJobError', 'the message', message, NAME);
    checkOptions('RetryJobError', options, RETRY);
    const { delayMs, usesAttempt = true, cause } = options;
    super('Client:RetryJob', message, cause === undefined ? undefined : { cause });
    this.delayMs = delayMs && Math.ceil(delayMs);
    this.usesAttempt = usesAttempt;
  }
}

/** `queue.result` cannot return a result, because the job is dead or no longer exists. */
export class JobResultError extends ClientError {
  override name = 'JobResultError';
  /** A job is `missing` if it was cancelled or discarded, or if its `keepCompletedMs` have passed. */
  readonly reason: 'dead' | 'missing';
  constructor(subject: string, error: string | undefined) {
    const missing =
      'does not exist: it was cancelled or discarded, or has completed and is not kept; raise keepCompletedMs';
    super('Client:JobResult', `${subject} ${error === undefined ? missing : `is dead: ${error}`}`);
    this.reason = error === undefined ? 'missing' : 'dead';
  }
}

/**
 * The errors that client calls reject with. All extend one base class, and each subclass calls for a different reaction
 * from the application. `code` is stable, and `cause` holds the last error from the cluster.
 */
import { type ErrorDetails, formatSize, quoteKey, TesseraError } from '@tessera/base';

/** Optional information attached to an error. */
export interface ClientErrorOptions {
  readonly cause?: unknown;
  readonly details?: ErrorDetails;
}

/** The base class of all client errors. */
export class ClientError extends TesseraError {
  override name = 'ClientError';
}

/** An argument is invalid, such as an empty key, a negative limit or a reversed range. Nothing was sent. */
export class InvalidArgumentError extends ClientError {
  override name = 'InvalidArgumentError';
  constructor(message: string, options?: ClientErrorOptions) {
    super('Client:InvalidArgument', message, options);
  }
}

/**
 * The caller's signal was aborted. If a write may have taken effect, the error is {@link UndeterminedError} instead.
 */
export class AbortedError extends ClientError {
  override name = 'AbortedError';
  constructor(message: string, options?: ClientErrorOptions) {
    super('Client:Aborted', message, options);
  }
}

/** The client was closed. */
export class ClosedError extends ClientError {
  override name = 'ClosedError';
  constructor(options?: ClientErrorOptions) {
    super('Client:Closed', 'the client is closed', options);
  }
}

/**
 * The client already has `maxInFlight` calls in flight, or the pending writes of an embedded database fill the process's
 * memory or their part of an explicit `memory-usage-limit`. Nothing was sent. Reduce the concurrency and retry.
 */
export class OverloadedError extends ClientError {
  override name = 'OverloadedError';
  constructor(limit: number, unit: 'calls' | 'bytes' | 'watches' = 'calls') {
    const message = {
      calls: `more than ${limit} calls in flight; reduce the concurrency or raise maxInFlight`,
      bytes: `pending writes would hold more than ${formatSize(limit)}; retry when some have completed, or raise the container's memory or memory-usage-limit`,
      watches: `a client can have at most ${limit} open watches; close some, or watch a common prefix`,
    }[unit];
    super('Client:Overloaded', message, { details: { limit, unit } });
  }
}

/** The call did not succeed within `timeoutMs`. For a write, no request was sent that could still take effect. */
export class DeadlineExceededError extends ClientError {
  override name = 'DeadlineExceededError';
  constructor(message: string, options?: ClientErrorOptions, code = 'Client:DeadlineExceeded') {
    super(code, message, options);
  }
}

/** No replica of the key's region served the call before the deadline, for lack of a leader, a connection or PD. */
export class RegionUnavailableError extends DeadlineExceededError {
  override name = 'RegionUnavailableError';
  constructor(message: string, options?: ClientErrorOptions) {
    super(message, options, 'Client:RegionUnavailable');
  }
}

/** The store reported that it is overloaded until the deadline passed. */
export class ServerBusyError extends DeadlineExceededError {
  override name = 'ServerBusyError';
  constructor(message: string, options?: ClientErrorOptions) {
    super(message, options, 'Client:ServerIsBusy');
  }
}

/**
 * The stores for this write had no free disk space until the deadline passed. Reads and deletions still work.
 * `details.reason` is `DiskFull`.
 */
export class DiskFullError extends DeadlineExceededError {
  override name = 'DiskFullError';
  constructor(message: string, options?: ClientErrorOptions) {
    super(message, options, 'Client:DiskFull');
  }
}

/**
 * A write was sent but no response arrived, so it may have taken effect or may still do so. Read the keys to find out.
 */
export class UndeterminedError extends ClientError {
  override name = 'UndeterminedError';
  constructor(message: string, options?: ClientErrorOptions) {
    super('Client:Undetermined', message, options);
  }
}

/**
 * A watch buffered more than `maxBufferBytes` of changes while waiting for its slowest region. Start from a later
 * timestamp or raise the limit. The watch's token remains valid.
 */
export class WatchTooFarBehindError extends ClientError {
  override name = 'WatchTooFarBehindError';
  constructor(maxBufferBytes: number) {
    const message = `watch: more than ${maxBufferBytes} bytes of changes are waiting for the slowest region; start from a later timestamp or raise maxBufferBytes`;
    super('Client:WatchTooFarBehind', message, { details: { maxBufferBytes } });
  }
}

/** The keys of an atomic batch are in different regions, so they cannot be written together. Nothing was sent. */
export class CrossRegionError extends ClientError {
  // Released applications compare `name`, so it keeps the original name of the class.
  override name = 'KeysApartError';
  /** Two keys that are in different regions. */
  readonly keys: readonly [Uint8Array, Uint8Array];
  constructor(one: Uint8Array, other: Uint8Array) {
    const names = [one, other].map(quoteKey);
    super(
      'Client:KeysApart',
      `keys ${names.join(' and ')} are in different regions, but an atomic batch is limited to one; use a transaction`,
    );
    this.keys = [one, other];
  }
}

/** The server rejected the request, and retrying it unchanged will not help. The message is the server's. */
export class RequestRejectedError extends ClientError {
  // Released applications compare `name`, so it keeps the original name of the class.
  override name = 'RefusedError';
  constructor(message: string, options?: ClientErrorOptions) {
    super('Client:Refused', message, options);
  }
}

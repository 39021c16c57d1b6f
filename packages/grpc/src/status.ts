/** gRPC status codes, metadata, and the error that carries both. */
import { TesseraError } from '@tessera/base';

export const Status = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;

/** 0 to 16. A peer's unknown code is UNKNOWN. */
export type Status = (typeof Status)[keyof typeof Status];

const NAMES = Object.keys(Status);

export function statusName(status: Status): string {
  return NAMES[status] ?? 'UNKNOWN';
}

/**
 * Headers or trailers of a call. Names are lower case; a name that ends in `-bin` has a Uint8Array, any other a
 * string of printable ASCII. Repeated names arrive joined by "," (of repeated `-bin` names the last one wins).
 * Names that start with `grpc-` or `:` and the headers HTTP itself uses are not metadata: they are neither shown
 * nor sent.
 */
export type Metadata = ReadonlyMap<string, string | Uint8Array>;

export const EMPTY_METADATA: Metadata = new Map();

/**
 * The error of a call whose status is not OK. A server handler may throw it to fail its call with that status. `code`
 * is `gRPC:<NAME>`, and `message` is the peer's status message or a local description.
 */
export class GrpcError extends TesseraError {
  override name = 'GrpcError';
  readonly status: Status;
  /** Trailers; empty when the call never reached the peer. */
  readonly metadata: Metadata;
  /**
   * True on the client if no server handler has seen the call, so that a retry is safe even if it is not idempotent.
   */
  readonly unprocessed: boolean;

  constructor(
    status: Status,
    message: string,
    options: { readonly metadata?: Metadata; readonly cause?: unknown; readonly unprocessed?: boolean } = {},
  ) {
    super(`gRPC:${statusName(status)}`, message, options.cause === undefined ? {} : { cause: options.cause });
    this.status = status;
    this.metadata = options.metadata ?? EMPTY_METADATA;
    this.unprocessed = options.unprocessed ?? false;
  }
}

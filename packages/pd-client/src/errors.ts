/**
 * Errors of PD calls. `kind` indicates how a caller can react. `type` is PD's own error type (`pdpb.ErrorType`) if the
 * response header contained an error.
 */
import { type ErrorDetails, TesseraError } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';

export type PdErrorKind =
  /** PD rejected the request. See `type`. */
  | 'refused'
  /** No leader could be reached within the deadline. */
  | 'unavailable'
  /** The caller's deadline passed. */
  | 'deadline'
  /** The caller's signal was aborted, or the client was closed. */
  | 'aborted'
  /** The endpoints belong to another cluster, or to different ones. */
  | 'cluster-mismatch'
  /** This PD does not implement the method. */
  | 'unimplemented'
  /** PD failed the call with another gRPC status or sent an invalid response. */
  | 'failed';

const CODES: Readonly<Record<number, string>> = {
  [pdpb.ErrorType.NOT_BOOTSTRAPPED]: 'KV:Pd:ClusterNotBootstraped',
  [pdpb.ErrorType.ALREADY_BOOTSTRAPPED]: 'KV:Pd:ClusterBootstraped',
  [pdpb.ErrorType.STORE_TOMBSTONE]: 'KV:Pd:StoreTombstone',
  [pdpb.ErrorType.INCOMPATIBLE_VERSION]: 'KV:Pd:Imcompatible',
  [pdpb.ErrorType.REGION_NOT_FOUND]: 'KV:Pd:RegionNotFound',
  [pdpb.ErrorType.DATA_COMPACTED]: 'KV:Pd:DataCompacted',
};

export interface PdErrorOptions {
  readonly type?: pdpb.ErrorType;
  readonly cause?: unknown;
  readonly details?: ErrorDetails;
}

export class PdError extends TesseraError {
  override name = 'PdError';
  readonly kind: PdErrorKind;
  /** The error type from the response header. It is OK unless `kind` is 'refused'. */
  readonly type: pdpb.ErrorType;

  constructor(kind: PdErrorKind, message: string, options: PdErrorOptions = {}) {
    const type = options.type ?? pdpb.ErrorType.OK;
    super(kind === 'refused' ? (CODES[type] ?? 'KV:Pd:Unknown') : 'KV:Pd:Grpc', message, options);
    this.kind = kind;
    this.type = type;
  }
}

/** A member belongs to a PD that a recovery has replaced. Callers treat it as unavailable, and look for another one. */
export class SupersededPdError extends PdError {
  constructor(generation: number, known: number) {
    const text = `its generation is ${generation}, and the cluster has reached ${known}`;
    super('unavailable', `PD was superseded by a recovery: ${text}`);
  }
}

/** A rejection handler that returns undefined if PD lacks the method, and rethrows every other error. */
export function ifUnimplemented(error: unknown): undefined {
  if (!(error instanceof PdError) || error.kind !== 'unimplemented') throw error;
}

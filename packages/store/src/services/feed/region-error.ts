/**
 * Converts errors to `cdcpb.Error`. As in TiKV, a region error without a matching field becomes RegionNotFound, which
 * makes the client query PD again.
 */
import { AssertionError, describeError } from '@tessera/base';
import { CodecError } from '@tessera/codec';
import { EngineError } from '@tessera/engine';
import type { ErrorInit } from '@tessera/proto/cdcpb';
import { mvcc, type RegionError } from '@tessera/storage';

export function feedError(regionId: number, { notLeader, epochNotMatch }: RegionError): ErrorInit {
  if (notLeader !== undefined) return { notLeader };
  if (epochNotMatch !== undefined) return { epochNotMatch };
  return { regionNotFound: { regionId } };
}

/** `compatibility` is the only error of the protocol that carries a message and that clients do not retry. */
export function permanentError(message: string): ErrorInit {
  return { compatibility: { requiredVersion: message } };
}

/** The error for a subscription whose initial scan threw. Malformed or lost data would fail every retry. */
export function scanError(regionId: number, error: unknown): ErrorInit {
  const isLost = error instanceof EngineError && error.code === 'KV:Engine:DataLost';
  const isPermanent =
    isLost ||
    error instanceof CodecError ||
    error instanceof AssertionError ||
    error instanceof mvcc.DefaultNotFoundError;
  if (!isPermanent) return { regionNotFound: { regionId } };
  return permanentError(`malformed data in region ${regionId}: ${describeError(error)}`);
}

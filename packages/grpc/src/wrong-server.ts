/**
 * A name can point to another server at any time, for example while pods exchange their addresses. A connection that has
 * reached the wrong server must not be used again, so that the next call resolves the name again. This file has the
 * responses that show it. gRPC has no status for them, so they are recognized by their text on the wire.
 */
import { GrpcError, Status } from './status.ts';

/** The request header that names the intended server. TiKV and its PD ignore it. */
export const ADDRESSEE_HEADER = 'tessera-server';

const REJECTION = 'wrong server: ';
/** Stores and PD members, including those of TiKV, reject a request for another leader, store or cluster with these. */
const MISDIRECTED =
  /^wrong server: |not leader|mismatch (leader|cluster) id|^this is store |belongs to cluster|does not match the TiKV cluster/;

/** The value of `ClientOptions.addressee` and of `GrpcServer.identity` for a store. */
export function storeIdentity(storeId: number): string {
  return `store ${storeId}`;
}

/** The error with which a server rejects a call that it has not executed, because the call is for `addressee`. */
export function wrongServer(addressee: string): GrpcError {
  return new GrpcError(Status.UNAVAILABLE, `${REJECTION}the address does not lead to ${addressee}`);
}

/** Whether a status is that of {@link wrongServer}. */
export function isRejectedAsWrongServer(status: Status, message: string): boolean {
  return status === Status.UNAVAILABLE && message.startsWith(REJECTION);
}

/** Whether the status message of a failed call suggests that the connection has reached the wrong server. */
export function isMisdirected(message: string): boolean {
  return MISDIRECTED.test(message);
}

/** Tessera's servers and clients announce their release in the `user-agent` header, and a server refuses a distant one. */
import { releaseRefusal, VERSION } from '@tessera/base/version';
import { GrpcError, Status } from './status.ts';

/** The whole header of a release before `SINCE.announcedReleases`. */
export const UNVERSIONED_AGENT = 'tessera';
export const OWN_AGENT = `${UNVERSIONED_AGENT}/${VERSION}`;

/** Returns the error for a caller with this header. Other programs, such as TiKV and its clients, are never refused. */
export function agentRefusal(agent: unknown): GrpcError | undefined {
  const match = agent === OWN_AGENT || typeof agent !== 'string' ? null : /^tessera(?:\/([\w.-]{1,40}))?$/.exec(agent);
  const refusal = match === null ? undefined : releaseRefusal('the caller', match[1]);
  // Every release reports this status at once, instead of retrying.
  return refusal === undefined ? undefined : new GrpcError(Status.PERMISSION_DENIED, refusal);
}

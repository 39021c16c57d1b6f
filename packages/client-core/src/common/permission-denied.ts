/** Recognizes the denial of a call, which a store reports only in the text of a gRPC status. */
import { PERMISSION_DENIED } from '@tessera/codec/error-texts';
import { RequestRejectedError } from './errors.ts';

/** Other rejections, such as those during a flashback, are temporary, and must not decide where data is written. */
export function isPermissionDenied(error: unknown): boolean {
  return error instanceof RequestRejectedError && PERMISSION_DENIED.isIn(error.message);
}

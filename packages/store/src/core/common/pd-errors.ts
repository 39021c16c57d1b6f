/** Classifies the failures of PD calls. */
import { hasCause } from '@tessera/base';
import { PdError, SupersededPdError } from '@tessera/pd-client';

export function isPdUnreachable(error: unknown): boolean {
  return error instanceof PdError && (error.kind === 'unavailable' || error.kind === 'deadline');
}

/** Whether PD counts as unreachable although a member responds, because a recovery has replaced that member. */
export function isPdSuperseded(error: unknown): boolean {
  return hasCause(error, SupersededPdError);
}

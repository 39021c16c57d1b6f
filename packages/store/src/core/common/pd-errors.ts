/** Classifies the failures of PD calls. */
import { PdError } from '@tessera/pd-client';

export function isPdUnreachable(error: unknown): boolean {
  return error instanceof PdError && (error.kind === 'unavailable' || error.kind === 'deadline');
}

/** The findings and the refusal that both directions of a switchover of PD share. */
import { NOT_CARRIED, TakeoverError } from '@tessera/pd/takeover';
import { type PreflightFinding, warning } from '../findings.ts';

export function leftBehind(what: string): PreflightFinding {
  return warning(NOT_CARRIED, what);
}

export function notReady(errors: string): TakeoverError {
  return new TakeoverError(`PD is not ready to move:\n${errors}`);
}

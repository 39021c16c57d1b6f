/** The error of `tessera migrate`. */
import { TesseraError } from '@tessera/base';

/**
 * A switchover of the stores between TiKV and Tessera cannot continue. The `code` is one of:
 *
 * - `Migration:Refused`: the cluster or the request does not allow it. The message says what to change.
 * - `Migration:Mismatch`: two replicas of a region have different data.
 * - `Migration:Superseded`: another command has stopped, reversed or taken over the migration.
 */
export class SwitchoverError extends TesseraError {
  override name = 'SwitchoverError';

  constructor(code: 'Migration:Refused' | 'Migration:Mismatch' | 'Migration:Superseded', message: string) {
    super(code, message);
  }
}

/**
 * Decides whether a call was allowed to fail. A run records the causes of failure that it has introduced, and an error
 * that none of them explains fails the run. A cause stays for the rest of the run, because its effects have no fixed end.
 */
import { describeError, TesseraError } from '@tessera/base';
import { type SnapshotTooOldError, TransactionError, type WriteConflictError } from '@tessera/client';
import { FENCE_LOST } from '@tessera/codec/error-texts';
import { PdError } from '@tessera/pd-client';
import type { Act } from '../runner/plan.ts';
import { CheckFailure } from './check-failure.ts';

export type Cause =
  /** Any injected fault, or a process that has stalled or exited. */
  | 'fault'
  /** A fault that makes disk operations fail or return wrong data. */
  | 'disk error'
  /** The caller's timeouts are shorter than faults and contention can last, or time has jumped. */
  | 'timeout'
  /** All clocks have skipped minutes or more, which ends every lease. */
  | 'time jump'
  | 'abort'
  | 'close'
  | 'gc'
  /** Locks and jobs with leases that are shorter than the work of their holders. */
  | 'short lease'
  /** An insertion of a key or row that may exist. */
  | 'insert'
  /** An atomic raw batch whose keys may be in several regions. */
  | 'atomic batch'
  | 'schema change';

const DISK_ERRORS: ReadonlySet<Act> = new Set<Act>([
  'crash-at',
  'disk-full',
  'disk-fills',
  'sync-error',
  'bit-rot',
  'corrupt-store',
  'corrupt-file',
  'corrupt-files',
  'log-damage',
  'logs-damage',
  'no-descriptors',
  'manifest-damage',
  'journal-damage',
]);

/** Any one of the causes explains an error with this code. An embedded database closes after a disk error. */
const CAUSES: Readonly<Record<string, readonly Cause[]>> = {
  'Client:DeadlineExceeded': ['timeout'],
  'Client:RegionUnavailable': ['timeout'],
  'Client:ServerIsBusy': ['timeout'],
  'Client:KeyIsLocked': ['timeout'],
  'Client:DiskFull': ['disk error'],
  'Client:Aborted': ['abort', 'close', 'disk error'],
  'Client:Closed': ['close', 'disk error'],
  'Client:LeaseLost': ['short lease'],
  'Client:LockTimeout': ['short lease'],
  'Client:JobTimeout': ['short lease'],
  'Client:KeyExists': ['insert'],
  'Client:AlreadyExists': ['insert'],
  'Client:DuplicateRow': ['insert'],
  'Client:KeysApart': ['atomic batch'],
  'Client:TableChanged': ['schema change'],
  'Embedded:Unresponsive': ['timeout'],
  'Embedded:Locked': ['fault'],
  'Embedded:Open': ['disk error', 'timeout'],
  'Embedded:Lost': ['disk error'],
  'Backup:Failed': ['timeout', 'disk error'],
};

export class FailureCauses {
  readonly #causes = new Set<Cause>();
  readonly #fail: (failure: unknown) => void;

  constructor(fail: (failure: unknown) => void) {
    this.#fail = fail;
  }

  add(cause: Cause): void {
    this.#causes.add(cause);
  }

  addFault(fault: Act): void {
    this.add('fault');
    if (DISK_ERRORS.has(fault)) this.add('disk error');
  }

  /** Fails the run unless its causes explain `error`, together with those that concern only the caller. */
  check(error: unknown, ownCauses: Iterable<Cause>): void {
    if (!(error instanceof TesseraError)) this.#fail(error);
    else if (!isExplained(error, new Set([...this.#causes, ...ownCauses])))
      this.#fail(new CheckFailure('unexplained error', `${error.code}: ${describeError(error)}`));
  }
}

function isExplained(error: unknown, causes: ReadonlySet<Cause>): boolean {
  if (!(error instanceof TesseraError)) return false;
  const has = (...any: readonly Cause[]): boolean => any.some((cause) => causes.has(cause));
  if (error instanceof PdError) {
    if (error.kind === 'aborted') return has('abort', 'close', 'disk error');
    // Direct calls of PD have their own timeouts, and its leader also changes without a fault.
    return error.kind === 'deadline' || error.kind === 'unavailable' || has('fault');
  }
  switch (error.code) {
    case 'Client:Undetermined': {
      const code = (error.cause as TesseraError | undefined)?.code;
      // A command that must not be repeated ends with a change of the leader. A table's timeout aborts its requests.
      return (
        code === 'Client:Region' || (code === 'Client:Aborted' && has('timeout')) || isExplained(error.cause, causes)
      );
    }
    case 'Client:Migration':
    case 'Backup:Refused':
      return isExplained(error.cause, causes);
    case 'Client:Refused':
      // A range command begins again only a few times after its fence has lapsed.
      if (FENCE_LOST.isIn(error.message) && has('time jump')) return true;
      return error.cause instanceof PdError ? isExplained(error.cause, causes) : has('disk error');
    case 'Client:SnapshotTooOld': {
      const { ts = 0n, safePoint = 0n } = (error as SnapshotTooOldError).details;
      return has('gc') && ts < safePoint;
    }
    case 'Client:WriteConflict': {
      const { startTs, conflictCommitTs } = (error as WriteConflictError).conflict;
      return conflictCommitTs === 0n || conflictCommitTs >= startTs;
    }
    // Every workload has contention, and a lock can be lost in a change of the leader.
    case 'Client:Deadlock':
    case 'Client:LockWaitTimeout':
      return true;
    case 'Client:TransactionAborted':
      return error instanceof TransactionError && error.retryable;
    default:
      // An embedded database also reports the errors of its servers.
      return has(...(CAUSES[error.code] ?? (/^(KV|PD):/.test(error.code) ? ['disk error' as const] : [])));
  }
}

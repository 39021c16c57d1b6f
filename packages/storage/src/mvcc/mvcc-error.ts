/**
 * The errors of transactional commands, under TiKV's names, and their conversion to `kvrpcpb.KeyError`. They are
 * expected outcomes, so they are values instead of exceptions: a function that may fail returns `T | MvccFailure`, and
 * the caller checks with `instanceof`.
 *
 * Clients match substrings of the `abort` and `retryable` messages, which are the debug form of TiKV's error type.
 * {@link debugText} produces that form.
 */
import { TesseraError } from '@tessera/base';
import { CodecError } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';

export type PessimisticLockNotFoundReason =
  'LockTsMismatch' | 'LockMissingAmendFail' | 'LockForUpdateTsMismatch' | 'NonLockKeyConflict';

/** Keys are unencoded user keys. Fields appear in messages in the order in which they are declared. */
export type MvccError =
  | { readonly kind: 'KeyIsLocked'; readonly lock: kvrpcpb.LockInfoInit }
  | {
      readonly kind: 'WriteConflict';
      readonly startTs: bigint;
      readonly conflictStartTs: bigint;
      readonly conflictCommitTs: bigint;
      readonly key: Uint8Array;
      readonly primary: Uint8Array;
      readonly reason: keyof typeof kvrpcpb.WriteConflict_Reason;
    }
  | { readonly kind: 'AlreadyExist'; readonly key: Uint8Array; readonly existingStartTs: bigint }
  | {
      readonly kind: 'TxnLockNotFound';
      readonly startTs: bigint;
      readonly commitTs: bigint;
      readonly key: Uint8Array;
      readonly mvccInfo: kvrpcpb.MvccInfoInit | undefined;
    }
  | { readonly kind: 'TxnNotFound'; readonly startTs: bigint; readonly key: Uint8Array }
  | {
      readonly kind: 'CommitTsExpired';
      readonly startTs: bigint;
      readonly commitTs: bigint;
      readonly key: Uint8Array;
      readonly minCommitTs: bigint;
      readonly mvccInfo: kvrpcpb.MvccInfoInit | undefined;
    }
  | {
      readonly kind: 'CommitTsTooLarge';
      readonly startTs: bigint;
      readonly minCommitTs: bigint;
      readonly maxCommitTs: bigint;
    }
  | {
      readonly kind: 'AssertionFailed';
      readonly startTs: bigint;
      readonly key: Uint8Array;
      readonly assertion: kvrpcpb.Assertion;
      readonly existingStartTs: bigint;
      readonly existingCommitTs: bigint;
    }
  | { readonly kind: 'PrimaryMismatch'; readonly lock: kvrpcpb.LockInfoInit }
  | { readonly kind: 'Committed'; readonly startTs: bigint; readonly commitTs: bigint; readonly key: Uint8Array }
  | { readonly kind: 'PessimisticLockRolledBack'; readonly startTs: bigint; readonly key: Uint8Array }
  | {
      readonly kind: 'PessimisticLockNotFound';
      readonly startTs: bigint;
      readonly key: Uint8Array;
      readonly reason: PessimisticLockNotFoundReason;
    }
  | {
      readonly kind: 'LockTypeNotMatch';
      readonly startTs: bigint;
      readonly key: Uint8Array;
      readonly pessimistic: boolean;
    }
  | { readonly kind: 'LockIfExistsFailed'; readonly startTs: bigint; readonly key: Uint8Array }
  | { readonly kind: 'GenerationOutOfOrder'; readonly generation: number; readonly key: Uint8Array }
  | { readonly kind: 'InvalidTxnTso'; readonly startTs: bigint; readonly commitTs: bigint }
  | { readonly kind: 'DefaultNotFound'; readonly key: Uint8Array }
  | { readonly kind: 'Other'; readonly text: string };

export class MvccFailure {
  readonly error: MvccError;

  constructor(error: MvccError) {
    this.error = error;
  }

  is(kind: MvccError['kind']): boolean {
    return this.error.kind === kind;
  }
}

export function fail(error: MvccError): MvccFailure {
  return new MvccFailure(error);
}

/** A write record refers to a missing value, which indicates corruption in a lower layer. `key` is the user key. */
export class DefaultNotFoundError extends TesseraError {
  override name = 'DefaultNotFoundError';
  readonly key: Uint8Array;

  constructor(key: Uint8Array) {
    super('KV:Storage:DefaultNotFound', 'default not found: maybe read truncated/dropped table data?');
    this.key = key;
  }
}

/** Converts an exception caused by corrupt data to a failure. Returns undefined for any other exception. */
export function failureOfFault(thrown: unknown): MvccFailure | undefined {
  if (thrown instanceof DefaultNotFoundError) return fail({ kind: 'DefaultNotFound', key: thrown.key });
  if (thrown instanceof CodecError) return fail({ kind: 'Other', text: thrown.message });
  return undefined;
}

export function keyErrorOf({ error }: MvccFailure): kvrpcpb.KeyErrorInit {
  switch (error.kind) {
    case 'KeyIsLocked':
      return { locked: error.lock };
    case 'WriteConflict': {
      const { startTs, conflictStartTs, conflictCommitTs, key, primary } = error;
      const reason = kvrpcpb.WriteConflict_Reason[error.reason];
      return {
        conflict: { startTs, conflictTs: conflictStartTs, conflictCommitTs, key, primary, reason },
        retryable: debugText(error),
      };
    }
    case 'AlreadyExist':
      return { alreadyExist: { key: error.key } };
    case 'TxnLockNotFound':
      return {
        retryable: debugText(error),
        txnLockNotFound: { key: error.key },
        debugInfo: debugInfo(error.key, error.mvccInfo),
      };
    case 'TxnNotFound':
      return { txnNotFound: { startTs: error.startTs, primaryKey: error.key } };
    case 'CommitTsExpired': {
      const { startTs, commitTs, key, minCommitTs } = error;
      return {
        commitTsExpired: { startTs, attemptedCommitTs: commitTs, key, minCommitTs },
        debugInfo: debugInfo(key, error.mvccInfo),
      };
    }
    case 'CommitTsTooLarge':
      return { commitTsTooLarge: { commitTs: error.minCommitTs } };
    case 'AssertionFailed': {
      const { kind: _, ...assertionFailed } = error;
      return { assertionFailed };
    }
    case 'PrimaryMismatch':
      return { primaryMismatch: { lockInfo: error.lock } };
    default:
      return { abort: debugText(error) };
  }
}

/** Omits the values, as TiKV does, because they may be large. */
function debugInfo(key: Uint8Array, mvcc: kvrpcpb.MvccInfoInit | undefined): kvrpcpb.DebugInfoInit | undefined {
  return mvcc === undefined ? undefined : { mvccInfo: [{ key, mvcc: { ...mvcc, values: [] } }] };
}

/** Formats an error as TiKV does with `{:?}`. */
export function debugText(error: MvccError): string {
  if (error.kind === 'Other') return `Error(Txn(Error(Mvcc(Error(Other(${JSON.stringify(error.text)}))))))`;
  const fields: string[] = [];
  for (const [name, value] of Object.entries(error)) {
    if (name !== 'kind') fields.push(`${snakeCase(name)}: ${debugValue(value)}`);
  }
  const body = `${error.kind} { ${fields.join(', ')} }`;
  return error.kind === 'InvalidTxnTso' ? `Error(Txn(Error(${body})))` : `Error(Txn(Error(Mvcc(Error(${body})))))`;
}

function debugValue(value: unknown): string {
  if (typeof value === 'bigint') return `TimeStamp(${value})`;
  if (value instanceof Uint8Array) return `[${value.join(', ')}]`;
  // Optional fields are large, so they are always printed as `None`.
  if (typeof value === 'object' || value === undefined) return 'None';
  return String(value);
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

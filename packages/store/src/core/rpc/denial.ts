/**
 * Responses to commands of BatchCommands that are denied, malformed or have failed: an error of the command's own kind,
 * which clients do not retry. A gRPC status would fail every other command on the stream.
 */
import type * as tikvpb from '@tessera/proto/tikvpb';

export type CommandKind = NonNullable<tikvpb.BatchCommandsRequest_Request['cmd']>['kind'];

const TEXTS: ReadonlySet<CommandKind> = new Set([
  'rawGet',
  'rawPut',
  'rawBatchPut',
  'rawDelete',
  'rawBatchDelete',
  'rawDeleteRange',
  'rawCoprocessor',
  'deleteRange',
  'prepareFlashbackToVersion',
  'flashbackToVersion',
]);
const LISTS: ReadonlySet<CommandKind> = new Set(['prewrite', 'pessimisticLock', 'pessimisticRollback', 'flush']);
/**
 * These responses have no error field that clients read. client-go ignores the key error of CheckSecondaryLocks and
 * would conclude that the transaction was rolled back. It does not retry this region error, and shows its message.
 */
const REGION_ERRORS: ReadonlySet<CommandKind> = new Set([
  'rawBatchGet',
  'rawScan',
  'rawBatchScan',
  'checkSecondaryLocks',
]);

/**
 * The response to a command that threw. A write may have been proposed, so the client must not assume that it failed.
 */
export function failure(kind: CommandKind, isRead: boolean, message: string): object {
  return isRead ? denial(kind, message) : { regionError: { message, undeterminedResult: { message } } };
}

export function denial(kind: CommandKind, why: string): object {
  if (TEXTS.has(kind)) return { error: why };
  if (LISTS.has(kind)) return { errors: [{ abort: why }] };
  if (REGION_ERRORS.has(kind)) return { regionError: { message: why, raftEntryTooLarge: {} } };
  return kind === 'coprocessor' ? { otherError: why } : { error: { abort: why } };
}

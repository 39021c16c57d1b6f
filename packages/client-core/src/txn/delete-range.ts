/** Deletes a range of transactional keys, in one order with the transactions that touch it. */
import { describeError, isBeforeEnd } from '@tessera/base';
import { RangeCommand } from '@tessera/proto/metapb';
import { UndeterminedError } from '../common/errors.ts';
import { MOVED } from '../routing/call.ts';
import { type StoreRange, visitRange } from '../routing/fan-out.ts';
import type { CallOptions } from '../routing/router.ts';
import type { Operation } from './operation.ts';
import { FenceUnsupportedError, type RangeFence, withRangeFence } from './range-fence.ts';
import { runTransaction } from './run-transaction.ts';
import type { TxnContext } from './txn-context.ts';

export interface DeleteRangeOptions extends CallOptions {
  /**
   * Removes what refers to the range. It runs when the deletion is certain to be ordered, and again if it must be repeated.
   * Its time does not count towards the timeout.
   */
  readonly prepare?: (() => Promise<unknown>) | undefined;
  /** Whether no application can reach the keys after `prepare`, as those of a dropped table. */
  readonly isGarbage?: boolean;
}

/** Without fences, an unreachable range is deleted by transactions of this many keys. */
const BATCH_KEYS = 4096; // DRAWN: 2

/** Destroys all versions in the range. On stores without fences it deletes the keys with a transaction instead. */
export function deleteRange(context: TxnContext, range: StoreRange, options: DeleteRangeOptions): Promise<void> {
  const { keys, core } = context;
  const userRange = { start: keys.userKey(range.start), end: keys.userKey(range.end) };
  return core.order.run(
    'write',
    () => [userRange],
    () => run(context, range, options),
    options,
  );
}

async function run(context: TxnContext, range: StoreRange, options: DeleteRangeOptions): Promise<void> {
  const { prepare, isGarbage, ...limits } = options;
  let operation = context.operation('deleteRange', limits);
  if (!isBeforeEnd(range.start, range.end)) return;
  const request = {
    command: RangeCommand.Deletion,
    isGarbage,
    ranges: [{ startKey: range.start, endKey: range.end }],
    operation: () => (prepare === undefined ? operation : context.operation('deleteRange', limits)),
  };
  let hasChanged = false;
  try {
    await withRangeFence(context, request, async (fence) => {
      await prepare?.();
      await fence.seal();
      operation = request.operation();
      await destroy(context, range, fence, operation).finally(() => (hasChanged ||= fence.hasChanged));
    });
  } catch (error) {
    if (error instanceof FenceUnsupportedError) {
      await prepare?.();
      return await deleteKeys(context, range, limits, prepare === undefined ? undefined : BATCH_KEYS);
    }
    if (isGarbage === true || (!hasChanged && !(error instanceof UndeterminedError))) throw error;
    const text = 'the range may be partly deleted, and is then unavailable until you repeat the call';
    throw new UndeterminedError(`deleteRange: ${text} (${describeError(error)})`, { cause: error });
  }
}

async function destroy(
  context: TxnContext,
  range: StoreRange,
  fence: RangeFence,
  { limits }: Operation,
): Promise<void> {
  const { route, router, keys, commands } = context;
  const extra = {
    get rangeFence() {
      return fence.token;
    },
  };
  await visitRange(route, commands.deleteRange.name, range, limits, async ({ start, end }, pinned) => {
    const place = { key: keys.regionKey(start), pinned, extra };
    const output = await router.run(commands.deleteRange, { startKey: start, endKey: end }, place, limits);
    if (output !== MOVED) fence.noteChange();
    return output;
  });
}

async function deleteKeys(context: TxnContext, range: StoreRange, options: CallOptions, limit?: number): Promise<void> {
  const { keys } = context;
  const end = keys.userKey(range.end);
  for (let start: Uint8Array | undefined = keys.userKey(range.start); start !== undefined;) {
    const from: Uint8Array = start;
    start = await runTransaction(
      context,
      async (txn) => {
        const pairs = await Array.fromAsync(txn.scan({ start: from, end, keyOnly: true, ...(limit && { limit }) }));
        for (const { key } of pairs) await txn.delete(key);
        return pairs.length === limit ? pairs.at(-1)?.key : undefined;
      },
      options,
    );
  }
}

/**
 * Gives a query outside a transaction its position among the calls of its client (`common/call-order.ts`). A query that
 * selects only by other columns than the primary key names no keys. Treating it as a call on the whole table would make
 * unrelated lookups and updates run one at a time.
 */
import type { KeySpan } from '@tessera/base';
import { ClientError } from '../../common/errors.ts';
import type { CallOptions } from '../../routing/router.ts';
import type { TableContext } from '../catalog/table-context.ts';
import { termsOf } from '../definition/condition.ts';
import { chooseAccess } from '../read/access.ts';

interface Selected {
  readonly context: TableContext;
  readonly conditions: readonly unknown[];
}

/** Runs `work` after the earlier calls on the primary keys that the query selects. */
export function inCallOrder<T>(
  kind: 'read' | 'write',
  query: Selected,
  options: CallOptions,
  work: () => Promise<T>,
): Promise<T> {
  return query.context.txn.core.order.run(kind, () => keysOf(query), work, options);
}

function keysOf({ context, conditions }: Selected): (Uint8Array | KeySpan)[] {
  try {
    const layout = context.live.cachedLayout;
    const terms = termsOf({ and: conditions }, layout);
    const { path, groups } = chooseAccess(layout, [], { terms, ordering: [], isLimited: false });
    if (terms.length > 0 && path.equalities === 0 && !path.hasRange) return [];
    return groups.flat().map((range) => (path.arePoints ? range.start : range));
  } catch (error) {
    // The query reports an invalid condition when it runs.
    if (error instanceof ClientError) return [];
    throw error;
  }
}

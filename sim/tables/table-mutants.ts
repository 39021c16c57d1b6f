/** Deliberate bugs in tables, which the comparison with SQLite must detect. See `mutants.ts`. */
import { Layout, LiveTable, Transaction } from '@tessera/client/testing/tables';
import type { Mutant } from '../mutant.ts';

/** Replaces a method, and returns a function that restores it. */
function replace<T, K extends keyof T>(prototype: T, name: K, method: T[K]): () => void {
  const original = prototype[name];
  prototype[name] = method;
  return () => {
    prototype[name] = original;
  };
}

export const TABLE_MUTANTS: readonly Mutant[] = [
  {
    name: 'table-calls-interleave',
    what: 'overlapping table calls in one transaction are not serialized',
    scenario: 'tables',
    apply: () => replace(Transaction.prototype, 'enqueue', (work) => work()),
  },
  {
    name: 'index-build-does-not-wait',
    what: 'an index build does not wait for the leases of clients that hold an older definition',
    scenario: 'tables',
    apply: () => replace(LiveTable.prototype, 'awaitLeases', async () => {}),
  },
  {
    name: 'expired-row-is-written',
    what: 'writes and point reads do not notice that a row has expired',
    scenario: 'tables',
    apply: () => replace(Layout.prototype, 'isExpired', () => false),
  },
  {
    name: 'new-column-erased',
    what: 'a client rewrites a row without a column that was added after it cached the definition',
    scenario: 'tables',
    apply: () => replace(Layout.prototype, 'lacksColumnsOf', () => false),
  },
];

/** Deliberate bugs in tables and serializable transactions, which the simulator must detect. See `mutants.ts`. */
import { Client } from '@tessera/client';
import { ReadSet, ReadValidator, Transaction } from '@tessera/client-core/testing';
import { Layout, LiveTable } from '@tessera/tables/testing';
import type { Mutant } from '../mutants/mutant.ts';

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
  {
    name: 'not-serializable',
    what: 'transactions have only snapshot isolation by default',
    scenario: 'serializable',
    apply: () => {
      const { begin } = Client.prototype;
      return replace(Client.prototype, 'begin', function (this: Client, options) {
        return begin.call(this, { ...options, isolation: 'snapshot' });
      });
    },
  },
  ...(['addKeys', 'addRange'] as const).map(
    (method): Mutant => ({
      name: `unvalidated-${method.slice(3).toLowerCase()}`,
      what: `ReadSet.${method} records nothing`,
      scenario: 'serializable',
      apply: () => replace(ReadSet.prototype, method, () => {}),
    }),
  ),
  {
    name: 'validator-skips-locks',
    what: 'a validation ignores the locks of other transactions',
    scenario: 'serializable',
    apply: () =>
      replace(ReadValidator.prototype, 'makeWay', async (locks, _, marks) => {
        for (const { startTs } of locks) marks.resolved(startTs);
        return 0;
      }),
  },
];

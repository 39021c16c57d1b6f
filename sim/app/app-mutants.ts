/** Bugs that the application workload must find. See `mutants/mutants.ts`. */
import { UndeterminedError } from '@tessera/client';
import { Latches } from '@tessera/client/testing/internals';
import { GcThreshold, TxnStorage } from '@tessera/storage';
import { FenceGuard, MvccReader } from '@tessera/storage/testing/internals';
import type { Mutant } from '../mutants/mutant.ts';

function replace<T extends object, K extends keyof T>(prototype: T, name: K, method: T[K]): () => void {
  const original = prototype[name];
  prototype[name] = method;
  return () => {
    prototype[name] = original;
  };
}

const { run } = Latches.prototype;
const { scanRangeLocks } = TxnStorage.prototype;

function withoutRequests(error: unknown): never {
  throw error instanceof UndeterminedError ? new UndeterminedError(error.message, { cause: error.cause }) : error;
}

export const APP_MUTANTS: readonly Mutant[] = [
  {
    name: 'locks-collected',
    what: 'a stalled transaction locks its keys although GC has removed the deletions that it conflicts with',
    scenario: 'oversleeping',
    apply: () => replace(GcThreshold.prototype, 'rejectionOfLocks', () => undefined),
  },
  {
    name: 'lock-hides-import',
    what: 'a read takes the value of a committed lock although a newer version has been ingested',
    scenario: 'embedded',
    apply: () => replace(MvccReader.prototype, 'mayBeOverwritten', () => false),
  },
  {
    name: 'hint-hides-import',
    what: 'an ingestion leaves the last-change hints that point past its versions',
    scenario: 'embedded',
    apply: () => replace(TxnStorage.prototype, 'ingesting', (_context, _oldestTs, ingest) => ingest(() => undefined)),
  },
  {
    name: 'fence-lets-writers-pass',
    what: 'a transaction writes a range that a command holds, or has changed since it began',
    scenario: 'ranges',
    apply: () => replace(FenceGuard.prototype, 'rejectionOfWrite', () => undefined),
  },
  {
    name: 'fence-lets-readers-pass',
    what: 'a snapshot reads some keys before a range command, and others after it',
    scenario: 'ranges',
    apply: () => replace(FenceGuard.prototype, 'rejectionOfRead', () => undefined),
  },
  {
    name: 'fence-forgets-dependents',
    what: 'a deletion destroys the commit record that a lock outside its range depends on',
    scenario: 'ranges',
    apply: () =>
      replace(TxnStorage.prototype, 'scanRangeLocks', function (this: TxnStorage, request, reply) {
        scanRangeLocks.call(this, { ...request, dependents: false }, reply);
      }),
  },
  {
    name: 'calls-overtake',
    what: 'a call is sent while an earlier one on the same key is in flight',
    scenario: 'cluster',
    apply: () =>
      replace(Latches.prototype, 'run', function (this: Latches, kind, _keys, work) {
        return run.call(this, kind, () => [], work) as ReturnType<typeof work>;
      }),
  },
  {
    name: 'transaction-overtakes',
    what: 'a transaction commits before an earlier write of its keys, which then undoes it',
    scenario: 'embedded',
    apply: () => replace(Latches.prototype, 'writeBefore', () => undefined),
  },
  {
    name: 'abort-forgotten',
    what: 'later calls on a key do not wait for the request of an aborted write',
    scenario: 'aborts',
    apply: () =>
      replace(Latches.prototype, 'run', function (this: Latches, kind, keys, work, ...rest) {
        return run.call(this, kind, keys, (latch) => work(latch).catch(withoutRequests), ...rest) as ReturnType<
          typeof work
        >;
      }),
  },
];

/**
 * A client crashes at every step of its commit, before or after the store has executed that step. Another client must
 * see either all of the transaction or none of it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, latin1, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { UndeterminedError } from '../common/errors.ts';
import type { BeginOptions } from './txn-options.ts';

const KEYS = ['a', 'm', 'z'];
const READS = new Set(['get', 'batchGet', 'scan']);

interface Mode {
  readonly options: BeginOptions;
  readonly splits: readonly string[];
  /** A key that is locked in share mode and not written. */
  readonly shares?: string;
}

const MODES: Readonly<Record<string, Mode>> = {
  'two phases': { options: { asyncCommit: false, onePc: false }, splits: ['b', 'n'] },
  'two phases in one region': { options: { asyncCommit: false, onePc: false }, splits: [] },
  'async commit': { options: { onePc: false }, splits: ['b', 'n'] },
  'async commit in one region': { options: { onePc: false }, splits: [] },
  'one phase': { options: {}, splits: [] },
  'one phase without async commit': { options: { asyncCommit: false }, splits: [] },
  pessimistic: { options: { pessimistic: true, asyncCommit: false, onePc: false }, splits: ['b', 'n'] },
  'pessimistic async commit': { options: { pessimistic: true, onePc: false }, splits: ['b', 'n'] },
  'pessimistic with a shared lock': { options: { pessimistic: true }, splits: ['b', 'n'], shares: 's' },
  'pessimistic one phase': { options: { pessimistic: true }, splits: [] },
  'pessimistic one phase without async commit': { options: { pessimistic: true, asyncCommit: false }, splits: [] },
};

async function writeAll(client: Client, value: string, { options, shares }: Omit<Mode, 'splits'>): Promise<bigint> {
  const txn = await client.begin(options);
  for (const key of KEYS) await txn.put(key, value);
  if (shares !== undefined) await txn.lockKeys([shares], { shared: true });
  return await txn.commit();
}

/** Returns the number of the last command that was let through, or undefined if the commit finished before `step`. */
async function dieAt(step: number, how: 'silent' | 'unanswered', mode: string): Promise<boolean> {
  const terms = MODES[mode] as Mode;
  const cluster = await TestCluster.start({ txnSplits: terms.splits });
  // The locks of the crashed client expire after 20 s.
  const [dying, living] = [await cluster.client(), await cluster.client({ timeoutMs: 60_000 })];
  await cluster.until(writeAll(dying, 'old', { options: {} }));
  await dying.drain();
  let steps = 0;
  let died = false;
  cluster.inject = ({ kind }) => {
    if (READS.has(kind)) return undefined;
    steps++;
    if (died) return 'silent';
    died = steps === step;
    return died ? how : undefined;
  };
  let committed = false;
  const work = writeAll(dying, 'new', terms).then(
    () => {
      committed = true;
    },
    () => {},
  );
  for (let i = 0; i < 20 && !died; i++) await cluster.settle();
  void dying.close();
  await work;
  cluster.inject = () => undefined;

  const snapshot = await living.snapshot();
  const values = (await cluster.until(snapshot.batchGet(KEYS))).map((value) => value && fromUtf8(value));
  assert.equal(new Set(values).size, 1, `${mode}, step ${step} ${how}: ${values}`);
  if (committed) assert.equal(values[0], 'new', `${mode}, step ${step} ${how}: acknowledged and lost`);
  await cluster.until(writeAll(living, 'newest', { options: {} }));
  await living.drain();
  cluster.env.clock.advance(60_000);
  await cluster.until(living.gc({ keepMs: 0 }));
  assert.deepEqual(cluster.txn.locks(), [], `${mode}, step ${step} ${how}`);
  const after = await cluster.until((await living.snapshot()).batchGet(KEYS));
  assert.deepEqual(
    after.map((value) => value && fromUtf8(value)),
    ['newest', 'newest', 'newest'],
  );
  await cluster.stop();
  return died;
}

for (const mode of Object.keys(MODES)) {
  test(`crash: ${mode}, a client that dies at any step leaves all or nothing`, async () => {
    for (let step = 1; ; step++) {
      const [before, after] = [await dieAt(step, 'silent', mode), await dieAt(step, 'unanswered', mode)];
      if (!before && !after) break;
      assert.ok(step < 20);
    }
  });

  for (const splitsNext of [false, true]) {
    const what = splitsNext ? 'lost answers before a split' : 'lost answers';
    test(`${what}: ${mode}, the outcome and its timestamp are correct whichever response is lost`, async () => {
      const terms = MODES[mode] as Mode;
      for (let step = 1; ; step++) {
        const cluster = await TestCluster.start({ txnSplits: terms.splits });
        const client = await cluster.client();
        let steps = 0;
        cluster.inject = ({ kind }) => {
          if (READS.has(kind)) return undefined;
          if (splitsNext && steps === step) {
            cluster.split(latin1(encodeBytes(utf8('c'))));
            cluster.reportToPd();
          }
          return ++steps === step ? 'lost' : undefined;
        };
        const commitTs = await cluster.until(writeAll(client, 'new', terms));
        await cluster.until(client.drain());
        for (const ts of [commitTs - 1n, commitTs]) {
          const values = await cluster.until((await client.snapshot(ts)).batchGet(KEYS));
          assert.deepEqual(
            values.map((value) => value && fromUtf8(value)),
            KEYS.map(() => (ts === commitTs ? 'new' : undefined)),
            `step ${step}`,
          );
        }
        assert.deepEqual(cluster.txn.locks(), []);
        await cluster.stop();
        if (steps < step) break;
      }
    });
  }
}

for (const [mode, kind] of [
  ['two phases', 'commit'],
  ['async commit', 'prewrite'],
  ['one phase', 'prewrite'],
] as const) {
  for (const how of ['silent', 'unanswered'] as const) {
    test(`undetermined: ${mode}, no response to ${kind} (${how}) before the deadline`, async () => {
      const { options, splits } = MODES[mode] as Mode;
      const cluster = await TestCluster.start({ txnSplits: splits });
      const client = await cluster.client();
      cluster.inject = (command) => {
        if (command.kind === 'checkTxnStatus') return 'silent';
        return command.kind === kind ? how : undefined;
      };
      const txn = await client.begin(options);
      for (const key of KEYS) await txn.put(key, 'new');
      await assert.rejects(cluster.until(txn.commit({ timeoutMs: 3000 })), UndeterminedError);
      assert.equal(txn.state, 'undetermined');
      cluster.inject = () => undefined;
      cluster.env.clock.advance(60_000);
      const snapshot = await cluster.until(client.snapshot());
      const values = (await cluster.until(snapshot.batchGet(KEYS))).map((v) => v && fromUtf8(v));
      assert.deepEqual(new Set(values), new Set([how === 'silent' ? undefined : 'new']));
      await cluster.stop();
    });
  }
}

test('undetermined: an aborted prewrite is rolled back unless one of its requests could have committed', async () => {
  for (const [txnSplits, asyncCommit, couldCommit] of [
    [['b'], false, false],
    [['b'], true, true],
    [[], false, true],
  ] as const) {
    const cluster = await TestCluster.start({ txnSplits: [...txnSplits] });
    const client = await cluster.client();
    const abort = new AbortController();
    cluster.inject = ({ kind }) => {
      if (kind !== 'prewrite') return undefined;
      queueMicrotask(() => abort.abort());
      return 'unanswered';
    };
    const txn = await client.begin({ asyncCommit, onePc: true });
    for (const key of KEYS) await txn.put(key, 'new');
    const code = couldCommit ? 'Client:Undetermined' : 'Client:Aborted';
    await assert.rejects(cluster.until(txn.commit({ signal: abort.signal })), { code });
    await cluster.until(client.drain());
    assert.equal(cluster.txn.locks().length > 0, asyncCommit);
    await cluster.stop();
  }
});

test('undetermined: a two-phase prewrite without a response is not a commit', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const client = await cluster.client();
  cluster.inject = ({ kind }) => (kind === 'prewrite' ? 'unanswered' : undefined);
  const txn = await client.begin({ asyncCommit: false, onePc: false });
  for (const key of KEYS) await txn.put(key, 'new');
  await assert.rejects(cluster.until(txn.commit({ timeoutMs: 3000 })), { code: 'Client:DeadlineExceeded' });
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

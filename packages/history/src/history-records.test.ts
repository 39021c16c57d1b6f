/** The history records and their readers, at the boundaries of their timestamps and ranges. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, fromUtf8, type KeyRange, utf8 } from '@tessera/base';
import { composeTimestamp, TS_MAX } from '@tessera/codec/timestamp';
import { forkOf, MARKERS, RESTARTS, restartName } from './forks.ts';
import { planDeletions, splitByDeletions, uncertainTimes } from './log-deletions.ts';
import { type LogTimeline, logForkOf } from './log-fork.ts';
import { obstacleToPastState, rangesRewrittenSince } from './past-states.ts';
import type { Ingestion, RangeDeletion } from './range-records.ts';
import { decodeRestoreRecord, encodeRestoreRecord, restoreKey } from './restores.ts';
import { MemoryPd } from './testing/memory-pd.ts';

/** `keys` has the one-letter start and end. */
const range = (keys: string): KeyRange => ({ startKey: utf8(keys.charAt(0)), endKey: utf8(keys.charAt(1)) });
const keysOf = ({ startKey, endKey }: KeyRange): string => fromUtf8(startKey) + fromUtf8(endKey);
const ALL = range('');

function deletion(keys: string, ts: bigint, more: Partial<RangeDeletion> = {}): RangeDeletion {
  return {
    ...range(keys),
    ts,
    endTs: ts + 2n,
    completed: true,
    loggedTs: ts - 1n,
    emptyUntilTs: 0n,
    isGarbage: false,
    ...more,
  };
}

function ingestion(keys: string, ts: bigint, oldestTs: bigint, hasDeletes = false): Ingestion {
  return { ...range(keys), ts, endTs: ts, completed: true, oldestTs, logTaskId: 0, hasDeletes };
}

function startedPd(): MemoryPd {
  const pd = new MemoryPd();
  pd.start(10n, 1);
  return pd;
}

test('history records: a marker that races with a restart is made again, and only the newest ones are kept', async () => {
  for (const before of [0, 1]) {
    const pd = startedPd();
    pd.afterTimestamps.push(...Array(before).fill(() => {}), () => pd.start(50n, 2));
    const marker = await pd.history.writeMarker();
    assert.deepEqual([marker.startId, marker.markTs >= 50n], [2, true]);
    assert.equal(forkOf(await pd.history.restartsSince(0n), { ts: marker.markTs, ...marker }), undefined);
    pd.ts = composeTimestamp(61_000, 0);
    for (const count of [1, 2]) {
      await pd.history.writeMarker();
      assert.equal(pd.list(MARKERS).length, count);
    }
  }
});

test('history records: a lossy recovery that races with a restart is recorded after it, and once', async () => {
  const recorded = async (race: (pd: MemoryPd) => void): Promise<unknown[]> => {
    const pd = startedPd();
    pd.afterTimestamps.push(() => race(pd));
    await pd.history.recordLossyRecovery('older-copy', 7);
    return [await pd.history.startId(), ...(await pd.history.restartsSince(10n)).map(({ cause }) => cause)];
  };
  assert.deepEqual(await recorded((pd) => pd.start(50n, 2)), [7, undefined, 'older-copy']);
  // The ID is already there if the response to the first attempt was lost.
  assert.deepEqual(await recorded((pd) => pd.start(50n, 7)), [7, undefined]);
});

test('history records: it lists the restarts after a timestamp, and the one that issued it', async () => {
  const pd = startedPd();
  pd.start(20n, 2);
  pd.start(30n, 3);
  pd.write(`${RESTARTS}unknown`, EMPTY_BYTES);
  const idsOf = async (ts: bigint): Promise<string[]> =>
    [await pd.history.restartsSince(ts), await pd.history.timelineSince(ts)].map((all) =>
      all.map(({ startId }) => startId).join(''),
    );
  assert.deepEqual(await Promise.all([19n, 20n, 30n].map(idsOf)), [
    ['23', '123'],
    ['3', '23'],
    ['', '3'],
  ]);
});

test('history records: a rollback undoes exactly the later timestamps', async () => {
  const pd = startedPd();
  pd.ts = 39n;
  await pd.history.recordRollback(20n);
  const kinds = [20n, 21n, 39n, 40n].map(async (ts) => (await obstacleToPastState(pd.history, ALL, ts))?.kind);
  assert.deepEqual(await Promise.all(kinds), [undefined, 'fork', 'fork', undefined]);
});

test('history records: it reports what PD and the stores have not recorded', async () => {
  const pd = new MemoryPd();
  const spots = async (ts: bigint): Promise<string> =>
    (await pd.history.blindSpots(ts)).map(({ kind, text }) => `${kind}: ${text}`).join('; ');
  assert.match(await spots(0n), /^fork: [^;]*$/);
  assert.equal(await pd.history.startId(), 0);
  pd.ts = 19n;
  pd.start(30n, 1);
  assert.match(await spots(19n), /^ingestion: .* before it was upgraded/);
  assert.equal(await spots(20n), '');
  pd.stores = ['tessera-10.12.0', 'tessera', 'not-tessera-0.5.0'].map((gitHash, id) => ({ id, gitHash }));
  assert.equal(await spots(20n), 'ingestion: store 1, 2 does not record imports');
});

test('history records: the record of a restore keeps the type of every field', () => {
  const timestamps = { baseTs: 1n, completeTs: 2n, newestTs: 3n, historyTs: 4n, markTs: 5n, writtenTs: TS_MAX };
  const record = { clusterId: 7n, ranges: '12', startId: 6, isFinished: true, ...timestamps };
  assert.deepEqual(decodeRestoreRecord(encodeRestoreRecord(record)), record);
  const keys = [restoreKey(false, EMPTY_BYTES), restoreKey(true, utf8('r'))];
  assert.deepEqual(keys, ['/tessera/restore/txn', '/tessera/restore/raw-72']);
});

test('past states: each event obstructs only its own keys and times', async () => {
  const { history } = startedPd();
  await history.recordMissingHistory(utf8('a'), 15n);
  await history.deletions.put(deletion('cd', 30n, { emptyUntilTs: 20n }));
  await history.deletions.put(deletion('de', 30n, { isGarbage: true }));
  await history.ingestions.put(ingestion('ef', 30n, 20n));
  const obstacles = async (keys: string): Promise<string> => {
    const all = [14n, 15n, 19n, 20n, 21n, 29n, 30n].map(async (ts) => {
      const obstacle = await obstacleToPastState(history, range(keys), ts);
      return obstacle === undefined ? [] : `${ts} ${obstacle.kind}`;
    });
    return (await Promise.all(all)).flat().join(', ');
  };
  assert.deepEqual(await Promise.all(['ab', 'bc', 'cd', 'de', 'ef'].map(obstacles)), [
    '14 missing-history',
    '',
    '21 deletion, 29 deletion',
    '',
    '20 ingestion, 21 ingestion, 29 ingestion',
  ]);
});

test('past states: an incremental backup has in full what a scan for new commits would miss', async () => {
  const pd = startedPd();
  const { history } = pd;
  await history.deletions.put(deletion('ab', 30n));
  for (const one of [ingestion('cd', 30n, 20n, true), ingestion('ef', 30n, 20n), ingestion('gh', 30n, 21n, true)])
    await history.ingestions.put(one);
  for (const [isRaw, prefix, writtenTs] of [
    [false, 'i', 21n],
    [false, 'k', 20n],
    [true, 'm', 21n],
  ] as const)
    pd.write(restoreKey(isRaw, utf8(prefix)), encodeRestoreRecord({ writtenTs, historyTs: 5n }));
  const rewritten = async (keys: string, isRaw: boolean): Promise<string[]> => {
    const { deleted, ingested } = await rangesRewrittenSince(history, range(keys), isRaw, 20n);
    return [deleted, ingested].map((ranges) => ranges.map(keysOf).join());
  };
  assert.deepEqual(await rewritten('', false), ['ab,cd', 'cd,ef,ij']);
  assert.deepEqual(await rewritten('dz', true), ['', 'ef,mn']);
  for (const isRaw of [false, true]) assert.equal((await history.restoresSince(0n, isRaw))[0]?.isRaw, isRaw);
});

test('log deletions: a restore is refused between the last logged change and the deletion', () => {
  const times = (from: bigint, ...all: RangeDeletion[]): string =>
    uncertainTimes(all, from)
      .map(({ after, until }) => `${after}-${until}`)
      .join();
  const lagging = deletion('ab', 30n, { loggedTs: 20n });
  const unknown = deletion('ab', 30n, { completed: false });
  assert.deepEqual(
    [10n, 25n, 31n, 32n].map((from) => times(from, lagging)),
    ['20-30', '25-30', '31-30', ''],
  );
  assert.equal(times(10n, deletion('ab', 30n), { ...lagging, isGarbage: true }, { ...lagging, emptyUntilTs: 29n }), '');
  assert.equal(times(10n, { ...lagging, loggedTs: 28n }), '28-30');
  assert.deepEqual([times(10n, unknown), times(10n, unknown, deletion('ac', 40n))], [`29-${TS_MAX}`, '29-40']);
  const kinds = [20n, 21n, 29n, 30n].map((to) => planDeletions([lagging], ALL, 10n, to).kind);
  assert.deepEqual(kinds, ['plan', 'uncertain', 'uncertain', 'plan']);
  assert.equal(planDeletions([lagging], range('bc'), 25n, 25n).kind, 'plan');
});

test('log deletions: a restore deletes what its backup still has, and skips what was destroyed', () => {
  const logged = [
    deletion('ab', 8n),
    deletion('cd', 9n),
    deletion('ef', 30n),
    deletion('gh', 31n),
    deletion('ij', 20n, { completed: false, isGarbage: true }),
  ];
  const plan = planDeletions(logged, ALL, 10n, 30n);
  assert.ok(plan.kind === 'plan');
  assert.deepEqual(plan.toDelete.map(keysOf), ['cd', 'ef']);
  const parts = splitByDeletions(range('az'), plan.destroyed).map((part) => `${keysOf(part)} ${part.ts}`);
  assert.deepEqual(parts.sort(), ['ab 8', 'bc 0', 'cd 9', 'de 0', 'ef 30', 'fz 0']);
});

test('log fork: a marker, a start or a flush of another timeline ends the log', async () => {
  const pd = startedPd();
  const marker = await pd.history.writeMarker();
  pd.start(30n, 2);
  const [restart] = await pd.history.restartsSince(10n);
  assert.ok(restart !== undefined);
  const own: LogTimeline = {
    markers: [marker],
    restartNames: [restartName(restart), 'other'],
    lastFlushes: [11n, 30n],
  };
  const foreign = (gapEndTs: bigint): string[] => [
    restartName(restart),
    restartName({ ...restart, gapEndTs, startId: 9 }),
  ];
  const forkWith = async (changes: Partial<LogTimeline>, checkpoint = 15n): Promise<number | undefined> =>
    (await logForkOf(pd.history, checkpoint, async () => ({ ...own, ...changes })))?.startId;
  assert.equal(await forkWith({}), undefined);
  assert.equal(await forkWith({ markers: [marker, { markTs: 20n, startId: 1 }] }), 2);
  assert.equal(await forkWith({ lastFlushes: [11n, 20n] }), 2);
  assert.deepEqual(
    [await forkWith({ restartNames: foreign(15n) }), await forkWith({ restartNames: foreign(16n) })],
    [undefined, 2],
  );
  assert.equal(
    await logForkOf(pd.history, 30n, () => assert.fail('without a restart, the log is not read')),
    undefined,
  );
  await pd.history.recordLossyRecovery('lost-blocks', 3);
  assert.equal(await forkWith({ markers: [], lastFlushes: [] }), 3);
});

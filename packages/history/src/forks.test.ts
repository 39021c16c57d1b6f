import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, fromUtf8, must, Prng, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { composeTimestamp } from '@tessera/codec/timestamp';
import {
  forkOf,
  forkText,
  isInGap,
  MARKERS,
  type Position,
  provenForkOf,
  RESTARTS,
  recordOfLossyRecovery,
  recordOfRestart,
  restartName,
  restartOfName,
  startOf,
} from './forks.ts';
import { digits } from './meta-keys.ts';
import { RESTORE_PREFIX, restoresOf } from './restores.ts';

function openPd(stored = new Map<string, Uint8Array>()) {
  const list = (prefix: string) =>
    [...stored.keys()]
      .filter((key) => key.startsWith(prefix))
      .sort()
      .map((key) => ({ key, value: stored.get(key) as Uint8Array }));
  const start = (limitTs: bigint, firstTs: bigint, startId = 1): void => {
    for (const { key, value } of recordOfRestart(list, limitTs, firstTs, startId)) {
      if (value === undefined) stored.delete(key);
      else stored.set(key, value);
    }
  };
  const restarts = () =>
    list(RESTARTS).map(({ key, value }) => ({ ...must(restartOfName(key), key), cause: fromUtf8(value) }));
  return { stored, list, start, restarts };
}

test('forks: a restart shows the markers and timestamps that this timeline never had', () => {
  const pd = openPd();
  pd.start(0n, 10n);
  for (const ts of [12n, 15n]) pd.stored.set(MARKERS + digits(ts), EMPTY_BYTES);
  pd.start(20n, 30n);
  const [, restart] = pd.restarts();
  assert.ok(restart !== undefined);
  const all = [0n, 15n, 16n, 19n, 20n, 29n, 30n];
  assert.deepEqual(
    all.filter((ts) => forkOf([restart], { ts: 0n, markTs: ts, startId: 1 }) !== undefined),
    [16n, 19n, 20n, 29n],
  );
  assert.deepEqual(
    all.filter((ts) => isInGap(restart, ts)),
    [20n, 29n],
  );
});

test('forks: timelines that have issued the same timestamps are told apart by the IDs of their starts', () => {
  const old = openPd();
  old.start(0n, 10n, 1);
  old.stored.set(MARKERS + digits(12n), EMPTY_BYTES);
  const putBack = openPd(new Map(old.stored));
  putBack.start(20n, 21n, 2);
  const [shared, ofOld, ofNew] = [
    { ts: 12n, markTs: 12n, startId: 1 },
    { ts: 50n, markTs: 50n, startId: 1 },
    { ts: 40n, markTs: 40n, startId: 2 },
  ] as const;
  // A follower that is idle advances without a new marker.
  const idle = { ...shared, ts: 50n };
  const forks = (pd: typeof old, knownTs?: bigint): boolean[] =>
    [shared, ofOld, idle, ofNew].map((position) => forkOf(pd.restarts(), position, knownTs) !== undefined);
  assert.deepEqual(forks(old), [false, false, false, true]);
  assert.deepEqual(forks(putBack), [false, true, true, false]);
  assert.deepEqual(forks(old, 39n), [false, false, false, false], 'a start may still be missing from the list');
});

test('forks: a loss of writes leaves every earlier position behind, even a date', () => {
  const pd = openPd();
  pd.start(0n, 10n, 1);
  for (const { key, value } of recordOfLossyRecovery('unsafe-recovery', 1n << 20n, 2)) pd.stored.set(key, value);
  const later = (1n << 20n) + 1n;
  const positions = [
    { ts: 12n },
    { ts: 1n << 18n },
    { ts: 0n, markTs: 12n, startId: 1 },
    { ts: later, markTs: later, startId: 2 },
  ];
  for (const find of [forkOf, provenForkOf]) {
    const causes = positions.map((position) => find(pd.restarts(), position)?.cause);
    assert.deepEqual(causes, ['unsafe-recovery', 'unsafe-recovery', 'unsafe-recovery', undefined]);
  }
});

test('forks: a PD that has lost markers and starts proves no fork with them, and keeps the proofs that it has', () => {
  const pd = openPd();
  pd.start(0n, 10n, 1);
  pd.start(15n, 20n, 2);
  pd.stored.set(PD_KEYS.historyLost, EMPTY_BYTES);
  pd.start(40n, 50n, 4);
  pd.start(60n, 70n, 5);
  const undone = { ts: 16n, markTs: 16n, startId: 1 };
  const ofLostStart = { ts: 45n, markTs: 30n, startId: 3 };
  const later = { ts: 51n, markTs: 50n, startId: 4 };
  const forks = (find: typeof provenForkOf): boolean[] =>
    [undone, ofLostStart, later].map((position) => find(pd.restarts(), position) !== undefined);
  assert.deepEqual(forks(forkOf), [true, true, false]);
  assert.deepEqual(forks(provenForkOf), [true, false, false]);
});

test('forks: on drawn timelines, exactly the markers that were made after the copy are reported', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const step = (): bigint => BigInt(prng.pick([1, 1, 2, 5, 40]));
    let lastId = 0;
    let now = { stored: new Map<string, Uint8Array>(), ts: 0n, limitTs: 0n, startId: 0, markers: [] as Position[] };
    const copies: (typeof now)[] = [];
    const all: Position[] = [];
    const restart = (): void => {
      // The clock may be anywhere, so PD continues at the end of its window or later.
      const ts = now.limitTs + step();
      openPd(now.stored).start(now.limitTs, ts, ++lastId);
      now = { ...now, ts, limitTs: ts + 8n, startId: lastId };
    };
    restart();
    for (let event = 0; event < 30; event++) {
      const kind = prng.pick(['marker', 'marker', 'marker', 'restart', 'copy', 'put back']);
      if (kind === 'marker') {
        now.ts += step();
        if (now.ts >= now.limitTs) now.limitTs = now.ts + 8n;
        now.stored.set(MARKERS + digits(now.ts), EMPTY_BYTES);
        const position = { ts: now.ts, markTs: now.ts, startId: now.startId };
        now.markers = [...now.markers, position];
        all.push(position);
      } else if (kind === 'copy') copies.push({ ...now, stored: new Map(now.stored) });
      else {
        const copy = kind === 'put back' && copies.length > 0 ? prng.pick(copies) : now;
        now = { ...copy, stored: new Map(copy.stored) };
        restart();
      }
      const restarts = openPd(now.stored).restarts();
      for (const position of all)
        assert.equal(forkOf(restarts, position) === undefined, now.markers.includes(position), `seed ${seed}`);
    }
  }
});

test('forks: only the newest restarts are kept', () => {
  const pd = openPd();
  for (let ts = 1n; ts <= 1030n; ts++) pd.start(ts, ts);
  assert.deepEqual([pd.restarts().length, pd.restarts()[0]?.gapStartTs], [1024, 7n]);
});

test('history: the restore and the copy of release 0.4.0 count as missing history after an upgrade', () => {
  const restore =
    '{"clusterId":"7","baseTs":"40","completeTs":"50","newestTs":"50","isFinished":true,"writtenTs":"60"}';
  const copy = '{"id":"70","phase":"done","outcome":"cutover","format":1,"savedTs":"80"}';
  const pd = openPd(
    new Map([
      [`${RESTORE_PREFIX}txn-78000001`, utf8(restore)],
      [PD_KEYS.incomingCopy, utf8(copy)],
    ]),
  );
  pd.start(90n, 100n);
  const found = restoresOf(pd.list(RESTORE_PREFIX)).map(({ startKey, historyTs }) => [[...startKey], historyTs]);
  assert.deepEqual(found, [
    [[], 80n],
    [[0x78, 0, 0, 1], 50n],
  ]);
});

test('forks: a date at which the cluster was only stopped is on the timeline, but a timestamp is not', () => {
  const pd = openPd();
  const second = (n: number): bigint => composeTimestamp(1000 * n, 0);
  pd.start(0n, second(2), 1);
  pd.start(second(3), second(5), 2);
  const forks = [second(1) + 1n, second(4), second(4) + 1n].map((ts) => forkOf(pd.restarts(), { ts })?.startId);
  assert.deepEqual(forks, [undefined, undefined, 2]);
  assert.deepEqual(
    [second(5) - 1n, second(5)].map((ts) => startOf(pd.restarts(), ts)?.startId),
    [1, 2],
  );
  const restart = must(pd.restarts()[1], 'the second start');
  assert.match(forkText(restart), /put back/);
  for (const name of [`${restartName(restart)}.tmp`, `${digits(1n)}-${digits(2n)}-${digits(0n)}-1`])
    assert.equal(restartOfName(name), undefined);
});

test('forks: after the loss of the history records, a later position still needs the ID of its start', () => {
  const pd = openPd();
  pd.start(0n, 10n, 1);
  pd.stored.set(PD_KEYS.historyLost, EMPTY_BYTES);
  pd.start(40n, 50n, 4);
  const forks = [49n, 50n].map((markTs) => provenForkOf(pd.restarts(), { ts: 0n, markTs, startId: 9 })?.startId);
  assert.deepEqual(forks, [undefined, 4]);
});

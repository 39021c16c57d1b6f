/**
 * `npm run bench -- feed`: a store's cost per watched change, from the applied entry to the encoded event. This covers
 * decoding, lock tracking, reading the old value and encoding. One operation is one committed key, with its prewrite
 * and its commit.
 *
 *   values      the subscriber requests old values
 *   changes     the subscriber does not request old values
 *   idle        the resolved timestamp of an unchanged region advances; one operation is one region
 *
 * The peer writes the same entries to an in-memory engine.
 */
import {
  encodeLockRecord,
  encodeWriteRecord,
  LOCK_DEFAULTS,
  txnDataKey,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { CF, type KvEngine, MemoryEngine, WriteBatch } from '@tessera/engine';
import type { ServerCall } from '@tessera/grpc';
import type { Region } from '@tessera/proto/metapb';
import type { RegionSnapshot } from '@tessera/storage';
import { FeedStream, LockTable, RegionFeed, Subscription } from '@tessera/store/feed';
import { measureInTurns } from '../harness/in-process.ts';
import { type Row, row } from '../harness/row.ts';
import { openStoreEngine, settle } from '../harness/store-engine.ts';

const KEYS = 10_000;
/** The number of keys per Raft entry, which batches the writes of one event-loop iteration. */
const ENTRY_KEYS = 50;
const ENTRIES = 20;
const IDLE_REGIONS = 1000;
const VALUE = Buffer.alloc(100, 'v');

interface Entry {
  readonly prewrite: WriteBatch;
  readonly commit: WriteBatch;
}

const keyOf = (i: number): Uint8Array => txnDataKey(Buffer.from(`user/${String(i % KEYS).padStart(8, '0')}`));

function entry(first: number, startTs: bigint): Entry {
  const prewrite = new WriteBatch();
  const commit = new WriteBatch();
  for (let i = first; i < first + ENTRY_KEYS; i++) {
    const key = keyOf(i);
    const lock = { ...LOCK_DEFAULTS, kind: 'put', primary: key, startTs, ttlMs: 3000, shortValue: VALUE } as const;
    prewrite.put(CF.lock, key, encodeLockRecord(lock));
    const write = { ...WRITE_DEFAULTS, kind: 'put', startTs, shortValue: VALUE } as const;
    commit.put(CF.write, versionedKey(key, startTs + 1n), encodeWriteRecord(write));
    commit.delete(CF.lock, key);
  }
  return { prewrite, commit };
}

const nothing = (): void => {};

function outputOn(due: (() => void)[]): FeedStream {
  const defer = (task: () => void): void => void due.push(task);
  const send = (type: { encode(init: object): Uint8Array }, message: object): void => void type.encode(message);
  const call = { bufferedBytes: 0, writable: true, sendBytes: nothing, send } as unknown as ServerCall;
  const requests = { register: nothing, deregister: nothing, closed: nothing, bufferBytesMax: () => 1e9, defer };
  return new FeedStream(call, requests, new Set(['stream-multiplexing']));
}

function feedOn(engine: KvEngine, oldValues: boolean, output: FeedStream, due: (() => void)[], id = 1): RegionFeed {
  const defer = (task: () => void): void => void due.push(task);
  const region = { id, startKey: new Uint8Array(0), endKey: new Uint8Array(0) } as unknown as Region;
  const subscription = new Subscription({
    output,
    regionId: id,
    requestId: 1,
    kind: 'txn',
    checkpointTs: 0n,
    regionVersion: 1,
    filterLoop: false,
    startKey: new Uint8Array(0),
    endKey: new Uint8Array(0),
    oldValues,
    supportsGapEvents: false,
  });
  const data = engine.snapshot();
  const snapshot = (): RegionSnapshot =>
    ({ kind: 'snapshot', engine, data, region, retain: nothing, release: nothing }) as unknown as RegionSnapshot;
  const options = {
    region,
    api: 'V1',
    queueBytesMax: 1e9,
    defer,
    snapshot,
    failed: (error: unknown) => {
      throw error;
    },
    told: nothing,
    ended: nothing,
  } as const;
  const feed = new RegionFeed(options);
  feed.subscriptions.add(subscription);
  subscription.begin(region, 0);
  subscription.state = 'live';
  feed.begin(new LockTable());
  return feed;
}

function changesOn(engine: KvEngine, oldValues: boolean): (entries: readonly Entry[]) => void {
  const due: (() => void)[] = [];
  const feed = feedOn(engine, oldValues, outputOn(due), due);
  let index = 0;
  return (entries) => {
    for (const { prewrite, commit } of entries) {
      feed.applied(++index, prewrite.encoded());
      feed.applied(++index, commit.encoded());
      for (const task of due.splice(0)) task();
    }
  };
}

function idleOn(engine: KvEngine): () => void {
  const due: (() => void)[] = [];
  const output = outputOn(due);
  const feeds = Array.from({ length: IDLE_REGIONS }, (_, i) => feedOn(engine, false, output, due, i + 1));
  let ts = 1000n;
  return () => {
    ts++;
    for (const feed of feeds) feed.settle(ts, undefined);
    for (const task of due.splice(0)) task();
  };
}

export async function run(): Promise<Row[]> {
  const engine = await openStoreEngine();
  const memory = new MemoryEngine();
  for (let i = 0; i < KEYS; i += ENTRY_KEYS) {
    const { commit } = entry(i, 10n);
    engine.write(commit);
  }
  await settle(engine);
  const entries = Array.from({ length: ENTRIES }, (_, i) => entry(i * ENTRY_KEYS, 1000n + BigInt(i) * 10n));
  const operations = ENTRIES * ENTRY_KEYS;
  const write = (): void => {
    for (const { prewrite, commit } of entries) {
      memory.write(prewrite);
      memory.write(commit);
    }
  };
  const [values, changes, idle] = [changesOn(engine, true), changesOn(engine, false), idleOn(engine)];
  const [withValues, alone, quiet, peer] = measureInTurns([
    { name: 'values', run: () => values(entries), operations },
    { name: 'changes', run: () => changes(entries), operations },
    { name: 'idle', run: idle, operations: IDLE_REGIONS },
    { name: 'write', run: write, operations },
  ]);
  await engine.close();
  if (withValues === undefined || alone === undefined || quiet === undefined || peer === undefined) {
    throw new Error('four contenders');
  }
  return [
    row('values', withValues, 'write in memory', peer),
    row('changes', alone, 'write in memory', peer),
    row('idle', quiet, 'write in memory', peer),
  ];
}

/**
 * Scans the MVCC state of each transactional key in a range: its lock, write records and values, as stored in the
 * engine.
 */
import { compareBytes, copyBytes } from '@tessera/base';
import { isTxnKey, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type ColumnFamily, type EngineSnapshot, type KvEngine, runRead } from '@tessera/engine';
import type { MvccInfoInit } from '@tessera/proto/kvrpcpb';
import { mvcc } from '@tessera/storage';

/** The page is small, because one key may have thousands of versions. */
const KEYS_A_STEP = 16;

interface Found {
  readonly key: Uint8Array;
  readonly info: MvccInfoInit;
}

/** `from` and `to` are engine keys. An empty `to` and a `limit` of 0 mean no bound and no limit. */
export async function* scanMvcc(
  engine: KvEngine,
  from: Uint8Array,
  to: Uint8Array,
  limit: number,
): AsyncGenerator<Found> {
  using snapshot = engine.snapshot();
  let next = from;
  for (let count = 0; limit === 0 || count < limit; ) {
    const wanted = limit === 0 ? KEYS_A_STEP : Math.min(KEYS_A_STEP, limit - count);
    const page = await runRead(engine, snapshot, () => step(snapshot, next, to, wanted));
    yield* page;
    count += page.length;
    const last = page.at(-1);
    if (last === undefined || page.length < wanted) return;
    next = after(last.key);
  }
}

function step(snapshot: EngineSnapshot, from: Uint8Array, to: Uint8Array, wanted: number): Found[] {
  using reader = new mvcc.MvccReader(snapshot);
  const found: Found[] = [];
  for (let at = from; found.length < wanted; ) {
    const key = nextKey(snapshot, at, to);
    if (key === undefined) break;
    found.push({ key, info: mvcc.mvccInfo(reader, key) });
    at = after(key);
  }
  return found;
}

/** Returns the first key at or after `from` that has a lock, a write record or a value. */
function nextKey(snapshot: EngineSnapshot, from: Uint8Array, to: Uint8Array): Uint8Array | undefined {
  const candidates = [CF.lock, CF.write, CF.default].map((cf) => firstOf(snapshot, cf, from, to));
  let least: Uint8Array | undefined;
  for (const key of candidates)
    if (key !== undefined && (least === undefined || compareBytes(key, least) < 0)) least = key;
  return least;
}

/** Returns the first transactional key without its timestamp. Raw keys are skipped. */
function firstOf(snapshot: EngineSnapshot, cf: ColumnFamily, from: Uint8Array, to: Uint8Array): Uint8Array | undefined {
  using cursor = snapshot.iterator(cf, { lower: from, upper: to.length === 0 ? undefined : to });
  for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
    const key = cursor.key();
    const end = cf === CF.lock ? key.length : key.length - TIMESTAMP_BYTES;
    if (isTxnKey(key, 0, end)) return copyBytes(key.subarray(0, end));
  }
  return undefined;
}

/** Returns a key that sorts after all versions of `key`. No encoded key is a prefix of another. */
function after(key: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(key.length + TIMESTAMP_BYTES + 1).fill(0xff);
  bytes.set(key);
  return bytes;
}

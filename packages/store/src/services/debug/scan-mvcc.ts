/**
 * Scans the MVCC state of each transactional key in a range: its lock, write records and values, as stored in the
 * engine.
 */
import { compareBytes, copyBytes, toHex } from '@tessera/base';
import { isTxnKey, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type ColumnFamily, type EngineSnapshot, type KvEngine, runRead } from '@tessera/engine';
import type { MemoryShare } from '@tessera/env';
import { GrpcError, Status } from '@tessera/grpc';
import type { ScanMvccRequest } from '@tessera/proto/debugpb';
import type { MvccInfoInit } from '@tessera/proto/kvrpcpb';
import { mvcc, ResponseSize } from '@tessera/storage';
import { ResponseMemory } from '../../core/rpc/response-memory.ts';

interface Found {
  readonly key: Uint8Array;
  readonly info: MvccInfoInit;
}

/**
 * The bounds are engine keys. An empty `toKey` and a `limit` of 0 mean no bound and no limit. A result holds its
 * memory in `share` until the next one is requested.
 */
export async function* scanMvcc(
  engine: KvEngine,
  share: MemoryShare,
  { fromKey, toKey, limit }: ScanMvccRequest,
): AsyncGenerator<Found> {
  using snapshot = engine.snapshot();
  for (let next = fromKey, count = 0; limit === 0 || count < limit; count++) {
    const key = await runRead(engine, snapshot, () => nextKey(snapshot, next, toKey));
    if (key === undefined) return;
    const memory = new ResponseMemory(share.account, share.budget.clock.monotonicMs());
    try {
      yield { key, info: await readWithin(memory, share.maxBytes, engine, snapshot, key) };
    } finally {
      memory.release();
    }
    next = after(key);
  }
}

async function readWithin(
  memory: ResponseMemory,
  responseBytesMax: number,
  engine: KvEngine,
  snapshot: EngineSnapshot,
  key: Uint8Array,
): Promise<MvccInfoInit> {
  const reserveResponse = (bytes: number): boolean => {
    memory.responseBytes = bytes;
    return memory.reserve();
  };
  for (;;) {
    const { info, error } = await runRead(engine, snapshot, () => {
      using reader = new mvcc.MvccReader(snapshot);
      const size = new ResponseSize({ responseBytesMax, reserveResponse });
      return { info: mvcc.mvccInfo(reader, key, size), error: size.error };
    });
    if (error === undefined) return info;
    if (!memory.isDenied) throw new GrpcError(Status.RESOURCE_EXHAUSTED, `the versions of ${toHex(key)}: ${error}`);
    const isGranted = await new Promise<boolean>((done) => memory.wait(false, Number.POSITIVE_INFINITY, done));
    if (!isGranted) throw new GrpcError(Status.RESOURCE_EXHAUSTED, 'the store has no memory for the response');
  }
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

/**
 * Reverts the transactional data of one store to a timestamp. It removes all locks, and every later version with its
 * value. The changes are written directly to the engine, bypassing raft, so every store must do the same, and no other
 * writes may happen in the meantime.
 */
import { copyBytes } from '@tessera/base';
import {
  CodecError,
  decodeLock,
  decodeWriteRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
  versionedKey,
} from '@tessera/codec';
import { CF, type EngineSnapshot, type KvEngine, runRead, WriteBatch } from '@tessera/engine';
import type { Tasks } from '@tessera/env';
import { mvcc } from '@tessera/storage';

/** The number of rows per engine write. The event loop runs other work between two writes. */
const ROWS = 4096;
const DATA_START = Uint8Array.of(0x7a);
const DATA_END = Uint8Array.of(0x7b);

export interface RemoveContext {
  readonly engine: KvEngine;
  readonly tasks: Tasks;
  /** Releases the engine snapshot that the store's reads share. */
  beforeWrite(): void;
}

/**
 * The changes are durable when the promise resolves. `removed` is called after each write with the number of removed
 * keys and their highest commit timestamp.
 */
export async function removeNewer(
  dependencies: RemoveContext,
  ts: bigint,
  removed: (keys: number, commitTs: bigint) => void,
): Promise<void> {
  for (const step of [removeLocks, removeVersions]) {
    for (let from: Uint8Array | undefined = DATA_START; from !== undefined;) {
      const start: Uint8Array = from;
      const batch = new WriteBatch();
      using snapshot = dependencies.engine.snapshot();
      const { next, keys, newest } = await runRead(dependencies.engine, snapshot, () => {
        batch.clear();
        return step(snapshot, start, ts, batch);
      });
      if (batch.count > 0) {
        dependencies.beforeWrite();
        dependencies.engine.write(batch);
        removed(keys, newest);
      }
      from = next;
      await dependencies.tasks.background.yield();
    }
  }
  await dependencies.engine.flush();
}

interface RemovedPage {
  readonly next: Uint8Array | undefined;
  readonly keys: number;
  readonly newest: bigint;
}

function removeLocks(snapshot: EngineSnapshot, from: Uint8Array, _ts: bigint, batch: WriteBatch): RemovedPage {
  using locks = mvcc.txnIterator(snapshot, CF.lock, { lower: from, upper: DATA_END });
  let keys = 0;
  for (locks.seekToFirst(); locks.valid; locks.next()) {
    const key = copyBytes(locks.key());
    if (keys === ROWS) return { next: key, keys, newest: 0n };
    const lock = decodeLock(locks.value());
    if (lock.kind === 'put' && lock.shortValue === undefined) batch.delete(CF.default, versionedKey(key, lock.startTs));
    batch.delete(CF.lock, key);
    keys++;
  }
  return { next: undefined, keys, newest: 0n };
}

function removeVersions(snapshot: EngineSnapshot, from: Uint8Array, ts: bigint, batch: WriteBatch): RemovedPage {
  using versions = mvcc.txnIterator(snapshot, CF.write, { lower: from, upper: DATA_END });
  let keys = 0;
  let newest = 0n;
  let seen = 0;
  for (versions.seekToFirst(); versions.valid; versions.next()) {
    const key = copyBytes(versions.key());
    if (seen++ === ROWS) return { next: key, keys, newest };
    if (!isVersion(key)) continue;
    const commitTs = timestampOfKey(key);
    if (commitTs <= ts) continue;
    const { kind, shortValue, startTs } = decodeWriteRecord(versions.value());
    if (kind === 'put' && shortValue === undefined) {
      batch.delete(CF.default, versionedKey(key.subarray(0, -TIMESTAMP_BYTES), startTs));
    }
    batch.delete(CF.write, key);
    keys++;
    if (commitTs > newest) newest = commitTs;
  }
  return { next: undefined, keys, newest };
}

/** Raw keys of API V1 may be in any column family. */
function isVersion(key: Uint8Array): boolean {
  try {
    userKeyOfDataKey(key);
    return key.length > TIMESTAMP_BYTES;
  } catch (error) {
    if (error instanceof CodecError) return false;
    throw error;
  }
}

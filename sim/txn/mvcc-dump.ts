/** Decodes all transactional data on the leaders of a converged cluster. */

import { fromUtf8 } from '@tessera/base';
import {
  dataEndKey,
  dataKey,
  decodeLock,
  decodeWriteRecord,
  type LockRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
  type WriteRecord,
} from '@tessera/codec';
import { CF, type EngineSnapshot, type KvEngine } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import { isApplicationKey } from '../app/part.ts';
import { coverFlaw, type StoreView } from '../checks/checkers.ts';
import { visitRows } from '../checks/visit-rows.ts';
import type { Version, Versions } from './txn-history.ts';

export interface KeyDump {
  /** A key has several locks only if they are shared locks. */
  locks: readonly LockRecord[];
  /** Newest first, as they are stored. */
  readonly writes: { readonly commitTs: bigint; readonly write: WriteRecord }[];
  /** Long values by the start timestamp of their transactions. */
  readonly values: Map<bigint, Uint8Array>;
}

export type MvccDump = ReadonlyMap<string, KeyDump>;

interface Part {
  readonly engine: KvEngine;
  readonly snapshot: EngineSnapshot;
  readonly region: Region;
}

/**
 * Reads all leaders at one instant, because PD keeps splitting, merging and moving regions. Returns undefined if the
 * fully applied leaders do not currently cover the key space exactly once.
 */
export async function dumpLeaders(stores: Iterable<StoreView>): Promise<MvccDump | undefined> {
  using snapshots = new DisposableStack();
  const parts: Part[] = [];
  for (const { store } of stores) {
    if (store === undefined) continue;
    const { engine } = store;
    const snapshot = snapshots.use(engine.snapshot());
    for (const { isLeader, raft, applied, region } of store.peers.values()) {
      if (!isLeader) continue;
      if (!raft.committedInTerm || applied !== raft.committed) return undefined;
      parts.push({ engine, snapshot, region });
    }
  }
  if (coverFlaw(parts.map(({ region }) => region)) !== undefined) return undefined;
  const dump = new Map<string, KeyDump>();
  for (const part of parts)
    for (const [key, found] of await dumpRegion(part)) if (!isApplicationKey(key)) dump.set(key, found);
  return dump;
}

async function dumpRegion({ engine, snapshot, region }: Part): Promise<MvccDump> {
  const range = { lower: dataKey(region.startKey), upper: dataEndKey(region.endKey) };
  const found = new Map<string, KeyDump>();
  const at = (key: Uint8Array): KeyDump => {
    const text = fromUtf8(userKeyOfDataKey(key));
    const one = found.get(text) ?? { locks: [], writes: [], values: new Map() };
    found.set(text, one);
    return one;
  };
  await visitRows(engine, snapshot, CF.lock, range, (key, value) => {
    const lock = decodeLock(value.slice());
    at(key).locks = lock.kind === 'shared' ? lock.locks() : [lock];
  });
  await visitRows(engine, snapshot, CF.write, range, (key, value) => {
    const write = decodeWriteRecord(value.slice());
    at(key.subarray(0, -TIMESTAMP_BYTES)).writes.push({ commitTs: timestampOfKey(key), write });
  });
  await visitRows(engine, snapshot, CF.default, range, (key, value) => {
    at(key.subarray(0, -TIMESTAMP_BYTES)).values.set(timestampOfKey(key), value.slice());
  });
  return found;
}

/** The committed versions of each key. */
export function versionsOf(dump: MvccDump): Versions {
  return new Map([...dump].map(([key, one]) => [key, versionsOfKey(one)]));
}

function versionsOfKey({ writes, values }: KeyDump): Version[] {
  return writes
    .flatMap(({ commitTs, write }): Version[] => {
      const { kind, startTs, shortValue } = write;
      if (kind === 'rollback') return [];
      const bytes = kind === 'put' ? (shortValue ?? values.get(startTs)) : undefined;
      return [{ startTs, commitTs, kind, value: bytes === undefined ? undefined : fromUtf8(bytes) }];
    })
    .reverse();
}

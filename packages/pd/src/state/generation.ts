/**
 * The generation of PD's state. A recovery continues a cluster without the consent of its former members, which may return
 * later with their disks. It therefore begins a new generation, and whatever has seen that one rejects the earlier ones.
 *
 * A generation is the Unix time of the recovery in milliseconds, so that two recoveries from the same state differ, or
 * more if that is needed to exceed the known ones. It changes only together with the first snapshot of a log or with the
 * cluster ID, so all members of a Raft group agree on it, however far they lag.
 */
import { fromUtf8, utf8 } from '@tessera/base';
import { KEYSPACE_ID_MAX, PD_KEYS } from '@tessera/codec';
import { CLUSTER_ID_KEY, Keys } from './keys.ts';
import { nextKeyspaceId } from './keyspace-ids.ts';
import type { MvccKv } from './mvcc-kv.ts';
import { readU64, u64Bytes } from './stored-values.ts';

/** The generation of a PD that has never been recovered. */
const FIRST_GENERATION = 1;

/** An upper estimate of the IDs allocated after the last window that this member knows. */
const SKIPPED_IDS = 1_000_000;
const SKIPPED_KEYSPACE_IDS = 10_000;
/**
 * More IDs are skipped for each second by which the state is out of date. A second recovery from the same copy then also
 * skips those that were allocated after the first one.
 */
const IDS_PER_SECOND = 1000;
const KEYSPACE_IDS_PER_SECOND = 0.1;
/** This also covers a lost member whose clock was ahead by less. */
const SKIPPED_MS = 60_000;
const NS_PER_MS = 1_000_000n;

type Written = [key: string, value: Uint8Array];

/** TiKV's `pd-recover` overwrites the ID of a new cluster, and stores the time as that of the bootstrap. */
function keysIfIdWasReplaced(kv: MvccKv): Keys | undefined {
  const stored = kv.get(CLUSTER_ID_KEY);
  return stored !== undefined && stored.version > 1 ? new Keys(readU64(stored.value) ?? 0n) : undefined;
}

export function generationOf(kv: MvccKv): number {
  const stored = Number(fromUtf8(kv.get(PD_KEYS.generation)?.value ?? new Uint8Array(0)));
  const keys = keysIfIdWasReplaced(kv);
  const replacedMs = Number(((keys && readU64(kv.get(keys.bootstrapTime)?.value)) ?? 0n) / NS_PER_MS);
  return Math.max(FIRST_GENERATION, Number.isSafeInteger(stored) ? stored : 0, replacedMs);
}

/** Returns the write that begins the next generation, which is at least `generationMin`. */
export function nextGeneration(kv: MvccKv, generationMin: number): Written {
  return [PD_KEYS.generation, utf8(`${Math.max(generationOf(kv) + 1, Math.floor(generationMin))}`)];
}

/** Whether `pd-recover` has written the state, and no leader has served it since. */
export function isRecoveredByTool(kv: MvccKv): boolean {
  const keys = keysIfIdWasReplaced(kv);
  return keys !== undefined && kv.get(keys.timestamp) === undefined;
}

/**
 * Returns the writes that skip far ahead in IDs and timestamps so that none is allocated twice, because the lost members
 * may have known later allocation windows than this state. They may have reserved timestamps up to the Unix time
 * `reservedUntilMs`. The next leader notes that the history records may be incomplete.
 */
export function skipAhead(kv: MvccKv, keys: Keys, reservedUntilMs: number): Written[] {
  const read = (key: string): bigint => readU64(kv.get(key)?.value) ?? 0n;
  const savedMs = Number(read(keys.timestamp) / NS_PER_MS);
  const limitMs = Math.max(savedMs, Math.floor(reservedUntilMs));
  const ageSeconds = savedMs === 0 ? 0 : (limitMs - savedMs) / 1000;
  const keyspaceId = nextKeyspaceId(kv, keys) + SKIPPED_KEYSPACE_IDS;
  const moreKeyspaceIds = Math.min(ageSeconds * KEYSPACE_IDS_PER_SECOND, Math.max(0, KEYSPACE_ID_MAX - keyspaceId) / 2);
  return [
    [keys.allocId, u64Bytes(read(keys.allocId) + BigInt(SKIPPED_IDS + Math.ceil(ageSeconds * IDS_PER_SECOND)))],
    [keys.keyspaceIdFloor, u64Bytes(BigInt(keyspaceId + Math.ceil(moreKeyspaceIds)))],
    [keys.timestamp, u64Bytes(BigInt(limitMs + SKIPPED_MS) * NS_PER_MS)],
    [PD_KEYS.historyLost, new Uint8Array(0)],
  ];
}

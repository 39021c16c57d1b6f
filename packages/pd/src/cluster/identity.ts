/**
 * The identity of this PD: the cluster ID, which is generated once and stored, and the member ID, which is derived from
 * the name.
 */
import { crc32c, utf8 } from '@tessera/base';
import type { Clock, Random } from '@tessera/env';
import { CLUSTER_ID_KEY } from '../state/keys.ts';
import type { MvccKv } from '../state/mvcc-kv.ts';
import { type PdStorage, readU64, u64Bytes } from '../state/pd-storage.ts';

/** Returns undefined if the cluster has never had a leader. */
export function readClusterId(kv: MvccKv): bigint | undefined {
  return readU64(kv.get(CLUSTER_ID_KEY)?.value);
}

/** Loads or generates the cluster ID. As in TiKV PD, it is (Unix seconds << 32) plus 32 random bits. */
export async function loadClusterId(storage: PdStorage, clock: Clock, random: Random): Promise<bigint> {
  const stored = readClusterId(storage.log.state.kv);
  if (stored !== undefined) return stored;
  const clusterId = (BigInt(Math.floor(clock.wallMs() / 1000)) << 32n) + BigInt(random.u32());
  await storage.write([{ key: CLUSTER_ID_KEY, value: u64Bytes(clusterId) }]);
  return clusterId;
}

/** Derives a nonzero member ID that is stable across restarts and differs between names and between tokens. */
export function memberIdOf(name: string, token: string): bigint {
  const text = utf8(`${token}/${name}`);
  return (BigInt(crc32c(text)) << 32n) | BigInt(crc32c(text, 0, text.length, 0x7065_6572)) | 1n;
}

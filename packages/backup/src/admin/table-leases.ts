/**
 * Clients cache the definition of a table for a lease, and a schema change takes steps that tolerate that. A flashback
 * replaces a definition at once, so it must let all leases expire first.
 */
import { clip, type KeyRange, latin1, prefixRange } from '@tessera/base';
import type { Client, KvPair } from '@tessera/client';
import { clockOf, keyLayoutOf, type RangeFence } from '@tessera/client/extension';
import { DEFINITION_PREFIX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { LEASE } from '@tessera/tables/catalog';
import { scanBoundsOf } from '../restore/check-empty.ts';

const POLL_MS = 250;

/** Returns when no client can use a definition that a flashback of `ranges` to `version` would change. `reader` passes the fence. */
export async function expireLeases(
  reader: Client,
  ranges: readonly KeyRange[],
  version: bigint,
  fence: RangeFence,
  signal: AbortSignal | undefined,
): Promise<void> {
  const catalog = clip(ranges, prefixRange(keyLayoutOf(reader).withPrefix(DEFINITION_PREFIX, false)));
  if (catalog.length === 0) return;
  const definitionsAt = async (ts?: bigint): Promise<KvPair[]> => {
    const snapshot = await reader.snapshot(ts);
    const scan = (range: KeyRange): Promise<KvPair[]> =>
      Array.fromAsync(snapshot.scan(scanBoundsOf(reader, range, false)));
    return (await Promise.all(catalog.map(scan))).flat();
  };
  const [now, then] = await Promise.all([definitionsAt(), definitionsAt(version)]);
  const old = new Map(then.map(({ key, value }) => [latin1(key), latin1(value)]));
  const isKept = ({ key, value }: KvPair): boolean => old.get(latin1(key)) === latin1(value);
  // No client has a lease on a table that does not exist now.
  if (now.every(isKept)) return;
  // The seal blocks every renewal, and the stores reject those that are still waiting afterwards.
  fence.revertsTables = true;
  const sealedTs = await fence.seal();
  while ((await reader.pd.getTimestamp()) <= sealedTs + LEASE) await sleep(clockOf(reader), POLL_MS, signal);
}

/** Writes random transactions on a few hundred keys and dumps a database, for tests that compare points in time. */
import { createHash } from 'node:crypto';
import { fromUtf8, type Prng } from '@tessera/base';
import type { Client } from '@tessera/client';

/** Returns sorted `key value` lines at `ts`, by default now. A long value is represented by its hash. */
export async function pairsAt(client: Client, ts?: bigint): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of (await client.snapshot(ts)).scan({ pageSize: 500 })) {
    const shown = value.length > 40 ? createHash('sha1').update(value).digest('hex') : fromUtf8(value);
    found.push(`${fromUtf8(key)} ${shown}`);
  }
  return found;
}

/** Writes puts and deletes in transactions of up to 80 keys. One value in ten is long. */
export async function writeHistory(client: Client, random: Prng, transactions: number): Promise<void> {
  for (let i = 0; i < transactions; i++) {
    await client.transaction(async (txn) => {
      for (let n = random.int(1, 80); n > 0; n--) {
        const key = `key-${random.int(0, 800)}`;
        if (random.chance(0.2)) await txn.delete(key);
        else await txn.put(key, `${random.u32()}`.repeat(random.chance(0.1) ? 200 : 3));
      }
    });
  }
}

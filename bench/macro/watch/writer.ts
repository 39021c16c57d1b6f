/**
 * The writer process of `bench -- watch`. It commits transactions at a steady rate, each on adjacent keys in a random
 * region.
 */
import { type Client, connect } from '@tessera/client';

export interface Writing {
  readonly pd: string;
  readonly regions: number;
  readonly keysPerSecond: number;
  readonly ms: number;
}

export const KEYS_OF_TRANSACTION = 20;
const VALUE = 'v'.repeat(100);
/** If the target rate is not reached, more transactions would only queue in the store. */
const IN_FLIGHT = 64;
const TICK_MS = 10;

export const regionKey = (region: number): string => `r${String(region).padStart(6, '0')}`;

let client: Promise<Client> | undefined;

async function write({ pd, regions, keysPerSecond, ms }: Writing): Promise<{ keys: number; elapsedMs: number }> {
  client ??= connect({ pdEndpoints: [pd] });
  const db = await client;
  const startedMs = performance.now();
  const running = new Set<Promise<void>>();
  let keys = 0;
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs = performance.now() - startedMs) {
    while (keys < (elapsedMs / 1000) * keysPerSecond && running.size < IN_FLIGHT) {
      keys += KEYS_OF_TRANSACTION;
      const prefix = `${regionKey(Math.floor(Math.random() * regions))}/${Math.floor(Math.random() * 1000)}/`;
      const one: Promise<void> = db
        .transaction(async (txn) => {
          for (let i = 0; i < KEYS_OF_TRANSACTION; i++) await txn.put(`${prefix}${i}`, VALUE);
        })
        .then(() => void running.delete(one));
      running.add(one);
    }
    await new Promise((resolve) => setTimeout(resolve, TICK_MS));
  }
  await Promise.all(running);
  return { keys, elapsedMs: performance.now() - startedMs };
}

process.on('message', (request: Writing) => {
  write(request).then(
    (done) => process.send?.(done),
    (error) => process.send?.({ problem: String(error) }),
  );
});

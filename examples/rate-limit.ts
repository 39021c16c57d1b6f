/** Allows each user three requests in a window that begins with the first of them. */
import { open } from '@tessera/kv';

const db = await open(':memory:');

async function isAllowed(user: string): Promise<boolean> {
  return (await db.increment(['requests', user], 1, { ttlMs: 60_000 })) <= 3;
}

console.log(await Promise.all(['ada', 'ada', 'ada', 'ada', 'grace'].map(isAllowed))); // [ true, true, true, false, true ]
await db.close();

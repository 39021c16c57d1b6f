/** Login sessions that expire after half an hour without a request. */
import { createHash, randomBytes } from 'node:crypto';
import { open } from '@tessera/kv';

const db = await open(':memory:');
const sessions = db.collection<{ user: string }>('sessions', { ttlMs: 30 * 60_000 });
const keyOf = (token: string): string => createHash('sha256').update(token).digest('hex');

async function logIn(user: string): Promise<string> {
  const token = randomBytes(32).toString('base64url');
  await sessions.set(keyOf(token), { user });
  return token;
}

function authenticate(token: string): Promise<string | undefined> {
  return db.transaction(async (tx) => {
    const session = await sessions.within(tx).get(keyOf(token));
    if (session !== undefined) await sessions.within(tx).set(keyOf(token), session); // Restarts the TTL.
    return session?.user;
  });
}

const token = await logIn('ada');
console.log(await authenticate(token)); // ada
await sessions.delete(keyOf(token)); // Logs out.
console.log(await authenticate(token)); // undefined
await db.close();

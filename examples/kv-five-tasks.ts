/** Stores an object, counts, inserts with a generated ID and a unique field, paginates, and expires an entry. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
await db.set('settings', { theme: 'dark', since: new Date() });
const visits = await db.increment('visits');
const [id, email] = [db.newId(), 'ada@example.com'];
await db.transaction((tx) => Promise.all([tx.insert(['emails', email], id), tx.set(['users', id], { email })]));
const { entries, cursor } = await db.list({ prefix: ['users'], limit: 20 }).page();
await db.set(['sessions', crypto.randomUUID()], id, { ttlMs: 3_600_000 });
console.log(visits, entries[0]?.value, cursor); // 1 { email: 'ada@example.com' } undefined
await db.close();

/** Two serializable transactions compete for the last seat, and only one of them gets it. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const bookings = ['ada', 'grace'].map((name) =>
  db.transaction(async (tx) => {
    const taken = await tx.list({ prefix: ['seats'], limit: 1 }).toArray();
    if (taken.length === 0) await tx.set(['seats', name], true);
  }),
);
await Promise.all(bookings);
console.log((await db.list({ prefix: ['seats'] }).toArray()).length); // 1
await db.close();

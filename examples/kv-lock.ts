/** Takes a lock, and writes only if it is still held. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const lock = await db.lock('nightly-report', { leaseMs: 60_000 });
try {
  console.log(await db.tryLock('nightly-report')); // undefined
  await db.transaction(async (tx) => {
    await lock.within(tx).check();
    await tx.set('report', 'all is well');
  });
} finally {
  await lock.release();
}
await db.close();

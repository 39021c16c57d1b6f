/** Enqueues a job together with the data that it belongs to, and consumes it. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const mails = db.queue('mails', { maxAttempts: 5 });
await db.transaction(async (tx) => {
  await tx.set(['users', 'ada'], { email: 'ada@example.com' });
  await mails.within(tx).enqueue('ada@example.com');
});

await new Promise((resolve) => {
  mails.consume((job) => {
    console.log('welcome,', job.value); // welcome, ada@example.com
    resolve(job.id); // A real application would keep consuming.
  });
});
await db.close();

/** Limits the rate of each customer's jobs, and waits for their results. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const hooks = db.queue('webhooks', { keepCompletedMs: 60_000 });
await hooks.setRateLimits({ queue: { max: 100, perMs: 1000 }, group: { max: 1, perMs: 500 } });

const ids = [];
for (const customer of ['acme', 'acme', 'globex']) ids.push(await hooks.enqueue('paid', { group: customer }));

let sent = 0;
hooks.consume((job) => `${job.group} #${++sent}`, { concurrency: 2 });
console.log((await Promise.all(ids.map((id) => hooks.result(id)))).join()); // acme #1,acme #3,globex #2
await db.close();

/** Watches a key prefix, and resumes from a token. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const utf8 = new TextDecoder();
const watch = client.watch({ prefix: 'job/' });
await watch.startTs;
await client.transaction((txn) => txn.put('job/1', 'print'));
await client.transaction((txn) => txn.put('job/2', 'mail'));

for await (const change of watch) {
  if (change.kind === 'put') console.log(utf8.decode(change.key)); // job/1
  break; // Leaving the loop closes the watch.
}

// Resume after the last change that was read.
const token = watch.token ?? '';
for await (const change of client.watch({ prefix: 'job/', from: token })) {
  if (change.kind === 'put') console.log(utf8.decode(change.key)); // job/2
  break;
}
await client.close();

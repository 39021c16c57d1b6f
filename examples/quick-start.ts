/** Connects to a cluster, and writes, reads and deletes a raw key. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
await client.raw.put('greeting', 'hello');
console.log(new TextDecoder().decode(await client.raw.get('greeting'))); // hello
await client.raw.delete('greeting');
console.log(await client.raw.get('greeting')); // undefined
await client.close();

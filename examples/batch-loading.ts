/** Writes and reads many raw keys in batches. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const entries = new Map();
for (let i = 0; i < 5000; i++) entries.set(`item/${i}`, `value ${i}`);
await client.raw.batchPut(entries);

// The values are in the order of the keys. A missing key yields undefined.
const [found, missing] = await client.raw.batchGet(['item/4999', 'item/5000']);
console.log(new TextDecoder().decode(found), missing); // value 4999 undefined
await client.close();

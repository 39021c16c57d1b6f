/** Scans raw keys by range, and by prefix in reverse order. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const utf8 = new TextDecoder();
for (const name of ['earth', 'mars', 'mercury', 'venus']) await client.raw.put(`planet/${name}`, name);

// The start is inclusive and the end is exclusive.
for await (const { value } of client.raw.scan({ start: 'planet/m', end: 'planet/n' })) {
  console.log(utf8.decode(value)); // mars, mercury
}
for await (const { key } of client.raw.scan({ prefix: 'planet/', reverse: true, limit: 1 })) {
  console.log(utf8.decode(key)); // planet/venus
}
await client.close();

/** Writes several raw keys atomically if a comparison succeeds. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
await client.raw.put('{book}/stock', '3');

const sale = client.raw.atomic().compare('{book}/stock', '3').put('{book}/stock', '2').put('{book}/order/17', 'Ada');
console.log(await sale.commit()); // { applied: true }
await client.close();

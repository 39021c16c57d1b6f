/** Keeps a parent key from changing while a transaction inserts a key that refers to it. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
await client.transaction((txn) => txn.put('customer/1', 'Ada'));

await client.transaction(
  async (txn) => {
    await txn.put('order/17', 'customer/1'); // The first lock must be exclusive.
    const customer = await txn.getForShare('customer/1');
    if (customer === undefined) throw new Error('no such customer');
    console.log('order for', new TextDecoder().decode(customer)); // order for Ada
  },
  { pessimistic: true },
);
await client.close();

/** Maintains a unique and a non-unique secondary index manually, in transactional keys. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const utf8 = new TextDecoder();

// Write the row and its index entries in one transaction.
const user = { id: '000001', email: 'ada@example.com', city: 'london' };
await client.transaction(async (txn) => {
  await txn.insert(`person/${user.id}`, JSON.stringify(user));
  await txn.insert(`person.email/${user.email}`, user.id); // AlreadyExistsError if the address is taken
  await txn.put(`person.city/${user.city}/${user.id}`, '');
});

// When an indexed value changes, replace its entry.
await client.transaction(async (txn) => {
  const before = JSON.parse(utf8.decode(await txn.getForUpdate(`person/${user.id}`)));
  await txn.put(`person/${user.id}`, JSON.stringify({ ...before, city: 'paris' }));
  await txn.delete(`person.city/${before.city}/${user.id}`);
  await txn.put(`person.city/paris/${user.id}`, '');
});

// Scan the index and fetch the rows from the same snapshot.
const snapshot = await client.snapshot();
for await (const { key } of snapshot.scan({ prefix: 'person.city/paris/' })) {
  const row = await snapshot.get(`person/${utf8.decode(key).split('/').at(-1)}`);
  console.log(JSON.parse(utf8.decode(row)).email); // ada@example.com
}
await client.close();

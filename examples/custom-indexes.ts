/** Maintains a unique and a non-unique secondary index manually, in transactional keys. */
import { open } from '@tessera/kv';

interface Person {
  id: string;
  email: string;
  city: string;
}

const db = await open(':memory:');

// Write the row and its index entries in one transaction.
const user: Person = { id: db.newId(), email: 'ada@example.com', city: 'London' };
await db.transaction(async (tx) => {
  await tx.insert(['people', user.id], user);
  await tx.insert(['peopleByEmail', user.email], user.id); // KeyExistsError if the address is taken
  await tx.set(['peopleByCity', user.city, user.id], user.id);
});

// When an indexed value changes, replace its entry.
await db.transaction(async (tx) => {
  const before = await tx.get<Person>(['people', user.id]);
  if (before === undefined) return;
  await tx.set(['people', user.id], { ...before, city: 'Paris' });
  await tx.delete(['peopleByCity', before.city, user.id]);
  await tx.set(['peopleByCity', 'Paris', user.id], user.id);
});

// List the index and fetch the rows from the same snapshot.
const parisians = await db.transaction(async (tx) => {
  const entries = await tx.list<string>({ prefix: ['peopleByCity', 'Paris'] }).toArray();
  return await tx.getMany<Person>(entries.map(({ value }) => ['people', value]));
});
console.log(parisians.length, parisians[0]?.email); // 1 ada@example.com
await db.close();

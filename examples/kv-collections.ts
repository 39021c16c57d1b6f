/** Validates the values of a collection, changes them in a transaction, and watches the changes. */
import { open } from '@tessera/kv';
import { minValue, number, pipe } from 'valibot';

const db = await open(':memory:');
const accounts = db.collection('accounts', { schema: pipe(number(), minValue(0, 'is overdrawn')) });
await accounts.set('ada', 100);
const watch = accounts.watch({ key: 'grace' });
await watch.ready;

for (const amount of [30, 500]) {
  const transfer = db.transaction(async (tx) => {
    await accounts.within(tx).increment('grace', amount);
    await accounts.within(tx).increment('ada', -amount);
  });
  await transfer.catch((error) => console.log(error.name)); // ValidationError, for 500
}
for await (const change of watch) {
  if (change.kind === 'set') console.log(change.key, change.value); // [ 'grace' ] 30
  break;
}
await db.close();

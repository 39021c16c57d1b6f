/**
 * A cache that stays fresh, and a program that goes on where it was when it starts again.
 *
 *   npm start                        # in another terminal: a cluster on this machine
 *   npx node examples/watch.ts 127.0.0.1:2379
 */
import { type Client, connect, type Snapshot } from '@tessera/client';

const text = (value: Uint8Array): string => Buffer.from(value).toString();

export async function main(pdEndpoints: readonly string[]): Promise<void> {
  await using client = await connect({ pdEndpoints });
  await client.transaction(async (txn) => await txn.put('user/ada', 'London'));

  const cache = new Map<string, string>();
  const fill = async (snapshot: Snapshot): Promise<void> => {
    cache.clear();
    const users = snapshot.scan({ start: 'user/', end: 'user0' });
    for await (const { key, value } of users) cache.set(text(key), text(value));
  };
  const watch = client.watch({ prefix: 'user/' });
  await fill(await client.snapshot(await watch.startTs));

  await client.transaction(async (txn) => {
    await txn.put('user/grace', 'New York');
    await txn.delete('user/ada');
  });
  for await (const change of watch) {
    if (change.kind === 'put') cache.set(text(change.key), text(change.value));
    else if (change.kind === 'delete') cache.delete(text(change.key));
    else await fill(await client.snapshot());
    // A program would go on.
    if (cache.has('user/grace') && !cache.has('user/ada')) break;
  }
  console.log(cache); // Map(1) { 'user/grace' => 'New York' }

  const token = watch.token ?? '';
  await client.transaction(async (txn) => await txn.put('user/edsger', 'Austin'));
  console.log(await next(client, token)); // user/edsger
}

async function next(client: Client, lastToken: string): Promise<string | undefined> {
  for await (const change of client.watch({ prefix: 'user/', from: lastToken })) {
    // Store `watch.token` together with the result of the change.
    if (change.kind !== 'gap') return text(change.key);
  }
  return undefined;
}

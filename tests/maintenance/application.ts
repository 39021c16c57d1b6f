/**
 * The TypeScript application of the maintenance test. It runs until it is killed, and never connects a second time.
 * `workload.ts` describes its transactions and its output.
 *
 *     node application.ts PD_ADDRESSES
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeError, fromUtf8 } from '@tessera/base';
import { connectAsShop } from './shop.ts';

const client = await connectAsShop(process.argv[2]?.split(',') ?? []);

async function repeat(stream: string, operation: () => Promise<number>): Promise<never> {
  for (;;) {
    try {
      const count = await operation();
      console.log(`ack ${stream} ${Date.now()} ${count}`);
    } catch (error) {
      console.log(`error ${stream} ${Date.now()} ${JSON.stringify(describeError(error))}`);
    }
    await sleep(50);
  }
}

function increment(): Promise<number> {
  return client.transaction(async (txn) => {
    const values = [await txn.get('a/ts-txn'), await txn.get('z/ts-txn')];
    const [first = 0, last] = values.map((value) => (value === undefined ? 0 : Number(fromUtf8(value))));
    assert.equal(first, last, 'read part of a transaction');
    const count = first + 1;
    for (const key of ['a/ts-txn', `m/ts-txn/${count}`, 'z/ts-txn']) await txn.put(key, String(count));
    return count;
  });
}

let rawCount = 0;

async function insert(): Promise<number> {
  await client.raw.put(`m/ts-raw/${rawCount + 1}`, String(rawCount + 1));
  return ++rawCount;
}

await Promise.all([repeat('ts-txn', increment), repeat('ts-raw', insert)]);

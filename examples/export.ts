/**
 * Exports a snapshot of all transactional keys to a file while the cluster is online, and imports it again.
 *
 *   npx node examples/export.ts save 127.0.0.1:2379 pairs.txt
 *   npx node examples/export.ts load 127.0.0.1:2379 pairs.txt
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Client, connect } from '@tessera/client';

const PAIRS_AT_A_TIME = 1000;
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** Writes one key and value per line, in hexadecimal. The last line marks the file as complete. */
async function save(client: Client, file: string): Promise<number> {
  let count = 0;
  const snapshot = await client.snapshot(undefined, { notFillCache: true, priority: 'low' });
  const lines = async function* (): AsyncGenerator<string> {
    for await (const { key, value } of snapshot.scan({ pageSize: PAIRS_AT_A_TIME })) {
      count++;
      yield `${hex(key)} ${hex(value)}\n`;
    }
    yield `end ${count}\n`;
  };
  await pipeline(Readable.from(lines()), createWriteStream(file));
  return count;
}

/** Overwrites the keys that are in the file, and leaves all other keys unchanged. */
async function load(client: Client, file: string): Promise<number> {
  let count = 0;
  let pairs: (readonly [Buffer, Buffer])[] = [];
  const write = async (): Promise<void> => {
    await client.transaction((txn) => txn.batchPut(pairs));
    count += pairs.length;
    pairs = [];
  };
  for await (const line of createInterface({ input: createReadStream(file) })) {
    const [key = '', value = ''] = line.split(' ');
    if (key === 'end') {
      await write();
      if (count !== Number(value)) throw new Error(`${file} has ${count} keys, but its last line specifies ${value}`);
      return count;
    }
    pairs.push([Buffer.from(key, 'hex'), Buffer.from(value, 'hex')]);
    if (pairs.length === PAIRS_AT_A_TIME) await write();
  }
  throw new Error(`${file} is truncated: its last line is missing`);
}

const [command, pd = '127.0.0.1:2379', file = 'pairs.txt'] = process.argv.slice(2);
if (command !== 'save' && command !== 'load') throw new Error('usage: export.ts save|load [PD_ADDRESS] [FILE]');
const client = await connect({ pdEndpoints: [pd] });
try {
  console.log(await (command === 'save' ? save : load)(client, file), 'keys');
} finally {
  await client.drain();
  await client.close();
}

/** Reads current and historical versions of a key from any replica. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const utf8 = new TextDecoder();
await client.transaction((txn) => txn.put('weather/paris', 'rain'));
const { ts: morning } = await client.snapshot();
await client.transaction((txn) => txn.put('weather/paris', 'sun'));

const now = await client.snapshot(undefined, { replicaRead: 'any' });
console.log(utf8.decode(await now.get('weather/paris'))); // sun
const past = await client.snapshot(morning, { staleRead: true });
console.log(utf8.decode(await past.get('weather/paris'))); // rain
await client.close();

/** Acquires a lease with compare-and-swap and a TTL. The stores need `storage.enable-ttl` or API V2. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
// The expected value undefined means that the key must not exist.
const first = await client.raw.compareAndSwap('lease', undefined, 'worker-1', { ttlSeconds: 30 });
const second = await client.raw.compareAndSwap('lease', undefined, 'worker-2', { ttlSeconds: 30 });
console.log(first.swapped, second.swapped, new TextDecoder().decode(second.previous)); // true false worker-1
console.log('seconds left:', await client.raw.getTtl('lease')); // 30, or slightly less
await client.raw.compareAndDelete('lease', 'worker-1');
await client.close();

/** Distinguishes the errors of client calls by their class. */
import {
  AbortedError,
  ClientError,
  connect,
  DeadlineExceededError,
  InvalidArgumentError,
  RegionUnavailableError,
  UndeterminedError,
} from '@tessera/client';

function advice(error: unknown): string {
  if (error instanceof InvalidArgumentError) return 'fix the arguments';
  if (error instanceof AbortedError) return 'cancelled';
  // The write may have taken effect. Read the key before you write again, or make the write idempotent.
  if (error instanceof UndeterminedError) return 'outcome unknown';
  // RegionUnavailableError is a subclass of DeadlineExceededError, so it is checked first.
  if (error instanceof RegionUnavailableError) return 'the cluster is unavailable; retry later';
  if (error instanceof DeadlineExceededError) return 'timed out; retry later';
  if (error instanceof ClientError) return `${error.code}: ${error.message}`;
  throw error;
}

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });

// Every call accepts its own timeout and abort signal. Leader changes, splits and restarts are retried automatically.
await client.raw.put('k', 'v', { timeoutMs: 5000 });
console.log(await client.raw.get('k', { signal: AbortSignal.abort() }).catch(advice)); // cancelled

try {
  await client.raw.put('k', 'v', { ttlSeconds: -1 });
} catch (error) {
  console.log(advice(error)); // fix the arguments
}
await client.close();

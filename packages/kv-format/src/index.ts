/** The stored data of the key-value API (docs/internals/formats/kv.md), for `kv`, the console and `ctl`. */
export * from './job-store.ts';
export * from './key-codec.ts';
export * from './layout.ts';
export * from './queue-reader.ts';
export * from './queue-records.ts';
export * from './record-writes.ts';
export * from './recurrence.ts';
export { setRateLimits } from './throttle.ts';
export * from './unreadable-entry.ts';
export * from './value-codec.ts';

/** Byte-level encodings of keys, values and checksums, as defined by TiKV's protocol and file formats. */
export * from './api-v2.ts';
export * from './balance-grant.ts';
export * from './codec-error.ts';
export * from './crc64.ts';
export * from './farmhash.ts';
export * from './fixed64.ts';
export * from './gc-safe-points.ts';
export type { LastChange } from './last-change.ts';
export * from './local-keys.ts';
export * from './lock-record.ts';
export * from './log-event.ts';
export * from './memcomparable.ts';
export * from './pd-keys.ts';
export * from './raw-value.ts';
export * from './shared-locks.ts';
export * from './timestamp.ts';
export * from './versioned-key.ts';
export * from './write-record.ts';

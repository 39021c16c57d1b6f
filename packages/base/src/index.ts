/** What everything stands on: no package is above this one, and nothing here knows of the others. */
export * from './assert.ts';
export * from './bytes.ts';
export * from './crc32.ts';
export * from './crc32c.ts';
export * from './errors.ts';
export * from './heap.ts';
export { keepCompiled } from './keep-compiled.ts';
export * from './labels.ts';
export * from './logger.ts';
export * from './nearest.ts';
export { PieceMemory } from './pieces.ts';
export * from './prng.ts';
export * from './search.ts';
export * from './text-file.ts';
export * from './throttled-log.ts';
export * from './transient-map.ts';
export * from './units.ts';
export * from './xxh3.ts';

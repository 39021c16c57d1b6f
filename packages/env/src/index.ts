/** The ports for time, randomness, disk and network. Implementations: `@tessera/env/node`, `@tessera/env/memory`. */

export * from './backoff.ts';
export { type CompressionFormat, type Compressor, inlineCompressor } from './compression.ts';
export { DeadlineWheel, type WheelEntry } from './deadline-wheel.ts';
export { withDescriptorRetries } from './descriptor-retries.ts';
export { type DiskCondition, DiskHealth, STALL_MS } from './disk-health.ts';
export { DiskLayer } from './disk-layer.ts';
export * from './disk-space.ts';
export { makeDurableDirectory, replaceFile } from './durable-directory.ts';
export * from './env.ts';
export * from './faults.ts';
export { isForeignChange, isFromBrowser, unknownHost } from './foreign-page.ts';
export * from './helpers.ts';
export { IterationQuota } from './iteration-quota.ts';
export * from './lost-and-found.ts';
export * from './machine.ts';
export * from './memory-budget.ts';
export { MonitoredDisk } from './monitored-disk.ts';
export * from './network.ts';
export * from './ownership.ts';
export * from './ports.ts';
export * from './profiler.ts';
export { RateLimiter } from './rate-limiter.ts';
export type { ReaderCall, ReaderContext, ReaderEnv, ReaderProgram, ReaderThread } from './reader-thread.ts';
export * from './salvage-file.ts';
export { createTasks, withScheduler } from './scheduler.ts';
export * from './sleep.ts';
export { WorkQueue } from './work-queue.ts';

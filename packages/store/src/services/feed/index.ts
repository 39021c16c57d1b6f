/** The classes that a change passes through, exported for benchmarks and the simulator. */
export { FeedStream } from './feed-stream.ts';
export { LockTable } from './lock-table.ts';
export { RegionFeed } from './region-feed.ts';
export { Subscription } from './subscription.ts';

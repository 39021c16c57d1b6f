/** Deliberate bugs in change feeds. See `mutants.ts`. */
import { LockTable, RegionFeed } from '@tessera/store/feed';
import type { Mutant } from './mutant.ts';

export const FEED_MUTANTS: readonly Mutant[] = [
  {
    name: 'raw-feed-goes-on',
    what: 'an API V1 RawKV subscriber is not notified that the region left the store or changed its leader',
    scenario: 'caches',
    apply: () => {
      const { end } = RegionFeed.prototype;
      RegionFeed.prototype.end = function (this: RegionFeed, error) {
        if (!this.followsOnlyRaw) end.call(this, error);
      };
      return () => {
        RegionFeed.prototype.end = end;
      };
    },
  },
  {
    name: 'settled-over-locks',
    what: 'a change feed calls a timestamp settled although a lock below it may still commit',
    scenario: 'feeds',
    apply: () => {
      const { oldest } = LockTable.prototype;
      LockTable.prototype.oldest = () => undefined;
      return () => {
        LockTable.prototype.oldest = oldest;
      };
    },
  },
];

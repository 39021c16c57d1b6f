/** Sets up region buckets for a starting store. */

import { Prng } from '@tessera/base';
import { apiOf } from '../../config/storage-api.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import { readRangeOf } from '../load-split/read-range.ts';
import { BucketKeeper } from './bucket-keeper.ts';

export function openBuckets(host: ServiceHost): void {
  const { env, log, online, observers, parts, pd } = host;
  const { store } = host.replication;
  const random = new Prng(env.random.u32());
  const keeper = new BucketKeeper({
    clock: env.clock,
    store,
    log: log.child({ name: 'buckets' }),
    config: () => online.current,
    report: (buckets, regionEpoch) => pd.reportBuckets(buckets, regionEpoch),
  });
  observers.add(keeper);
  parts.defer(async () => keeper.close());
  const rawEncoded = apiOf(online.current) === 'V2';
  const pick = (count: number): number => random.int(0, Math.max(0, count - 1));
  host.requests.metrics.buckets.install({
    counts: (regionId) => keeper.counts(regionId),
    answered: (regionId, command, request) => {
      const range = request === undefined ? undefined : readRangeOf(command, request, rawEncoded, pick);
      if (range !== undefined) keeper.answered(regionId, range);
    },
  });
}

/** Sets up load-based splitting for a starting store. */

import { Prng } from '@tessera/base';
import { apiOf } from '../../config/storage-api.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import { LoadSplitter } from './load-splitter.ts';
import { readRangeOf } from './read-range.ts';

export function openLoadSplit(host: ServiceHost): void {
  const { env, log, online, observers, parts, background } = host;
  const { store } = host.replication;
  const random = new Prng(env.random.u32());
  const splitter = new LoadSplitter({
    clock: env.clock,
    random,
    store,
    background,
    log: log.child({ name: 'load-split' }),
    config: () => online.current,
    split: (region, keys) => observers.splitWanted(region, keys),
  });
  parts.defer(async () => splitter.close());
  const rawEncoded = apiOf(online.current) === 'V2';
  const pick = (count: number): number => random.int(0, Math.max(0, count - 1));
  host.requests.listeners.push((command, request, regionId) => {
    if (splitter.samples(regionId)) splitter.read(regionId, () => readRangeOf(command, request, rawEncoded, pick));
  });
}

/** Sets up load-based splitting for a starting store. */
import { Prng } from '@tessera/base';
import { countQuery } from '@tessera/raftstore';
import { apiOf } from '../../config/storage-api.ts';
import type { Replication } from '../../core/raft/replication.ts';
import type { ServiceContext } from '../../core/rpc/service-context.ts';
import type { StoreContext } from '../../core/store-context.ts';
import type { BusyKeys } from '../busy-keys/busy-keys.ts';
import { LoadSplitter } from './load-splitter.ts';
import { readRangeOf } from './read-range.ts';

/** Returns the function that the service calls for each request, which counts the request and may sample it. */
export function openLoadSplit(
  storeContext: StoreContext,
  { store }: Replication,
  busyKeys: BusyKeys,
): ServiceContext['queried'] {
  const { env, log, online, observers, parts, background } = storeContext;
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
  return (command, request) => {
    const regionId = request.context?.regionId ?? 0;
    const count = command.readsKeys ? (request as unknown as { keys: readonly Uint8Array[] }).keys.length : 1;
    countQuery(store, regionId, command.query, count);
    busyKeys.seen(command, request, regionId);
    if (splitter.samples(regionId)) splitter.read(regionId, () => readRangeOf(command, request, rawEncoded, pick));
  };
}

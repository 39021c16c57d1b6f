/** Sets up the measurement of load, and load-based splitting, for a starting store. */

import { Prng } from '@tessera/base';
import { WORK } from '@tessera/codec';
import { requestWork } from '@tessera/raftstore';
import { apiOf } from '../../config/storage-api.ts';
import { LoadMeter } from '../../core/pd/load-meter.ts';
import { keyCountOf } from '../../core/rpc/command.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import { LoadSplitter } from './load-splitter.ts';
import { readRangeOf } from './read-range.ts';

export function openLoadSplit(host: ServiceHost, cpuSeconds: (() => number) | undefined): LoadMeter {
  const { env, log, online, observers, parts, background, clusterState } = host;
  const { replicas, commands } = host.replication.store;
  const meter = new LoadMeter({ clock: env.clock, cpuSeconds, replicas });
  parts.defer(async () => meter.close());
  const random = new Prng(env.random.u32());
  const rawEncoded = apiOf(online.current) === 'V2';
  const splitter = new LoadSplitter({
    random,
    rawEncoded,
    commands,
    background,
    log: log.child({ name: 'load-split' }),
    config: () => online.current,
    hasOtherStores: () => replicas.hasRemoteMembers || clusterState.facts.stores.length > 0,
    servesTransactions: apiOf(online.current) !== 'V1ttl',
    split: (region, keys) => observers.splitWanted(region, keys),
  });
  meter.measured.install((loads) => splitter.measured(loads));
  meter.splitPoints.install((regionId) => splitter.offeredPoints(regionId));
  const pick = (count: number): number => random.int(0, Math.max(0, count - 1));
  host.requests.listeners.push((command, request, regionId) => {
    const samples = splitter.samplesOf(regionId);
    if (samples === undefined) return;
    const count = keyCountOf(request);
    const work = requestWork(command.query, count) + (command.reads ? 0 : count * WORK.keyWritten);
    for (let due = samples.offer(work); due > 0; due--) samples.add(readRangeOf(command, request, rawEncoded, pick));
  });
  return meter;
}

/**
 * Connects scheduling to the real cluster: implements the ports over stores, regions, streams and IDs, and starts the
 * timer.
 */

import { describeError, type Logger } from '@tessera/base';
import type { Clock, Random } from '@tessera/env';
import type { Cluster } from '../cluster/cluster.ts';
import { isHotRegion } from '../cluster/hot-peers.ts';
import type { IdAllocator } from '../cluster/id-allocator.ts';
import type { StoreRates, StoreView } from '../cluster/store-view.ts';
import type { PdConfig } from '../config/items.ts';
import type { AffinityGroups } from '../placement/affinity-groups.ts';
import type { LabelProperties } from '../placement/label-properties.ts';
import type { RegionLabelStore } from '../placement/region-labels.ts';
import type { RuleStore } from '../placement/rule-store.ts';
import { assignGroups } from '../placement/store-groups.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { Coordinator } from './coordinator.ts';
import { ScheduleDriver } from './driver.ts';
import type { ScheduleEvents, SchedulePorts } from './model.ts';
import { SchedulerStore } from './scheduler-store.ts';
import { UNLIMITED_RATE } from './store-limits.ts';

export interface ScheduleParts {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly random: Random;
  readonly ids: IdAllocator;
  readonly storage: PdStorage;
  readonly keys: Keys;
  readonly nextKeyspace: SchedulePorts['nextKeyspace'];
  readonly rules: RuleStore;
  readonly regionLabels: RegionLabelStore;
  readonly affinity: AffinityGroups;
  readonly labelProperties: LabelProperties;
  readonly recovery: { readonly isRunning: boolean };
  readonly config: () => PdConfig;
  readonly metrics: {
    pushed(storeId: number, sent: boolean): void;
    events(note: ScheduleEvents['note']): ScheduleEvents;
  };
  readonly log: Logger;
  /** Called for each command that is sent to a store. */
  readonly onOrder: (storeId: number) => void;
}

export interface Scheduling {
  readonly coordinator: Coordinator;
  readonly schedulers: SchedulerStore;
  stop(): void;
}

/** Returns a periodic task that assigns the store groups again if a store or a setting has changed. */
export function groupStores({ cluster, config, log }: Pick<ScheduleParts, 'cluster' | 'config' | 'log'>): () => void {
  let seen: { readonly stores: readonly StoreView[]; readonly settings: PdConfig } | undefined;
  return () => {
    const [stores, settings] = [cluster.stores.views(), config()];
    if (seen?.stores === stores && seen.settings === settings) return;
    seen = { stores, settings };
    cluster.stores
      .setGroups((now) => assignGroups(now, settings))
      .then(
        (changed) => changed > 0 && log.info?.('assigned stores to store groups', { stores: changed }),
        (error: unknown) => {
          seen = undefined;
          log.debug?.('failed to save the store groups', { error: describeError(error) });
        },
      );
  };
}

export function openScheduling(parts: ScheduleParts): Scheduling {
  const { cluster, clock, random, ids, storage, keys, rules, regionLabels, config, metrics, log } = parts;
  const { recovery } = parts;
  const { stores, regions, streams } = cluster;
  const rates = (id: number): StoreRates => {
    const limits = stores.settings.limitsOf(id);
    const store = stores.get(id);
    // Removing a peer from a down store only changes the membership and puts no load on it, so no limit applies.
    const dead = store !== undefined && stores.stateName(store) === 'Down';
    return dead ? { ...limits, 'remove-peer': UNLIMITED_RATE } : limits;
  };
  let wake = (): void => undefined;
  const coordinator = new Coordinator(
    {
      nowMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      random,
      config,
      halted: () => (recovery.isRunning ? 'regions that lost their quorum are being recovered' : undefined),
      stores: () => stores.views(),
      store: (id) => {
        const store = stores.get(id);
        return store === undefined ? undefined : stores.view(store);
      },
      tree: regions.tree,
      isHot: (region) => isHotRegion(region, (id) => stores.get(id)?.stats),
      heat: cluster.heat,
      hotBuckets: cluster.hotBuckets,
      rejectsLeaders: (store) => parts.labelProperties.rejectsLeaders(store),
      rules: () => rules.current,
      regionLabels,
      affinity: parts.affinity,
      nextKeyspace: parts.nextKeyspace,
      takeId: () => ids.take(),
      send: (storeId, order) => {
        const sent = streams.push(storeId, order);
        metrics.pushed(storeId, sent);
        if (sent) parts.onOrder(storeId);
        return sent;
      },
      events: metrics.events((message, details) => log.info?.(message, details)),
    },
    rates,
    () => wake(),
  );
  const driver = new ScheduleDriver(clock, () => coordinator.tick());
  wake = () => driver.wake();
  rules.onChanged = () => coordinator.rulesChanged();
  regionLabels.onChanged = () => coordinator.rulesChanged();
  let hasWarned = false;
  stores.onUp = () => {
    coordinator.storeUp();
    const { isSingleProcess } = coordinator.view(true);
    if (isSingleProcess && !hasWarned) {
      log.warn?.(
        'all stores run in one process, so no replicas are added and regions may have a single copy: start a store ' +
          'on another host, or set replication.max-replicas explicitly',
      );
    }
    hasWarned = isSingleProcess;
  };
  const { onHeartbeat, onRemoved } = regions;
  regions.onHeartbeat = (previous, region) => {
    onHeartbeat(previous, region);
    coordinator.heartbeat(previous, region);
  };
  regions.onRemoved = (region, by) => {
    onRemoved(region, by);
    coordinator.removed(region, by);
  };
  const schedulers = new SchedulerStore(storage, keys, coordinator.schedulers, log, () => driver.wake());
  driver.wake();
  const deadline = clock.idle?.addDeadline(() => (coordinator.operators.size > 0 ? 0 : Infinity));
  const stop = (): void => {
    deadline?.[Symbol.dispose]();
    driver.stop();
  };
  return { coordinator, schedulers, stop };
}

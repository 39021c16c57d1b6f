/**
 * The hot-region scheduler. It balances CPU time (`hot-load.ts`), unless one of TiKV PD's settings selects a kind of
 * traffic instead (`hot-traffic.ts`).
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { View } from '../view.ts';
import { changedHotConfig, HOT_DEFAULTS, HOT_REGION, type HotConfig, trafficSettingOf } from './hot-config.ts';
import { LoadBalancer } from './hot-load.ts';
import { TrafficBalancer } from './hot-traffic.ts';
import type { Run, Scheduler, SchedulerConfig } from './scheduler.ts';

export class HotRegion implements Scheduler {
  readonly name = HOT_REGION;
  readonly kind = 'hot-region';
  #config: SchedulerConfig = HOT_DEFAULTS;
  #balancer = balancerOf(HOT_DEFAULTS);

  get minIntervalMs(): number {
    return this.#balancer instanceof TrafficBalancer ? 1000 : 0;
  }

  get config(): SchedulerConfig {
    return this.#config;
  }

  configure(changes: SchedulerConfig): void {
    this.#config = changedHotConfig(this.#config, changes);
    this.#balancer = balancerOf(this.#config);
  }

  run(run: Run): string {
    return this.#balancer.run(run);
  }

  worsens(region: RegionInfo, fromStore: number, toStore: number, _asker: string, view: View): boolean {
    return this.#balancer.worsens(region, fromStore, toStore, view);
  }
}

function balancerOf(config: SchedulerConfig): LoadBalancer | TrafficBalancer {
  const settings = config as unknown as HotConfig;
  return trafficSettingOf(config) === undefined ? new LoadBalancer(settings) : new TrafficBalancer(settings);
}

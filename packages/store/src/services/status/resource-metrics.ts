/** Resource group consumption, under TiKV's names where it has equivalent metrics. */
import { family } from '@tessera/profiling/metrics';
import type { ResourceControl } from '@tessera/storage';

export function resourceMetrics({ groups, background, waiting }: ResourceControl): string {
  const all = [...groups];
  const labels = (name: string): string => `resource_group="${name.replace(/[\\"\n]/g, '_')}"`;
  return [
    family(
      'tessera_resource_group_request_units',
      'counter',
      'Request units consumed by each resource group on this store',
      all.map(({ name, units }) => [labels(name), units]),
    ),
    family(
      'tessera_resource_group_delayed_requests',
      'counter',
      'Number of requests queued by resource control, by resource group',
      all.map(({ name, waited }) => [labels(name), waited]),
    ),
    family(
      'tessera_resource_group_waiting_requests',
      'gauge',
      'Number of requests currently queued by resource control',
      [['', waiting]],
    ),
    family(
      'tikv_resource_control_background_resource_consumption',
      'counter',
      'Event loop time consumed by background work, in microseconds',
      [['type="cpu"', Math.round(background.usedMs * 1000)]],
    ),
    family(
      'tikv_resource_control_background_quota_limiter',
      'gauge',
      'Event loop quota of background work, in microseconds per second',
      [['type="cpu"', Math.round(background.share * 1e6)]],
    ),
  ].join('');
}

/** Serves `GET /resource_groups` in TiKV's format. */
import type { ResourceControl } from '@tessera/storage';

export function resourceGroups({ groups }: ResourceControl): unknown {
  return [...groups].map(({ settings: { name, rate, priority, burstLimit, backgroundJobs } }) => ({
    name,
    ru: rate,
    priority,
    burst_limit: burstLimit,
    background: { task_types: backgroundJobs },
  }));
}

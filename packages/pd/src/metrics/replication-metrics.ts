/** DR auto-sync metrics with TiKV PD's names. They are computed on each scrape. */
import { family } from '@tessera/profiling/metrics';
import type { ReplicationModes } from '../replication/replication-modes.ts';

/** TiKV PD's numbers for the states. 0 means majority mode. */
const NUMBERS: Readonly<Record<string, number>> = { sync: 1, async_wait: 2, async: 3, sync_recover: 4 };

export function replicationMetrics(replication: Pick<ReplicationModes, 'json' | 'ticks'>): string {
  const state = (replication.json()['dr-auto-sync'] ?? {}) as Readonly<Record<string, string | number | undefined>>;
  const gauge = (name: string, help: string, value: unknown): string =>
    family(`pd_replication_dr_${name}`, 'gauge', help, [['', Number(value ?? 0)]]);
  return [
    gauge(
      'state',
      'DR auto-sync state. 0: disabled, 1: sync, 2: async_wait, 3: async, 4: sync_recover',
      NUMBERS[state['state'] ?? ''],
    ),
    gauge('state_id', 'ID of the DR auto-sync state, which increases with each transition', state['state_id']),
    gauge('recovered_region', 'Number of regions that have caught up in the DR data center', state['synced_regions']),
    gauge(
      'recover_progress',
      'Fraction of regions that have caught up in the DR data center',
      state['recover_progress'],
    ),
    family('pd_replication_dr_tick_total', 'counter', 'Periodic checks of the DR auto-sync state', [
      ['', replication.ticks],
    ]),
  ].join('');
}

/** Change feed (CDC) metrics, under TiKV's names. */

import { physicalMsOf } from '@tessera/codec';
import { family } from '@tessera/profiling/metrics';
import type { ChangeFeed } from './change-feed.ts';

export function feedMetrics({ stats, resolvedTs }: ChangeFeed, bufferBytesMax: number, wallMs: number): string {
  const { regions, streams, scans, waitingScans, pendingBytes, bufferedBytes } = stats;
  const lagSeconds = resolvedTs === 0n ? 0 : Math.max(0, Math.round((wallMs - physicalMsOf(resolvedTs)) / 1000));
  return [
    family('tikv_cdc_captured_region_total', 'gauge', 'Total number of CDC captured regions', [['', regions]]),
    family('tikv_cdc_grpc_connection_count', 'gauge', 'The number of event feed calls', [['', streams]]),
    family('tikv_cdc_scan_tasks', 'gauge', 'Number of running and waiting incremental scans', [
      ['type="ongoing"', scans],
      ['type="waiting"', waitingScans],
    ]),
    family('tikv_cdc_pending_bytes', 'gauge', 'Bytes of pending entries and tracked locks in change feeds', [
      ['', pendingBytes],
    ]),
    family('tikv_cdc_sink_memory_bytes', 'gauge', 'Bytes of events buffered for subscribers', [['', bufferedBytes]]),
    family('tikv_cdc_sink_memory_capacity', 'gauge', 'Value of cdc.sink-memory-quota in bytes', [['', bufferBytesMax]]),
    family(
      'tikv_cdc_min_resolved_ts',
      'gauge',
      'Timestamp of the last round that advanced the resolved timestamps of change feeds',
      [['', resolvedTs]],
    ),
    family('tikv_cdc_min_resolved_ts_lag', 'gauge', 'Age of tikv_cdc_min_resolved_ts in seconds', [['', lagSeconds]]),
  ].join('');
}

/** Metrics of local reads in regions and of reader threads, under TiKV's names. */
import { family } from '@tessera/profiling/metrics';
import type { ReadCounts } from '@tessera/raftstore';
import type { ReaderPool } from '../../core/coprocessor/reader-pool.ts';

/** `early` is the number of stale reads whose timestamp was above the region's safe timestamp. */
export function readMetrics(reads: ReadCounts, early: number): string {
  const { all, leased, stale, follower, followerServed, leaseExpired, behind, refused } = reads;
  const one = (name: string, help: string, count: number): string =>
    family(`tikv_raftstore_local_read_${name}`, 'counter', help, [['', count]]);
  return [
    one('received_requests', 'Number of read requests received by regions on this store', all + stale + early),
    one('executed_requests', 'Number of lease reads and stale reads served immediately', leased + stale),
    one('received_stale_read_requests', 'Number of stale read requests received', stale + early),
    one('executed_stale_read_requests', 'Number of stale read requests served', stale),
    one('received_follower_read_requests', 'Number of follower read requests received', follower),
    one('executed_follower_read_requests', 'Number of follower read requests served', followerServed),
    family(
      'tikv_raftstore_local_read_reject_total',
      'counter',
      'Number of reads that were rejected or could not be served immediately, by reason',
      [
        ['reason="lease_expire"', leaseExpired],
        ['reason="applied_term"', behind],
        ['reason="safe_ts"', early],
        ...Object.entries(refused).map(([reason, count]) => [`reason="${reason}"`, count] as const),
      ],
    ),
  ].join('');
}

export function readerMetrics({ threads, totals }: ReaderPool): string {
  return [
    family('tikv_unified_read_pool_thread_count', 'gauge', 'Number of reader threads', [
      ['name="unified-read-pool"', threads],
    ]),
    family('tessera_reader_requests_total', 'counter', 'Number of coprocessor requests moved to reader threads', [
      ['', totals.requests],
    ]),
    family('tessera_reader_failures_total', 'counter', 'Number of requests that a reader thread failed to serve', [
      ['', totals.failures],
    ]),
  ].join('');
}

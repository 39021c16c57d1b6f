/** Metrics of the safe timestamps for stale reads, under TiKV's names. They identify the region that lags most. */

import { physicalMsOf } from '@tessera/codec';
import { family } from '@tessera/profiling/metrics';
import type { Region } from '@tessera/proto/metapb';

interface Least {
  readonly ts: bigint;
  readonly regionId: number;
}

const NONE: Least = { ts: 0n, regionId: 0 };

interface Member {
  readonly region: Region;
  readonly isLeader: boolean;
}

/** `safeTs` returns 0 for a region whose safe timestamp is not known yet. Such regions do not affect the minimum. */
export function resolvedTsMetrics(
  peers: Iterable<Member>,
  safeTs: (regionId: number) => bigint,
  wallMs: number,
): string {
  let leader: Least | undefined;
  let follower: Least | undefined;
  let resolved = 0;
  let unresolved = 0;
  for (const { region, isLeader } of peers) {
    const here: Least = { ts: safeTs(region.id), regionId: region.id };
    if (here.ts === 0n) {
      unresolved++;
      continue;
    }
    resolved++;
    if (isLeader) leader = least(leader, here);
    else follower = least(follower, here);
  }
  return (
    gauges('tikv_resolved_ts_min_resolved_ts', 'resolved ts', leader, wallMs) +
    gauges('tikv_resolved_ts_min_leader_resolved_ts', 'resolved ts of leaders', leader, wallMs) +
    gauges('tikv_resolved_ts_min_follower_safe_ts', 'safe ts of followers', follower, wallMs) +
    family(
      'tikv_resolved_ts_region_resolve_status',
      'gauge',
      'Number of regions with and without a known safe timestamp',
      [
        ['type="resolved"', resolved],
        ['type="unresolved"', unresolved],
      ],
    )
  );
}

function least(before: Least | undefined, here: Least): Least {
  return before === undefined || here.ts < before.ts ? here : before;
}

function gauges(name: string, what: string, { ts, regionId }: Least = NONE, wallMs: number): string {
  const gapMs = ts === 0n ? 0 : Math.max(0, Math.round(wallMs - physicalMsOf(ts)));
  return [
    family(name, 'gauge', `The minimal (non-zero) ${what} for observed regions`, [['', ts]]),
    family(`${name}_gap_millis`, 'gauge', `The gap between the minimal ${what} and now`, [['', gapMs]]),
    family(`${name}_region`, 'gauge', `The region which has the minimal ${what}`, [['', regionId]]),
  ].join('');
}

/** The effect of flashback commands on a region, and the entries that a flashback excludes. */
import type { Region } from '@tessera/proto/metapb';
import { AdminCmdType, type AdminRequest, type RaftRequestHeader } from '@tessera/proto/raft_cmdpb';
import { flashbackInProgress, flashbackNotPrepared, type RegionError } from '@tessera/storage';
import { isFlashbackEntry } from '../region/command.ts';
import { withFlashback } from '../region/region.ts';

export function flashbackRegion(region: Region, { cmdType, prepareFlashback }: AdminRequest): Region {
  return withFlashback(
    region,
    cmdType === AdminCmdType.PrepareFlashback ? (prepareFlashback?.startTs ?? 0n) : undefined,
  );
}

/**
 * Rejects a normal entry in a region in flashback, and a flashback entry in any other region. TiKV applies this check
 * to every entry, even CompactLog. Replicas that disagreed on one entry would diverge permanently.
 */
export function flashbackError(
  { id, isInFlashback, flashbackStartTs }: Region,
  header: RaftRequestHeader | undefined,
  admin: AdminRequest | undefined,
): RegionError | undefined {
  const cmdType = admin?.cmdType;
  if (cmdType === AdminCmdType.PrepareFlashback || cmdType === AdminCmdType.FinishFlashback) return undefined;
  if (isInFlashback === isFlashbackEntry(header)) return undefined;
  return isInFlashback ? flashbackInProgress(id, flashbackStartTs) : flashbackNotPrepared(id);
}

/**
 * Chooses the regions that must truncate their logs when the raft log nears its size limit. A truncation can cost a
 * lagging replica a snapshot of the whole region, so the regions with the fewest old bytes are rewritten instead.
 */
import type { OldEntries } from '@tessera/raft-log';
import type { Peer } from '../peer/peer.ts';

/** The part of the old segments that may be rewritten to spare snapshots. It bounds the write amplification. */
const REWRITE_SHARE = 1 / 8;
/** CompactLog is itself an entry, so truncating less than this would free nothing. */
const BLOCKER_BYTES_MIN = 256;

/** A peer that must truncate its log up to `index`. */
export interface Blocker {
  readonly peer: Peer;
  readonly index: number;
}

export function isBlocking({ peer, index }: Blocker): boolean {
  return !peer.destroyed && peer.apply.truncatedIndex < index;
}

export function chooseBlockers({ segmentBytes, regions }: OldEntries, peers: ReadonlyMap<number, Peer>): Blocker[] {
  const blockers: Blocker[] = [];
  let rewriteBytes = segmentBytes * REWRITE_SHARE;
  for (const { region, lastIndex, bytes } of regions.toSorted((a, b) => a.bytes - b.bytes || a.region - b.region)) {
    const peer = peers.get(region);
    if (peer === undefined) continue;
    const blocker = { peer, index: Math.min(lastIndex, peer.applied) };
    if (!isBlocking(blocker)) continue;
    rewriteBytes -= bytes;
    if (rewriteBytes < 0 && bytes >= BLOCKER_BYTES_MIN) blockers.push(blocker);
  }
  return blockers;
}

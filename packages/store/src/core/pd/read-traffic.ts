/** Builds the request and read statistics of store and region heartbeats. */
import type * as pdpb from '@tessera/proto/pdpb';
import { QUERY_KINDS, type ReadTraffic, readQueriesOf, type StoreReads } from '@tessera/raftstore';

/** TiKV's thresholds for reporting a peer as hot to PD, and the maximum number of reported peers. */
const HOT_BYTES_PER_SECOND = 8192;
const HOT_KEYS_PER_SECOND = 128;
const HOT_QUERIES_PER_SECOND = 128;
const HOT_PEERS_MAX = 1000;

/** Returns the request counts by kind, in PD's format. */
export function queryStats({ queries }: ReadTraffic): pdpb.QueryStatsInit {
  return Object.fromEntries(QUERY_KINDS.map((kind, index) => [kind, queries[index] as number]));
}

/** Returns only the read-hot peers, because a store has too many peers to report all of them. */
export function hotPeers({ peers }: StoreReads, seconds: number): pdpb.PeerStatInit[] {
  const duration = Math.max(1, seconds);
  const hot = peers.filter(
    (peer) =>
      peer.bytesRead >= HOT_BYTES_PER_SECOND * duration ||
      peer.keysRead >= HOT_KEYS_PER_SECOND * duration ||
      readQueriesOf(peer) >= HOT_QUERIES_PER_SECOND * duration,
  );
  if (hot.length > HOT_PEERS_MAX) {
    hot.sort((a, b) => b.bytesRead - a.bytesRead || a.regionId - b.regionId);
    hot.length = HOT_PEERS_MAX;
  }
  return hot.map((peer) => ({
    regionId: peer.regionId,
    readBytes: peer.bytesRead,
    readKeys: peer.keysRead,
    queryStats: queryStats(peer),
  }));
}

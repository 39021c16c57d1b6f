/** `ctl region hot`: lists read and write hotspots. */
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { json, print } from '../common/terminal.ts';
import { table } from './listing.ts';
import { withPd } from './pd-api.ts';
import { isJson } from './session.ts';

interface HotJson {
  readonly as_peer: Readonly<Record<string, { readonly statistics: readonly HotPeerJson[] }>>;
}

interface HotPeerJson {
  readonly store_id: number;
  readonly region_id: number;
  readonly is_leader: boolean;
  readonly flow_bytes: number;
  readonly flow_keys: number;
  readonly flow_query: number;
}

export function hotCommand(): Command {
  return new Command('hot')
    .description('list hot regions (hotspots) with their traffic per second')
    .argument(
      '<kind>',
      'read (reported by stores every 10 s), write (reported by leaders every minute) or buckets (hot key ranges within regions)',
    )
    .action((kind: string, _, command: Command) => {
      if (kind === 'buckets') return showBuckets(command);
      if (kind !== 'read' && kind !== 'write')
        throw new UsageError(`unknown kind "${kind}": use read, write or buckets`);
      return withPd(command, async (api, options) => {
        const { as_peer } = await api.get<HotJson>(`/hotspot/regions/${kind}`);
        const peers = Object.values(as_peer).flatMap(({ statistics }) => statistics);
        peers.sort((a, b) => b.flow_bytes - a.flow_bytes);
        if (isJson(options)) return print(json(peers));
        const rows = peers.map((peer) => [
          String(peer.region_id),
          String(peer.store_id),
          peer.is_leader ? 'leader' : 'follower',
          kib(peer.flow_bytes),
          String(Math.round(peer.flow_keys)),
          String(Math.round(peer.flow_query)),
        ]);
        print(table(['REGION', 'STORE', 'ROLE', 'BYTES/S', 'KEYS/S', 'REQUESTS/S'], rows));
      });
    });
}

interface HotBucketJson {
  readonly start_key: string;
  readonly end_key: string;
  readonly hot_degree: number;
  readonly read_bytes: number;
  readonly read_keys: number;
  readonly write_bytes: number;
  readonly write_keys: number;
}

function showBuckets(command: Command): Promise<void> {
  return withPd(command, async (api, options) => {
    const byRegion = await api.get<Readonly<Record<string, readonly HotBucketJson[]>>>('/hotspot/buckets');
    if (isJson(options)) return print(json(byRegion));
    const rows = Object.entries(byRegion).flatMap(([region, buckets]) =>
      buckets.map((bucket) => [
        region,
        bucket.start_key || '(first)',
        bucket.end_key || '(last)',
        String(bucket.hot_degree),
        kib(bucket.read_bytes),
        String(bucket.read_keys),
        kib(bucket.write_bytes),
        String(bucket.write_keys),
      ]),
    );
    const amounts = ['READ/S', 'KEYS/S', 'WRITTEN/S', 'KEYS/S'];
    print(table(['REGION', 'START KEY (HEX)', 'END KEY (HEX)', 'DEGREE', ...amounts], rows));
  });
}

export function kib(bytes: number): string {
  return `${Math.round(bytes / 1024)} KiB`;
}

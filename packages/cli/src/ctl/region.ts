/** `ctl region`: lists, diagnoses, splits and moves regions. */
import { ALL_KEYS, TesseraError, toHex } from '@tessera/base';
import { encodedBytesEnd } from '@tessera/codec';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { keysOf, parseId, parsePositive, parseWord } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { checkHex, type KeyForm, readKey, withKeyForm } from './key-text.ts';
import { mapped, printJsonArray, printTable, table } from './listing.ts';
import { ApiCommand, segment } from './pd-api.ts';
import { hotCommand, kib } from './region-hot.ts';
import { checkApiVersion, regionKeysOf, withDetectedVersion } from './region-key.ts';
import { type CtlOptions, isJson, type PdClient, withPdClient } from './session.ts';

interface RegionJson {
  readonly id: number;
  readonly start_key: string;
  readonly end_key: string;
  readonly epoch: { readonly conf_ver: number; readonly version: number };
  readonly peers: readonly { readonly id: number; readonly store_id: number; readonly role_name: string }[];
  readonly leader: { readonly store_id?: number };
  readonly pending_peers?: readonly { readonly store_id: number }[];
  readonly down_peers?: readonly { readonly peer: { readonly store_id: number } }[];
  readonly approximate_size: number;
  readonly approximate_keys: number;
  readonly written_bytes: number;
  readonly read_bytes: number;
}

interface ExplainJson {
  readonly verdict: string;
  readonly last_operator?: { readonly desc: string; readonly status: string; readonly outcome?: string };
}

export function regionCommand(): Command {
  return new Command('region')
    .description('list, diagnose, split and move regions')
    .addCommand(listCommand())
    .addCommand(showCommand())
    .addCommand(keyCommand())
    .addCommand(storeCommand())
    .addCommand(topCommand())
    .addCommand(hotCommand())
    .addCommand(checkCommand())
    .addCommand(explainCommand())
    .addCommand(splitCommand())
    .addCommand(scatterCommand())
    .addCommand(transferLeaderCommand())
    .addCommand(transferPeerCommand());
}

const PAGE = 1024;

function listCommand(): Command {
  return new Command('list')
    .description('list regions in key order')
    .option('--limit <count>', 'maximum number of regions to list', '1000')
    .action(async ({ limit }: { limit: string }, command: Command) => {
      const wanted = parsePositive('--limit', limit);
      await withPdClient(command, async (pd, options) => {
        const regions = mapped(scanRegions(pd, wanted), ({ region, leader }) => ({
          id: region.id,
          startKey: toHex(region.startKey),
          endKey: toHex(region.endKey),
          confVer: region.regionEpoch?.confVer ?? 0,
          version: region.regionEpoch?.version ?? 0,
          leaderStore: leader?.storeId ?? 0,
          peers: region.peers.map((peer) => ({ id: peer.id, storeId: peer.storeId })),
        }));
        if (isJson(options)) return await printJsonArray(regions);
        const rows = mapped(regions, (region) => [
          String(region.id),
          region.startKey || '(first)',
          region.endKey || '(last)',
          `${region.confVer}/${region.version}`,
          region.leaderStore === 0 ? '-' : String(region.leaderStore),
          region.peers.map((peer) => `${peer.id}@${peer.storeId}`).join(','),
        ]);
        await printTable(['ID', 'START KEY (HEX)', 'END KEY (HEX)', 'EPOCH', 'LEADER', 'PEERS'], rows);
      });
    });
}

type ScannedRegion = Awaited<ReturnType<PdClient['scanRegions']>>[number];

async function* scanRegions(pd: PdClient, limit: number): AsyncGenerator<ScannedRegion> {
  let left = limit;
  for await (const page of pd.regionPages(ALL_KEYS, Math.min(PAGE, limit))) {
    yield* page.slice(0, left);
    left -= page.length;
    if (left <= 0) return;
  }
}

/** Formats a peer. Roles other than voter are named, `?` marks a pending peer and `!` a down peer. */
function peerText(region: RegionJson, peer: RegionJson['peers'][number]): string {
  const role = peer.role_name === 'Voter' ? '' : `(${peer.role_name})`;
  const pending = region.pending_peers?.some(({ store_id }) => store_id === peer.store_id) === true ? '?' : '';
  const down = region.down_peers?.some((each) => each.peer.store_id === peer.store_id) === true ? '!' : '';
  return `${peer.id}@${peer.store_id}${role}${pending}${down}`;
}

function printRegions(regions: readonly RegionJson[], options: CtlOptions): void {
  if (isJson(options)) {
    print(json(regions));
    return;
  }
  const rows = regions.map((region) => [
    String(region.id),
    region.start_key || '(first)',
    region.end_key || '(last)',
    `${region.epoch.conf_ver}/${region.epoch.version}`,
    String(region.leader.store_id ?? '-'),
    `${region.approximate_size} MiB`,
    String(region.approximate_keys),
    kib(region.read_bytes),
    kib(region.written_bytes),
    region.peers.map((peer) => peerText(region, peer)).join(','),
  ]);
  print(
    table(
      ['ID', 'START KEY (HEX)', 'END KEY (HEX)', 'EPOCH', 'LEADER', 'SIZE', 'KEYS', 'READ', 'WRITTEN', 'PEERS'],
      rows,
    ),
  );
}

function showCommand(): Command {
  return new ApiCommand('show')
    .description('show a region by ID')
    .argument('<region>', 'region ID')
    .apiAction(async (api, region: string) => {
      printRegions([await api.get<RegionJson>(`/region/id/${parseId('region', region)}`)], api.options);
    });
}

function keyCommand(): Command {
  return withKeyForm(new ApiCommand('key').description('show the region that contains a key'), 'the key')
    .argument('<key>', 'key, or - to read it from standard input')
    .option('--txn', 'treat the key as a transactional key instead of a raw key')
    .apiAction(async (api, key: string, form: KeyForm & { txn?: boolean }) => {
      const keys = [await readKey(key, form)];
      const detected = await withDetectedVersion(api, api.options, keys, form);
      const [hex] = await regionKeysOf(api, detected, keys, form.txn === true);
      printRegions([await api.get<RegionJson>(`/region/key/${hex}?format=hex`)], api.options);
    });
}

function storeCommand(): Command {
  return new ApiCommand('store')
    .description('list the regions that have a replica on a store')
    .argument('<store>', 'store ID')
    .option(
      '--type <type>',
      'filter by replica type: all, leader, learner or pending',
      parseWord(['all', 'leader', 'learner', 'pending']),
      'all',
    )
    .apiAction(async (api, store: string, { type }: { type: string }) => {
      const path = `/regions/store/${parseId('store', store)}?type=${segment(type)}`;
      printRegions((await api.get<{ regions: RegionJson[] }>(path)).regions, api.options);
    });
}

const TOPS = ['size', 'keys', 'writeflow', 'readflow', 'version', 'confver', 'cpu'];

function topCommand(): Command {
  return new ApiCommand('top')
    .description('list the top regions by size, key count, traffic, epoch or CPU usage')
    .argument('<what>', `metric to sort by: ${TOPS.join(', ')}`, parseWord(TOPS))
    .option('--limit <count>', 'maximum number of regions to list', '16')
    .apiAction(async (api, what: string, { limit }: { limit: string }) => {
      const path = `/regions/${segment(what)}?limit=${parsePositive('--limit', limit)}`;
      printRegions((await api.get<{ regions: RegionJson[] }>(path)).regions, api.options);
    });
}

const CHECKS = [
  'miss-peer',
  'extra-peer',
  'down-peer',
  'pending-peer',
  'learner-peer',
  'offline-peer',
  'no-leader',
  'empty-region',
  'oversized-region',
  'undersized-region',
];

function checkCommand(): Command {
  return new ApiCommand('check')
    .description('list unhealthy regions, such as those with missing or down replicas')
    .argument('<what>', `condition to check for: ${CHECKS.join(', ')}`, parseWord(CHECKS))
    .apiAction(async (api, what: string) => {
      printRegions((await api.get<{ regions: RegionJson[] }>(`/regions/check/${what}`)).regions, api.options);
    });
}

function explainCommand(): Command {
  return new ApiCommand('explain')
    .description('explain how PD is scheduling a region, how it would schedule it, or why it takes no action')
    .argument('<region>', 'region ID')
    .apiAction(async (api, region: string) => {
      const answer = await api.get<ExplainJson>(`/regions/explain/${parseId('region', region)}`);
      if (isJson(api.options)) return print(json(answer));
      print(answer.verdict);
      const last = answer.last_operator;
      if (last !== undefined)
        print(`last operator: ${last.desc}, ${last.status}${last.outcome ? `: ${last.outcome}` : ''}`);
    });
}

function splitCommand(): Command {
  const command = new ApiCommand('split').description(
    'split regions at the given keys, or split one region in half with --region',
  );
  return withKeyForm(command, 'keys')
    .argument('[keys...]', 'keys to split at')
    .option('--txn', 'treat the keys as transactional keys instead of raw keys')
    .option('--region <id>', 'ID of the region to split in half')
    .option(
      '--policy <policy>',
      'how the store finds the middle key: scan or approximate',
      parseWord(['scan', 'approximate']),
      'approximate',
    )
    .apiAction(async (api, keys: string[], flags: KeyForm & { region?: string; policy: string; txn?: boolean }) => {
      if (keys.length > 0 === (flags.region !== undefined))
        throw new UsageError('specify either split keys or --region');
      if (flags.region !== undefined) {
        if (api.options.keyspace !== undefined || flags.txn === true) {
          throw new UsageError('--keyspace and --txn apply to keys, and cannot be combined with --region');
        }
        const region_id = parseId('region', flags.region);
        return api.report(await api.post('/operators', { name: 'split-region', region_id, policy: flags.policy }));
      }
      const userKeys: Uint8Array[] = [];
      for (const key of keys) userKeys.push(await readKey(key, flags));
      // Keys that are already encoded as region keys are valid boundaries in every API version.
      const areRegionKeys = keysOf(api.options).apiVersion === 1 && flags.txn !== true && userKeys.every(isEncoded);
      const detected = areRegionKeys ? api.options : await withDetectedVersion(api, api.options, userKeys, flags);
      if (!areRegionKeys) await checkApiVersion(api, detected);
      const split_keys = await regionKeysOf(api, detected, userKeys, flags.txn === true);
      const answer = await api.post<{ 'processed-percentage': number; 'regions-id': number[] }>('/regions/split', {
        split_keys,
      });
      const { 'processed-percentage': percentage, 'regions-id': regionIds } = answer;
      print(isJson(api.options) ? json(answer) : `${percentage} % done, regions: ${regionIds.join(', ') || 'none'}`);
      if (percentage < 100) {
        const text = 'some regions were not split in time, because their leaders are busy or unavailable';
        throw new TesseraError('CLI:Incomplete', `${text}; run the command again`);
      }
    });
}

function isEncoded(key: Uint8Array): boolean {
  try {
    return encodedBytesEnd(key) === key.length;
  } catch {
    return false;
  }
}

function scatterCommand(): Command {
  return new ApiCommand('scatter')
    .description('distribute regions evenly across the stores, selected by ID or by key range')
    .argument('[regions...]', 'region IDs')
    .option('--start <key>', 'start of the key range, in hex')
    .option('--end <key>', 'end of the key range, in hex')
    .option('--group <name>', 'scatter group; regions in the same group are distributed evenly', '')
    .apiAction(async (api, regions: string[], flags: { start?: string; end?: string; group: string }) => {
      const range = flags.start !== undefined || flags.end !== undefined;
      if (regions.length > 0 === range) throw new UsageError('specify either region IDs or --start and --end');
      const chosen = range
        ? { start_key: checkHex(flags.start ?? ''), end_key: checkHex(flags.end ?? '') }
        : { regions_id: regions.map((region) => parseId('region', region)) };
      const answer = await api.post<{ 'processed-percentage': number; failures?: Record<string, string> }>(
        '/regions/scatter',
        { ...chosen, group: flags.group },
      );
      if (isJson(api.options)) return print(json(answer));
      print(`${answer['processed-percentage']} % scattered`);
      for (const [id, why] of Object.entries(answer.failures ?? {})) print(`region ${id}: ${why}`);
    });
}

function transferLeaderCommand(): Command {
  return new ApiCommand('transfer-leader')
    .description('transfer the leadership of a region to another store')
    .argument('<region>', 'region ID')
    .argument('<store>', 'store ID')
    .apiAction(async (api, region: string, store: string) => {
      const ids = { region_id: parseId('region', region), to_store_id: parseId('store', store) };
      api.report(await api.post('/operators', { name: 'transfer-leader', ...ids }));
    });
}

function transferPeerCommand(): Command {
  return new ApiCommand('transfer-peer')
    .description('move a replica of a region from one store to another')
    .argument('<region>', 'region ID')
    .argument('<from>', 'ID of the source store')
    .argument('<to>', 'ID of the target store')
    .apiAction(async (api, region: string, from: string, to: string) => {
      const ids = {
        region_id: parseId('region', region),
        from_store_id: parseId('from', from),
        to_store_id: parseId('to', to),
      };
      api.report(await api.post('/operators', { name: 'transfer-peer', ...ids }));
    });
}

/** `ctl store`: lists, configures and decommissions stores. */
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseId, parseLabels, parseNumber, parseWord } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { table } from './listing.ts';
import { ApiCommand, type StoreMeta } from './pd-api.ts';
import { isJson } from './session.ts';
import { compactCommand } from './store-compact.ts';
import { acceptLossCommand, scrubCommand } from './store-scrub.ts';

interface StoreJson {
  readonly store: StoreMeta & {
    readonly node_state_name: string;
    readonly version: string;
    readonly labels?: readonly { readonly key: string; readonly value: string }[];
  };
  readonly status: {
    readonly capacity: string;
    readonly available: string;
    readonly leader_count: number;
    readonly region_count: number;
    readonly region_size: number;
    readonly uptime?: string;
  };
}

interface ProgressJson {
  readonly progress: number;
  readonly current_speed: number;
  readonly left_seconds: number;
}

export function storeCommand(): Command {
  return new Command('store')
    .description('list, configure, compact, scrub and decommission stores')
    .addCommand(listCommand())
    .addCommand(showCommand())
    .addCommand(deleteCommand())
    .addCommand(cancelDeleteCommand())
    .addCommand(progressCommand())
    .addCommand(labelCommand())
    .addCommand(weightCommand())
    .addCommand(limitCommand())
    .addCommand(compactCommand())
    .addCommand(scrubCommand())
    .addCommand(acceptLossCommand())
    .addCommand(removeTombstoneCommand());
}

function shape({ store, status }: StoreJson) {
  return {
    id: store.id,
    address: store.address,
    statusAddress: store.status_address ?? '',
    state: store.state_name,
    nodeState: store.node_state_name,
    version: store.version,
    labels: Object.fromEntries((store.labels ?? []).map(({ key, value }) => [key, value])),
    leaders: status.leader_count,
    regions: status.region_count,
    regionSizeMib: status.region_size,
    capacity: status.capacity,
    available: status.available,
    uptime: status.uptime ?? '',
  };
}

function listCommand(): Command {
  return new ApiCommand('list')
    .description('list all stores with their state, leader and region counts, and free disk space')
    .option('--tombstones', 'include removed (Tombstone) stores')
    .apiAction(async (api, { tombstones }: { tombstones?: boolean }) => {
      const query = tombstones === true ? '?state=0,1,2' : '';
      const stores = (await api.get<{ stores: StoreJson[] }>(`/stores${query}`)).stores.map(shape);
      if (isJson(api.options)) return print(json(stores));
      const rows = stores.map((store) => [
        String(store.id),
        store.address,
        store.statusAddress,
        store.state,
        String(store.leaders),
        String(store.regions),
        store.available === '0B' ? '-' : `${store.available} of ${store.capacity}`,
        store.version,
        Object.entries(store.labels)
          .map((label) => label.join('='))
          .join(','),
      ]);
      print(
        table(
          ['ID', 'ADDRESS', 'STATUS ADDRESS', 'STATE', 'LEADERS', 'REGIONS', 'AVAILABLE', 'VERSION', 'LABELS'],
          rows,
        ),
      );
    });
}

function showCommand(): Command {
  return new ApiCommand('show')
    .description('show the metadata and statistics that PD has for a store')
    .argument('<store>', 'store ID')
    .apiAction(async (api, store: string) => print(json(await api.get(`/store/${parseId('store', store)}`))));
}

function deleteCommand(): Command {
  return new ApiCommand('delete')
    .description('decommission a store: PD moves its regions to other stores and then marks it as Tombstone')
    .argument('<store>', 'store ID')
    .option('--force', 'declare the store physically destroyed; it can never rejoin, even to recover its data')
    .apiAction(async (api, store: string, { force }: { force?: boolean }) => {
      const id = parseId('store', store);
      api.report(await api.delete(`/store/${id}${force === true ? '?force=true' : ''}`));
      api.suggest('watch it with', 'store', 'progress', String(id));
    });
}

function cancelDeleteCommand(): Command {
  return new ApiCommand('cancel-delete')
    .description('cancel the decommissioning of a store and return it to service')
    .argument('<store>', 'store ID')
    .apiAction(async (api, store: string) =>
      api.report(await api.post(`/store/${parseId('store', store)}/state?state=Up`)),
    );
}

function progressCommand(): Command {
  return new ApiCommand('progress')
    .description('show the progress of store decommissioning')
    .argument('[store]', 'store ID (default: all stores that are being removed)')
    .apiAction(async (api, store: string | undefined) => {
      const id = store === undefined ? undefined : parseId('store', store);
      if (id !== undefined) {
        const { state_name: state } = (await api.get<StoreJson>(`/store/${id}`)).store;
        if (state !== 'Offline') {
          print(isJson(api.options) ? json({ state }) : `store ${id} is ${state}`);
          return;
        }
      }
      const query = id === undefined ? 'action=removing' : `id=${id}`;
      const progress = await api.get<ProgressJson>(`/stores/progress?${query}`);
      if (isJson(api.options)) return print(json(progress));
      const left =
        progress.left_seconds > 1e9 ? 'nothing moved yet' : `about ${Math.ceil(progress.left_seconds)} s left`;
      print(`${(progress.progress * 100).toFixed(1)} % moved, ${progress.current_speed.toFixed(2)} MiB/s, ${left}`);
    });
}

function labelCommand(): Command {
  return new ApiCommand('label')
    .description('set the labels of a store, such as zone=z1,host=h1')
    .argument('<store>', 'store ID')
    .argument('[labels]', 'comma-separated labels, as key=value')
    .option('--replace', 'remove all other labels')
    .option('--remove <key>', 'remove the label with this key')
    .apiAction(
      async (api, store: string, labels: string | undefined, flags: { replace?: boolean; remove?: string }) => {
        const path = `/store/${parseId('store', store)}/label`;
        if ((labels === undefined) === (flags.remove === undefined)) {
          throw new UsageError('specify either labels as key=value or --remove <key>');
        }
        if (flags.remove !== undefined) return api.report(await api.delete(path, flags.remove));
        api.report(await api.post(`${path}${flags.replace === true ? '?force=true' : ''}`, parseLabels(labels ?? '')));
      },
    );
}

function weightCommand(): Command {
  return new ApiCommand('weight')
    .description("set the weights that determine a store's share of leaders and data; the default weight is 1")
    .argument('<store>', 'store ID')
    .argument('<leader>', 'leader weight')
    .argument('<region>', 'region weight')
    .apiAction(async (api, store: string, leader: string, region: string) => {
      const weights = { leader: parseNumber('leader', leader), region: parseNumber('region', region) };
      api.report(await api.post(`/store/${parseId('store', store)}/weight`, weights));
    });
}

function limitCommand(): Command {
  return new ApiCommand('limit')
    .description('set the rate limit for adding and removing replicas on a store; without arguments, show the limits')
    .argument('[store]', 'store ID, or "all"')
    .argument('[rate]', 'maximum number of replicas per minute')
    .option(
      '--type <type>',
      'set only one of the limits: add-peer or remove-peer',
      parseWord(['add-peer', 'remove-peer']),
    )
    .apiAction(async (api, store: string | undefined, rate: string | undefined, { type }: { type?: string }) => {
      if (store !== undefined && rate !== undefined) {
        const body = { rate: parseNumber('rate', rate), ...(type === undefined ? {} : { type }) };
        const path = store === 'all' ? '/stores/limit' : `/store/${parseId('store', store)}/limit`;
        return api.report(await api.post(path, body));
      }
      if (store !== undefined)
        throw new UsageError('the rate is missing: specify a store and a rate, or omit both to show the limits');
      const limits = await api.get<Record<string, Record<string, number>>>('/stores/limit');
      if (isJson(api.options)) return print(json(limits));
      const rows = Object.entries(limits).map(([id, each]) => [
        id,
        String(each['add-peer']),
        String(each['remove-peer']),
      ]);
      print(table(['ID', 'ADD-PEER', 'REMOVE-PEER'], rows));
    });
}

function removeTombstoneCommand(): Command {
  return new ApiCommand('remove-tombstone')
    .description('delete the records of all Tombstone stores')
    .apiAction(async (api) => api.report(await api.delete('/stores/remove-tombstone')));
}

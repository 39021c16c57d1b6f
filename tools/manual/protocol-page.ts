/** The page on protocol coverage: what the servers register, beside what the protocol files have. */
import { RecoverData } from '@tessera/proto/recover_data';
import { filesMatching, readText } from '../house.ts';
import { code, table, wrapped } from './markdown.ts';
import type { Told } from './servers.ts';

/** Services of TiKV, PD and etcd that a store or a placement driver is asked for; the others are for programs beside them. */
const SERVICES: readonly (readonly [service: string, what: string])[] = [
  ['tikvpb.Tikv', 'raw pairs, transactions, raft'],
  ['deadlock.Deadlock', 'deadlocks among stores'],
  ['import_sstpb.ImportSST', 'bulk import (TiDB Lightning, BR restore)'],
  ['backup.Backup', 'backup (BR)'],
  ['logbackup.LogBackup', 'log backup (BR)'],
  ['cdcpb.ChangeData', 'change data capture'],
  ['debugpb.Debug', 'what `tikv-ctl` asks a running store'],
  ['diagnosticspb.Diagnostics', 'search in logs, information on the server'],
  ['recover_data.RecoverData', 'restore from snapshots of volumes, while the cluster is marked for it'],
  ['tesserapb.Tessera', 'raw pairs all or nothing; not in TiKV'],
  ['tesserapb.UserList', 'users, for stores; not in TiKV'],
  ['grpc.health.v1.Health', 'health'],
  ['pdpb.PD', 'regions, stores, timestamps, garbage collection'],
  ['tsopb.TSO', 'timestamps as a service of its own'],
  ['keyspacepb.Keyspace', 'keyspaces'],
  ['gcpb.GC', 'safe points of keyspaces'],
  ['meta_storagepb.MetaStorage', 'keys and values of services'],
  ['resource_manager.ResourceManager', 'resource groups'],
  ['etcdserverpb.KV', 'etcd v3'],
  ['etcdserverpb.Watch', 'etcd v3'],
  ['etcdserverpb.Lease', 'etcd v3'],
  ['etcdserverpb.Cluster', 'etcd v3'],
  ['etcdserverpb.Maintenance', 'etcd v3'],
  ['etcdserverpb.Auth', 'etcd v3'],
];

/** Methods by service, as the protocol files have them. */
function allMethods(): Map<string, string[]> {
  const services = new Map<string, string[]>();
  for (const file of filesMatching('proto/*.proto')) {
    const text = readText(file);
    const space = /^package ([\w.]+);/m.exec(text)?.[1];
    for (const [, name = '', body = ''] of text.matchAll(/^service (\w+) \{([\s\S]*?)^\}/gm)) {
      services.set(
        `${space}.${name}`,
        [...body.matchAll(/^\s*rpc (\w+)/gm)].map(([, method = '']) => method),
      );
    }
  }
  return services;
}

/** What the console asks is between it and its server. */
const INTERNAL = /^\/dashboard\/api\//;

function routesTable(http: Told['http']): string {
  const byPath = new Map<string, Set<string>>();
  for (const [method, path] of http) {
    if (!INTERNAL.test(path)) byPath.set(path, (byPath.get(path) ?? new Set<string>()).add(method));
  }
  const rows = [...byPath]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, methods]) => [code(path), [...methods].join(', ')]);
  return table(['path', 'methods'], rows);
}

export function protocolPage({ grpc, http }: Told): string {
  const ofStore = grpc.find((paths) => paths.has('/tikvpb.Tikv/KvGet'));
  // A store serves these only when it is started for a recovery.
  const store = new Set([...(ofStore ?? []), ...Object.values(RecoverData).map(({ path }) => path)]);
  const pd = new Set(grpc.flatMap((paths) => (paths === ofStore ? [] : [...paths])));
  const methods = allMethods();
  const served = (service: string, method: string): boolean =>
    [store, pd].some((paths) => paths.has(`/${service}/${method}`));
  const rows: string[][] = [];
  const details: string[] = [];
  for (const [service, what] of SERVICES) {
    const all = methods.get(service);
    if (all === undefined) throw new Error(`no protocol file has ${service}`);
    const there = all.filter((method) => served(service, method));
    const missing = all.filter((method) => !served(service, method));
    const by = [store, pd].map((paths) => [...paths].some((path) => path.startsWith(`/${service}/`)));
    const who = [by[0] ? 'store' : '', by[1] ? 'PD' : ''].filter((name) => name !== '').join(', ');
    rows.push([code(service), what, who, `${there.length} of ${all.length}`]);
    if (there.length === 0) continue;
    const lists = [`Served: ${there.map(code).join(', ')}.`];
    if (missing.length > 0) lists.push(`Not served: ${missing.map(code).join(', ')}.`);
    details.push(`### ${service}\n\n${lists.map((list) => wrapped(list)).join('\n\n')}\n`);
  }
  return `# Protocol coverage

Which calls of TiKV, PD and etcd are served. A call that is not gets the gRPC status UNIMPLEMENTED; inside of BatchCommands it gets an
error of the command's own kind, so that the other commands of the batch go on.

## Services

${table(['service', 'for', 'served by', 'methods'], rows)}

${details.join('\n')}
## HTTP API of the placement driver

On the same port as gRPC.

${routesTable(http)}
`;
}

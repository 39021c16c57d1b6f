/** Generates the protocol coverage page by comparing the servers' registered methods with the protocol files. */
import { RecoverData } from '@tessera/proto/recover_data';
import { UNSUPPORTED_FIELDS } from '../gen-proto/unsupported.ts';
import { filesMatching, readText } from '../house.ts';
import { code, table, wrapped } from './markdown.ts';
import type { ServerInfo } from './servers.ts';

/**
 * The TiKV, PD and etcd services that clients call on a store or on PD. The other services belong to other components.
 */
const SERVICES: readonly (readonly [service: string, what: string])[] = [
  ['tikvpb.Tikv', 'raw KV API, transactions and Raft'],
  ['deadlock.Deadlock', 'distributed deadlock detection'],
  ['import_sstpb.ImportSST', 'bulk import (TiDB Lightning, BR restore)'],
  ['backup.Backup', 'backup (BR)'],
  ['logbackup.LogBackup', 'log backup (BR)'],
  ['cdcpb.ChangeData', 'change data capture'],
  ['debugpb.Debug', 'debug API for `tikv-ctl`'],
  ['diagnosticspb.Diagnostics', 'log search and server information'],
  ['resource_usage_agent.ResourceMeteringPubSub', 'resource usage by request tag (Top SQL)'],
  ['recover_data.RecoverData', 'restore from volume snapshots, while the cluster is in recovery mode'],
  ['tesserapb.Tessera', 'atomic raw writes (Tessera extension)'],
  ['tesserapb.Repair', 'repair of corrupt key ranges and comparison of replicas between stores (Tessera extension)'],
  ['tesserapb.UserList', 'distribution of the user list to stores (Tessera extension)'],
  ['grpc.health.v1.Health', 'health checks'],
  ['pdpb.PD', 'regions, stores, timestamps, garbage collection'],
  ['tsopb.TSO', 'standalone timestamp oracle (TSO) service'],
  ['keyspacepb.Keyspace', 'keyspaces'],
  ['gcpb.GC', 'GC safe points of keyspaces'],
  ['meta_storagepb.MetaStorage', 'metadata storage for services'],
  ['resource_manager.ResourceManager', 'resource groups'],
  ['etcdserverpb.KV', 'etcd v3'],
  ['etcdserverpb.Watch', 'etcd v3'],
  ['etcdserverpb.Lease', 'etcd v3'],
  ['etcdserverpb.Cluster', 'etcd v3'],
  ['etcdserverpb.Maintenance', 'etcd v3'],
  ['etcdserverpb.Auth', 'etcd v3'],
];

/** Returns the methods of each service in the protocol files. */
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

/** The console's API is internal and not documented. */
const INTERNAL = /^\/dashboard\/api\//;

function routesTable(http: ServerInfo['http']): string {
  const byPath = new Map<string, Set<string>>();
  for (const [method, path] of http) {
    if (!INTERNAL.test(path)) byPath.set(path, (byPath.get(path) ?? new Set<string>()).add(method));
  }
  const rows = [...byPath]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, methods]) => [code(path), [...methods].join(', ')]);
  return table(['Path', 'Methods'], rows);
}

export function protocolPage({ grpc, http }: ServerInfo): string {
  const ofStore = grpc.find((paths) => paths.has('/tikvpb.Tikv/KvGet'));
  // A store serves these methods only when it is started in recovery mode.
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

This page lists the gRPC methods of TiKV, PD and etcd that Tessera implements. Any other method returns the status UNIMPLEMENTED.
Within BatchCommands, it returns an error in the command's own response type, so the rest of the batch is not affected.

## Services

${table(['Service', 'Purpose', 'Served by', 'Methods'], rows)}

${details.join('\n')}
## Unsupported fields

These request fields would change the result, so a request that sets one fails with an error that names it. A call gets the status
INVALID_ARGUMENT, a command in BatchCommands gets an error in its own response, and a plan gets \`other_error\`.

${table(
  ['Feature', 'Fields'],
  Object.entries(UNSUPPORTED_FIELDS).map(([feature, names]) => [feature, names.map(code).join(', ')]),
)}

Hints are ignored, such as \`is_async\` of ResolveLock, \`allow_batch_task_data_merge\`, \`execute_batch_tasks_serially\` and \`ndv_rate\`.
So is a field that is newer than Tessera's copy of the protocol.

## HTTP API of the placement driver

PD serves its HTTP API on the same port as gRPC.

${routesTable(http)}
`;
}

/** Starts a PD and a store on free local ports, records their methods, routes and metrics, and stops them. */

import { threadCpuSeconds } from '@tessera/env/node';
import { MethodTable } from '@tessera/grpc';
import { Router } from '@tessera/pd';
import { InProcessCluster } from '../../tests/support/in-process-cluster.ts';

export interface ServerInfo {
  /**
   * The gRPC method paths, one set per `MethodTable`. PD has a separate one for the methods that only its leader
   * serves.
   */
  readonly grpc: readonly ReadonlySet<string>[];
  /** PD's HTTP routes. */
  readonly http: readonly (readonly [method: string, path: string])[];
  /** The responses to `GET /metrics`. */
  readonly metrics: { readonly store: string; readonly pd: string };
}

/** Records all registered methods and routes until `restore` is called. */
function watch(): Pick<ServerInfo, 'grpc' | 'http'> & { restore(): void } {
  const tables = new Map<MethodTable, Set<string>>();
  const grpc: Set<string>[] = [];
  const http: [string, string][] = [];
  const { unary, stream } = MethodTable.prototype;
  const { on } = Router.prototype;
  const note = (table: MethodTable, path: string): void => {
    const paths = tables.get(table) ?? new Set();
    if (paths.size === 0) grpc.push(paths);
    tables.set(table, paths.add(path));
  };
  MethodTable.prototype.unary = function (method, handler): void {
    note(this, method.path);
    unary.call(this, method, handler);
  };
  MethodTable.prototype.stream = function (method, handler): void {
    note(this, method.path);
    stream.call(this, method, handler);
  };
  Router.prototype.on = function (method, path, handler): void {
    http.push([method, path]);
    on.call(this, method, path, handler);
  };
  const restore = (): void => {
    Object.assign(MethodTable.prototype, { unary, stream });
    Object.assign(Router.prototype, { on });
  };
  return { grpc, http, restore };
}

async function textAt(url: string): Promise<string> {
  return await (await fetch(url)).text();
}

export async function inspectServers(): Promise<ServerInfo> {
  const { restore, ...registered } = watch();
  await using parts = new AsyncDisposableStack();
  parts.defer(restore);
  const cluster = parts.use(await InProcessCluster.start({ stores: 0 }));
  const store = await cluster.addStore({}, { cpuSeconds: threadCpuSeconds, processMetrics: true });
  // The first request for an unknown page makes PD's services register theirs.
  await textAt(`${cluster.pdUrl}/dashboard/api/unknown`);
  const metrics = {
    store: await textAt(`http://${store.statusAddress}/metrics`),
    pd: await textAt(`${cluster.pdUrl}/metrics`),
  };
  return { ...registered, metrics };
}

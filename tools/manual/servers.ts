/** Starts a PD and a store on free local ports, records their methods, routes and metrics, and stops them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { createNodeEnv, threadCpuSeconds } from '@tessera/env/node';
import { MethodTable } from '@tessera/grpc';
import { parsePdConfig, Router } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { createStore, parseStoreConfig } from '@tessera/store';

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
  const directory = mkdtempSync(join(tmpdir(), 'tessera-manual-'));
  const { restore, ...registered } = watch();
  const env = createNodeEnv({ log: silentLogger });
  await using parts = new AsyncDisposableStack();
  parts.defer(() => rmSync(directory, { recursive: true }));
  parts.defer(restore);
  const pd = await createPd(
    env,
    parsePdConfig('', { 'data-dir': join(directory, 'pd'), 'client-urls': 'http://127.0.0.1:0' }),
  );
  parts.defer(() => pd.close());
  const config = parseStoreConfig('', {
    'server.addr': '127.0.0.1:0',
    'server.status-addr': '127.0.0.1:0',
    'storage.data-dir': join(directory, 'store'),
    'pd.endpoints': [pd.clientUrl],
  });
  const store = await createStore(env, config, { cpuSeconds: threadCpuSeconds });
  parts.defer(() => store.close());
  // The first request for an unknown page makes PD's services register theirs.
  await textAt(`${pd.clientUrl}/dashboard/api/unknown`);
  const metrics = {
    store: await textAt(`http://${store.statusAddress}/metrics`),
    pd: await textAt(`${pd.clientUrl}/metrics`),
  };
  return { ...registered, metrics };
}

/** What a placement driver and a store say of themselves: both are started on free ports of this machine, asked and stopped. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { createNodeEnv, threadCpuSeconds } from '@tessera/env/node';
import { MethodTable } from '@tessera/grpc';
import { createPd, parsePdConfig, Router } from '@tessera/pd';
import { createStore, parseStoreConfig } from '@tessera/store';

export interface Told {
  /** Paths of gRPC methods, one set for each table of handlers: a store has one, the placement driver another for what its leader serves. */
  readonly grpc: readonly ReadonlySet<string>[];
  /** Routes of the placement driver. */
  readonly http: readonly (readonly [method: string, path: string])[];
  /** What `GET /metrics` answers. */
  readonly metrics: { readonly store: string; readonly pd: string };
}

/** Notes what is registered until `restore` is called. */
function watch(): Pick<Told, 'grpc' | 'http'> & { restore(): void } {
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

export async function askServers(): Promise<Told> {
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
  const metrics = {
    store: await textAt(`http://${store.statusAddress}/metrics`),
    pd: await textAt(`${pd.clientUrl}/metrics`),
  };
  return { ...registered, metrics };
}

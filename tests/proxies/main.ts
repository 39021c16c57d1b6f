/**
 * `npm run suite -- proxies [PROXY...]` runs a client and two stores that reach each other only through a real reverse proxy.
 * Each proxy has the settings that the manual recommends, and otherwise its defaults, including its limit of streams.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { connect } from '@tessera/client';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { Tikv } from '@tessera/proto/tikvpb';
import { Cluster, unusedPort } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';

const CALLS = 1000;

/** Returns the command of a proxy from port `from` to port `to`. `save` writes its configuration and returns the path. */
type Proxy = (from: number, to: number, save: (text: string) => string, directory: string) => string[];

const PROXIES: Readonly<Record<string, Proxy>> = {
  nginx: (from, to, save, directory) => {
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path ${directory};`,
    );
    const config = `daemon off; master_process off; pid ${directory}/${from}.pid; events { worker_connections 1024; }
      http { access_log off; ${temporary.join(' ')}
        server { listen 127.0.0.1:${from} http2; client_max_body_size 0; client_body_timeout 1d;
          location / { grpc_pass grpc://127.0.0.1:${to}; grpc_read_timeout 1d; grpc_send_timeout 1d; } } }`;
    return ['nginx', '-e', 'stderr', '-c', save(config)];
  },
  haproxy: (from, to, save) => {
    const defaults = 'defaults\n mode http\n timeout connect 5s\n timeout client 1d\n timeout server 1d\n';
    const route = `listen store\n bind 127.0.0.1:${from} proto h2\n server store 127.0.0.1:${to} proto h2\n`;
    return ['haproxy', '-db', '-f', save(`global\n maxconn 400\n${defaults}${route}`)];
  },
  nghttpx: (from, to, save) => {
    const config = `frontend=127.0.0.1,${from};no-tls\nbackend=127.0.0.1,${to};;proto=h2\nsingle-process=yes\n`;
    return ['nghttpx', `--conf=${save(config)}`];
  },
};

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PROXIES)) {
  test(`${name}: ${CALLS} concurrent calls, watches, large values and replication`, async () => {
    const proxy = PROXIES[name] ?? assert.fail(`unknown proxy "${name}": use ${Object.keys(PROXIES).join(', ')}`);
    using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-proxies-'));
    await using proxies = new AsyncDisposableStack();
    const ports = [await unusedPort(), await unusedPort()];
    await using cluster = await Cluster.start({
      directory: directory.path,
      stores: 2,
      pdConfig: '[replication]\nmax-replicas = 2\n',
      argsOf: (member) =>
        member.startsWith('store') ? ['--advertise-addr', `127.0.0.1:${ports[Number(member.at(-1)) - 1]}`] : [],
    });
    for (const [i, from] of ports.entries()) {
      const file = join(directory.path, `${from}.conf`);
      const save = (text: string): string => {
        writeFileSync(file, text);
        return file;
      };
      const started = proxies.use(new Process(proxy(from, cluster.stores[i]?.port ?? 0, save, directory.path)));
      const probe = async (): Promise<void> => {
        const socket = connectTcp(from, '127.0.0.1');
        await once(socket, 'connect');
        socket.destroy();
      };
      await eventually(probe, { what: `${name} has started`, needs: [started] });
    }
    await cluster.replicated(2, 120_000);

    // These calls have a stream each and no retries, so they exceed the proxy's limit of streams and show any failure.
    const channel = new GrpcClient({ ...createNodeEnv({ log: silentLogger }), host: '127.0.0.1', port: ports[0] ?? 0 });
    proxies.defer(() => channel.close());
    const indexes = Array.from({ length: CALLS }, (_, i) => i);
    for (let round = 0; round < 3; round++)
      await Promise.all(indexes.map((i) => channel.unary(Tikv.RawGet, { key: utf8(`${i}`) }, { timeoutMs: 60_000 })));

    await using client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
    const watch = client.watch({ prefix: 'key-' });
    await watch.startTs;
    await Promise.all(indexes.map((i) => client.transaction((txn) => txn.put(`key-${i}`, `${i}`))));
    const large = new Uint8Array(4 << 20).fill(7);
    await client.transaction((txn) => txn.put('large', large));
    const snapshot = await client.snapshot();
    assert.deepEqual(await snapshot.get('large'), large);
    const values = await Promise.all(indexes.map((i) => snapshot.get(`key-${i}`)));
    assert.deepEqual(
      values,
      indexes.map((i) => utf8(`${i}`)),
    );
    let changes = 0;
    for await (const { kind } of watch) if (kind === 'put' && ++changes === CALLS) break;
    assert.equal(changes, CALLS);
  });
}

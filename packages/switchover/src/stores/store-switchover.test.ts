/** `tessera migrate` on an in-memory cluster. The stores on ports below 21000 pose as TiKV, but all run Tessera. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { CF, type KvEngine, LsmEngine, WriteBatch } from '@tessera/engine';
import { type Network, sleep } from '@tessera/env';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type { StoreConfig } from '@tessera/store';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { StoreSwitchover, type SwitchoverEvent, type SwitchoverOptions } from './store-switchover.ts';

const PD = '127.0.0.1:2379';
const [OLD, NEW] = [20_000, 21_000];
const TIKV_TIMING = {
  'raftstore.raft-store-max-leader-lease': '9s',
  'raftstore.raft-base-tick-interval': '1s',
  'raftstore.raft-election-timeout-ticks': 10,
};

class TestCluster {
  readonly env = createMemoryEnv({ log: silentLogger });
  readonly events: SwitchoverEvent[] = [];
  /** By port. */
  readonly engines = new Map<number, KvEngine>();
  /** What the posing stores report in place of their real configuration. */
  tikvSettings: Record<string, unknown> = TIKV_TIMING;
  /** What the new stores report in addition to their real configuration. */
  tesseraSettings: Record<string, unknown> = {};
  readonly #servers = new InProcessCluster({ env: this.env });
  readonly #parts = new AsyncDisposableStack();
  readonly #config: Partial<StoreConfig>;
  #client: Client | undefined;

  private constructor(config: Partial<StoreConfig>) {
    this.#config = config;
  }

  /** Starts `stores` old stores, with two replicas of each region. */
  static run(stores: number, config: Partial<StoreConfig>, work: (cluster: TestCluster) => Promise<void>) {
    const cluster = new TestCluster(config);
    const running = cluster.#start(stores).then(() => work(cluster));
    return withTime(
      cluster.env.clock,
      running.finally(() => cluster.#parts.disposeAsync()),
    );
  }

  get client(): Client {
    return must(this.#client, 'the cluster has started');
  }

  async #start(stores: number): Promise<void> {
    await this.#parts.use(this.#servers).addPd({ 'replication.max-replicas': 2, 'schedule.merge-schedule-limit': 5 });
    for (let i = 0; i < stores; i++) await this.addStore(OLD + i);
    const { network } = this.env;
    const posing: Network = {
      listen: (options) => network.listen(options),
      connect: (options) => network.connect(options),
      request: async (url, init) => {
        const response = await network.request(url, init);
        if (url.includes(PD)) return response;
        const posed = url.includes(':20') ? this.tikvSettings : this.tesseraSettings;
        const settings = { ...JSON.parse(fromUtf8(response.body)), ...posed };
        return { ...response, body: utf8(JSON.stringify(settings)) };
      },
    };
    const apiVersion = this.#config['storage.api-version'] === 2 ? 2 : 1;
    const client = await connect({ pdEndpoints: [PD], apiVersion, env: { ...this.env, network: posing } });
    this.#client = client;
    this.#parts.defer(() => client.close());
    const isReplicated = async (): Promise<boolean> => {
      const regions = await client.pd.scanRegions(utf8(''), utf8(''), 0);
      return regions.length > 0 && regions.every(({ region }) => region.peers.filter((p) => p.role === 0).length === 2);
    };
    while (!(await isReplicated())) await sleep(this.env.clock, 500);
  }

  async addStore(port: number, changes: Partial<StoreConfig> = {}): Promise<void> {
    const { clock, disk, tasks } = this.env;
    const engine = await LsmEngine.open({ directory: `/engine${port}`, clock, disk, tasks });
    this.engines.set(port, engine);
    const config = {
      'server.addr': `127.0.0.1:${port}`,
      'server.status-addr': `127.0.0.1:${port + 500}`,

      'raftstore.pd-store-heartbeat-tick-interval': 1000,
      'raftstore.pd-heartbeat-tick-interval': 1000,
      ...this.#config,
      ...changes,
    };
    await this.#servers.addStore(config, { engine });
  }

  /** Each call stands for a new command, possibly on another machine. */
  command(options: Partial<SwitchoverOptions> = {}): StoreSwitchover {
    const switchover = new StoreSwitchover(this.client, {
      identify: ({ address }) => (address.includes(':20') ? 'tikv' : 'tessera'),
      onEvent: (event) => void this.events.push(event),
      ...options,
    });
    return this.#parts.use(switchover);
  }

  /** Runs a migration, and interrupts it at its first event that matches. */
  async runUntil(pattern: RegExp): Promise<void> {
    const interrupt = new AbortController();
    const onEvent = (event: SwitchoverEvent): void => {
      if (pattern.test(event.kind === 'progress' ? event.task : event.message)) interrupt.abort(new Error('Ctrl-C'));
    };
    await assert.rejects(this.command({ signal: interrupt.signal, onEvent }).run(), /Ctrl-C/);
  }

  async limits(): Promise<unknown[]> {
    const { body } = await this.env.network.request(`http://${PD}/pd/api/v1/config/schedule`);
    const schedule = JSON.parse(fromUtf8(body));
    return [schedule['merge-schedule-limit'], schedule['region-schedule-limit']];
  }

  /** Returns `PORT STATE REGION_WEIGHT` for each store that is not a tombstone. */
  async stores(): Promise<string[]> {
    const { stores } = await this.command().status();
    return stores.map(({ address, state, weights }) => `${address.slice(-5)} ${state} ${weights.region}`);
  }

  /** Writes to the engines of the new stores directly, as a fault in applying raft entries would. */
  corrupt(change: (batch: WriteBatch) => void): void {
    for (const [port, engine] of this.engines) {
      const batch = new WriteBatch();
      change(batch);
      if (port >= NEW) engine.write(batch);
    }
  }
}

const dataKey = (key: Uint8Array): Uint8Array => concatBytes(utf8('z'), key);

test('migrate: resumes after an interruption, compares under load, drains every old store and restores PD', () =>
  TestCluster.run(3, {}, async (cluster) => {
    const { client } = cluster;
    await client.transaction(async (txn) => {
      await txn.put('long', 'x'.repeat(1000));
      await txn.put('short', '1');
    });
    await client.raw.put('raw', '1');
    const limits = await cluster.limits();
    await assert.rejects(cluster.command().run(), /\[store-count\] max-replicas is 2, but the cluster has 0 Tessera/);
    assert.deepEqual(await cluster.limits(), limits);
    await cluster.command().prepare();
    assert.deepEqual(await cluster.limits(), [0, 0]);
    for (const port of [NEW, NEW + 1]) await cluster.addStore(port);
    await cluster.runUntil(/is a tombstone/);
    await assert.rejects(cluster.command().run('tikv'), /a migration to Tessera is in progress/);

    let writes = 0;
    let isMigrating = true;
    const load = async (): Promise<void> => {
      for (; isMigrating; await sleep(cluster.env.clock, 200)) await client.raw.put('counter', String(++writes));
    };
    await Promise.all([
      load(),
      cluster
        .command()
        .run()
        .finally(() => (isMigrating = false)),
    ]);
    assert.deepEqual(await cluster.stores(), ['21000 Up 1', '21001 Up 1']);
    assert.deepEqual(await cluster.limits(), limits);
    assert.equal((await cluster.command().status()).record, undefined);
    const compared = JSON.stringify(cluster.events).matchAll(/with (\d+) keys? (?:is|are) equal/g);
    assert.equal(
      [...compared].reduce((sum, [, keys]) => sum + Number(keys), 0),
      4,
      'each key is compared once',
    );
    assert.equal(fromUtf8(must(await client.raw.get('counter'), 'the counter')), String(writes));
  }));

test('migrate: keeps the last old replica if a raw key or a transactional key differs', () =>
  TestCluster.run(2, {}, async (cluster) => {
    const { client } = cluster;
    await client.raw.batchPut(Array.from({ length: 600 }, (_, i) => [`raw${1000 + i}`, '1'] as const));
    await cluster.command().prepare();
    for (const port of [NEW, NEW + 1]) await cluster.addStore(port);
    await cluster.runUntil(/is a tombstone/);
    assert.equal((await cluster.command().verify()).keys, 600);

    cluster.corrupt((batch) => batch.delete(CF.default, dataKey(utf8('raw1555'))));
    await assert.rejects(cluster.command().run(), /raw key 72617731353535 \(hex\): store \d+ has 1 key,.*has 0 keys/);
    await client.raw.put('raw1555', '2');
    cluster.corrupt((batch) => batch.put(CF.default, dataKey(utf8('surplus')), utf8('1')));
    await assert.rejects(cluster.command().verify(), /raw key 737572706C7573/);
    await client.raw.delete('surplus');

    await client.transaction(async (txn) => txn.put('row', '1'));
    await client.drain();
    // An old version that only some stores have collected is no difference.
    const garbage = dataKey(concatBytes(encodeBytes(utf8('row')), new Uint8Array(8).fill(0xfe)));
    cluster.corrupt((batch) => batch.put(CF.default, garbage, utf8('old')));
    assert.equal((await cluster.command().verify()).keys, 601);
    cluster.corrupt((batch) => batch.deleteRange(CF.write, dataKey(utf8('r')), dataKey(utf8('s'))));
    await assert.rejects(cluster.command().run(), /transactional data at timestamp \d+: store \d+ has 1 key,/);
    assert.deepEqual(await cluster.stores(), ['20001 Up 0', '21000 Up 1', '21001 Up 1']);

    await cluster.command().abort();
    assert.deepEqual(await cluster.stores(), ['20001 Up 1', '21000 Up 1', '21001 Up 1']);
    assert.equal((await cluster.limits())[0], 5);
  }));

test('migrate: a stop from another machine ends the running command, and reverse drains the new stores', () =>
  TestCluster.run(2, { 'storage.api-version': 2, 'storage.enable-ttl': true }, async (cluster) => {
    await cluster.client.raw.put('raw', '1');
    await cluster.client.transaction(async (txn) => txn.put('row', '1'));
    await cluster.command().prepare();
    for (const port of [NEW, NEW + 1]) await cluster.addStore(port);
    await cluster.runUntil(/is a tombstone/);
    await assert.rejects(cluster.command().reverse(), /\[store-count\] .* has 1 TiKV store: start 1 more/);
    assert.equal((await cluster.command().verify()).keys, 2);

    // PD cannot move a replica while this limit is 0.
    const limit = (value: number): Promise<unknown> =>
      cluster.env.network.request(`http://${PD}/pd/api/v1/config`, {
        method: 'POST',
        body: JSON.stringify({ 'replica-schedule-limit': value }),
      });
    const draining = Promise.withResolvers<void>();
    const onEvent = (event: SwitchoverEvent): void => {
      if (event.kind === 'step' && event.message.startsWith('paused')) void limit(0);
      if (event.kind === 'progress' && event.task.startsWith('draining')) draining.resolve();
    };
    const superseded = assert.rejects(cluster.command({ onEvent }).run(), { code: 'Migration:Superseded' });
    await draining.promise;
    assert.equal((await cluster.stores())[0], '20001 Offline 0');
    await cluster.command().stop();
    await superseded;
    assert.equal((await cluster.stores())[0], '20001 Up 0');

    await limit(64);
    await cluster.addStore(OLD + 2);
    await cluster.command().reverse();
    assert.deepEqual(await cluster.stores(), ['20001 Up 1', '20002 Up 1']);
    assert.equal((await cluster.limits())[0], 5);
  }));

test('migrate check: reports settings that would corrupt, expose or stall data, and overrides only some', () =>
  TestCluster.run(2, {}, async (cluster) => {
    await cluster.command().prepare();
    await cluster.addStore(NEW);
    await cluster.addStore(NEW + 1, { 'server.status-addr': '' });
    const errors = async (options: Partial<SwitchoverOptions> = {}): Promise<string[]> => {
      const findings = await cluster.command(options).check();
      return [...new Set(findings.filter(({ severity }) => severity === 'error').map(({ check }) => check))].sort();
    };
    const ofTidb = async (key: string, to: 'tessera' | 'tikv'): Promise<string[]> => {
      await cluster.client.pd.call(MetaStorage.Put, { key: utf8(key), value: utf8('') });
      return (await cluster.command().check(to))
        .filter(({ check }) => check === 'tidb')
        .map(({ severity }) => severity);
    };
    assert.deepEqual(await ofTidb('/topology/tidb/host:4000/info', 'tikv'), []);
    assert.deepEqual(await ofTidb('/tidb/cdc/default/__cdc_meta__/meta/meta-version', 'tikv'), []);
    assert.deepEqual(await ofTidb('/tidb/cdc/default/default/changefeed/info/copy', 'tikv'), ['warning']);
    assert.deepEqual(await ofTidb('/tidb/cdc/default/default/changefeed/info/copy', 'tessera'), []);
    assert.deepEqual(await errors(), ['store-config']);
    cluster.tesseraSettings = { 'security.cert-allowed-cn': ['prod-db'], 'security.cert-allowed-match': 'substring' };
    assert.deepEqual(await errors(), ['authentication', 'store-config']);
    cluster.tesseraSettings['security.cert-allowed-match'] = 'exact';
    assert.deepEqual(await errors(), ['store-config']);
    cluster.tikvSettings = {
      ...TIKV_TIMING,
      'raftstore.raft-store-max-leader-lease': '20s',
      'storage.enable-ttl': true,
      'storage.engine': 'partitioned-raft-kv',
      'security.encryption.data-encryption-method': 'aes256-ctr',
    };
    const rule = { group_id: 'pd', id: 'more', role: 'learner', count: 3, start_key: '', end_key: '' };
    await cluster.env.network.request(`http://${PD}/pd/api/v1/config/rule`, {
      method: 'POST',
      body: JSON.stringify(rule),
    });
    const mandatory = ['api-version', 'feature', 'raft-timing'];
    assert.deepEqual(await errors(), [...mandatory, 'encryption', 'placement', 'store-config'].sort());
    assert.deepEqual(await errors({ ignore: ['encryption', 'placement', 'store-config'] }), mandatory);
  }));

for (const version of ['7.5.1', '9.0.0-beta.2']) {
  test(`migrate: a new store joins a TiKV cluster of version ${version} and leaves that version unchanged`, async () => {
    const env = createMemoryEnv({ log: silentLogger });
    const join = async (): Promise<void> => {
      await using cluster = await InProcessCluster.start({ env, stores: 0 });
      await using client = await connect({ pdEndpoints: [PD], env });
      const id = await client.pd.allocId(3);
      const region = { id: id + 1, regionEpoch: { version: 1, confVer: 1 }, peers: [{ id: id + 2, storeId: id }] };
      await client.pd.bootstrap({ id, address: '127.0.0.1:1', version, gitHash: '8e964719' }, region);
      await cluster.addStore();
      assert.deepEqual(
        (await client.pd.getAllStores()).map((one) => one.version),
        [version, version],
      );
    };
    await withTime(env.clock, join());
  });
}

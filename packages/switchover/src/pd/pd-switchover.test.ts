/** Moves from a model of TiKV's PD to three members in memory, and back. The stored values are those of PD 8.5.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import type { Env } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { checkPdConfig, type PdConfig } from '@tessera/pd';
import { CLUSTER_ID_KEY, type Connect, copyEtcd, liveKeys, readU64, u64Bytes } from '@tessera/pd/takeover';
import { addressOf, createPd, Machine, TikvPdModel, Trio, unixDate } from '@tessera/pd/testing';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import * as resource from '@tessera/proto/resource_manager';
import type { PreflightFinding } from '../findings.ts';
import { PdSwitchover } from './pd-switchover.ts';
import { revertPd } from './revert.ts';

const CLUSTER_ID = 7_724_991_371_170_715_688n;
const ROOT = `/pd/${CLUSTER_ID}`;
const MEMBERS = [0, 1, 2];
const PORTS = MEMBERS.map((i) => 2379 + 10 * i);
const URLS = PORTS.map((port) => `http://127.0.0.1:${port}`);
const SESSION = 0x553d_a2f1_0b7c_9e0dn;
const STEP_MS = 20;
const ALL_KEYS = [{ 'start-key': '', 'end-key': '' }];
const CONFIG = {
  name: '',
  'tso-save-interval': '0s',
  schedule: {
    'max-store-down-time': '47m0s',
    'enable-debug-metrics': 'true',
    'enable-one-way-merge': 'false',
    'store-limit': { 1: { 'add-peer': 40, 'remove-peer': 15 } },
    'schedulers-v2': ['balance-leader', 'hot-region', 'evict-leader', 'scatter-range', 'grant-leader'].map((type) => ({
      type,
      disable: type === 'hot-region',
    })),
  },
  replication: { 'max-replicas': 5, 'location-labels': 'zone,rack' },
  'label-property': { 'reject-leader': [{ key: 'zone', value: 'far' }] },
  keyspace: { 'pre-alloc': null },
};
const STORE = { id: 1, address: 'a:1', version: '8.5.0', gitHash: 'tessera-0.6.0' };
const barrier = (id: string, ts: number, more = ''): string =>
  `{${more}"service_id":"${id}","expired_at":9223372036854775807,"safe_point":${ts}}`;
const OWN_KEYS: Readonly<Record<string, unknown>> = {
  alloc_id: u64Bytes(5000n),
  raft: metapb.Cluster.encode({ id: CLUSTER_ID, maxPeerCount: 5 }),
  'raft/s/00000000000000000001': metapb.Store.encode(STORE),
  'member/100/git_hash': '21bd0a379e',
  'unheard-of/key': '1',
  config: CONFIG,
  service_middleware: { 'rate-limit': { 'limiter-config': { GetRegions: { QPS: 50, ConcurrencyLimit: 0 } } } },
  'scheduler_config/balance-leader-scheduler': { disabled: false, ranges: ALL_KEYS, batch: 7 },
  'scheduler_config/evict-leader-scheduler': { 'store-id-ranges': { 1: ALL_KEYS }, batch: 3 },
  'scheduler_config/grant-leader-scheduler': { 'store-id-ranges': { 1: [{ 'start-key': 'a', 'end-key': 'b' }] } },
  'scheduler_config/scatter-range-scheduler-orders': { 'range-name': 'orders', 'start-key': 'a', 'end-key': 'b' },
  'rules/7064-64656661756c74': { group_id: 'pd', id: 'default', start_key: '', end_key: '', role: 'voter', count: 5 },
  'region_label/t': {
    id: 't',
    labels: [{ key: 'k', value: 'v' }],
    rule_type: 'key-range',
    data: [{ start_key: '61', end_key: '62' }],
  },
  'keyspaces/alloc_id': u64Bytes(100n),
  'keyspaces/id/tenant': '1',
  'keyspaces/meta/00000001': keyspacepb.KeyspaceMeta.encode({ keyspace: { kind: 'id', value: 1 }, name: 'tenant' }),
  'keyspaces/gc_safe_point/00000001': '{"keyspace_id":1,"safe_point":30}',
  'keyspaces/service_safe_point/00000001/br': barrier('br', 40, '"keyspace_id":1,'),
  'gc/safe_point': '64',
  'gc/safe_point/service/gc_worker': barrier('gc_worker', 110),
  'gc/safe_point/service/ticdc': barrier('ticdc', 150),
};

/** Checks at every step of the clock that timestamps grow across both PDs, and keeps a client writing to the old one. */
class Scene {
  readonly trio = new Trio();
  readonly old: TikvPdModel;
  readonly findings: string[] = [];
  readonly steps: string[] = [];
  stopFindings: PreflightFinding[] = [];
  readonly failures = new Map<number, unknown>();
  /** Called at every point at which a process can be killed. */
  onEvent: () => void = () => undefined;
  /** The old members that the stop command reaches. */
  stops = MEMBERS;
  written = 0;
  command = new Machine();
  longestPauseMs = 0;
  readonly env: Env;
  #last = { ts: 0n, atMs: 0 };
  #hasNewIssued = false;
  readonly #stop = new AbortController();

  private constructor() {
    this.env = createMemoryEnv({ clock: this.trio.clock, network: this.trio.network, log: silentLogger });
    this.old = new TikvPdModel(this.env, CLUSTER_ID, PORTS);
    this.old.onRequest = () => this.onEvent();
  }

  static async start(changes: (member: number) => Partial<PdConfig> = () => ({})): Promise<Scene> {
    const scene = new Scene();
    const { old } = scene;
    for (const [key, value] of Object.entries(OWN_KEYS))
      old.put(
        `${ROOT}/${key}`,
        value instanceof Uint8Array || typeof value === 'string' ? value : JSON.stringify(value),
      );
    old.apply({ kind: 'lease-grant', id: SESSION, ttlSeconds: 90 });
    old.put('/tidb/ddl/fg/owner/1', 'tidb-1', SESSION);
    old.put('/config/ttl/schedule.merge-schedule-limit', '0', SESSION);
    const settings = { rU: { settings: { fillRate: 700 } } };
    old.put(
      'resource_group/settings/reports',
      resource.ResourceGroup.encode({ name: 'reports', mode: 1, rUSettings: settings }),
    );
    const region = (id: number, start: string, end: string): metapb.RegionInit => ({
      ...{ id, startKey: utf8(start), endKey: utf8(end) },
      ...{ regionEpoch: { version: 2, confVer: 1 }, peers: [{ id: id + 1, storeId: 1 }] },
    });
    old.regions.push(region(2, '', 'm'), region(4, 'm', ''));
    for (const member of MEMBERS) await old.start(member);
    for (const member of MEMBERS) scene.startSuccessor(member, changes(member));
    scene.#last.atMs = scene.trio.clock.monotonicMs();
    await scene.pass(100);
    return scene;
  }

  startSuccessor(member: number, changes: Partial<PdConfig> = {}): void {
    const { trio } = this;
    const config = trio.config(member, { 'take-over': URLS.join(), ...changes });
    createPd(trio.env(member), config, { signal: this.#stop.signal }).then(
      (pd) => trio.running.set(member, pd),
      (error: unknown) => this.failures.set(member, error),
    );
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += STEP_MS) {
      await this.trio.pass(STEP_MS);
      const ofOld = this.old.timestamp();
      assert.ok(ofOld === undefined || !this.#hasNewIssued, 'the old PD issues a timestamp after the new one');
      const ofNew = [...this.trio.running.values()].flatMap((pd) => pd.tryTimestamps(1) ?? []);
      this.#hasNewIssued ||= ofNew.length > 0;
      for (const ts of [...(ofOld === undefined ? [] : [ofOld]), ...ofNew]) {
        assert.ok(ts > this.#last.ts, 'timestamps only grow');
        const atMs = this.trio.clock.monotonicMs();
        this.longestPauseMs = Math.max(this.longestPauseMs, atMs - this.#last.atMs);
        this.#last = { ts, atMs };
      }
      if (this.old.hasQuorum && this.old.put('/tidb/cdc/checkpoint', `${this.written + 1}`)) this.written++;
    }
  }

  async until(isDone: () => boolean): Promise<void> {
    for (let passedMs = 0; !isDone(); passedMs += STEP_MS) {
      assert.ok(passedMs < 120_000, `not done; failures: ${[...this.failures.values()]}`);
      await this.pass(STEP_MS);
    }
  }

  async during<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    void Promise.allSettled([work]).then(() => (isDone = true));
    await this.until(() => isDone);
    return await work;
  }

  connect(env = this.env): Connect {
    const channels = new Map<string, GrpcClient>();
    return (url) => {
      if (!channels.has(url))
        channels.set(url, new GrpcClient({ ...env, ...addressOf(new URL(url)), backoffMaxMs: 100 }));
      return must(channels.get(url), 'it was added');
    };
  }

  /** Each call stands for a new command. */
  move(signal?: AbortSignal): PdSwitchover {
    this.command = new Machine();
    const env = this.command.wrapEnv(this.env);
    return new PdSwitchover({
      clock: env.clock,
      connect: this.connect(env),
      successor: 'http://127.0.0.1:2380',
      signal,
      onStep: (message) => {
        this.steps.push(message);
        this.onEvent();
      },
      onFinding: ({ message }) => this.findings.push(message),
    });
  }

  run(): Promise<void> {
    const move = this.move();
    const { command } = this;
    const run = async (): Promise<void> => {
      for (const member of this.stops) {
        if (this.command !== command) return;
        this.old.kill(member);
        this.onEvent();
      }
    };
    return move.run({ check: async () => this.stopFindings, run });
  }

  /** Waits for the first timestamp of the new PD, and returns its leader. */
  async served(): Promise<number> {
    await this.until(() => this.#hasNewIssued);
    return await this.trio.leader(must([...this.trio.running.keys()][0], 'a member serves'));
  }

  async get(key: string) {
    const { kvs, header } = await this.during(this.trio.client(0).unary(etcd.KV.Range, { key: fromLatin1(key) }));
    return { ...kvs[0], text: kvs[0] && fromUtf8(kvs[0].value), header };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(new Error('the test has ended'));
    await this.trio.close();
  }
}

test('takeover: the new PD continues the cluster with its IDs, settings, safe points, leases and history', async () => {
  await using scene = await Scene.start();
  const { old, trio } = scene;
  const watchedFrom = old.state.kv.revision + 1;
  old.put('/watched/a', '1');
  old.apply({
    kind: 'txn',
    request: { success: [{ request: { kind: 'requestDeleteRange', value: { key: utf8('/watched/a') } } }] },
  });
  await scene.during(scene.move().check());
  assert.deepEqual(scene.findings, [
    `the keys under ${ROOT}/unheard-of, which Tessera does not use`,
    'the temporary values of schedule.merge-schedule-limit',
    'the effect of the settings schedule.enable-debug-metrics',
    'grant-leader-scheduler: it is limited to key ranges',
  ]);
  assert.ok(!old.isFrozen && old.state.kv.get(PD_KEYS.pdMove) === undefined, 'a check changes nothing');

  const running = scene.run();
  // A client that reconnects as soon as the old member is gone gets no error, and learns of all members.
  await scene.until(() => !old.hasQuorum);
  await scene.pass(2 * STEP_MS);
  const early = trio.client(1).unary(etcd.Cluster.MemberList, {});
  await scene.during(running);
  assert.deepEqual((await scene.during(early)).members.flatMap(({ clientURLs }) => clientURLs).sort(), URLS);
  const leader = await scene.served();
  assert.ok(scene.longestPauseMs < 1000, `paused for ${scene.longestPauseMs} ms`);

  assert.equal(trio.running.get(0)?.clusterId, CLUSTER_ID);
  assert.ok((await trio.call(leader, pdpb.PD.AllocID, {})).id > 5000);
  const owner = await scene.get('/tidb/ddl/fg/owner/1');
  const before = must(old.state.kv.get('/tidb/ddl/fg/owner/1'), 'it was written');
  assert.deepEqual(
    [owner.lease, owner.createRevision, owner.modRevision],
    [SESSION, before.createRevision, before.modRevision],
  );
  assert.equal(owner.header?.clusterId, old.etcdClusterId);
  assert.ok((owner.header?.revision ?? 0) > old.state.kv.revision);
  const events: string[] = [];
  const watch = trio.client(2).stream(etcd.Watch.Watch, {
    message: (response) => events.push(...response.events.map(({ type, kv }) => `${type} ${kv?.modRevision}`)),
    end: () => undefined,
  });
  watch.send({
    requestUnion: { kind: 'createRequest', value: { key: utf8('/watched/a'), startRevision: watchedFrom } },
  });
  await scene.until(() => events.length === 2);
  assert.deepEqual(events, [`0 ${watchedFrom}`, `1 ${watchedFrom + 1}`]);

  const get = async (path: string) => (await trio.http(leader, path)).json as Record<string, unknown>;
  assert.equal((await get('/config/schedule'))['max-store-down-time'], '47m0s');
  assert.equal((await get('/config/replicate'))['location-labels'], 'zone,rack');
  assert.equal((await get('/config/rule/pd/default'))['count'], 5);
  assert.equal((await get('/config/region-label/rule/t'))['id'], 't');
  assert.deepEqual(await get('/stores/limit'), CONFIG.schedule['store-limit']);
  assert.deepEqual(await get('/config/label-property'), CONFIG['label-property']);
  assert.match(JSON.stringify(await get('/service-middleware/config')), /"GetRegions":\{"QPS":50/);
  const schedulers = ['balance-leader', 'balance-region', 'evict-leader', 'evict-slow-store'].map(
    (name) => `${name}-scheduler`,
  );
  assert.deepEqual(await get('/schedulers'), [...schedulers, 'scatter-range-scheduler-orders']);
  assert.equal((await get('/scheduler-config/balance-leader-scheduler/list'))['batch'], 7);
  assert.equal((await get('/regions'))['count'], 2);
  const group = await scene.during(
    trio.client(leader).unary(resource.ResourceManager.GetResourceGroup, { resourceGroupName: 'reports' }),
  );
  assert.equal(group.group?.rUSettings?.rU?.settings?.fillRate, 700);

  const advance = async (safePoint: bigint) =>
    (await trio.call(leader, pdpb.PD.UpdateGCSafePoint, { safePoint })).newSafePoint;
  assert.deepEqual([await advance(1n), await advance(999n)], [100n, 150n], 'only the changefeed holds GC back');
  const keyspace = { kind: 'keyspaceId', value: 1 } as const;
  assert.equal((await trio.call(leader, pdpb.PD.GetGCSafePointV2, { keyspace })).safePoint, 30n);
  assert.equal((await trio.call(leader, pdpb.PD.UpdateGCSafePointV2, { keyspace, safePoint: 99n })).newSafePoint, 40n);

  const lease = await scene.during(trio.client(0).unary(etcd.Lease.LeaseTimeToLive, { id: SESSION, keys: true }));
  assert.deepEqual([lease.grantedTTL, lease.keys.map((key) => fromUtf8(key))], [90, ['/tidb/ddl/fg/owner/1']]);
  await scene.during(scene.run());
});

const VICTIMS: Readonly<Record<string, (scene: Scene, event: number) => () => unknown>> = {
  'the command': (scene) => {
    scene.command.kill();
    scene.command = new Machine();
    return () => undefined;
  },
  'a new member': (scene, event) => {
    scene.trio.kill(event % 3);
    return () => scene.startSuccessor(event % 3);
  },
  'an old member': (scene, event) => {
    scene.old.kill(event % 3);
    return () => scene.old.start(event % 3);
  },
  'the command and all new members': (scene) => {
    scene.command.kill();
    scene.command = new Machine();
    for (const member of MEMBERS) scene.trio.kill(member);
    return () => MEMBERS.map((member) => scene.startSuccessor(member));
  },
};

for (const [victim, kill] of Object.entries(VICTIMS)) {
  test(`takeover: loses nothing and has one source of timestamps after a kill of ${victim} at any step`, async () => {
    let kills = 0;
    for (let isKilled = true; isKilled; kills++) {
      await using scene = await Scene.start();
      const { old, trio } = scene;
      let restart: (() => unknown) | undefined;
      // The steps begin with the last requests before the commit, and include the election of the new leader.
      let [rehearsals, events] = [0, 0];
      scene.onEvent = () => {
        if (rehearsals >= 3 && events++ === kills) restart = kill(scene, kills);
      };
      old.onRequest = (path) => {
        if (path === pdpb.PD.ScanRegions.path) rehearsals += 0.5;
        if (path !== pdpb.PD.GetMembers.path && path !== etcd.Lease.LeaseTimeToLive.path) scene.onEvent();
      };
      let outcome: 'running' | 'failed' | 'done' = 'running';
      const run = (): void => {
        outcome = 'running';
        const running = scene.run();
        const { command } = scene;
        const end = (result: typeof outcome) => () => scene.command === command && (outcome = result);
        running.then(end('done'), end('failed'));
      };
      run();
      isKilled = false;
      for (let ticks = 1; (outcome as string) !== 'done' || restart !== undefined; ticks++) {
        assert.ok(ticks < 3000, `step ${kills} does not end: ${[...scene.failures.values()]}`);
        await scene.pass(STEP_MS);
        if (ticks % 2 === 0 && !old.hasQuorum) scene.onEvent();
        if (restart !== undefined) {
          await scene.pass(200);
          await restart();
          [restart, isKilled] = [undefined, true];
          if (victim.includes('command')) run();
        }
        if ((outcome as string) === 'failed') run();
      }
      await scene.until(() => trio.running.size === 3);
      await scene.served();
      assert.equal((await scene.get('/tidb/cdc/checkpoint')).text, `${scene.written}`, `step ${kills}`);
      assert.equal((await scene.get('/tidb/ddl/fg/owner/1')).lease, SESSION);
      assert.deepEqual([...scene.failures], []);
    }
    assert.ok(kills > 25, `only ${kills} steps`);
  });
}

test('takeover: waits for the lease of an old leader that is not stopped, which never leads again', async () => {
  await using scene = await Scene.start();
  const { old } = scene;
  scene.stops = MEMBERS.filter((member) => member !== old.leader);
  const running = scene.run();
  await scene.pass(2500);
  assert.match(scene.steps.at(-1) ?? '', /TiKV's PD at http:\/\/127.0.0.1:2379 still runs/);
  await scene.served();
  await scene.pass(2000);
  old.kill(0);
  await scene.during(running);

  for (const member of MEMBERS) assert.equal(await old.start(member, 3000 + member), false);
  // Each of the two keys is a fence of its own, even if an operator disarms the alarm.
  old.isFrozen = false;
  for (const member of MEMBERS) assert.ok(await old.start(member, 3000 + member));
  await scene.pass(200);
  assert.equal(old.state.kv.get(old.keys.leader)?.lease, 0n);
  const deletion = { kind: 'requestDeleteRange', value: { key: utf8(old.keys.leader) } } as const;
  old.apply({ kind: 'txn', request: { success: [{ request: deletion }] } });
  await scene.pass(200);
  assert.equal(old.leader, undefined);
});

test('takeover: a majority completes the move if a machine is lost after the commit', async () => {
  await using scene = await Scene.start();
  const { old, trio } = scene;
  old.onRequest = (path) => {
    if (path !== etcd.KV.Txn.path) return;
    trio.kill(2);
    old.kill(2);
  };
  await scene.during(scene.run());
  await scene.served();
  assert.match(scene.steps.at(-1) ?? '', /without the member at http:\/\/127.0.0.1:2400/);
  assert.equal((await scene.get('/tidb/cdc/checkpoint')).text, `${scene.written}`);
  await scene.during(scene.run());
});

test('takeover: a restarted member waits for its port while a fenced member holds it', async () => {
  await using scene = await Scene.start();
  await scene.during(scene.run());
  await scene.trio.stop(2);
  const fenced = await scene.env.network.listen({ host: '127.0.0.1', port: 2399, onSocket: (one) => one.destroy() });
  scene.startSuccessor(2);
  await scene.pass(500);
  await fenced.close();
  await scene.until(() => scene.trio.running.has(2));
});

test('takeover: the TTL of a label ends at the same time in every time zone', async () => {
  await using scene = await Scene.start((member) => (member === 1 ? { 'schedule.enable-one-way-merge': true } : {}));
  const startMs = Math.floor(scene.trio.clock.wallMs() / 1000) * 1000 - 60_000;
  const zones = { EST: -5, CST: 8, IST: 5.5, '-03': -3, '+0545': 5.75, PST: -8 };
  const labels = Object.entries(zones).map(([zone, hours]) => {
    const local = unixDate(startMs + hours * 3600_000).replace('UTC', zone);
    return { key: zone, value: 'v', ttl: '20h', start_at: local };
  });
  scene.old.put(`${ROOT}/region_label/t`, JSON.stringify({ ...(OWN_KEYS['region_label/t'] as object), labels }));
  await scene.during(scene.run());
  const { json } = await scene.trio.http(await scene.served(), '/config/region-label/rule/t');
  assert.deepEqual(
    (json as { labels: unknown }).labels,
    labels.map((label) => ({ ...label, start_at: unixDate(startMs) })),
  );
  assert.equal(scene.findings.filter((text) => /time zone/.test(text)).length, 1, 'PST is also used in Manila');
  assert.match(scene.findings.join(), /while pd2 leads, the setting schedule.enable-one-way-merge = "false"/);
});

test("takeover: names a setting that is derived from one in a successor's config", async () => {
  await using scene = await Scene.start(() => ({ 'schedule.max-merge-region-size': 2 }));
  await scene.during(scene.move().check());
  assert.match(scene.findings.join(), /max-merge-region-keys = 540000, which follows max-merge-region-size to 20000/);
});

test('takeover: begins a generation that a recovery right after it exceeds', async () => {
  await using scene = await Scene.start();
  scene.old.saveWindow();
  await scene.during(scene.run());
  const generation = Number((await scene.get(PD_KEYS.generation)).text);
  assert.ok(generation > 1 && generation <= scene.trio.clock.wallMs(), `${generation}`);
});

test('takeover: commits the window that is current, if the old leader saves one at the same time', async () => {
  await using scene = await Scene.start();
  let saves = 0;
  scene.old.onRequest = (path) => path === etcd.Lease.LeaseTimeToLive.path && saves++ < 12 && scene.old.saveWindow();
  await scene.during(scene.run());
  await scene.served();
  assert.ok(saves > 12);
});

test('takeover: an interrupted command abandons the move, and leaves the old PD as it was', async () => {
  await using scene = await Scene.start();
  const interrupt = new AbortController();
  scene.onEvent = () => interrupt.abort(new Error('interrupted'));
  await assert.rejects(
    scene.during(scene.move(interrupt.signal).run({ check: async () => [], run: () => assert.fail() })),
    /interrupted/,
  );
  await scene.pass(1500);
  assert.ok(!scene.old.isFrozen && scene.old.state.kv.get(PD_KEYS.pdMove) === undefined);
  assert.equal(scene.longestPauseMs, STEP_MS);
});

test('takeover: names every reason why PD cannot move, and does not commit', async () => {
  const elsewhere = { 'client-urls': 'http://127.0.0.1:4000', 'quota-backend-bytes': 1 << 20 };
  await using scene = await Scene.start((member) => (member === 2 ? elsewhere : {}));
  const { old } = scene;
  old.put('/large', new Uint8Array(600_000));
  old.put(old.keys.store(2), metapb.Store.encode({ id: 2, address: 'b:1', gitHash: '74a92daa' }));
  old.put(old.keys.store(3), metapb.Store.encode({ ...STORE, id: 3, state: metapb.StoreState.Offline }));
  old.put(old.keys.store(4), metapb.Store.encode({ id: 4, gitHash: '74a92daa', state: metapb.StoreState.Tombstone }));
  old.put(PD_KEYS.migration, '{}');
  old.put('/ms/1/tso/registry/a', '{}', SESSION);
  old.put(`${ROOT}/rules/x`, '{"group_id":"g","id":"x","role":"spectator","count":1}');
  old.put(old.keys.config, JSON.stringify({ schedule: { 'leader-schedule-policy': 'luck' } }));
  scene.stopFindings = [{ check: 'stop-command', severity: 'error', message: 'the stop command does not exist' }];
  const error = await scene.during(scene.run()).then(() => assert.fail(), String);
  const reasons = [
    /migration of the stores is in progress/,
    /store 2 \(b:1\) does not run Tessera/,
    /store 3 \(a:1\) is being removed/,
    /microservices/,
    /stop command does not exist/,
    /cannot use .*rules\/x/,
    /leader-schedule-policy must be/,
    /old2 of TiKV's PD needs one successor/,
    /pd3 advertises http:\/\/127.0.0.1:4000/,
    /pd3 must run on the machine/,
    /pd3 would fill over half of quota-backend-bytes/,
  ];
  for (const reason of reasons) assert.match(error, reason);
  assert.equal(error.split('\n').length, reasons.length + 1, error);
  assert.equal(old.state.kv.get(PD_KEYS.pdMove), undefined);
  assert.throws(() => checkPdConfig(scene.trio.config(0, { 'take-over': 'host:2379' })), /take-over must be http/);
});

test('takeover: a member that has lost its disk, or has the data of another PD, does not start', async () => {
  await using scene = await Scene.start();
  const { trio } = scene;
  await scene.during(scene.run());
  await trio.stop(2);
  delete trio.disks[2];
  scene.startSuccessor(2);
  await scene.until(() => scene.failures.has(2));
  assert.match(String(scene.failures.get(2)), /already runs Tessera.*--join/);

  const alone = { 'initial-cluster': '' };
  await (await scene.during(createPd(trio.env(3), trio.config(3, alone)))).close();
  scene.startSuccessor(3, alone);
  await scene.until(() => scene.failures.has(3));
  assert.match(String(scene.failures.get(3)), /belongs to another PD/);
});

test('copyEtcd: copies as much history as the source has and the limits allow', async () => {
  await using scene = await Scene.start();
  const { old } = scene;
  const copy = async (revisions: number): Promise<number> => {
    old.isFrozen = true;
    const { state } = await scene.during(copyEtcd(scene.connect()(URLS[0] ?? ''), revisions));
    old.isFrozen = false;
    const { compactRevision: base, revision } = state.kv;
    assert.deepEqual(
      [...state.kv.events(base + 1)],
      [...old.state.kv.events(base + 1)].filter((one) => one.modRevision <= revision),
    );
    assert.equal(liveKeys(state).length, liveKeys(old.state).length);
    return revision - base;
  };
  for (let i = 0; i < 2100; i++) old.put(`/many/${i}`, '');
  assert.deepEqual([await copy(0), await copy(50)], [0, 50]);
  old.apply({ kind: 'compact', revision: old.state.kv.revision - 20 });
  assert.equal(await copy(50), 20);
  for (let i = 0; i < 64; i++) old.put('/large', new Uint8Array(300_000));
  assert.equal(await copy(64), 8);
});

test("revert: retires Tessera's PD permanently, and can be repeated after a kill at any step", async () => {
  const file = { 'schedule.leader-schedule-limit': 9, 'schedule.max-store-group-size': 12 };
  await using scene = await Scene.start(() => file);
  const { trio } = scene;
  for (let i = 0; i < 150; i++) scene.old.put(`/many/${i}`, '');
  await scene.during(scene.run());
  const leader = await scene.served();
  const targets = [5000, 5001].map((port) => new TikvPdModel(scene.env, BigInt(port), [port]));
  const [target] = targets as [TikvPdModel];
  for (const one of targets) await one.start(0);
  const ofTikv = {
    schedule: { 'max-store-down-time': '30m0s', 'leader-schedule-limit': 4, 'schedulers-v2': [{ type: 'hot-region' }] },
    replication: { 'location-labels': '' },
  };
  const own = (await trio.http(leader, '/config')).json as typeof ofTikv;
  const revert = (port: number, env = scene.env, isCheck = false) =>
    revertPd({
      connect: scene.connect(env),
      readConfig: async (endpoint) => (URLS.includes(endpoint) ? own : ofTikv),
      endpoints: URLS,
      into: `http://127.0.0.1:${port}`,
      isCheck,
      onFinding: ({ message }) => scene.findings.push(message),
      onStep: () => undefined,
    });
  await assert.rejects(scene.during(revert(2389)), /cannot reach TiKV's PD/);
  await assert.rejects(scene.during(revert(5000)), /a client holds the key \/tidb\/ddl\/fg\/owner\/1/);
  await scene.during(trio.client(0).unary(etcd.Lease.LeaseRevoke, { id: SESSION }));
  await scene.during(revert(5000, scene.env, true));
  for (const loss of [/schedule.max-store-group-size = 12/, /evict-leader-scheduler/, /the rate limits/])
    assert.match(scene.findings.slice(-3).join(), loss);
  await trio.call(leader, pdpb.PD.StoreHeartbeat, { stats: { storeId: STORE.id } });
  const lastTs = await trio.timestamp(leader);
  const lastId = (await trio.call(leader, pdpb.PD.AllocID, {})).id;

  for (let step = 0, isDone = false; !isDone; step++) {
    const command = new Machine();
    let requests = 0;
    target.onRequest = () => requests++ === step && command.kill();
    void revert(5000, command.wrapEnv(scene.env)).then(() => (isDone = true));
    await scene.until(() => isDone || requests > step);
    if (readU64(target.state.kv.get(CLUSTER_ID_KEY)?.value) !== CLUSTER_ID) continue;
    assert.ok([...trio.running.values()].every((pd) => pd.tryTimestamps(1) === undefined));
  }
  const text = (key: string): string => fromUtf8(must(target.state.kv.get(key), key).value);
  const number = (key: string): bigint => readU64(target.state.kv.get(key)?.value) ?? 0n;
  assert.equal(number(CLUSTER_ID_KEY), CLUSTER_ID);
  assert.ok(number(`${ROOT}/timestamp`) / 1_000_000n > lastTs >> 18n && number(`${ROOT}/alloc_id`) >= lastId);
  assert.equal(liveKeys(target.state, '/many/').length, 150);
  assert.deepEqual(liveKeys(target.state, '/tessera/'), []);
  for (const key of ['gc/safe_point/service/gc_worker', 'keyspaces/service_safe_point/00000001/br'])
    assert.equal(text(`${ROOT}/${key}`), OWN_KEYS[key]);
  const { schedule, replication } = JSON.parse(text(`${ROOT}/config`));
  assert.deepEqual([schedule['max-store-down-time'], replication['location-labels']], ['47m0s', 'zone,rack']);
  assert.deepEqual(
    [schedule['leader-schedule-limit'], schedule['schedulers-v2']],
    [9, ofTikv.schedule['schedulers-v2']],
  );
  await assert.rejects(scene.during(revert(5001)), /handed to another PD/);

  for (const member of MEMBERS) await trio.stop(member);
  await trio.start();
  await trio.pass(500);
  assert.ok([...trio.running.values()].every((pd) => pd.tryTimestamps(1) === undefined));
  await assert.rejects(trio.call(await trio.leader(0), pdpb.PD.AllocID, {}), /handed the cluster/);
});

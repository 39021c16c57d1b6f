/**
 * Runs Tessera's commands and the recoveries of its stores under TiKV's PD. Each must work, or be refused at once and leave
 * no key or safe point in PD.
 */

import assert from 'node:assert/strict';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromUtf8, latin1, must, silentLogger, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { KV } from '@tessera/proto/etcdserverpb';
import { pause } from '../support/cluster.ts';
import type { Server } from '../support/process.ts';
import { Deployment } from '../tidb/switch/deployment.ts';

/** This is well below the time that a command spends on retries. */
const REFUSAL_MS = 8000;

class Site {
  readonly cluster: Deployment;
  readonly pd: Server;
  readonly stores: readonly Server[];
  hasPassed = true;

  private constructor(cluster: Deployment, pd: Server, stores: readonly Server[]) {
    this.cluster = cluster;
    this.pd = pd;
    this.stores = stores;
  }

  static async start(directory: string, stores: number, replicas: number, members: number): Promise<Site> {
    const cluster = await Deployment.create(directory, false);
    const { servers } = await cluster.startPds(
      'tikv',
      'pd',
      cluster.pdPorts.slice(0, members),
      `[replication]\nmax-replicas = ${replicas}\n`,
    );
    return new Site(cluster, must(servers[0], 'a member was started'), await cluster.startStores('tessera', stores));
  }

  async pairs(from: string, to: string): Promise<[key: string, value: Uint8Array][]> {
    const channel = new GrpcClient({
      ...createNodeEnv({ log: silentLogger }),
      host: '127.0.0.1',
      port: this.cluster.pdPorts[0] ?? 0,
    });
    const { kvs } = await channel
      .unary(KV.Range, { key: utf8(from), rangeEnd: utf8(to) })
      .finally(() => channel.close());
    return kvs.map(({ key, value }) => [latin1(key), value]);
  }

  /** The keys that a command could leave. PD saves regions and settings on its own. */
  async traces(): Promise<string[]> {
    const keys = (await this.pairs('\0', '\0')).map(([key]) => key);
    // A command that reads the history records replaces its timeline marker.
    return keys
      .filter((key) => !key.startsWith(PD_KEYS.timelineMarkers))
      .filter((key) => !key.startsWith('/pd/') || /\/(service|rules|region_label)\/(?!gc_worker)/.test(key));
  }

  async lossyRecoveries(): Promise<string[]> {
    return (await this.pairs(PD_KEYS.restarts, `${PD_KEYS.restarts}~`)).map(([, cause]) => fromUtf8(cause));
  }

  async run(line: string): Promise<{ readonly isOk: boolean; readonly output: string }> {
    const address = /^(verify|list|copy|backup log truncate) /.test(line) ? [] : ['--pd', this.pd.address];
    return await this.cluster.tessera(...line.split(' '), ...address).then(
      ({ stdout }) => ({ isOk: true, output: stdout }),
      ({ stdout, stderr }: { stdout: string; stderr: string }) => ({ isOk: false, output: stdout + stderr }),
    );
  }

  async step(name: string, work: () => Promise<unknown>): Promise<void> {
    const failure = await work().then(() => undefined, String);
    console.log(`commands: ${name}: ${failure === undefined ? 'as expected' : `FAILED ${failure.trim()}`}`);
    this.hasPassed &&= failure === undefined;
  }

  async output(line: string): Promise<string> {
    const { isOk, output } = await this.run(line);
    assert.ok(isOk, output);
    return output;
  }

  async works(...lines: readonly string[]): Promise<void> {
    for (const line of lines) await this.step(line, () => this.output(line));
  }

  async refuses(reason: RegExp, ...lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      await this.step(`${line} is refused`, async () => {
        const [traces, startedMs] = [await this.traces(), performance.now()];
        const { isOk, output } = await this.run(line);
        assert.ok(!isOk && reason.test(output), output);
        assert.ok(performance.now() - startedMs < REFUSAL_MS, 'it has retried');
        assert.deepEqual(await this.traces(), traces);
      });
    }
  }

  directoryOf({ name }: Server): string {
    return join(this.cluster.directory, name);
  }

  /** Starts a store with additional flags, for this start only. */
  async restart(store: Server, ...flags: readonly string[]): Promise<void> {
    const [{ command }, logged] = [store, store.log.length];
    store.command = [...command, ...flags];
    await store.restart();
    store.command = command;
    await this.cluster.until(`${store.name} is ready`, async () => /^ready/m.test(store.log.slice(logged)));
  }

  serves(): Promise<void> {
    return this.cluster.until('the cluster serves', async () =>
      /Grace/.test(await this.output('export - --format csv --prefix person/')),
    );
  }
}

const timestampIn = (output: string): string => must(/\d{18}/.exec(output)?.[0], `a timestamp is in: ${output}`);

async function runDataCommands(source: Site, target: Site, files: string): Promise<void> {
  writeFileSync(`${files}/people.csv`, 'id,name\n1,Ada\n2,Grace\n');
  await source.works(
    ...['ctl wait', 'ctl tso', 'ctl member show', 'ctl member leader show', 'ctl store list'],
    ...[
      'ctl store scrub all',
      'ctl store compact all',
      'ctl store limit',
      'ctl region split m',
      'ctl region list',
      'ctl region key a',
    ],
    ...[
      'ctl operator show',
      'ctl scheduler show',
      'ctl config show',
      'ctl config placement-rules show',
      'ctl replication-mode show',
    ],
    ...[
      'ctl keyspace list',
      'ctl table list',
      'ctl slow-log',
      'ctl trace get a',
      'ctl doctor --ignore-warnings',
      'migrate status',
    ],
    `import ${files}/people.csv --key person/{id} --value {name}`,
    `backup log start ${files}/log`,
    `backup ${files}/full`,
  );
  await source.refuses(
    /needs Tessera's PD/,
    'ctl user list',
    'ctl user add ada --read',
    'ctl events',
    'ctl balance show',
    'ctl region explain 2',
  );
  await source.refuses(/only "tessera pd"/, `backup schedule set ${files}/schedule --every 1d`);
  const now = timestampIn(await source.output('ctl tso'));
  await source.works(
    `import ${files}/people.csv --key other/{id} --value {name}`,
    `ctl flashback --to ${now} --prefix other/ --yes`,
    ...['backup log status', 'backup log pause', 'backup log resume', 'backup log stop'],
    `verify ${files}/full --log ${files}/log`,
    `export ${files}/all.pairs`,
  );
  await source.step('no backup holds GC', async () =>
    assert.doesNotMatch(`${await source.traces()}`, /service\/.*(backup|stream)/),
  );
  await target.works(`restore ${files}/full --log ${files}/log`);
  await target.step('the restored keys', () => target.serves());
  await source.works(`backup log truncate ${files}/log --until ${now}`);
}

/** The site has a spare store, and three members. */
async function runOperators(site: Site): Promise<void> {
  const { cluster } = site;
  type Peer = { store_id: number; is_learner?: boolean };
  type Region = { id: number; leader: Peer; peers: Peer[] };
  // Only a scan lists the regions in the order of their keys.
  const regionsInOrder = async (): Promise<Region[]> =>
    (await cluster.askPd<{ regions: Region[] }>('GET', 'regions/key?limit=1000')).regions;
  /** Waits until the last region has settled, and replaces the placeholders with its ID and those of the stores. */
  const fill = async (line: string): Promise<string> => {
    const stores = (await cluster.stores()).map(({ id }) => id);
    let filled = line;
    await cluster.until('the region has settled', async () => {
      // The regions are read afterwards, because an operator that ends in between would leave them outdated.
      const running = await cluster.askPd<string[] | null>('GET', 'operators');
      const regions = await regionsInOrder();
      const [previous, { id, leader, peers }] = [regions.at(-2), must(regions.at(-1), 'there is a region')];
      const held = peers.map(({ store_id }) => store_id);
      const ids: Readonly<Record<string, number | undefined>> = {
        REGION: id,
        PREVIOUS: previous?.id,
        LEADER: leader.store_id,
        FOLLOWER: held.find((store) => store !== leader.store_id),
        SPARE: stores.find((store) => !held.includes(store)),
      };
      filled = line.replace(/[A-Z]{5,}/g, (name) => `${ids[name]}`);
      return !running?.length && held.length === 2 && !peers.some((peer) => peer.is_learner);
    });
    return `ctl ${filled}`;
  };
  await site.works('ctl scheduler pause all 3600', 'ctl region split y');
  for (const line of [
    ...['region transfer-leader REGION FOLLOWER', 'operator add transfer-leader REGION FOLLOWER'],
    ...['region transfer-peer REGION FOLLOWER SPARE', 'operator add transfer-peer REGION FOLLOWER SPARE'],
    'operator add transfer-region REGION LEADER SPARE --roles leader,follower',
    ...['operator add add-peer REGION SPARE', 'operator add add-learner REGION SPARE'],
    ...['operator add remove-peer REGION FOLLOWER', 'operator add scatter-region REGION', 'region scatter REGION'],
    ...['operator check REGION', 'operator history', 'operator show --kind leader,admin', 'operator remove --all'],
    ...['region show REGION', 'region store LEADER', 'store show LEADER', 'store weight LEADER 2 2'],
    'store limit LEADER 400',
  ])
    await site.works(await fill(line));
  const merge = await fill('operator add merge-region REGION PREVIOUS');
  const source = (await regionsInOrder()).at(-1)?.id;
  await site.works(merge);
  // PD cancels the operator if a periodic heartbeat reports the epoch of PrepareMerge. The merge still completes.
  await cluster.until('the regions have merged', async () => (await regionsInOrder()).every(({ id }) => id !== source));
  await site.works(await fill('operator add split-region REGION --policy usekey --keys 7a'));
}

async function runAdministration(site: Site, files: string): Promise<void> {
  const [{ id } = { id: 0 }] = await site.cluster.stores();
  const now = timestampIn(await site.output('ctl tso'));
  const rules = (line: string): string => `config placement-rules ${line}`;
  const lines = [
    ...['region top size', 'region hot read', 'region hot write', 'region hot buckets', 'region check miss-peer'],
    ...['scheduler resume all', `scheduler add evict-leader ${id}`, 'scheduler config evict-leader'],
    ...[`scheduler remove evict-leader ${id}`, 'scheduler config balance-leader batch=5'],
    ...[
      'config set leader-schedule-limit 9',
      'config set max-store-down-time 1h',
      'config set enable-one-way-merge true',
    ],
    ...['load', 'save', 'disable', 'enable', 'rule-group set g 5 false', 'rule-group show', 'rule-group delete g'].map(
      rules,
    ),
    ...['get pd --out group.json', 'set', 'load', 'save'].map((line) => rules(`rule-bundle ${line}`)),
    ...['rack=a', '--remove rack', 'zone=a'].map((change) => `store label ${id} ${change}`),
    ...['place p --prefix p --labels zone=a --replicas 1', 'rule-bundle delete p'].map(rules),
    ...['replication-mode dr-auto-sync --label zone --primary a --dr b', 'replication-mode majority'],
    ...[
      'raw put a b',
      'raw get a',
      'raw scan',
      'raw delete a',
      'keyspace create shop',
      'table migrations',
      'table check',
    ],
    ...['trace put b c --txn', `watch --from ${now} --count 1`],
    ...[`store delete ${id}`, `store cancel-delete ${id}`, `store progress ${id}`, 'store remove-tombstone'],
  ];
  await site.works(...lines.map((line) => `ctl ${line}`));
  await site.works(`backup ${files}/changes --since ${now}`, `list ${files}/changes`);
  await site.works(
    'migrate check',
    'migrate verify',
    'migrate run',
    'migrate prepare --to tikv',
    'migrate stop',
    'migrate abort',
  );
  await site.refuses(
    /needs Tessera's PD/,
    ...['region check no-leader', 'balance grant g', 'user token add ada', 'unsafe remove-failed-stores abort'].map(
      (line) => `ctl ${line}`,
    ),
  );
  await site.refuses(/not in recovery/, `ctl recover-volumes --to ${now}`);
  await site.works(`ctl reset-ts ${BigInt(now) + (3_600_000n << 18n)}`, 'ctl member leader_priority pd-0 0');
  for (const line of ['leader resign', 'leader transfer pd-0']) {
    // TiKV's PD responds before it has a new leader.
    const isAccepted = async (): Promise<boolean> => (await site.output(`ctl member ${line}`)) !== '';
    await site.step(`ctl member ${line}`, () => site.cluster.until('PD accepts the command', isAccepted));
  }
  // TiKV's PD removes the member but responds with an error, if its etcd client has sent the request to that member.
  const isListed = async (): Promise<boolean> => (await site.output('ctl member show')).includes('pd-2');
  await site.step('ctl member delete name pd-2', async () => {
    await site.cluster.until('the member is listed', isListed);
    await site.cluster.until('the member is removed', async () => {
      await site.run('ctl member delete name pd-2');
      return !(await isListed());
    });
  });
}

async function runCopy(source: Site, target: Site, end: 'cutover' | 'promote'): Promise<void> {
  const [from, to] = [source, target].map(({ pd }) => `tessera://${pd.address}`);
  const following = source.run(`copy ${from} ${to} --follow`);
  await source.cluster.until(
    'the copy follows',
    async () => /following/.test(await source.output(`copy status ${to}`)),
    2000,
  );
  if (end === 'cutover') {
    await source.works(`copy cutover ${from} ${to}`, `copy reopen ${from}`);
    await source.step('copy --follow', async () => assert.ok((await following).isOk));
  } else await Promise.all([source.works(`copy promote ${to}`), following]);
  await target.step('the copied keys', () => target.serves());
}

async function runRecoveries(three: Site, one: Site, files: string): Promise<void> {
  const [first, ...others] = three.stores as [Server, ...Server[]];
  await three.step('store --replace', async () => {
    await first.exit('SIGKILL');
    rmSync(join(three.directoryOf(first), 'raft-engine'), { recursive: true });
    await three.restart(first, '--replace');
    await three.serves();
  });
  const [sole] = one.stores as [Server];
  // The second loss finds the record of the first one in PD.
  for (const losses of [1, 2]) {
    await one.step(`an older copy of a sole replica, ${losses} of 2`, async () => {
      await sole.exit('SIGKILL');
      cpSync(one.directoryOf(sole), `${files}/older`, { recursive: true });
      await one.restart(sole);
      await sole.exit('SIGKILL');
      rmSync(one.directoryOf(sole), { recursive: true });
      cpSync(`${files}/older`, one.directoryOf(sole), { recursive: true });
      rmSync(`${files}/older`, { recursive: true });
      await one.restart(sole);
      await one.serves();
      assert.equal((await one.lossyRecoveries()).filter((cause) => cause === 'older-copy').length, losses);
    });
  }
  await one.step('an accepted loss of the raft log', async () => {
    await one.output('ctl store compact all');
    await sole.exit('SIGTERM');
    const log = join(one.directoryOf(sole), 'raft-engine');
    for (const name of readdirSync(log)) rmSync(join(log, name), { recursive: true });
    const config = join(one.cluster.directory, 'tolerant.toml');
    writeFileSync(config, 'raft-engine.recovery-mode = "tolerate-any-corruption"\nstorage.reserve-space = "0KiB"\n');
    await one.restart(sole, '--config', config);
    await one.serves();
    assert.equal((await one.lossyRecoveries()).at(-1), 'corrupt-log');
  });
  await runPdRecover(one, files);
  await three.step('unsafe recovery', async () => {
    const [kept, lost] = [must(others[0], 'there are three stores'), [first, ...others.slice(1)]];
    const ids = (await three.cluster.stores()).filter(({ address }) => address !== kept.address).map(({ id }) => id);
    for (const store of lost) await store.exit('SIGKILL');
    await three.cluster.until(
      'the recovery starts',
      async () => (await three.run(`ctl unsafe remove-failed-stores ${ids}`)).isOk,
      5000,
    );
    await three.cluster.until(
      'the recovery ends',
      async () => /finished/i.test(await three.output('ctl unsafe remove-failed-stores show')),
      3000,
    );
    await three.serves();
    assert.ok((await three.lossyRecoveries()).includes('unsafe-recovery'), 'no new timeline has begun');
  });
}

async function runPdRecover(site: Site, files: string): Promise<void> {
  const tool = process.env['PD_RECOVER_BIN'];
  if (tool === undefined) return console.log('commands: pd-recover: skipped, because PD_RECOVER_BIN is not set');
  const { cluster, pd } = site;
  const [store] = site.stores as [Server];
  const since = timestampIn(await site.output(`backup ${files}/before-recovery`));
  await site.step('pd-recover', async () => {
    const clusterId = must(
      /"id": (\d+)/.exec(await cluster.ask(pd.address, 'GET', '/pd/api/v1/cluster'))?.[1],
      'the cluster has an ID',
    );
    await Promise.all([pd, store].map((server) => server.exit('SIGKILL')));
    rmSync(site.directoryOf(pd), { recursive: true });
    await pause(3000);
    pd.start();
    await cluster.until('PD leads', async () => /pd-0/.test(await cluster.ask(pd.address, 'GET', '/pd/api/v1/leader')));
    await cluster.run(tool, '-endpoints', `http://${pd.address}`, '-cluster-id', clusterId, '-alloc-id', '100000');
    await pd.restart();
    await site.restart(store);
    await site.serves();
  });
  await site.refuses(/full backup/, `backup --since ${since} ${files}/after-recovery`);
}

export async function runCommands(directory: string): Promise<boolean> {
  const sites: Site[] = [];
  const another = async (name: string, stores = 1, replicas = stores, members = 1): Promise<Site> => {
    sites.push(await Site.start(join(directory, name), stores, replicas, members));
    return must(sites.at(-1), 'it was added');
  };
  try {
    const administered = await another('administered', 3, 2, 3);
    await runOperators(administered);
    await runAdministration(administered, directory);
    await administered.cluster[Symbol.asyncDispose]();
    const source = await another('source', 3);
    const restored = await another('restored');
    await runDataCommands(source, restored, directory);
    await restored.cluster[Symbol.asyncDispose]();
    const promoted = await another('promoted');
    await runCopy(source, promoted, 'promote');
    await promoted.cluster[Symbol.asyncDispose]();
    const copied = await another('copied');
    await runCopy(source, copied, 'cutover');
    await runRecoveries(source, copied, directory);
    return sites.every(({ hasPassed }) => hasPassed);
  } finally {
    for (const { cluster } of sites) await cluster[Symbol.asyncDispose]();
  }
}

/**
 * `npm run suite -- switch [VARIANT...]` moves a TiDB cluster with TiCDC from TiKV and its PD to Tessera, as the migration
 * guide describes it. See ../README.md.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must } from '@tessera/base';
import { until, unusedPort } from '../../support/cluster.ts';
import type { Server } from '../../support/process.ts';
import { Bank, checksums, sql } from './bank.ts';
import { Deployment } from './deployment.ts';

interface Variant {
  readonly tpcc?: boolean;
  readonly reverts?: boolean;
  readonly isSecure?: boolean;
  readonly logBackup?: boolean;
  readonly kills?: boolean;
}

const VARIANTS: Readonly<Record<string, Variant>> = {
  tpcc: { tpcc: true },
  secure: { isSecure: true, logBackup: true, reverts: true },
  kills: { kills: true, logBackup: true },
};
const PAUSE_MS_MAX = 10_000;
/** The interval of a probe that starts a process. */
const SLOW_POLL_MS = 5000;
const BANK_TABLES = ['bank.accounts', 'bank.transfers'];
/** The other tables of TPC-C would take the downstream minutes to load. */
const TPCC_TABLES = ['tpcc.warehouse', 'tpcc.district', 'tpcc.orders', 'tpcc.new_order'];
const { TIKV_BIN, TPC_BIN = '' } = process.env;

class Switch {
  readonly #variant: Variant;
  readonly #cluster: Deployment;
  readonly #tidb: Server;
  readonly #bank: Bank;
  #pds: readonly Server[];
  #stores: readonly Server[];
  #feed: { readonly cdc: Server; readonly downstream: Server } | undefined;

  private constructor(variant: Variant, cluster: Deployment, pds: Server[], stores: Server[], tidb: Server) {
    this.#variant = variant;
    this.#cluster = cluster;
    this.#pds = pds;
    this.#stores = stores;
    this.#tidb = tidb;
    this.#bank = new Bank(tidb);
  }

  static async run(variant: Variant, directory: string): Promise<void> {
    await using cluster = await Deployment.create(directory, variant.isSecure === true);
    const { servers } = await cluster.startPds('tikv', 'tikv-pd');
    await cluster.until('PD has a leader', async () => (await cluster.askPd('GET', 'leader')) !== null);
    const stores = await cluster.startStores(TIKV_BIN ? 'tikv' : 'tessera');
    const test = new Switch(variant, cluster, servers, stores, await cluster.startTidb('tidb'));
    await test.#run().finally(() => test.#bank.stop());
  }

  async #run(): Promise<void> {
    const { tpcc, logBackup, kills, reverts } = this.#variant;
    await this.#step('start', () => this.#start());
    await this.#step('start the changefeed', () => this.#startFeeds());
    if (tpcc) await this.#step('load TPC-C', () => this.#loadTpcc());
    const orders = tpcc ? this.#tpc('run', '--ignore-error', '--time', '24h') : undefined;
    orders?.catch(() => undefined);
    process.once('exit', () => orders?.child.kill('SIGKILL'));
    const ofStores = TIKV_BIN ? await this.#step('move the stores', () => this.#moveStores()) : undefined;
    const settings = await this.#settings();
    const { longestPauseMs, errors } = await this.#movePd();
    await this.#step('use the new PD', () => this.#checkNewPd(settings));
    if (kills) await this.#step('kill each kind of server', () => this.#killEach(this.#stores.slice(1, 2)));
    orders?.child.kill('SIGINT');
    const output = (await orders)?.stdout;
    await this.#bank.stop();
    await this.#compare();
    if (output !== undefined) await this.#checkTpcc(output);
    if (logBackup) await this.#restoreLog();
    else await this.#scheduleBackups();
    const foreign = this.#cluster.running.filter(({ name }) => name.startsWith('tikv'));
    assert.deepEqual(foreign, [], 'no process of TiKV or its PD is left');
    if (reverts) {
      await this.#step('return to the PD of TiKV', () => this.#revert());
      await this.#bank.audit();
    }
    if (kills) return;
    assert.deepEqual([...(ofStores?.errors ?? []), ...errors], []);
    assert.ok(longestPauseMs <= PAUSE_MS_MAX, `transactions paused for ${longestPauseMs} ms while PD moved`);
  }

  #untilTransfers(): Promise<void> {
    const wanted = this.#bank.transfers + 10;
    return this.#cluster.until('transfers are acknowledged', async () => this.#bank.transfers >= wanted);
  }

  /** Runs `work`, and then requires that transfers are acknowledged. */
  async #step(name: string, work: () => Promise<void>): Promise<ReturnType<Bank['takeReport']>> {
    const startMs = performance.now();
    await work();
    await this.#untilTransfers();
    const report = this.#bank.takeReport();
    const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
    const figures = `${this.#bank.transfers} transfers, longest pause ${seconds(report.longestPauseMs)}, ${report.errors.length} errors`;
    console.log(`  ${name}: ${seconds(performance.now() - startMs)}, ${figures}`);
    return report;
  }

  #tpc(...args: readonly string[]) {
    const server = ['-H', '127.0.0.1', '-P', this.#tidb.address.split(':')[1] ?? '', '-D', 'tpcc'];
    return this.#cluster.run(TPC_BIN, 'tpcc', ...server, '--warehouses', '1', '-T', '2', ...args);
  }

  async #loadTpcc(): Promise<void> {
    await this.#tpc('prepare', '--no-check');
    await sql(
      this.#tidb,
      'split table tpcc.customer by (1, 5, 1)',
      'split table tpcc.orders by (1, 5, 1)',
      'split table tpcc.stock between (1, 0) and (1, 100000) regions 3',
    );
  }

  async #checkTpcc(output: string): Promise<void> {
    const summary = output.split('\n').filter((line) => line.startsWith('[Summary]'));
    console.log(summary.map((line) => `    ${line}`).join('\n'));
    assert.match(summary.join(), /NEW_ORDER - .*Count: [1-9]/);
    const { stdout } = await this.#tpc('check');
    assert.match(stdout, /at condition/);
    assert.doesNotMatch(stdout, /fail|error/i);
  }

  #untilSql(tidb: Server): Promise<void> {
    return this.#cluster.until(`${tidb.name} serves`, async () => (await sql(tidb, 'select 1')).length > 0);
  }

  /** Starts the load, and changes what an operator may have changed in PD. */
  async #start(): Promise<void> {
    const cluster = this.#cluster;
    await this.#untilSql(this.#tidb);
    await sql(
      this.#tidb,
      'set global tidb_enable_auto_analyze = off',
      'create resource group reports ru_per_sec = 700 priority = low',
      'create placement policy three followers = 2',
      'create table test.placed (id int primary key) placement policy = three',
      "alter table test.placed attributes 'merge_option=deny'",
    );
    await cluster.askPd('POST', 'config', { 'max-store-down-time': '47m', 'leader-schedule-limit': 9 });
    await cluster.askPd('POST', '/pd/api/v2/keyspaces', { name: 'tenant' });
    await cluster.askPd('DELETE', 'schedulers/balance-hot-region-scheduler');
    await this.#bank.create();
    this.#bank.start();
  }

  /** What must be the same under every PD. */
  async #settings(): Promise<unknown> {
    const get = <T>(path: string): Promise<T> => this.#cluster.askPd<T>('GET', path);
    type Named = Record<string, unknown>;
    const schedule = await get<Named>('config/schedule');
    const rules = await get<Named[]>('config/rules');
    const labels = await get<Named[]>('config/region-label/rules');
    const { keyspaces } = await get<{ keyspaces: Named[] }>('/pd/api/v2/keyspaces');
    return {
      cluster: /"id": *(\d+)/.exec(
        await this.#cluster.ask(this.#pds[0]?.address ?? '', 'GET', '/pd/api/v1/cluster'),
      )?.[1],
      stores: (await this.#cluster.stores()).map(({ id, address }) => `${id} ${address}`).sort(),
      schedule: [schedule['max-store-down-time'], schedule['leader-schedule-limit']],
      storeLimits: await get('stores/limit'),
      rules: rules.map((rule) => `${[rule['group_id'], rule['id'], rule['start_key'], rule['count']]}`),
      labels: labels.map(({ id }) => id).sort(),
      keyspaces: keyspaces.map(({ id, name, state }) => [id ?? 0, name, state]),
      groups: await sql(
        this.#tidb,
        'select name, ru_per_sec, priority from information_schema.resource_groups order by 1',
      ),
    };
  }

  get #replicated(): string[] {
    return [...BANK_TABLES, ...(this.#variant.tpcc ? TPCC_TABLES : [])];
  }

  async #startFeeds(): Promise<void> {
    const cluster = this.#cluster;
    const [cdc, downstream] = [await cluster.startCdc(), await cluster.startTidb('downstream')];
    this.#feed = { cdc, downstream };
    await this.#untilSql(downstream);
    await cluster.until(
      'TiCDC serves',
      async () => (await cluster.ask(cdc.address, 'GET', '/api/v2/changefeeds')) !== '',
    );
    // The downstream begins with a copy of the bank.
    await this.#bank.stop();
    await new Bank(downstream).create();
    for (const table of BANK_TABLES) {
      const rows = await sql(this.#tidb, `select * from ${table}`);
      await sql(downstream, `replace into ${table} values ${rows.map((row) => `(${row})`)}`);
    }
    await cluster.ask(cdc.address, 'POST', '/api/v2/changefeeds', {
      changefeed_id: 'copy',
      sink_uri: `mysql://root@${downstream.address}/`,
      replica_config: { filter: { rules: this.#replicated } },
    });
    this.#bank.start();
    if (!this.#variant.logBackup) return;
    await cluster.br('log', 'start', '--task-name', 'log', '--storage', `local://${cluster.directory}/log`);
    await cluster.br('backup', 'full', '--filter', 'bank.*', '--storage', `local://${cluster.directory}/full`);
  }

  async #moveStores(): Promise<void> {
    const cluster = this.#cluster;
    const old = this.#stores;
    const migrate = (verb: string) => cluster.tessera('migrate', verb, '--pd', cluster.pd);
    await cluster.until('every region has three replicas', async () => {
      const { regions } = await cluster.askPd<{ regions: { peers: unknown[] }[] }>('GET', 'regions');
      return regions.every(({ peers }) => peers.length === 3);
    });
    await migrate('prepare');
    this.#stores = await cluster.startStores('tessera');
    const running = migrate('run');
    const isTombstone = async (server: Server | undefined): Promise<boolean> =>
      !(await cluster.stores()).some(({ address }) => address === server?.address);
    const killing = async (): Promise<void> => {
      // The command drains the stores in the order of their IDs, so the last one still has all its replicas.
      const ids = new Map((await cluster.stores()).map(({ id, address }) => [address, id]));
      const order = old.toSorted((a, b) => (ids.get(a.address) ?? 0) - (ids.get(b.address) ?? 0));
      await cluster.until('the first store is a tombstone', () => isTombstone(order[0]));
      await this.#killEach([...order.slice(-1), ...this.#stores.slice(0, 1)]);
    };
    const [{ stdout }] = await Promise.all([running, this.#variant.kills && killing()]);
    assert.match(stdout, /the migration is complete/);
    for (const store of old) await store.exit('SIGKILL');
  }

  /** Kills and restarts `stores`, the PD leader, TiDB and TiCDC, one at a time. */
  async #killEach(stores: readonly Server[]): Promise<void> {
    const { name } = await this.#cluster.askPd<{ name: string }>('GET', 'leader');
    for (const server of [...stores, this.#pds.find((pd) => pd.name === name), this.#tidb, this.#feed?.cdc]) {
      await must(server, 'the server runs').restart();
      await this.#untilTransfers();
    }
    await this.#caughtUp();
  }

  async #movePd(): Promise<ReturnType<Bank['takeReport']>> {
    const cluster = this.#cluster;
    const old = this.#pds;
    const { servers, peerPorts } = await cluster.startPds('tessera', 'tessera-pd');
    const migrate = (...args: string[]) =>
      cluster.tessera('migrate', 'pd', ...args, '--successor', `127.0.0.1:${peerPorts[0]}`);
    await this.#step('rehearse the move of PD', async () => {
      await cluster.until('the successors stand by', async () =>
        servers.every(({ log }) => log.includes('standing by')),
      );
      process.stdout.write((await migrate('check')).stderr.replace(/^(?=.)/gm, '    '));
      const doctor = await cluster.tessera('ctl', 'doctor', '--pd', cluster.pd, '--ignore-warnings');
      assert.match(doctor.stdout, /TiKV's PD/);
      await this.#caughtUp();
    });
    const stop = `kill -9 ${old.map(({ pid }) => pid).join(' ')}`;
    const exits = old.map((server) => server.exit());
    const report = await this.#step('move PD', async () => {
      if (this.#variant.kills) {
        // This stop command kills the command itself.
        await assert.rejects(migrate('run', '--stop-command', 'kill -9 $PPID'), { signal: 'SIGKILL' });
        await servers[0]?.restart();
        await cluster.until(
          'the successor waits again',
          async () => (servers[0]?.log.split('copied the state').length ?? 0) > 2,
        );
      }
      console.log((await migrate('run', '--stop-command', stop)).stdout.replace(/^(?=.)/gm, '    ').trimEnd());
      await Promise.all(exits);
    });
    this.#pds = servers;
    await this.#caughtUp();
    await this.#step('start the old PD again', () => this.#reviveOld(old));
    return report;
  }

  /** On other client ports, the old members form their quorum again, and must exit without becoming the leader. */
  async #reviveOld(old: readonly Server[]): Promise<void> {
    const lengths = old.map(({ log }) => log.length);
    for (const server of old) {
      server.command = [...server.command, '--client-urls', this.#cluster.url(await unusedPort())];
    }
    for (const server of old) server.start();
    // The last member may wait for its quorum forever.
    await until(
      'most old members have exited',
      120_000,
      async () => old.filter(({ hasExited }) => hasExited).length >= 2,
    );
    for (const server of old) await server.exit('SIGKILL');
    const logs = old.map(({ log }, i) => log.slice(lengths[i])).join('');
    assert.match(logs, /corrupt cluster/);
    assert.doesNotMatch(logs, /campaign PD leader ok/i);
  }

  async #checkNewPd(settings: unknown): Promise<void> {
    const cluster = this.#cluster;
    assert.deepEqual(await this.#settings(), settings);
    assert.ok(!(await cluster.askPd<string[]>('GET', 'schedulers')).includes('balance-hot-region-scheduler'));
    await sql(
      this.#tidb,
      'alter table bank.transfers add index (amount)',
      'create table test.later (id int primary key)',
    );
    await sql(
      this.#tidb,
      'split table test.later between (0) and (100000) regions 4',
      'admin check table bank.transfers',
    );
    assert.match(await cluster.ask(this.#pds[0]?.address ?? '', 'GET', '/dashboard/'), /<html/);
    await cluster.askPd('GET', '/dashboard/api/overview');
    const doctor = await cluster.tessera('ctl', 'doctor', '--pd', cluster.pd, '--ignore-warnings');
    assert.doesNotMatch(doctor.stdout, /TiKV's PD/);
    await cluster.tessera('ctl', 'user', 'add', 'auditor', '--read', '--pd', cluster.pd);
    assert.match(JSON.stringify(await cluster.askPd('GET', 'users')), /auditor/);
  }

  async #scheduleBackups(): Promise<void> {
    const cluster = this.#cluster;
    const backup = (...args: string[]) => cluster.tessera('backup', ...args, '--pd', cluster.pd);
    await backup(
      'schedule',
      'set',
      `${cluster.directory}/schedule`,
      '--every',
      '1d',
      '--keep',
      '7d',
      '--allow-plaintext',
    );
    const isRestorable = async () => Boolean(JSON.parse((await backup('status', '--json')).stdout).restorable);
    await cluster.until('the schedule has a restorable time', isRestorable, SLOW_POLL_MS);
    await backup('schedule', 'stop');
    console.log('  the schedule has taken a backup');
  }

  async #now(): Promise<bigint> {
    return BigInt(`${(await sql(this.#tidb, 'begin', 'select @@tidb_current_ts'))[0]?.[0]}`);
  }

  async #caughtUp(): Promise<void> {
    const { cdc } = must(this.#feed, 'the changefeed runs');
    const ts = await this.#now();
    await this.#cluster.until('the changefeed has caught up', async () => {
      const text = await this.#cluster.ask(cdc.address, 'GET', '/api/v2/changefeeds/copy');
      return BigInt(/"checkpoint_ts":(\d+)/.exec(text)?.[1] ?? 0) > ts;
    });
  }

  async #compare(): Promise<void> {
    const { cdc, downstream } = must(this.#feed, 'the changefeed runs');
    await this.#bank.audit();
    await this.#caughtUp();
    assert.deepEqual(await checksums(downstream, this.#replicated), await checksums(this.#tidb, this.#replicated));
    type Holds = { service_gc_safe_points: { service_id: string }[] };
    const holds = (await this.#cluster.askPd<Holds>('GET', 'gc/safepoint')).service_gc_safe_points;
    const ofCdc = holds.filter(({ service_id }) => /^ticdc-default-\d+$/.test(service_id));
    assert.equal(ofCdc.length, 1, 'TiCDC has one safe point');
    await this.#cluster.ask(cdc.address, 'DELETE', '/api/v2/changefeeds/copy');
    await Promise.all([cdc.exit('SIGTERM'), downstream.exit('SIGKILL')]);
    console.log('  the downstream equals its source');
  }

  /** The log reaches from before the move to after it. */
  async #restoreLog(): Promise<void> {
    const cluster = this.#cluster;
    const [expected, ts] = [await checksums(this.#tidb, BANK_TABLES), await this.#now()];
    // BR restores up to the latest checkpoint that a store has written to the storage.
    const checkpoints = join(cluster.directory, 'log/v1/global_checkpoint');
    await cluster.until('the log has caught up', async () =>
      readdirSync(checkpoints).some((file) => readFileSync(join(checkpoints, file)).readBigUInt64LE() > ts),
    );
    await cluster.br('log', 'stop', '--task-name', 'log');
    // BR restores a log only into a cluster without tables.
    await sql(this.#tidb, 'drop database bank', 'drop table test.placed, test.later');
    const sources = [
      '--full-backup-storage',
      `local://${cluster.directory}/full`,
      '--storage',
      `local://${cluster.directory}/log`,
    ];
    await cluster.br('restore', 'point', '--filter', 'bank.*', ...sources, '--restored-ts', `${ts}`);
    assert.deepEqual(await checksums(this.#tidb, BANK_TABLES), expected);
    await this.#bank.audit();
    console.log('  the restored log equals its source');
  }

  async #revert(): Promise<void> {
    const cluster = this.#cluster;
    const settings = await this.#settings();
    const port = await unusedPort();
    const [target] = (await cluster.startPds('tikv', 'tikv-again', [port])).servers as [Server];
    await this.#tidb.exit('SIGTERM');
    // The command fails until the leases of TiDB have expired.
    const revert = () => cluster.tessera('migrate', 'pd', 'revert', '--pd', cluster.pd, '--into', target.address);
    await cluster.until('PD is handed over', async () => /has the state/.test((await revert()).stdout), SLOW_POLL_MS);
    for (const pd of this.#pds) await pd.exit('SIGTERM');
    target.command = [...target.command, '--client-urls', cluster.url(cluster.pdPorts[0] ?? 0)];
    await target.restart();
    for (const store of this.#stores) await store.restart();
    await this.#untilSql(this.#tidb.start());
    assert.deepEqual(await this.#settings(), settings);
    await sql(this.#tidb, 'create table test.last (id int primary key)', 'split table test.last by (5)');
    this.#bank.start();
  }
}

const missing = ['PD_BIN', 'TIDB_BIN', 'CDC_BIN'].filter((name) => !process.env[name]);
const wanted = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(VARIANTS);
// An interrupted run must not leave servers behind. Each of them is killed when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
process.setMaxListeners(50);
for (const name of wanted) {
  const variant = must(VARIANTS[name], `a variant is one of ${Object.keys(VARIANTS).join(', ')}`);
  const needed = [...missing, ...(variant.tpcc ? ['TPC_BIN'] : []), ...(variant.logBackup ? ['BR_BIN'] : [])];
  const unset = needed.filter((variable) => !process.env[variable]);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-switch-'));
  console.log(`${name}, beginning with ${TIKV_BIN ? 'TiKV' : 'Tessera'} stores, in ${directory}`);
  try {
    assert.deepEqual(unset, [], `set ${unset.join(', ')} to the paths of the programs`);
    await Switch.run(variant, directory);
    rmSync(directory, { recursive: true });
    console.log(`ok ${name}`);
  } catch (error) {
    console.log(`FAIL ${name}:`, error);
    process.exitCode = 1;
  }
}
process.exit();

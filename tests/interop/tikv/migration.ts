/**
 * Migrates a cluster of real TiKV stores to Tessera and back with `tessera migrate`, under a checked load. Halfway in
 * each direction, a store of each implementation takes over the leaders and is killed.
 *
 * `TIKV_BIN` is the path of `tikv-server`. `PD_BIN` optionally is the path of TiKV's `pd-server`, which then replaces
 * Tessera's PD. `PORT_BASE` is the first of 30 free ports. They should be below the range of ephemeral ports, or an
 * outgoing connection may take the port of a killed store.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PairLoader } from '@tessera/backup';
import { describeError, fromUtf8, must, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import type { Implementation } from '@tessera/switchover';
import { killAll, Program } from '../../integration/program.ts';
import type { CaseResult, ScenarioSuite } from '../suite.ts';
import { CheckedLoad, type DataKind } from './checked-load.ts';
import { MixedCluster } from './mixed-cluster.ts';

interface Variant {
  readonly name: string;
  readonly settings: string;
  readonly apiVersion: 1 | 2;
  readonly kinds: readonly DataKind[];
}

const VARIANTS: readonly Variant[] = [
  { name: 'txn', settings: '', apiVersion: 1, kinds: ['txn'] },
  { name: 'raw', settings: '', apiVersion: 1, kinds: ['raw'] },
  { name: 'ttl', settings: 'storage.enable-ttl = true\n', apiVersion: 1, kinds: ['raw'] },
  {
    name: 'v2',
    settings: 'storage.api-version = 2\nstorage.enable-ttl = true\n',
    apiVersion: 2,
    kinds: ['txn', 'raw'],
  },
];

/** About 6 MB, which is several regions. */
const FIRST_ROWS = 4000;
const LATER_ROWS = 200;
const STORES = 3;
/** The number of writes that the load must complete in each state of the cluster. */
const WRITES_PER_STEP = 6;

/** 1,536 characters that do not compress. */
function rowValue(key: string): string {
  return createHash('shake256', { outputLength: 1152 }).update(key).digest('base64url');
}

class MigrationTest {
  readonly results: CaseResult[] = [];
  readonly #variant: Variant;
  readonly #directory: string;
  readonly #cluster: MixedCluster;
  /** The imported keys. */
  readonly #rows: string[] = [];
  #client: Client | undefined;
  #load: CheckedLoad | undefined;

  constructor(variant: Variant, directory: string) {
    const { TIKV_BIN: tikv = '', PD_BIN: pd, PORT_BASE: port = '23000' } = process.env;
    this.#variant = variant;
    this.#directory = directory;
    this.#cluster = new MixedCluster({ directory, tikv, pd, firstPort: Number(port), settings: variant.settings });
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    try {
      await this.#step('tikv-splits-imported-data', async () => {
        await cluster.addStores('tikv', STORES);
        await cluster.replicated();
        const { apiVersion, kinds } = this.#variant;
        this.#client = await connect({ pdEndpoints: [cluster.pd.address], apiVersion, timeoutMs: 60_000 });
        const regions = (await cluster.regions()).length;
        await this.#import(FIRST_ROWS);
        await cluster.until('TiKV has split the data', async () => (await cluster.regions()).length >= regions + 3);
        for (const { server } of cluster.stores) {
          const hasFailed = readFileSync(server.logFile, 'utf8').includes('decode to RangeProperties failed');
          assert.ok(!hasFailed, `${server.name} cannot estimate the size of the imported files`);
        }
        this.#load = new CheckedLoad(this.#client, kinds);
        await this.#load.start();
      });
      await this.#migrate('tessera');
      await this.#migrate('tikv');
    } finally {
      await this.#load?.stop();
      await this.#client?.close();
      killAll();
      await cluster.stop();
    }
  }

  async #migrate(to: Implementation): Promise<void> {
    const cluster = this.#cluster;
    await this.#step(`to-${to}/first-store`, async () => {
      await this.#tessera('migrate', 'prepare', '--to', to);
      await cluster.addStores(to, STORES);
      await this.#tessera('migrate', 'check');
      const running = this.#launch('migrate', 'run');
      await this.#watching(running.waitFor(/is a tombstone/));
      await running.stop('SIGKILL');
      await this.#tessera('migrate', 'stop');
      await cluster.replicated();
      await cluster.retireTombstones();
      await cluster.request('POST', 'config', { 'leader-schedule-limit': 0 });
    });
    for (const implementation of ['tessera', 'tikv'] as const) {
      const regions = await cluster.regions();
      const replicas = (id: number): number => regions.filter((r) => r.peers?.some((p) => p.store_id === id)).length;
      const stores = cluster.stores.filter((one) => one.implementation === implementation);
      const store = must(stores.toSorted((a, b) => replicas(b.id) - replicas(a.id))[0], 'the cluster is mixed');
      await this.#step(`to-${to}/${implementation}-leads`, () => cluster.lead(store));
      await this.#step(`to-${to}/import-and-backup-under-${implementation}`, async () => {
        await this.#import(LATER_ROWS);
        for (const kind of this.#variant.kinds) {
          const backup = join(this.#directory, `backup-${this.results.length}-${kind}`);
          await this.#tessera('backup', backup, ...this.#dataFlags(kind));
        }
      });
      await this.#step(`to-${to}/${implementation}-killed`, () => store.server.exit('SIGKILL'));
      await this.#step(`to-${to}/${implementation}-restarted`, async () => {
        store.server.start();
        await cluster.lead(store);
        await cluster.replicated();
      });
    }
    await this.#step(`to-${to}/verify`, async () => {
      const { regions, keys } = JSON.parse(await this.#tessera('migrate', 'verify', '--json'));
      assert.ok(regions > 3 && keys >= this.#rows.length, `compared ${regions} regions with ${keys} keys`);
    });
    await this.#step(`to-${to}/resume-with-a-kill`, async () => {
      await cluster.request('POST', 'config', { 'leader-schedule-limit': 4 });
      const running = this.#launch('migrate', 'run');
      await this.#watching(running.logged(/^draining/m));
      const { server } = must(cluster.stores.at(-1), 'a new store');
      await server.exit('SIGKILL');
      server.start();
      const { code, out, err } = await this.#watching(running.finished);
      assert.equal(code, 0, err);
      assert.match(out, /keys? (is|are) equal[\s\S]*the migration is complete/);
      await cluster.retireTombstones();
      assert.deepEqual(new Set(cluster.stores.map(({ implementation }) => implementation)), new Set([to]));
      const schedule = await cluster.request<Record<string, unknown>>('GET', 'config/schedule');
      assert.equal(schedule['merge-schedule-limit'], 7);
    });
    await this.#step(`to-${to}/all-data`, () => this.#audit());
  }

  /** Runs one case, and then requires that the load makes progress. */
  async #step(name: string, work: () => Promise<void>): Promise<void> {
    const startMs = performance.now();
    try {
      await work();
      const load = must(this.#load, 'the load has started');
      const writes = load.writes + WRITES_PER_STEP;
      await this.#watching(this.#cluster.until('the load makes progress', async () => load.writes >= writes));
      const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
      const figures = `${load.writes} writes, ${load.timeouts} timeouts, longest pause ${seconds(load.takeLongestPauseMs())}`;
      console.log(`  ok ${name} in ${seconds(performance.now() - startMs)} (${figures})`);
      this.results.push({ name });
    } catch (error) {
      this.results.push({ name, failure: `${describeError(error)}; the logs are in ${this.#directory}` });
      throw error;
    }
  }

  /** Waits for `work`, but fails as soon as a server crashes or a client sees a wrong result. */
  async #watching<T>(work: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const check = (): void => {
      try {
        this.#cluster.checkAlive();
        this.#load?.check();
      } catch (error) {
        reject(error);
      }
    };
    const timer = setInterval(check, 500);
    const timeout = setTimeout(() => reject(new Error('the step took more than 15 minutes')), 15 * 60_000);
    work.then(resolve, reject);
    return await promise.finally(() => {
      clearInterval(timer);
      clearTimeout(timeout);
    });
  }

  #launch(...args: readonly string[]): Program {
    return new Program([...args, '--pd', this.#cluster.pd.address]);
  }

  async #tessera(...args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.#watching(this.#launch(...args).finished);
    assert.equal(code, 0, `tessera ${args.join(' ')}: ${out}${err}`);
    return out;
  }

  #dataFlags(kind: DataKind): string[] {
    return ['--api-version', String(this.#variant.apiVersion), ...(kind === 'raw' ? ['--raw'] : [])];
  }

  /** Ingests SST files, as `tessera import` does for large inputs. */
  async #import(count: number): Promise<void> {
    const keys = Array.from({ length: count }, (_, i) => `row/${String(this.#rows.length + i).padStart(5, '0')}`);
    for (const kind of this.#variant.kinds) {
      const client = must(this.#client, 'the client is connected');
      const loader = new PairLoader(client, { raw: kind === 'raw' });
      const pairs = keys.map((key) => ({ key: utf8(key), value: utf8(rowValue(key)) }));
      await this.#watching(loader.loadAt(pairs, await client.pd.getTimestamp())).finally(() => loader.close());
    }
    this.#rows.push(...keys);
  }

  async #audit(): Promise<void> {
    const client = must(this.#client, 'the client is connected');
    await this.#load?.audit();
    for (const kind of this.#variant.kinds) {
      const values = await (kind === 'raw' ? client.raw : await client.snapshot()).batchGet(this.#rows);
      const wrong = this.#rows.filter((key, i) => fromUtf8(values[i] ?? new Uint8Array(0)) !== rowValue(key));
      assert.deepEqual(wrong.slice(0, 10), [], `${wrong.length} imported ${kind} keys are missing or wrong`);
    }
  }
}

export const TIKV_MIGRATION: readonly ScenarioSuite[] = VARIANTS.map((variant) => ({
  name: `tikv-migration-${variant.name}`,
  missing: () => (process.env['TIKV_BIN'] ? undefined : 'TIKV_BIN is not set to the path of a tikv-server'),
  prepare: async () => {},
  async run() {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-tikv-'));
    const test = new MigrationTest(variant, directory);
    try {
      await test.run();
      rmSync(directory, { recursive: true });
    } catch (error) {
      if (test.results.at(-1)?.failure === undefined) test.results.push({ name: 'cluster', failure: String(error) });
    }
    return test.results;
  },
}));

/**
 * `npm run suite -- overload [SEED] [--minutes N] [--trace]` runs drawn loads on the built program, with every server, or
 * the application of an embedded database, in a memory cgroup. A load passes if no store's resident memory has ever exceeded its `memory-usage-limit`, every
 * operation has completed, and every acknowledged write can be read. It needs Linux, a C compiler, and the right to
 * create cgroups.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { Prng } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { type DiskFaults, withDiskFaults } from '../../bench/harness/programs.ts';
import { ROOT } from '../../tools/house.ts';
import { killAll, Program } from '../integration/program.ts';
import { Cluster, type Member, pause } from '../support/cluster.ts';
import { runSeeds } from '../support/seeds.ts';
import { MemoryCgroup } from './cgroup.ts';
import { drawLoad, type Fault, type Load, logUniform, MIB, TIMEOUT_MS } from './load.ts';
import { WireReads } from './wire-reads.ts';
import { Workload } from './workload.ts';

const MAIN = process.env['TESSERA_MAIN'] ?? join(ROOT, 'dist/main.js');
/** The default of `memory-usage-limit`, as a part of the container. */
const LIMIT_SHARE = 0.75;
/** More readers than most of the containers have memory for. */
const READERS = 'readpool.unified = { min-thread-count = 8, max-thread-count = 8 }';
const PD_BYTES = 512 * MIB;
/** An import has this much data at most. */
const IMPORT_BYTES_MAX = 200 * MIB;
/** Faults that stop no server and delay no write. */
const HARMLESS: readonly Fault[] = ['pausedReaders', 'backup', 'logBackup', 'watch', 'import', 'restore'];

class Episode {
  readonly trace: string[] = [];
  readonly #seed: number;
  readonly #random: Prng;
  readonly #load: Load;
  readonly #counts: Map<string, number>;
  readonly #directory = mkdtempSync(join(tmpdir(), 'tessera-overload-'));
  readonly #peaks = new Map<string, number>();
  readonly #startedMs = performance.now();

  constructor(seed: number, counts: Map<string, number>) {
    this.#seed = seed;
    this.#random = new Prng(seed);
    // `LOAD` has the JSON of fields that replace the drawn ones, to narrow down a failure.
    this.#load = { ...drawLoad(this.#random), ...(JSON.parse(process.env['LOAD'] ?? '{}') as Partial<Load>) };
    this.#counts = counts;
  }

  #note(text: string): void {
    const peaks = [...this.#peaks].map(([name, bytes]) => `${name} ${Math.round(bytes / MIB)} MiB`).join(', ');
    this.trace.push(`${Math.round((performance.now() - this.#startedMs) / 1000)} s: ${text} (${peaks})`);
  }

  async run(): Promise<void> {
    const load = this.#load;
    console.log(`seed ${this.#seed}: ${JSON.stringify(load)}`);
    await using parts = new AsyncDisposableStack();
    const disk = withDiskFaults(this.#directory);
    if (load.stores === 0) await this.#runEmbedded(disk, parts);
    else await this.#runCluster(disk, parts);
    await parts.disposeAsync();
    rmSync(this.#directory, { recursive: true });
    console.log(`  ${this.trace.join('\n  ')}`);
  }

  async #runEmbedded(disk: DiskFaults, parts: AsyncDisposableStack): Promise<void> {
    const load = this.#load;
    const cgroup = parts.use(new MemoryCgroup('application', load.containerBytes));
    const directory = join(this.#directory, 'database');
    // Without a limit, the application may use its whole container.
    const limitBytes = this.#random.pick([0, Math.floor(load.containerBytes * LIMIT_SHARE)]);
    const args = [join(MAIN, '../..'), directory, String(this.#seed), JSON.stringify(load), String(limitBytes)];
    const application = new Program(
      args,
      [...cgroup.within, ...disk.within],
      join(import.meta.dirname, 'embedded-load.ts'),
    );
    parts.defer(async () => void (await application.stop('SIGKILL')));
    await application.waitFor(/the load starts/);
    this.#note(`the load starts in ${this.#directory} with the limit ${limitBytes / MIB} MiB`);
    if (load.faults.includes('slowSyncs')) await this.#slowSyncs(disk, directory);
    const { code, out, err } = await application.finished;
    assert.equal(code, 0, `the application has failed: ${err.slice(-2000)}`);
    const { peakBytes, counts } = JSON.parse(out.trim().split('\n').at(-1) as string) as {
      peakBytes: number;
      counts: [string, number][];
    };
    this.#peaks.set('application', peakBytes);
    this.#completed(counts);
    assert.ok(limitBytes === 0 || peakBytes <= limitBytes, `the application has exceeded ${limitBytes / MIB} MiB`);
  }

  async #runCluster(disk: DiskFaults, parts: AsyncDisposableStack): Promise<void> {
    const load = this.#load;
    const places = Array.from({ length: load.stores + 2 }, (_, i) => {
      const cgroup = parts.use(new MemoryCgroup(String(i), i === 0 ? PD_BYTES : load.containerBytes));
      return { host: '127.0.0.1', within: [...cgroup.within, ...disk.within] };
    });
    const cluster = await Cluster.start({
      directory: this.#directory,
      stores: load.stores,
      places,
      status: load.threads === 1,
      storeConfig: `${READERS}\nrocksdb.titan.enabled = ${load.hasBlobFiles}\n${load.isEncrypted ? this.#encryptionConfig() : ''}`,
      pdConfig: 'schedule.max-merge-region-size = 0',
      mainOf: () => MAIN,
      argsOf: (name) => (name !== 'pd' && load.threads > 1 ? ['--threads', String(load.threads)] : []),
    });
    parts.defer(() => cluster.stop('SIGKILL'));
    const sampler = setInterval(() => this.#samplePeaks(cluster), 100);
    parts.defer(() => clearInterval(sampler));
    try {
      await this.#exercise(cluster, disk, parts);
    } finally {
      this.#samplePeaks(cluster);
      this.#note(`ended in ${this.#directory}`);
    }
    for (const { name, program } of cluster.members) {
      assert.equal(program?.child.exitCode ?? program?.child.signalCode, null, `${name} has exited`);
      const limitBytes = (name === 'pd' ? PD_BYTES : load.containerBytes) * LIMIT_SHARE;
      assert.ok((this.#peaks.get(name) as number) <= limitBytes, `${name} has exceeded ${limitBytes / MIB} MiB`);
    }
  }

  #encryptionConfig(): string {
    const path = join(this.#directory, 'master.key');
    appendFileSync(path, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
    const settings = [
      'data-encryption-method = "aes256-ctr"',
      'master-key.type = "file"',
      `master-key.path = "${path}"`,
    ];
    return settings.map((line) => `security.encryption.${line}\n`).join('');
  }

  #completed(counts: readonly (readonly [string, number])[]): void {
    this.#note(`the load has completed: ${JSON.stringify(Object.fromEntries(counts))}`);
    for (const [name, count] of [...counts, ...this.#load.faults.map((fault) => [fault, 1] as const)])
      this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }

  /** The kernel keeps the peak of each process, so only the last moments before a kill could be missed. */
  #samplePeaks(cluster: Cluster): void {
    for (const { name, pid, program } of cluster.members) {
      if (program === undefined || (program.child.exitCode ?? program.child.signalCode) !== null) continue;
      const [, kib = 0] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
      this.#peaks.set(name, Math.max(this.#peaks.get(name) ?? 0, Number(kib) * 1024));
    }
  }

  async #exercise(cluster: Cluster, disk: DiskFaults, parts: AsyncDisposableStack): Promise<void> {
    const load = this.#load;
    const wire = parts.use(new WireReads(cluster));
    const workload = new Workload(load, this.#random, wire);
    workload.mayBeUndetermined = load.faults.some((fault) => !HARMLESS.includes(fault));
    await cluster.replicated(load.stores, TIMEOUT_MS);
    const borders = Array.from({ length: load.regions - 1 }, (_, i) => {
      const keys = i % 2 === 0 ? workload.raw : workload.txn;
      return `${keys.name(Math.floor((i / load.regions) * keys.count))}-${i}`;
    });
    if (borders.length > 0) await this.#command(cluster, 'ctl', 'region', 'split', ...borders);
    const clients: Client[] = [];
    while (clients.length < load.connections) {
      const client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: TIMEOUT_MS });
      parts.defer(() => client.close());
      clients.push(client);
    }
    this.#note('the load starts');
    let isOver = false;
    const work = async (number: number): Promise<void> => {
      while (!isOver) await workload.step(clients[number % clients.length] as Client, number);
    };
    const disturb = async (): Promise<void> => {
      const endMs = performance.now() + load.seconds * 1000;
      for (const fault of load.faults) {
        await pause(this.#random.int(0, (load.seconds * 1000) / load.faults.length));
        this.#note(fault);
        await this.#inject(fault, cluster, disk, workload, wire, clients[0] as Client);
      }
      await pause(Math.max(0, endMs - performance.now()));
    };
    const stop = (): void => {
      isOver = true;
    };
    const all = [disturb(), ...Array.from({ length: load.clients }, (_, number) => work(number))];
    for (const outcome of await Promise.allSettled(all.map((one) => one.finally(stop)))) {
      if (outcome.status === 'rejected') throw outcome.reason;
    }
    this.#completed([...workload.counts]);
    if (this.#random.chance(0.5)) await Promise.all(cluster.stores.map((store) => this.#restart(cluster, store, 0)));
    await workload.verify(clients[0] as Client);
  }

  async #inject(
    fault: Fault,
    cluster: Cluster,
    disk: DiskFaults,
    workload: Workload,
    wire: WireReads,
    client: Client,
  ): Promise<void> {
    const { raw, txn } = workload;
    const random = this.#random;
    const store = random.pick(cluster.stores);
    switch (fault) {
      case 'pausedReaders':
        for (let i = logUniform(random, 1, 100); i > 0; i--) {
          const key = raw.name(random.int(0, raw.count));
          // A reader that finds no leader is one fewer.
          await wire.neglect(`paused ${i}`, key, raw.name(raw.count), logUniform(random, 1, 64)).catch(() => {});
        }
        return;
      case 'slowSyncs':
        return await this.#slowSyncs(disk, store.dataDir);
      case 'kill':
        return await this.#restart(cluster, store, 0);
      case 'absence':
        return await this.#restart(cluster, store, random.int(3000, 12_000));
      case 'pause':
        store.pause();
        await pause(random.int(1000, 8000));
        return store.resume();
      case 'backup':
        return await this.#command(cluster, 'backup', join(this.#directory, 'backup'));
      case 'newStore':
        return await (await cluster.newStore()).start();
      case 'logBackup':
        return await this.#command(cluster, 'backup', 'log', 'start', join(this.#directory, 'log'));
      case 'watch': {
        // A watch that is not read ends at its own limit, or when its client closes.
        const watch = client.watch({ prefix: txn.prefix, previous: random.chance(0.5), order: 'key' });
        if (random.chance(0.5))
          void pipeline(watch, new Writable({ objectMode: true, write: (_, __, done) => done() })).catch(() => {});
        return await watch.ready;
      }
      case 'import':
        return await this.#import(cluster, client);
      case 'restore': {
        // A restore does not run during a log backup. It keeps newer versions, so the model still holds.
        if (this.#load.faults.includes('logBackup')) return;
        const storage = join(this.#directory, 'transactional');
        await this.#command(cluster, 'backup', '--no-raw', storage);
        workload.restoredMs = Number.POSITIVE_INFINITY;
        // Every client soon waits for the restored keys. Calls on other keys must continue.
        const readOthers = async (): Promise<void> => {
          for (; workload.restoredMs > performance.now(); await pause(1000))
            await workload.step(client, 0, undefined, 'get');
        };
        const restore = this.#command(cluster, 'restore', '--allow-non-empty', storage);
        await Promise.all([restore.finally(() => (workload.restoredMs = performance.now())), readOthers()]);
        return;
      }
    }
  }

  async #slowSyncs(disk: DiskFaults, directory: string): Promise<void> {
    disk.setRule(`sync ${this.#random.pick([-1, 20, 200, 800])} ${directory}`);
    await pause(this.#random.int(500, 6000));
    disk.setRule(undefined);
  }

  async #import(cluster: Cluster, client: Client): Promise<void> {
    const path = join(this.#directory, 'import.tsv');
    const bytes = Buffer.alloc(Math.ceil(this.#load.valueBytesMax / 2));
    const count = Math.min(
      20_000,
      Math.ceil(logUniform(this.#random, MIB, IMPORT_BYTES_MAX) / this.#load.valueBytesMax),
    );
    appendFileSync(path, 'key\tvalue\n');
    for (let i = 0; i < count; i++) {
      this.#random.fill(bytes);
      appendFileSync(path, `y${i}\t${bytes.toString('hex')}\n`);
    }
    await this.#command(cluster, 'import', path);
    const last = await (await client.snapshot()).get(`y${count - 1}`);
    assert.ok(Buffer.from(last ?? []).toString() === bytes.toString('hex'), 'the last imported value is wrong');
  }

  async #restart(cluster: Cluster, store: Member, downMs: number): Promise<void> {
    this.#samplePeaks(cluster);
    const { exitCode, signalCode } = store.program?.child ?? {};
    assert.equal(exitCode ?? signalCode, null, `${store.name} has exited`);
    await store.stop('SIGKILL');
    await pause(downMs);
    await store.start();
  }

  async #command(cluster: Cluster, ...args: string[]): Promise<void> {
    const timeout = ['--timeout', String(TIMEOUT_MS / 1000)];
    const { code, err } = await new Program([...args, '--pd', cluster.pd.address, ...timeout], [], MAIN).finished;
    assert.equal(code, 0, `tessera ${args[0]} has failed: ${err.slice(-500)}`);
  }
}

process.on('exit', killAll);
await runSeeds('overload', (seed, counts) => new Episode(seed, counts));

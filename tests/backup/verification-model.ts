/**
 * Model-based check of the comparison of backups and standbys with their source: it never raises a false alarm, and it
 * reports every difference without help from the history records.
 *
 * A cluster with a schedule, a standby and a chain of incremental backups goes through a random history, beside a writer
 * that never pauses. Then something irregular happens while the history records are dropped. Each of the three must
 * afterwards either equal the source, or report a difference that it really has.
 *
 *   npm run suite -- verification [SEED] [--minutes N] [--trace]
 */
import assert from 'node:assert/strict';
import {
  backup,
  backupStatus,
  cipherOfKey,
  flashback,
  flushLog,
  type Place,
  resolveSchedule,
  restoreChain,
  setSchedule,
  verifySchedule,
} from '@tessera/backup';
import { copy, copyStatus } from '@tessera/backup/copy';
import { concatBytes, ignoreFault, type Prng, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, portsOf } from '@tessera/client/extension';
import { composeTimestamp, encodeBytes, physicalMsOf, tablePrefix } from '@tessera/codec';
import type { Env } from '@tessera/env';
import { PD } from '@tessera/proto/pdpb';
import { destroyRange, importAt, withoutHistoryRecords } from '../support/irregular-history.ts';
import { runSeeds } from '../support/seeds.ts';
import { ModelCluster, Simulation } from './backup-model-cluster.ts';

const STEPS = 25;
const KEYS = 40;
const HOUR_MS = 3_600_000;
/** Both comparisons complete a pass of a small database within this time, even after a failed round. */
const PROOF_MS_MAX = 300_000;
/** The seed selects the irregularity, so that consecutive seeds cover all of them in both API versions. */
const IRREGULARITIES = ['range deletion', 'late import', 'undone writes', 'undone swap', 'raw range deletion'] as const;

type Irregularity = (typeof IRREGULARITIES)[number];
type Contents = readonly string[];

export class VerificationModel {
  readonly trace: string[] = [];
  readonly #counts: Map<string, number>;
  readonly #simulation: Simulation;
  readonly #prng: Prng;
  readonly #irregularity: Irregularity;
  readonly #source: ModelCluster;
  readonly #standby: ModelCluster;
  readonly #root: Place;
  readonly #keepMs: number;
  #chain: { readonly location: Place; readonly ts: bigint }[] = [];
  #follower: { readonly stop: AbortController; readonly ended: Promise<string> } | undefined;
  #writer: { isRunning: boolean; ended: Promise<void> } | undefined;
  #values = 0;

  constructor(seed: number, counts = new Map<string, number>()) {
    const simulation = new Simulation(seed);
    const { prng } = simulation;
    this.#counts = counts;
    this.#simulation = simulation;
    this.#prng = prng;
    this.#irregularity = IRREGULARITIES[seed % IRREGULARITIES.length] as Irregularity;
    const api = seed % 2 === 1 || this.#irregularity === 'raw range deletion' ? 'V2' : 'V1';
    this.#source = new ModelCluster(simulation, api, seed % 7 === 6 ? 3 : 1);
    this.#standby = new ModelCluster(simulation, api);
    this.#root = simulation.newLocation(
      'schedule',
      prng.chance(0.4) ? cipherOfKey(prng.fill(new Uint8Array(16))) : undefined,
    );
    this.#keepMs = prng.pick([60_000, HOUR_MS]);
  }

  async run(): Promise<void> {
    const simulation = this.#simulation;
    try {
      await simulation.run(this.#start());
      for (let i = 0; i < STEPS; i++) await simulation.run(this.#step());
      await simulation.run(this.#expectProofs());
      await simulation.run(this.#checkChain(false));
      await simulation.run(this.#checkIrregularity());
    } finally {
      await simulation.run(this.#pause().catch(ignoreFault));
      for (const cluster of [this.#source, this.#standby]) await simulation.run(cluster.close());
    }
  }

  #record(event: string, detail = ''): void {
    this.#counts.set(event, (this.#counts.get(event) ?? 0) + 1);
    this.trace.push(`${event} ${detail}`);
  }

  get #hasRawKeys(): boolean {
    return this.#source.api === 'V2';
  }

  async #start(): Promise<void> {
    await this.#source.open();
    await this.#standby.open();
    for (let i = 0; i < 6; i++) await this.#write();
    const everyMs = this.#prng.pick([45_000, HOUR_MS]);
    await this.#setSchedule(everyMs, this.#keepMs);
    await this.#backUp();
    this.#resume();
  }

  async #setSchedule(everyMs: number, keepMs: number): Promise<void> {
    await setSchedule(this.#source.plainClient, { ...this.#root, everyMs, keepMs });
  }

  // ---- the standby and the writer

  #follow(): void {
    const stop = new AbortController();
    const options = { mode: 'follow', sourceName: 'source', targetName: 'standby', signal: stop.signal } as const;
    const verifyBytesPerSec = this.#prng.pick([0, 2000, 10 ** 9]);
    const following = copy(this.#source.plainClient, this.#standby.plainClient, { ...options, verifyBytesPerSec });
    this.#follower = { stop, ended: following.then(String, String) };
  }

  #resume(): void {
    this.#follow();
    const writer = { isRunning: true, ended: Promise.resolve() };
    const write = async (): Promise<void> => {
      for (; writer.isRunning; await this.#simulation.sleep(this.#prng.int(1, 3000)))
        await this.#write().catch(ignoreFault);
    };
    writer.ended = write();
    this.#writer = writer;
  }

  async #stopWriter(): Promise<void> {
    if (this.#writer !== undefined) this.#writer.isRunning = false;
    await this.#writer?.ended;
  }

  /** Stops the writer and the standby, which must still have been running. */
  async #pause(): Promise<void> {
    await this.#stopWriter();
    const follower = this.#follower;
    this.#follower = undefined;
    follower?.stop.abort(new Error('stopped by the model'));
    if (follower !== undefined) assert.match(await follower.ended, /stopped by the model/);
  }

  // ---- the regular history

  #client(): Client {
    return this.#source.client(this.#hasRawKeys ? this.#prng.int(0, 2) : 0);
  }

  #key(): string {
    return `my-${String(this.#prng.int(0, KEYS)).padStart(2, '0')}`;
  }

  #value(): string {
    return `${++this.#values}`.padEnd(this.#prng.pick([8, 8, 700]), '.');
  }

  async #write(): Promise<void> {
    const prng = this.#prng;
    const client = this.#client();
    const changes = Array.from(
      { length: prng.int(1, 8) },
      () => [this.#key(), prng.chance(0.3) ? undefined : this.#value()] as const,
    );
    if (!this.#hasRawKeys || prng.chance(0.5)) {
      await client.transaction(async (txn) => {
        for (const [key, value] of changes) await (value === undefined ? txn.delete(key) : txn.put(key, value));
      });
      return;
    }
    for (const [key, value] of changes) {
      const ttlSeconds = prng.pick([0, 0, 1, 7, 40, 100_000]);
      await (value === undefined ? client.raw.delete(key) : client.raw.put(key, value, { ttlSeconds }));
    }
  }

  async #step(): Promise<void> {
    const prng = this.#prng;
    const source = this.#source;
    const client = this.#client();
    const [start, end] = [this.#key(), `${this.#key()}~`].sort() as [string, string];
    const steps: Record<string, () => Promise<unknown>> = {
      pause: () => this.#simulation.sleep(prng.int(1000, 25_000)),
      'range deletion': () =>
        (this.#hasRawKeys && prng.chance(0.4) ? client.raw : client).deleteRange(start, `${end}~`),
      'late import': async () => {
        const ts = composeTimestamp(physicalMsOf(await client.pd.getTimestamp()) - prng.int(0, 20_000), 1);
        await importAt(client, ts, [[`${this.#key()}-late-${this.#values}`, this.#value()]]);
      },
      'dropped table': async () => {
        const prefix = tablePrefix(prng.int(1, 4));
        await client.transaction((txn) => txn.put(concatBytes(prefix, utf8('_r1')), this.#value()));
        await this.#simulation.sleep(prng.int(0, 5000));
        await destroyRange(client, prefix, concatBytes(prefix, utf8('_s')));
      },
      flashback: async () => {
        await this.#stopWriter();
        const version = await client.pd.getTimestamp();
        await this.#write();
        await flashback(client, { version });
        await this.#pause();
        this.#resume();
      },
      gc: async () => {
        await source.client().gc({ keepMs: 0 });
        await this.#standby.client().gc({ keepMs: 0 }).catch(ignoreFault);
        if (prng.chance(0.5)) await source.compact();
        await this.#backUp();
      },
      split: () => {
        const key = keyLayoutOf(client).withPrefix(utf8(this.#key()), this.#hasRawKeys && prng.chance(0.3));
        return client.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(key)], retryLimit: 1 });
      },
      crash: async () => {
        await this.#pause();
        await prng.pick([source, this.#standby]).crash();
        this.#resume();
      },
      'incremental backup': () => this.#backUp(this.#chain.at(-1)?.ts),
      'incremental backup during an import': async () => {
        const pairs = [[`${this.#key()}-during-${this.#values}`, this.#value()] as const];
        const importing = importAt(
          await source.connect(this.#hasRawKeys ? { apiVersion: 2 } : {}),
          await client.pd.getTimestamp(),
          pairs,
        );
        await Promise.all([this.#backUp(this.#chain.at(-1)?.ts), importing]);
        // That backup may have a part of the import, and the next one has all of it.
        await this.#backUp(this.#chain.at(-1)?.ts);
      },
      'round with little memory': () => this.#verifyWithLittleMemory(),
    };
    const [name, step] = prng.pick(Object.entries(steps));
    this.#record(name);
    await step();
    await this.#simulation.sleep(prng.int(0, 4000));
    await this.#expectNoAlarm();
  }

  /** Without `since`, a new chain begins. */
  async #backUp(since?: bigint): Promise<void> {
    const location = this.#simulation.newLocation('chain');
    const verifyBytesPerSec = this.#chain.length % 2 === 0 ? undefined : 100_000;
    const { meta } = await backup(this.#source.plainClient, { ...location, since, verifyBytesPerSec });
    this.#chain = [...(since === undefined ? [] : this.#chain), { location, ts: meta.endVersion as bigint }];
  }

  /** Runs a round beside that of PD, in which every step has to shorten its range. */
  async #verifyWithLittleMemory(): Promise<void> {
    // Only PD's own round is safe from retention.
    if (this.#keepMs < HOUR_MS) return;
    const client = this.#source.plainClient;
    await flushLog(client);
    const { schedule } = await backupStatus(client);
    assert.ok(schedule !== undefined);
    let steps = 0;
    const report = async ({ difference }: { difference?: unknown }): Promise<void> => {
      assert.equal(difference, undefined);
      steps++;
    };
    const options = { signal: new AbortController().signal, bytesMax: 1000 };
    await verifySchedule(portsOf(client) as Env, client, schedule, report, options).catch(ignoreFault);
    if (steps > 8) this.#record('shortened ranges');
  }

  async #expectNoAlarm(): Promise<void> {
    assert.equal((await backupStatus(this.#source.client())).progress?.difference, undefined);
    assert.equal((await copyStatus(this.#standby.client())).incoming?.difference, undefined);
  }

  /** Waits until each comparison has proved everything up to now equal, or has found a difference. */
  async #awaitVerdicts(): Promise<{ readonly schedule: string | undefined; readonly standby: string | undefined }> {
    const nowMs = physicalMsOf(await this.#source.client().pd.getTimestamp());
    for (let waitedMs = 0; ; waitedMs += 2000) {
      await this.#simulation.sleep(2000);
      const [backups, standby] = [await backupStatus(this.#source.client()), await copyStatus(this.#standby.client())];
      const verdicts = { schedule: backups.progress?.difference?.message, standby: standby.incoming?.difference };
      const isScheduleDone = verdicts.schedule !== undefined || (backups.verifiedMs ?? 0) > nowMs;
      if (isScheduleDone && (verdicts.standby !== undefined || (standby.verifiedMs ?? 0) > nowMs)) return verdicts;
      const state = `${JSON.stringify(backups.progress)} ${JSON.stringify(standby.incoming)}`;
      assert.ok(waitedMs < PROOF_MS_MAX, `a comparison does not finish: ${state}`);
      const [{ schedule }, reads] = [backups, backups.progress?.reads];
      // Repaying an overdraft of the read budget can take hours. Setting the schedule again renews the budget.
      if (!isScheduleDone && reads !== undefined && reads.comparison < 0 && reads.setMs === schedule?.setMs)
        await this.#setSchedule(schedule.everyMs, schedule.keepMs);
    }
  }

  async #expectProofs(): Promise<void> {
    assert.deepEqual(await this.#awaitVerdicts(), { schedule: undefined, standby: undefined });
    await this.#stopWriter();
    // Only raw keys that last remain, and no recent record excuses a difference.
    await this.#simulation.sleep(45_000);
    await this.#expectNoAlarm();
  }

  // ---- the irregularity

  async #checkIrregularity(): Promise<void> {
    const source = this.#source;
    await this.#setSchedule(HOUR_MS, HOUR_MS);
    await source.client().transaction(async (txn) => {
      await txn.put('my-left', 'debit_');
      await txn.put('my-right', 'credit');
    });
    if (this.#hasRawKeys) await source.client().raw.put('my-left', 'raw');
    await this.#simulation.sleep(10_000);
    await this.#backUp();
    await this.#awaitVerdicts();
    const provedMs = (await backupStatus(source.client())).verifiedMs ?? 0;
    const proved = await contentsOf(source);
    using _ = withoutHistoryRecords(source.client());
    this.#record('unrecorded', this.#irregularity);
    await this.#beIrregular();
    const changedTs = await source.client().pd.getTimestamp();
    const standbyBefore = await contentsOf(this.#standby);
    this.#follow();
    const verdicts = await this.#awaitVerdicts();
    const real = await contentsOf(source);

    assert.notDeepEqual(standbyBefore, real);
    assert.match(verdicts.standby ?? '', /in the range .* differ from the source, first at the key ".*my-/);
    assert.match(await (this.#follower?.ended as Promise<string>), /not equal to the source.*--repair/);
    this.#follower = undefined;
    assert.deepEqual(await contentsOf(this.#standby), standbyBefore, 'the standby has overwritten its data');
    await this.#checkSchedule(verdicts.schedule, changedTs, real, { ms: provedMs, contents: proved });
    await this.#checkChain(this.#irregularity !== 'raw range deletion');
  }

  /** The standby is stopped meanwhile, because a running change feed needs no history records. */
  async #beIrregular(): Promise<void> {
    const source = this.#source;
    const client = source.client();
    if (this.#irregularity === 'undone writes' || this.#irregularity === 'undone swap') {
      const coldCopy = source.coldCopy();
      // A swap leaves the number, the size and the CRC of the keys unchanged.
      const [left, right] =
        this.#irregularity === 'undone swap' ? ['credit', 'debit_'] : [this.#value(), this.#value()];
      await client.transaction(async (txn) => {
        await txn.put('my-left', left);
        await txn.put('my-right', right);
      });
      await flushLog(client);
      await this.#backUp(this.#chain.at(-1)?.ts);
      await this.#simulation.sleep(5000);
      await this.#pause();
      await source.putBack(coldCopy);
      return;
    }
    await this.#pause();
    if (this.#irregularity === 'late import')
      await importAt(client, (this.#chain[0]?.ts ?? 0n) - 1n, [['my-new', this.#value()]]);
    else await (this.#irregularity === 'range deletion' ? client : client.raw).deleteRange('my-l', 'my-m');
  }

  async #checkSchedule(
    verdict: string | undefined,
    changedTs: bigint,
    real: Contents,
    proved: { readonly ms: number; readonly contents: Contents },
  ): Promise<void> {
    const client = this.#source.client();
    const foundTs = BigInt(/differs from the cluster at (\d+)/.exec(verdict ?? '')?.[1] ?? 0);
    // The log stores an ingestion without the history records. Only a checkpoint before it lacks the keys that it has
    // backdated.
    const isRight = this.#irregularity === 'late import' ? foundTs < changedTs : verdict !== undefined;
    assert.ok(isRight, `the schedule reports: ${verdict}`);
    if (verdict !== undefined) {
      await this.#simulation.sleep(20_000);
      const { failures, intervals } = await backupStatus(client);
      assert.deepEqual(
        failures.map(({ kind }) => kind),
        ['verification'],
      );
      const foundMs = physicalMsOf(foundTs);
      assert.ok(
        !intervals.some(({ fromMs, toMs }) => fromMs <= foundMs && foundMs <= toMs),
        'the time is still listed',
      );
      await assert.rejects(this.#restore(await resolveSchedule({ backups: [this.#root], to: foundTs })), /withdrawn/);
      const to = composeTimestamp(proved.ms, 0);
      assert.deepEqual(await this.#restore(await resolveSchedule({ backups: [this.#root], to })), proved.contents);
      this.#record('withdrawal');
    }
    await flushLog(client);
    assert.deepEqual(await this.#restore(await resolveSchedule({ backups: [this.#root] })), real);
  }

  /** Extends the chain, and restores it with one command or with two. */
  async #checkChain(differs: boolean): Promise<void> {
    await this.#backUp(this.#chain.at(-1)?.ts);
    const backups = this.#chain.map(({ location }) => location);
    const cut = this.#prng.chance(0.5) ? backups.length - 1 : 0;
    const commands = [backups.slice(0, cut), backups.slice(cut)].filter(({ length }) => length > 0);
    const restoring = this.#restore(...commands.map((some) => ({ backups: some })));
    if (differs) await assert.rejects(restoring, /checksum mismatch after the restore: the range .* The chain lacks/);
    else assert.deepEqual(await restoring, await contentsOf(this.#source));
    this.#record(differs ? 'rejected chain' : 'restored chain');
  }

  async #restore(...commands: Parameters<typeof restoreChain>[1][]): Promise<Contents> {
    const target = new ModelCluster(this.#simulation, this.#source.api);
    await target.open();
    try {
      for (const command of commands) await restoreChain(target.plainClient, command);
      return await contentsOf(target);
    } finally {
      await target.close();
    }
  }
}

async function contentsOf(cluster: ModelCluster): Promise<Contents> {
  const lines: string[] = [];
  const isV2 = cluster.api === 'V2';
  for (const keyspace of isV2 ? [0, 1] : [0]) {
    for (const isRaw of isV2 ? [false, true] : [false]) {
      for (const [key, value] of await cluster.scan(keyspace, isRaw))
        lines.push(`${keyspace} ${isRaw ? 'raw' : 'txn'} ${key}=${value.replace(/\.+$/, '')}`);
    }
  }
  return lines;
}

if (import.meta.main) await runSeeds('verification', (seed, counts) => new VerificationModel(seed, counts));

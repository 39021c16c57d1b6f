/**
 * The part of the backup model that damages the files of a schedule. A source runs a random history under a schedule,
 * with range deletions, late imports, forks and recoveries, while files are flipped, truncated and removed. Then:
 *
 * - whatever time is requested, and whether or not the schedule has noticed the damage, a restore yields the state
 *   that the source had at that time, or fails and leaves the target empty;
 * - after the schedule's next run, every time that the status shows restores, and the present is restorable again.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import {
  backupStatus,
  cipherOfKey,
  flushLog,
  type Place,
  pauseLog,
  resolveSchedule,
  restoreChain,
  resumeLog,
  setSchedule,
} from '@tessera/backup';
import { ignoreFault } from '@tessera/base';
import { composeTimestamp, physicalMsOf } from '@tessera/codec';
import { importAt } from '../support/irregular-history.ts';
import { drawSettings, LOG_FLUSH_MS, ModelCluster, type Simulation } from './backup-model-cluster.ts';
import { drawRunbook } from './backup-model-runbooks.ts';

const HOUR_MS = 3_600_000;
const STEPS = 14;
const KEYS = 8;

/** The files that the model damages, by kind. */
export const FILE_KINDS = {
  'log metadata': /\.meta$/,
  'log data': /\.log$/,
  'log link': /\/v1\/heads\//,
  'log bookkeeping': /\.ts$|safepoint\.txt$|^schedule\.json$/,
  'SST file': /\.sst$/,
  manifest: /^full-.*\/backupmeta$/,
} as const;
export type Damage = 'flip' | 'truncate' | 'remove';

export async function damageFile({ storage }: Place, name: string, how: Damage, fraction = 0.5): Promise<void> {
  const bytes = await storage.read(name);
  const at = Math.floor(bytes.length * fraction);
  if (how === 'remove' || bytes.length === 0) await storage.remove(name);
  else await storage.write(name, how === 'flip' ? bytes.with(at, (bytes[at] ?? 0) ^ 1) : bytes.subarray(0, at));
}

/** Makes the schedule run now with these periods, and waits until that run is over. */
export async function runScheduleNow(
  simulation: Simulation,
  source: ModelCluster,
  options: Parameters<typeof setSchedule>[1],
): Promise<void> {
  await setSchedule(source.plainClient, options);
  for (;;) {
    await simulation.sleep(1000);
    const { schedule, progress } = await backupStatus(source.client());
    if (progress === undefined || progress.setMs !== schedule?.setMs || progress.nextRunMs === 0) continue;
    assert.equal(progress.error, undefined);
    return;
  }
}

/** The source had these contents from `fromTs` until the next state's `fromTs`. */
interface State {
  readonly fromTs: bigint;
  /** If a request has no single timestamp, the previous state may last until this one. */
  readonly certainTs?: bigint;
  readonly contents: ReadonlyMap<string, string>;
}

export class DamageModel {
  readonly #simulation: Simulation;
  readonly #record: (event: string, detail?: string) => void;
  readonly #source: ModelCluster;
  readonly #root: Place;
  readonly #states: State[] = [{ fromTs: 0n, contents: new Map() }];
  /** The times that a fork has undone, which may also be restored as the new timeline sees them. */
  readonly #undone: (State & { readonly untilTs: bigint })[] = [];
  readonly #periods: { readonly everyMs: number; readonly keepMs: number };
  #hasIrregularGap = false;
  #target: ModelCluster | undefined;

  constructor(simulation: Simulation, stores: number, record: (event: string, detail?: string) => void) {
    const { prng } = simulation;
    this.#simulation = simulation;
    this.#record = record;
    this.#periods = { everyMs: 10_000, keepMs: prng.pick([20_000, HOUR_MS]) };
    this.#source = new ModelCluster(simulation, prng.pick(['V1', 'V2'] as const), Math.max(1, stores), {
      storeConfig: drawSettings(prng).storeConfig ?? {},
    });
    this.#root = simulation.newLocation('schedule', prng.chance(0.3) ? cipherOfKey(new Uint8Array(16)) : undefined);
  }

  async run(): Promise<void> {
    const simulation = this.#simulation;
    const { prng } = simulation;
    try {
      await simulation.run(this.#source.open());
      await simulation.run(this.#write());
      await simulation.run(runScheduleNow(simulation, this.#source, { ...this.#root, ...this.#periods }));
      for (let i = 0; i < STEPS; i++) {
        await simulation.run(this.#write());
        await simulation.run(simulation.sleep(prng.int(1, 2 * LOG_FLUSH_MS)));
        if (prng.chance(0.25)) await simulation.run(this.#disturb());
        if (i > 2 && prng.chance(0.1)) await simulation.run(this.#damage());
      }
      await simulation.run(this.#check());
    } finally {
      await simulation.run(this.#source.close());
      if (this.#target !== undefined) await simulation.run(this.#target.close());
    }
  }

  async #write(): Promise<void> {
    const { prng } = this.#simulation;
    const contents = new Map(this.#states.at(-1)?.contents);
    const txn = await this.#source.client().begin();
    for (let n = prng.int(1, 4); n > 0; n--) {
      const key = `key-${prng.int(0, KEYS)}`;
      const value = prng.chance(0.2) ? undefined : `${this.#states.length}`.padEnd(prng.pick([8, 700]), '.');
      await (value === undefined ? txn.delete(key) : txn.put(key, value));
      if (value === undefined) contents.delete(key);
      else contents.set(key, value);
    }
    this.#states.push({ fromTs: await txn.commit(), contents });
  }

  async #disturb(): Promise<void> {
    const { prng } = this.#simulation;
    const kind = prng.pick(['range deletion', 'unlogged range deletion', 'late import', 'fork', 'recovery'] as const);
    this.#record(`schedule: ${kind}`);
    if (kind === 'fork') return await this.#fork();
    if (kind === 'recovery') return await this.#recover();
    const client = this.#source.client();
    if (kind === 'unlogged range deletion') {
      this.#hasIrregularGap = true;
      await pauseLog(client);
      await this.#write();
      await this.#simulation.sleep(50);
    }
    const contents = new Map(this.#states.at(-1)?.contents);
    const fromTs = await client.pd.getTimestamp();
    if (kind === 'late import') {
      const key = `key-${prng.int(0, KEYS)}-${this.#states.length}`;
      await importAt(client, this.#states[1]?.fromTs ?? 0n, [[key, 'late']]);
      contents.set(key, 'late');
    } else {
      const end = `key-${prng.int(1, KEYS)}`;
      await client.deleteRange('key-', end);
      for (const key of [...contents.keys()]) if (key < end) contents.delete(key);
    }
    this.#states.push({ fromTs, certainTs: await client.pd.getTimestamp(), contents });
    if (kind !== 'unlogged range deletion') return;
    await resumeLog(client);
    await flushLog(client);
  }

  async #fork(): Promise<void> {
    const simulation = this.#simulation;
    const now = (): Promise<bigint> => this.#source.client().pd.getTimestamp();
    const { contents } = this.#states.at(-1) as State;
    const [fromTs, copy] = [await now(), this.#source.coldCopy()];
    for (let n = simulation.prng.int(1, 4); n > 0; n--) {
      await this.#write();
      await simulation.sleep(simulation.prng.pick([1, 1000, 12_000]));
    }
    const lastTs = await now();
    await simulation.sleep(1);
    await this.#source.putBack(copy);
    const untilTs = await now();
    this.#undone.push({ fromTs, untilTs, contents });
    this.#states.push({ fromTs: lastTs, certainTs: untilTs, contents });
    this.#hasIrregularGap = true;
    // The schedule replaces a forked log in its next run.
    await simulation.sleep(12_000);
  }

  async #recover(): Promise<void> {
    const [simulation, source] = [this.#simulation, this.#source];
    const [name, runbook] = drawRunbook(simulation.prng, source, true);
    this.#record(`schedule: ${name}`);
    let fromTs = 0n;
    await runbook.run(source, simulation, async () => {
      await this.#write();
      await simulation.sleep(simulation.prng.pick([1, 12_000]));
      fromTs = await source.client().pd.getTimestamp();
    });
    const contents = await source.scan(0, false);
    if (!runbook.losesWrites) assert.deepEqual(contents, this.#states.at(-1)?.contents);
    this.#states.push({ fromTs, certainTs: await source.client().pd.getTimestamp(), contents });
    this.#hasIrregularGap = true;
    // A rebuilt PD has no schedule. Otherwise the schedule replaces its log in its next run.
    if ((await backupStatus(source.client())).schedule === undefined)
      await runScheduleNow(simulation, source, { ...this.#root, ...this.#periods });
    else await simulation.sleep(25_000);
  }

  #possibleAt(ts: bigint): State['contents'][] {
    const at = this.#states.findLastIndex(({ fromTs }) => fromTs <= ts);
    const isUncertain = ts < (this.#states[at]?.certainTs ?? 0n);
    const undone = this.#undone.filter(({ fromTs, untilTs }) => fromTs <= ts && ts < untilTs);
    return [...this.#states.slice(isUncertain ? at - 1 : at, at + 1), ...undone].map(({ contents }) => contents);
  }

  /** Sometimes two adjacent files are damaged, because each metadata file has the link to its predecessor. */
  async #damage(): Promise<void> {
    const { prng } = this.#simulation;
    const [kind, pattern] = prng.pick(Object.entries(FILE_KINDS));
    const names = (await this.#root.storage.list('')).map(({ name }) => name).filter((name) => pattern.test(name));
    const first = prng.int(0, Math.max(1, names.length));
    for (const name of names.slice(first, first + prng.pick([1, 1, 2]))) {
      // A timestamp without a checksum is known to be wrong only if it is implausible.
      const isPlain = kind === 'log bookkeeping' && !name.endsWith('.ts');
      const how = isPlain ? 'remove' : prng.pick(['flip', 'truncate', 'remove'] as const);
      const fraction = kind === 'log bookkeeping' ? 0.9 : prng.int(0, 1000) / 1000;
      // Retention may have removed the file since the listing.
      await damageFile(this.#root, name, how, fraction).catch(ignoreFault);
      this.#record(`damage: ${kind}`, `${how} ${name} at ${fraction}`);
    }
  }

  async #check(): Promise<void> {
    const simulation = this.#simulation;
    const { prng } = simulation;
    const client = this.#source.client();
    // With these periods, no further run changes the files unless the model starts it.
    const runNow = (): Promise<void> =>
      runScheduleNow(simulation, this.#source, { ...this.#root, everyMs: HOUR_MS, keepMs: HOUR_MS });
    await runNow();
    await this.#damage();
    for (let i = 0; i < 2; i++) await this.#restore(prng.pick(this.#states).fromTs, false);

    // Raw keys are restored from ten seconds before their backup, so only a later backup is clear of the damage.
    await simulation.sleep(11_000);
    await runNow();
    await this.#write();
    await simulation.sleep(10);
    const { checkpoint } = await flushLog(client);
    const { intervals, restorable, failures } = await backupStatus(client);
    this.#record('status', JSON.stringify({ intervals, failures }));
    assert.equal(restorable?.toMs, physicalMsOf(checkpoint), 'the present is restorable again');
    if (intervals.length > 1 && !this.#hasIrregularGap) {
      assert.notDeepEqual(failures, [], 'a gap that damage has caused is reported as a failure');
      this.#record('gap in the status');
    }
    for (const { fromMs, toMs } of intervals) {
      for (const ms of [fromMs, prng.int(0, toMs - fromMs + 1) + fromMs, toMs])
        await this.#restore(composeTimestamp(ms, 0), true);
    }
  }

  async #restore(to: bigint, isPromised: boolean): Promise<void> {
    this.#record('restore from a schedule', `to ${to} (${physicalMsOf(to)})`);
    if (this.#target === undefined) {
      this.#target = new ModelCluster(this.#simulation, this.#source.api);
      await this.#target.open();
    }
    const target = this.#target;
    await target.advanceTimestamps(await this.#source.client().pd.getTimestamp());
    try {
      const { warnings } = await restoreChain(target.plainClient, await resolveSchedule({ backups: [this.#root], to }));
      if (warnings.length > 0) this.#record('restored from an older full backup');
    } catch (error) {
      if (isPromised || !/^Backup:(Damaged|Refused)$/.test(Object(error).code)) throw error;
      assert.deepEqual(await target.scan(0, false), new Map());
      return;
    }
    const [found, possible] = [await target.scan(0, false), this.#possibleAt(to)];
    if (!possible.some((contents) => isDeepStrictEqual(found, contents))) assert.deepEqual(found, possible.at(-1));
    this.#target = undefined;
    await target.close();
  }
}
